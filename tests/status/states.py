"""Turns a seed into a state: a cluster, a network, how full its pools are, and faults."""

import random
from dataclasses import dataclass

from faults import ON_ADDRESS, ON_MEMBER, ON_PATH, Fault
from network import FAMILY, Kind, Link, Pool

# "s" is a server, and "w" a witness.
TOPOLOGIES = {"single": "s", "pair": "ss", "witness": "ssw", "three": "sss"}
# The clients of each kind that are served before the faults, at least.
EARLY_CLIENTS = 2
# Free addresses of a pool with plenty of room.
ROOM = 24


@dataclass
class State:
    topology: str
    links: list[Link]
    faults: list[Fault]
    # The addresses that are left for a kind if all clients are served until the claims are read.
    # A kind that is not listed has room.
    spare: dict[Kind, int]
    # The members that are asked, and stopped.
    asked: int
    stopped: int

    def servers(self):
        return range(1, 1 + TOPOLOGIES[self.topology].count("s"))

    def observers(self, kind):
        """Returns the number of clients that try after the faults, so that the servers can notice these.

        A server needs five clients that it missed, or three of its own hash buckets that ignored its offers.
        """
        if kind.is_phone:
            return 0
        path = kind.link.number, kind.family
        is_lossy = any(fault.name == "relay drops replies" and fault.affects(*path) for fault in self.faults)
        return 10 * len(self.servers()) if is_lossy else 6

    def __str__(self):
        lines = [f"{self.topology}; member {self.asked} is asked, member {self.stopped} is stopped"]
        lines += [f"fault: {fault}" for fault in self.faults]
        for link in self.links:
            sizes = (f"{pool.type} {pool.size}{' for phones' * pool.for_phones}" for pool in link.pools)
            traits = f"{' in a VPN' * bool(link.vpn)}{', known clients only' * link.known_only}"
            lines.append(f"link {link.number}{traits}: pools of {', '.join(sizes)}")
        return "\n".join(lines + [f"spare: {count} for {kind}" for kind, count in self.spare.items()])


def draw_faults(draw, roles, paths):
    """Returns faults that leave a member running."""
    members, servers = range(1, len(roles) + 1), range(1, roles.count("s") + 1)
    names = [*ON_PATH, *ON_ADDRESS] * 2 + [name for name in ON_MEMBER if len(roles) > 1 or "disk" in name]

    def one():
        name = draw.choice(names)
        if name in ON_MEMBER:
            return Fault(name, draw.choice([*members, *servers]))
        link, family = draw.choice(paths)
        link = draw.choice([link, None]) if name in ON_PATH else None
        return Fault(name, draw.choice(servers), link, draw.choice([family, None]))

    while True:
        faults = [one() for _ in range(draw.choice([0, 1, 1, 1, 2, 2, 2]))]
        if len(faults) == 2 and len(servers) > 1 and draw.random() < 0.4:
            faults = [faults[0]._replace(member=member) for member in draw.sample(servers, 2)]
        on_member = [fault.member for fault in faults if fault.name in ON_MEMBER]
        is_distinct = len({fault[:2] for fault in faults}) == len(faults) and len(set(on_member)) == len(on_member)
        if is_distinct and sum(fault.ends_process for fault in faults) < len(roles):
            return faults


def draw_pools(draw, type, needed):
    """Returns pools in which clients without a class find at least `needed` leases."""
    first = draw.choice([0, 2, 4])
    if type == "prefix":
        pools = [Pool(type, 1 << (needed - first - 1).bit_length(), slot=1)]
    else:
        size = needed - first
        pools = [Pool(type, size, 1, subnet=draw.choice([0, 0, 1]) * bool(first), gap=draw.choice([None, 1, 3]))]
    pools += [Pool(type, first)] * bool(first)
    return pools + [Pool(type, draw.choice([2, 4]), slot=2, for_phones=True)] * (draw.random() < 0.3)


def generate(seed):
    draw = random.Random(seed)
    topology = draw.choices(list(TOPOLOGIES), [3, 5, 7, 4])[0]
    roles = TOPOLOGIES[topology]
    choices = [["ipv4"], ["ipv4"], ["ipv4", "ipv6"], ["ipv4", "prefix"], ["ipv6", "prefix"], list(FAMILY)]
    types = [draw.choice(choices) for _ in range(draw.choice([1, 2, 2, 3]))]
    paths = [(number, FAMILY[type]) for number, its in enumerate(types) for type in its]
    faults = draw_faults(draw, roles, paths)
    running = sorted({*range(1, len(roles) + 1)} - {fault.member for fault in faults if fault.ends_process})
    # The stop of a healthy server shows best whether the impaired one is a substitute.
    healthy = [it for it in running if roles[it - 1] == "s" and all(fault.member != it for fault in faults)]
    state = State(topology, [], faults, {}, draw.choice(running), draw.choice(running + healthy))
    is_scarce = draw.random() < 0.45
    for number, its in enumerate(types):
        vpn = f"vpn{number}" * (number > 0 and draw.random() < 0.4)
        link = Link(number, vpn=vpn, known_only=draw.random() < 0.2)
        state.links.append(link)
        for type in its:
            kind = Kind(link, type)
            if is_scarce and draw.random() < 0.6:
                state.spare[kind] = draw.choice([0, 0, 1, 2, 3])
            link.pools += draw_pools(
                draw, type, 2 * EARLY_CLIENTS + state.observers(kind) + state.spare.get(kind, ROOM)
            )
    return state
