"""A cluster of real processes. Each member has a network namespace, a client network, a peer network and a tmpfs.

The calling process is the router and all relay agents. It must run in network, mount and PID namespaces of its own,
so that nothing is left when it ends.
"""

import contextlib
import ctypes
import http.client
import json
import os
import socket
import subprocess
import time
from pathlib import Path

from network import network_toml

TARGET = os.environ.get("CARGO_TARGET_DIR", Path(__file__).resolve().parents[2] / "target")
LEASEHOLD = os.path.abspath(os.environ.get("LEASEHOLD_BIN", f"{TARGET}/debug/leasehold"))
# tests/availability/faulty_host.c, which the runner compiles into the parent of the working directory.
FAULTY_HOST = "faulty_host.so"
ROUTER = {4: "10.99.0.250", 6: "fd99::250"}
# The clients of a known-only link that have a host reservation.
KNOWN_CLIENTS = 250
# The timeout for anything that must happen, in seconds. It allows for a busy machine.
PATIENCE = 60
LIBC = ctypes.CDLL(None, use_errno=True)


class Failure(Exception):
    pass


def run(*command, text=None):
    subprocess.run(command, input=text, text=True, check=True)


def poll(check, seconds, interval=0.2):
    """Returns the first true result of `check`, or the last one."""
    end = time.monotonic() + seconds
    while not (result := check()) and time.monotonic() < end:
        time.sleep(interval)
    return result


def wait_for(what, check, interval=0.2):
    if not (result := poll(check, PATIENCE, interval)):
        raise Failure(f"timed out waiting for {what}")
    return result


class Member:
    def __init__(self, number, is_server, links):
        self.number, self.is_server, self.name = number, is_server, f"member-{number}"
        self.peer = f"10.98.0.{number}:6747"
        self.service = {4: f"10.99.0.{100 + number}", 6: f"fd99::{100 + number}"}
        self.folder = Path(self.name).resolve()
        self.data, self.host_file = self.folder / "data", self.folder / "host"
        self.process, self.environment = None, {}
        self.data.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", "size=8g,mode=700", "tmpfs", self.data)
        self.connect(links)
        text = f'[member]\nid = {number}\nname = "{self.name}"\ndata_dir = "data"\n'
        text += f'role = "{"server" if is_server else "witness"}"\n[peer]\nlisten = "{self.peer}"\n'
        families = {family for link in links for family in link.families() if is_server}
        if 4 in families:
            text += f'[dhcp]\nlisten = ["{self.service[4]}:67"]\nserver_id = "{self.service[4]}"\n'
        if 6 in families:
            text += f'[dhcp6]\nlisten = ["[{self.service[6]}]:547"]\n'
        (self.folder / "member.toml").write_text(text)

    def connect(self, links):
        self.holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        os.write(self.holder.stdin.fileno(), b"\n")
        self.holder.stdout.read(1)
        self.namespace = f"/proc/{self.holder.pid}/ns/net"
        self.inside = ["nsenter", f"--net={self.namespace}"]
        for bridge, device in ("clients", "eth0"), ("peers", "peer0"):
            outside = f"""link add {bridge}{self.number} type veth peer name {device} netns {self.holder.pid}
                link set {bridge}{self.number} master {bridge} up"""
            run("ip", "-batch", "-", text=outside)
        inside = f"""link set lo up
            link set eth0 up
            link set peer0 up
            address add 10.98.0.{self.number}/24 dev peer0
            address add 10.99.0.{self.number}/24 dev eth0
            address add fd99::{self.number}/64 dev eth0 nodad
            address add {self.service[4]}/32 dev eth0
            address add {self.service[6]}/128 dev eth0 nodad\n"""
        inside += "".join(
            f"route add {link.relay(family)} via {ROUTER[family]}\n" for link in links for family in ROUTER
        )
        run(*self.inside, "ip", "-batch", "-", text=inside)
        # A missing route must stop only the replies, whatever the machine's default is.
        run(*self.inside, "sysctl", "-q", "net.ipv4.conf.all.rp_filter=0", "net.ipv4.conf.eth0.rp_filter=0")

    def prepare_slow_disk(self):
        self.host_file.write_bytes(bytes(16))
        self.environment = {"LD_PRELOAD": Path("..", FAULTY_HOST).resolve(), "FAULTY_HOST": self.host_file}

    def leave_free(self, size):
        """Shrinks the disk until only this many bytes are free."""

        def shrink():
            disk = os.statvfs(self.data)
            used = (disk.f_blocks - disk.f_bfree) * disk.f_frsize
            command = ["mount", "-o", f"remount,size={used + size}", self.data]
            # This fails if the member has written in the meantime.
            return subprocess.run(command, capture_output=True, check=False).returncode == 0

        wait_for("a smaller disk", shrink)

    def start(self):
        command = [*self.inside, LEASEHOLD, "serve", "--config", self.folder / "member.toml"]
        with (self.folder / "log").open("a") as log:
            environment = os.environ | self.environment
            self.process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, seconds=PATIENCE):
        """Sends SIGTERM, and SIGKILL after a timeout, like a service manager."""
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(seconds)
        self.kill()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def command(self, *arguments, text=""):
        """Returns the exit status and the output of a `leasehold` command."""
        done = subprocess.run(
            [*self.inside, LEASEHOLD, *arguments],
            env=os.environ | {"LEASEHOLD_DATA": self.data},
            input=text,
            text=True,
            capture_output=True,
            timeout=2 * PATIENCE,
            check=False,
        )
        return done.returncode, (done.stdout + done.stderr * bool(done.returncode and not done.stdout)).strip()

    def must(self, *arguments, text=""):
        """Repeats a command until it succeeds, because a busy machine can cost a cluster its quorum for a moment."""
        results = []
        poll(lambda: results.append(self.command(*arguments, text=text)) or results[-1][0] == 0, PATIENCE, 0.5)
        status, output = results[-1]
        if status:
            raise Failure(f"`leasehold {' '.join(arguments)}` fails at {self.name}:\n{output}")
        return output

    def get(self, path):
        """Returns the body of an API call, or None."""
        with open(self.namespace) as theirs, open("/proc/thread-self/ns/net") as ours:
            if LIBC.setns(theirs.fileno(), 0):
                raise OSError(ctypes.get_errno(), "setns")
            api = socket.socket()
            LIBC.setns(ours.fileno(), 0)
        with api, contextlib.suppress(OSError, http.client.HTTPException):
            api.settimeout(PATIENCE)
            api.connect(("127.0.0.1", 6780))
            connection = http.client.HTTPConnection("127.0.0.1", 6780)
            connection.sock = api
            name, _, value = (self.data / "authorization").read_text().strip().partition(": ")
            connection.request("GET", path, headers={name or "Authorization": value})
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else None
        return None

    def json(self, path):
        return json.loads(self.get(path) or "{}")

    def was_isolated(self):
        """True if it has served without a quorum. On a busy machine, that happens without a fault."""
        return "to=isolated" in (self.folder / "log").read_text()

    def has_quorum(self):
        return self.json("/v1/cluster").get("mode") in ("quorum", "sole")


