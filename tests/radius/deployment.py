"""The network of the guide: a cluster, two FreeRADIUS servers and a relay agent."""

import json
import re
from pathlib import Path

import claims
import guide
from freeradius import FreeRadius
from lab import PATIENCE, ROUTER, Failure, Lab, poll, run, wait_for
from subscribers import ADDRESS, Client, Relay, running

SUBNET = "10.20.0.0/16"


class AccessLink:
    def relay(self, family):
        return ADDRESS[family]

    def families(self):
        return [4, 6]


def both(*numbers, line=b""):
    """Returns a DHCPv4 and a DHCPv6 client for each subscriber."""
    return [Client(number, family, line) for number in numbers for family in (4, 6)]


def network_toml(extra="", **radius):
    """Returns the configuration of the guide, with more text and with other keys in `[radius]`."""
    text = guide.snippet("toml network")
    for key, value in radius.items():
        text = re.sub(rf"^{key} = .*\n", "", text, flags=re.MULTILINE)
        text = text.replace("[radius]\n", f"[radius]\n{key} = {json.dumps(value)}\n")
    return text + extra


class Deployment(Lab):
    def __init__(self, roles, users, network, has_faulty_clocks=False):
        self.network = network
        super().__init__(roles, [AccessLink()], range(1, len(roles) + 1) if has_faulty_clocks else ())
        self.first = self.servers[0]
        self.relay = Relay(self.servers)
        self.radius = [FreeRadius(30), FreeRadius(31)]
        self.set_users(users)

    def configure(self, member):
        run("ip", "route", "add", "local", SUBNET, "dev", "lo")
        # This namespace has the addresses of all clients, and must not answer for one that is gone.
        run("sysctl", "-q", "net.ipv4.icmp_echo_ignore_all=1")
        for each in self.members.values():
            commands = f"address add 192.0.2.{10 + each.number}/24 dev eth0\nroute add {SUBNET} via {ROUTER[4]}"
            run(*each.inside, "ip", "-batch", "-", text=commands)
        self.apply(self.network)

    def apply(self, network):
        Path("network.toml").write_text(network)
        self.servers[0].must("config", "apply", "network.toml", "--replaces", "any", "--yes")
        self.wait_for_replication()

    def wait_for_replication(self):
        def applied(member):
            return member.json("/v1/cluster").get("applied_index", 0)

        servers = running(self.servers)
        index = max(map(applied, servers))
        wait_for("replication", lambda: min(map(applied, servers)) >= index)

    def release(self, clients):
        # A server that has not seen the last renewal discards a release [AV-Q3].
        self.wait_for_replication()
        self.relay.release(clients)

    def set_users(self, entries):
        for server in self.radius:
            server.stop()
        for server in self.radius:
            server.set_users(entries)
            server.restart()

    def accepts(self, client):
        return sum(server.accepts(client.name) for server in self.radius)

    def rejects(self, client):
        return sum(server.rejects(client.name) for server in self.radius)

    def access_requests(self):
        return [record for server in self.radius for record in server.access_requests()]

    def accounting(self):
        return [record for server in self.radius for record in server.accounting()]

    def output(self, *command):
        return json.loads(self.first.must(*command, "--output", "json"))

    def hosts(self):
        return [entry["host"] for entry in self.output("host", "list", "--source", "radius")]

    def findings(self, member=None):
        """Returns the findings of `status` about RADIUS, by kind."""
        items = claims.status(member or self.first)[1]["items"]
        return {item["kind"]: item for item in items if "radius" in item["kind"]}

    def wait_for_reason(self, client, reason):
        wait_for(
            f"`why` to report {reason}",
            lambda: reason in self.first.command("why", client.name, "--output", "json")[1],
            1,
        )

    def until(self, what, clients, check):
        """Keeps the clients running until the check passes."""
        if not poll(lambda: self.relay.keep_running(clients) or check(), PATIENCE, 0.5):
            reasons = [self.first.command("why", name)[1] for name in sorted({client.name for client in clients})[:3]]
            raise Failure("\n".join([f"timed out waiting for {what}: {clients[:6]}", *reasons]))

    def expect(self, clients, check):
        """Checks the first leases of clients. If a busy machine has cost the cluster its quorum, later ones count."""
        if not check():
            assert any("contact_lost" in (server.folder / "log").read_text() for server in self.servers), clients
            self.until("the expected leases", clients, check)

    def partition(self, is_cut):
        run("ip", "link", "set", "peers1", *(["nomaster"] if is_cut else ["master", "peers"]))
        if is_cut:
            wait_for("the loss of the quorum", lambda: not any(server.has_quorum() for server in self.servers))
        else:
            self.wait_for_quorum()
