"""Faults of the servers' environment."""

import signal
import struct
from typing import NamedTuple

from lab import run

# Between one server and one or all relay agents, in one or both families.
ON_PATH = ("no route", "server drops requests", "server drops replies", "relay drops requests", "relay drops replies")
ON_ADDRESS = ("no listen address",)
ON_MEMBER = ("full disk", "nearly full disk", "slow disk", "hung disk", "slow peer link", "stopped", "killed", "paused")
SYNC_SECONDS = {"slow disk": 0.3, "hung disk": 600}
FREE_BYTES = {"full disk": 0, "nearly full disk": 200 << 20}


class Fault(NamedTuple):
    """A link or family of None stands for all."""

    name: str
    member: int
    link: int | None = None
    family: int | None = None

    @property
    def ends_process(self):
        return self.name in ("stopped", "killed", "paused")

    def affects(self, link, family):
        return self.link in (None, link) and self.family in (None, family)

    def __str__(self):
        scope = f", link {self.link}" * (self.link is not None) + f", IPv{self.family}" * bool(self.family)
        return f"{self.name} (member {self.member}{scope})"


def drop(inside, hook, family, source, destination):
    protocol = "ip" if family == 4 else "ip6"
    rules = f"""add table inet firewall
        add chain inet firewall {hook} {{ type filter hook {hook} priority 0; }}
        add rule inet firewall {hook} {protocol} saddr {source} {protocol} daddr {destination} meta l4proto udp drop"""
    run(*inside, "nft", "-f", "-", text=rules + "\n")


def break_path(name, member, family, relay):
    server = member.service[family]
    match name:
        case "no route":
            # Two faults can overlap, and a flush accepts that the route is gone.
            run(*member.inside, "ip", f"-{family}", "route", "flush", "exact", relay)
        case "server drops requests":
            drop(member.inside, "input", family, relay, server)
        case "server drops replies":
            drop(member.inside, "output", family, server, relay)
        case "relay drops requests":
            drop([], "output", family, relay, server)
        case "relay drops replies":
            drop([], "input", family, server, relay)


def apply(fault, lab):
    member = lab.members[fault.member]
    match fault.name:
        case "no listen address":
            for family, length in (4, 32), (6, 128):
                if fault.affects(None, family):
                    run(*member.inside, "ip", "address", "del", f"{member.service[family]}/{length}", "dev", "eth0")
        case "full disk" | "nearly full disk":
            member.leave_free(FREE_BYTES[fault.name])
        case "slow disk" | "hung disk":
            with member.host_file.open("r+b") as file:
                file.write(struct.pack("qq", 0, int(SYNC_SECONDS[fault.name] * 1e6)))
        case "slow peer link":
            run(*member.inside, "ip", "link", "set", "peer0", "gso_max_segs", "1")
            run(
                *member.inside,
                "tc",
                "-batch",
                "-",
                text="qdisc add dev peer0 root tbf rate 300kbit burst 2k latency 3s",
            )
        case "stopped":
            member.stop()
        case "killed":
            member.kill()
        case "paused":
            member.process.send_signal(signal.SIGSTOP)
        case _:
            for link in lab.links:
                for family in link.families():
                    if fault.affects(link.number, family):
                        break_path(fault.name, member, family, link.relay(family))
