"""Generates the devices and steps of a conversation from its seed."""

from collections.abc import Iterator
from dataclasses import dataclass
from random import Random

from v4.sites import PORTS, Site
from v4.steps import Kind, Move, Reinstall, Replace, Send, Step, Target
from v4.variations import HARDWARE, HARMLESS, IDENTIFIERS, INFINIBAND, MISPLACED, Variation

EPISODES = 8
WRONG_TARGETS = [
    Target.OTHERS,
    Target.OTHERS,
    Target.FORMER,
    Target.FREE,
    Target.RESERVED,
    Target.STATIC,
    Target.ROUTER,
    Target.OTHER_LINK,
    Target.FOREIGN,
]


@dataclass
class Device:
    number: int
    mac: bytes
    identifier: Variation
    habits: list[Variation]
    link: int
    port: int
    is_plugged_in: bool = True


class Script:
    def __init__(self, seed: int, slot: int) -> None:
        self.random = Random(seed)
        self.site = Site(seed, slot, self.random)
        self.devices: list[Device] = []
        self.present = [self.new_device(port) for port in PORTS[: self.random.randint(1, len(PORTS))]]
        self.steps: list[Step] = [step for device in self.present for step in self.obtain(device)]
        for _ in range(EPISODES):
            self.steps += self.episode(self.random.choice(self.present))

    def new_device(self, port: int) -> int:
        random, number = self.random, len(self.devices)
        habits = random.sample(HARMLESS, random.choice([0, 0, 1, 2]))
        hardware = HARDWARE if self.site.ignores_client_id else [*HARDWARE, INFINIBAND]
        habits += random.sample(hardware, random.random() < 0.15)
        self.devices.append(Device(number, self.site.mac(number), random.choice(IDENTIFIERS), habits, 0, port))
        return number

    def send(self, device: int, kind: Kind, target: Target, irregularity: float = 0.4) -> Send:
        random, variations = self.random, []
        while len(variations) < 2 and random.random() < irregularity:
            group = random.choice([MISPLACED, MISPLACED, MISPLACED, IDENTIFIERS, HARMLESS])
            variation = random.choice([variation for variation in group if kind in variation.kinds])
            variations += [variation] * (variation not in variations)
            irregularity /= 2
        return Send(device, kind, target, tuple(variations))

    def obtain(self, device: int, hint: Target = Target.NOTHING) -> list[Send]:
        return [self.send(device, Kind.DISCOVER, hint, 0.15), self.send(device, Kind.SELECT, Target.OFFERED, 0.25)]

    def newcomer(self, device: int) -> list[Send]:
        """Another device joins, at first on the port of `device`. It shows whether an address has become free."""
        self.present.append(self.new_device(self.devices[device].port))
        return self.obtain(self.present[-1])

    def episode(self, device: int) -> Iterator[Step]:
        random = self.random
        keep = [Kind.RENEW, Kind.REBIND, Kind.REBOOT]
        match random.choice(["keep"] * 3 + ["err"] * 4 + ["release", "decline", "restart", "inform", "change"] * 2):
            case "keep":
                yield self.send(device, random.choice(keep), Target.OWN)
            case "err":
                kind = random.choice([*keep, *keep, Kind.SELECT, Kind.SELECT, Kind.RELEASE, Kind.DECLINE])
                is_ending = kind in (Kind.RELEASE, Kind.DECLINE)
                yield self.send(device, kind, Target.OTHERS if is_ending else random.choice(WRONG_TARGETS), 0.2)
            case "release":
                yield self.send(device, Kind.RELEASE, Target.OWN)
                yield from random.choice([self.newcomer, self.newcomer, self.obtain, lambda _: []])(device)
            case "decline":
                yield self.send(device, Kind.DECLINE, Target.OWN)
                yield from self.obtain(device)
            case "restart":
                hints = [Target.NOTHING, Target.OWN, random.choice(WRONG_TARGETS)]
                yield from self.obtain(device, random.choice(hints))
            case "inform":
                yield self.send(device, Kind.INFORM, random.choice([Target.OWN, Target.STATIC]))
            case "change":
                yield from self.change(device)

    def change(self, device: int) -> Iterator[Step]:
        random = self.random
        match random.choice(["move", "move", "replace", "replace", "reinstall", "join"]):
            case "move":
                yield Move(device, random.choice([0, 0, 1]), random.choice(PORTS))
                if random.random() < 0.5:
                    yield self.send(device, random.choice([Kind.REBOOT, Kind.REBIND]), Target.OWN, 0.1)
                yield from self.obtain(device)
                if random.random() < 0.7:
                    yield from self.newcomer(device)
            case "replace":
                successor = self.new_device(self.devices[device].port)
                self.present[self.present.index(device)] = successor
                yield Replace(device, successor)
                first = self.obtain(successor)
                # Two devices may start together, so that each server makes an offer before either is accepted.
                rival = self.newcomer(device) if random.random() < 0.4 else []
                yield from (*first[:1], *rival[:1], *first[1:], *rival[1:])
            case "reinstall":
                yield Reinstall(device, random.choice(IDENTIFIERS))
                if random.random() < 0.5:
                    yield self.send(device, Kind.REBOOT, Target.OWN, 0.1)
                yield from self.obtain(device)
            case "join":
                yield from self.newcomer(device)
