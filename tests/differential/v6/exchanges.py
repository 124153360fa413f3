"""Generates exchanges: the messages that one client sends, each built from the server's previous reply."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass, field
from random import Random

from v6 import packets as p
from v6.packets import Layer, Message, Reply, Type, ia
from v6.servers import LINK
from v6.variations import IAS, VARIATIONS, Variation

OBTAIN = (Type.SOLICIT, Type.REQUEST)
FLOWS = [
    (Type.INFORMATION_REQUEST,),
    OBTAIN,
    *((*OBTAIN, last) for last in (Type.SOLICIT, Type.CONFIRM, Type.RENEW, Type.REBIND, Type.RELEASE, Type.DECLINE)),
]
LIFE_CYCLE = (*OBTAIN, Type.RENEW, Type.REBIND, Type.RELEASE, *OBTAIN)
WITH_SERVER_ID = (Type.REQUEST, Type.RENEW, Type.RELEASE, Type.DECLINE)
CLIENTS = itertools.count(1)


@dataclass
class Exchange:
    """The variations apply to the message at position `start` of the flow, and to all later ones."""

    flow: tuple[Type, ...]
    is_relayed: bool
    variations: list[Variation] = field(default_factory=list)
    start: int = 0
    seed: int = 0
    mac: bytes = field(default_factory=lambda: b"\2" + next(CLIENTS).to_bytes(5))
    last_replies: dict[str, Reply] = field(default_factory=dict)

    def active(self, step: int) -> list[Variation]:
        return self.variations if step >= self.start else []

    def message(self, step: int, server: str) -> Message:
        kind, last = self.flow[step], self.last_replies[server] if step else None
        options = [
            (p.CLIENT_ID, b"\0\3\0\1" + self.mac),
            (p.ELAPSED_TIME, bytes(2)),
            (p.OPTION_REQUEST, p.DNS_SERVERS.to_bytes(2)),
        ]
        if kind in WITH_SERVER_ID:
            options.append((p.SERVER_ID, dict(last.options)[p.SERVER_ID]))
        for code in {Type.INFORMATION_REQUEST: (), Type.CONFIRM: (p.IA_NA,), Type.DECLINE: (p.IA_NA,)}.get(kind, IAS):
            leases = last.leases(code) if last else {}
            options.append((code, ia(1, leases[min(leases)] if leases else b"")))
        message = Message(kind, self.mac, options, [Layer(LINK)] if self.is_relayed else [])
        for variation in self.active(step):
            variation.change(message, Random(f"{self.seed} {variation.name}"))
        return message


def single_variations(random: Random) -> Iterator[Exchange]:
    """Yields every variation in every message type and through a whole life cycle, both direct and relayed."""
    flows = [(LIFE_CYCLE, 0), *((flow, len(flow) - 1) for flow in FLOWS)]
    for (flow, start), is_relayed, variation in itertools.product(flows, (False, True), VARIATIONS):
        if is_relayed or not variation.needs_relay:
            yield Exchange(flow, is_relayed, [variation], start, random.getrandbits(64))


def combinations(random: Random, count: int) -> Iterator[Exchange]:
    """Yields exchanges with two variations each."""
    for _ in range(count):
        flow, variations = random.choice([LIFE_CYCLE, *FLOWS]), random.sample(VARIATIONS, 2)
        is_relayed = any(variation.needs_relay for variation in variations) or random.random() < 0.5
        yield Exchange(flow, is_relayed, variations, random.randrange(len(flow)), random.getrandbits(64))
