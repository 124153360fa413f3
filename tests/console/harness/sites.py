"""The installations under test: a new member, a single server, and two servers with a witness."""

from contextlib import contextmanager
from types import SimpleNamespace

from .clients import NETWORK
from .member import ApiError, Member
from .system import scratch_folder, until

# If the console ever treats this as markup, `Browser.check` finds the element.
HOSTILE = '"><img id=injected src=x onerror=alert(1)>'
ROUTER_MAC = "00:16:3e:00:00:07"


def lease_samples(member):
    clients = {
        "printer": member.client(
            mac="00:1b:a9:10:24:04",
            hostname="printer-4",
            vendor="Brother NC-8300h",
            circuit_id="port-7",
            remote_id="switch-4",
        ),
        "hostile": member.client(hostname=HOSTILE, vendor=HOSTILE, circuit_id=HOSTILE, remote_id=HOSTILE),
        "long_name": member.client(hostname="x" * 120),
        "laptop": member.client("Dormitory", hostname="laptop-1"),
        "guest": member.client("Guests", hostname="guest-1"),
        "guest6": member.client6("Guests IPv6"),
        "router4": member.client(mac=ROUTER_MAC, hostname="router-7", remote_id="modem-7"),
        "router6": member.client6(duid="000100012c5e1a0700163e000007", mac=ROUTER_MAC, remote_id="modem-7"),
    }
    return SimpleNamespace(**{name: client.lease() for name, client in clients.items()})


def wait_until_serving(server):
    """Waits until a server has addresses to offer, so that no sample client is counted as unserved."""

    def has_addresses():
        server.get("/readyz")
        return next(row["free_addresses"] for row in server.get("/v1/cluster")["members"] if row["id"] == server.id)

    until(has_addresses, f"{server.name} to serve clients", ignoring=ApiError)


def populate(member):
    until(lambda: member.configure(NETWORK, "Initial configuration"), "the configuration", ignoring=ApiError)
    for server in member.servers:
        wait_until_serving(server)
    member.samples = lease_samples(member)


class Cluster:
    def __init__(self, a, b, witness):
        self.a, self.b, self.witness = self.members = [a, b, witness]
        for member in self.members:
            member.servers = [a, b]

    def _join(self, member):
        token = self.a.post("/v1/cluster/token", {})["token"]
        member.post("/v1/cluster/join", {"peer": self.a.peer, "token": token})

    def form(self):
        self.a.create_cluster()
        self._join(self.b)
        self._join(self.witness)
        # A pair is already redundant before its witness becomes a voter.
        self.wait_healthy()
        populate(self.a)
        until(lambda: self.a.get("/v1/problems")["redundant"], "a redundant cluster")

    def leader(self):
        leader = until(lambda: self.a.get("/v1/cluster")["leader"], "a leader")
        return next(member for member in self.members if member.id == leader)

    def wait_healthy(self):
        """Waits until both servers have a quorum, and contact with every member."""

        def is_healthy(server):
            status = server.get("/v1/cluster")
            is_complete = all(row["contact"] and row["voter"] for row in status["members"])
            return is_complete and status["leader"] and status["mode"] == "quorum"

        until(lambda: is_healthy(self.a) and is_healthy(self.b), "a healthy cluster", ignoring=ApiError)

    def restore(self):
        for member in self.members:
            member.resume()
        for member in self.members:
            member.start()
        self.wait_healthy()


@contextmanager
def running_member(member_id=1, name="dhcp-a", role="server", backup=None):
    with scratch_folder() as folder:
        member = Member(folder, member_id, name, role)
        try:
            if backup:
                member.restore(backup)
            member.start()
            yield member
        finally:
            member.kill()


@contextmanager
def running_site():
    with running_member() as member:
        member.create_cluster()
        populate(member)
        yield member


@contextmanager
def running_cluster():
    with running_member() as a, running_member(2, "dhcp-b") as b, running_member(3, "witness", "witness") as witness:
        cluster = Cluster(a, b, witness)
        cluster.form()
        yield cluster