class Lab:
    def __init__(self, roles, links, slow_disks=()):
        """Forms a cluster. `roles` has an "s" for each server and a "w" for a witness."""
        self.links = links
        commands = f"""link set lo up
            link add peers up type bridge
            link add clients address 02:99:00:00:00:01 up type bridge mcast_snooping 0
            address add {ROUTER[4]}/24 dev clients
            address add {ROUTER[6]}/64 dev clients nodad\n"""
        commands += "".join(f"address add {link.relay(4)} dev lo\n" for link in links)
        commands += "".join(f"address add {link.relay(6)} dev lo nodad\n" for link in links)
        run("sysctl", "-q", "net.ipv6.conf.default.accept_dad=0")
        run("ip", "-batch", "-", text=commands)
        self.members = {number: Member(number, role == "s", links) for number, role in enumerate(roles, 1)}
        self.servers = [member for member in self.members.values() if member.is_server]
        for member in self.members.values():
            if member.number in slow_disks:
                member.prepare_slow_disk()
            member.start()
        first, *others = self.members.values()
        wait_for("the first member", lambda: first.get("/v1/cluster"))
        first.must("cluster", "init")
        for member in others:
            token = max(first.must("cluster", "token").split(), key=len)
            member.must("cluster", "join", "--if-needed", "--peer", first.peer, text=token + "\n")
        self.wait_for_quorum()
        self.configure(first)

    def wait_for_quorum(self):
        wait_for("a quorum", lambda: all(member.has_quorum() for member in self.members.values()))

    def configure(self, member):
        Path("network.toml").write_text(network_toml(self.links))
        member.must("config", "apply", "network.toml", "--replaces", "any", "--yes")
        hosts = [(link.mac(n), link.vpn) for link in self.links if link.known_only for n in range(KNOWN_CLIENTS)]
        if hosts:
            rows = "".join(f"host-{mac.hex()},{mac.hex(':')},{vpn}\n" for mac, vpn in hosts)
            Path("hosts.csv").write_text("name,mac,vpn\n" + rows)
            member.must("host", "import", "hosts.csv")
        index = member.json("/v1/cluster")["applied_index"]
        for server in self.servers:
            wait_for("the configuration", lambda it=server: it.json("/v1/cluster").get("applied_index", 0) >= index)
