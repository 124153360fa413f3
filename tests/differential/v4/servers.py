"""Starts dhcpd, Kea and a Leasehold pair with the same network and empty lease databases."""

import contextlib
import json
import time
from collections.abc import Iterator
from pathlib import Path

import dhcpd
import kea
import lab
from packets import GATEWAY_MAC, SERVER
from v4 import configurations
from v4.service import Service
from v4.sites import MARKER_LINKS, OWN_LINK, Site

PAIR = tuple(MARKER_LINKS)


def peer_address(number: int) -> str:
    return f"172.30.0.{number}"


def member(number: int) -> str:
    """The test compresses hours into seconds, so the per-client rate limit is off."""
    return f"""[member]
id = {number}
data_dir = "data"
[peer]
listen = "{peer_address(number)}:6747"
[dhcp]
listen = ["{PAIR[number - 1]}:67"]
server_id = "{PAIR[number - 1]}"
interfaces = ["eth0"]
[dhcp.rates]
client = 0
"""


class Servers:
    def __init__(self) -> None:
        self.dhcpd, self.kea = lab.Machine("dhcpd"), lab.Machine("kea")
        self.pair = [lab.Machine(f"leasehold{number}", address) for number, address in enumerate(PAIR, 1)]
        first, second = self.pair
        lab.ip(f"link add name peer type veth peer name peer netns {second.holder.pid}", *first.inside)
        for number, machine in enumerate(self.pair, 1):
            lab.ip(f"address add {peer_address(number)}/24 dev peer\nlink set peer up", *machine.inside)
        # The clients do not answer ARP requests.
        neighbors = (f"neighbour add {OWN_LINK.address(n)} lladdr {GATEWAY_MAC} dev eth0\n" for n in range(3, 254))
        commands = "".join(neighbors)
        for machine in (self.dhcpd, self.kea, *self.pair):
            lab.ip(commands, *machine.inside)

    @contextlib.contextmanager
    def running(self, sites: list[Site], folder: Path) -> Iterator[list[Service]]:
        links = [OWN_LINK, *MARKER_LINKS.values(), *(link for site in sites for link in site.links if link != OWN_LINK)]
        (folder / "served").mkdir()
        for path in (folder / dhcpd.FILE, folder / "served" / dhcpd.FILE):
            path.write_text(configurations.dhcpd(links))
        (folder / "served" / kea.FILE).write_text(configurations.kea(links))
        (folder / "leases").touch()
        self.pair[0].leasehold(folder, "import", *dhcpd.IMPORT, "--into", "site")
        listed = [link.routers[0] for site in sites if site.relay.reaches_one_server for link in site.links]
        with (folder / "site/network.toml").open("a") as network:
            network.write(configurations.cluster_section(listed))
        with (
            self.dhcpd.running(dhcpd.COMMAND, folder, dhcpd.READY),
            self.kea.running(kea.COMMAND, folder, kea.READY),
            self.running_pair(folder),
        ):
            yield [
                Service("dhcpd", {SERVER: self.dhcpd}),
                Service("kea", {SERVER: self.kea}),
                Service("leasehold", dict(zip(PAIR, self.pair, strict=True))),
            ]

    @contextlib.contextmanager
    def running_pair(self, folder: Path) -> Iterator[None]:
        homes = [folder / "member1", folder / "member2"]
        with contextlib.ExitStack() as stack:
            for number, (machine, home) in enumerate(zip(self.pair, homes, strict=True), 1):
                home.mkdir()
                (home / "member.toml").write_text(member(number))
                command = [lab.LEASEHOLD, "serve", "--config", "member.toml"]
                stack.enter_context(machine.running(command, home, "member_started"))
            first, second = self.pair
            first.leasehold(homes[0], "cluster", "init")
            token = max(first.leasehold(homes[0], "cluster", "token").split(), key=len)
            join = ("cluster", "join", "--peer", f"{peer_address(1)}:6747", "--wait", f"{lab.PATIENCE}s")
            second.leasehold(homes[1], *join, stdin=token)
            self.wait_for_pair(homes[0])
            first.leasehold(homes[0], "config", "apply", "../site/network.toml")
            first.leasehold(homes[0], "host", "import", "../site/hosts.jsonl")
            yield

    def wait_for_pair(self, home: Path) -> None:
        """Until the second server has its share of the clients, the pair would behave like one server."""
        end = time.monotonic() + lab.PATIENCE
        while True:
            status = json.loads(self.pair[0].leasehold(home, "cluster", "status", "--output", "json"))
            if all(member.get("buckets") for member in status["members"]):
                return
            if time.monotonic() > end:
                raise lab.Failure(f"the second server has no clients: {status}")
            time.sleep(0.2)
