"""Plays one script against all three implementations, and compares their replies step by step."""

import asyncio
import collections
import time
from dataclasses import dataclass, field

from v4 import accepted
from v4.facts import Records
from v4.generator import Device, Script
from v4.holders import Holders
from v4.packets import Reply, Type
from v4.service import RETRANSMIT_SECONDS, Service
from v4.steps import UNANSWERED, Kind, Move, Reinstall, Replace, Send, Target
from v4.view import REPLY_TYPES, Exchange, View, essential

# A server drops a message that has waited for 3 s.
STALL_SECONDS = 2
# A server holds an offer for 10 s.
OFFER_SECONDS = 9
PING_SECONDS = 1


@dataclass
class Results:
    counts: collections.Counter[str] = field(default_factory=collections.Counter)
    accepted: collections.Counter[str] = field(default_factory=collections.Counter)


@dataclass
class Round:
    """What the conversations on one set of servers share."""

    services: list[Service]
    results: Results
    patience: float
    holders: Holders = field(default_factory=Holders)


class Conversation:
    def __init__(self, script: Script, shared: Round) -> None:
        self.script, self.site, self.devices, self.shared = script, script.site, script.devices, shared
        # Once the lease databases differ, replies are not comparable. `peers` is then emptied, and the rest of the
        # script only checks Leasehold for duplicate addresses.
        *self.peers, self.ours = (View(service, self.site) for service in shared.services)
        self.ours.service.hosts.append(self.answers_ping)
        self.records = Records(self.site)
        self.log: list[tuple[str, list[Exchange]]] = []
        self.failure: str | None = None
        # By device number, the time of the latest DHCPDISCOVER to Leasehold.
        self.discovered: dict[int, float] = {}

    @property
    def views(self) -> list[View]:
        return [*self.peers, self.ours]

    async def run(self) -> None:
        # The second server may not have the configuration yet.
        await self.ours.service.deliver([])
        for step in self.script.steps:
            device = self.devices[step.device]
            match step:
                case Send():
                    await self.send(device, step)
                case Move(_, link, port):
                    self.log.append((f"device {device.number} moves to link {link}, port {port}", []))
                    if link != device.link:
                        self.shared.holders.give_up(device.mac, self.site.port_address)
                    device.link, device.port = link, port
                case Replace(_, successor):
                    self.log.append((f"device {successor} replaces device {device.number}", []))
                    await self.replace(device, self.devices[successor])
                case Reinstall(_, identifier):
                    self.log.append((f"device {device.number} changes to: {identifier.name}", []))
                    device.identifier = identifier
            if self.failure:
                return

    def answers_ping(self, address: str) -> bool:
        holder = self.shared.holders.macs.get(address)
        return any(it.mac == holder and it.is_plugged_in and self.ours.is_on_link(it, address) for it in self.devices)

    async def replace(self, device: Device, successor: Device) -> None:
        """The lease of an unplugged device protects its address, unless the address belongs to the port."""
        successor.link, successor.port, device.is_plugged_in = device.link, device.port, False
        address = self.site.port_address
        self.shared.holders.give_up(device.mac, address)
        if address and self.ours.address(device, Target.OWN) == address:
            # Kea needs its flex_id hook for this, which Debian does not package. A release has the same effect.
            for view in self.peers:
                release = view.prepare(device, Send(device.number, Kind.RELEASE, Target.OWN), address)
                await view.service.deliver(release.frames)
            for view in self.views:
                view.forget_lease(device.number)

    async def send(self, device: Device, step: Send) -> None:
        """Skips a step that is impossible, such as the release of a device that has no lease."""
        addresses = [view.address(device, step.target) for view in self.views]
        if step.target != Target.NOTHING and not all(addresses):
            return
        if step.kind == Kind.RENEW and not self.ours.is_on_link(device, addresses[-1]):
            return
        exchanges = [view.prepare(device, step, address) for view, address in zip(self.views, addresses, strict=True)]
        *theirs, ours = exchanges
        self.log.append((describe(device, step), exchanges))
        differences = accepted.applying_to(self.records.facts(device, step, ours))
        expected = await self.ask_peers(device, theirs)
        excused = set().union(*(difference.lacks for difference in differences))
        await self.ask_leasehold(device, step, ours, set() if essential(expected) & excused else expected - excused)
        self.shared.results.counts.update(["sent", *["compared"] * bool(self.peers), *expected & REPLY_TYPES])
        self.judge(step, essential(expected - self.ours.services(device, ours)), differences)
        self.update(device, step, exchanges[-len(self.views) :])

    async def ask_peers(self, device: Device, exchanges: list[Exchange]) -> set[str]:
        """Returns what both other servers provide."""
        pairs = list(zip(self.peers, exchanges, strict=True))
        await asyncio.gather(*(view.service.deliver(exchange.frames) for view, exchange in pairs))
        common = set.intersection(*(view.services(device, exchange) for view, exchange in pairs)) if pairs else set()
        return common if common & REPLY_TYPES else set()

    async def ask_leasehold(self, device: Device, step: Send, exchange: Exchange, awaited: set[str]) -> None:
        service, holders = self.ours.service, self.shared.holders

        def observe(reply: Reply) -> None:
            exchange.replies.append(reply)
            self.records.note(device, exchange, reply)
            self.failure = holders.observe(device.mac, exchange.address, reply) or self.failure

        def is_pending() -> bool:
            # An offer can improve, because a released address becomes free only when both servers have confirmed it.
            is_final = exchange.replies and step.kind != Kind.DISCOVER
            return not is_final and not awaited <= self.ours.services(device, exchange)

        async def deliver() -> float:
            seconds = await service.deliver(exchange.frames)
            if step.kind == Kind.DISCOVER:
                self.discovered[device.number] = time.monotonic() - seconds
            return seconds

        service.listeners[exchange.message.xid] = observe
        if step.kind in UNANSWERED:
            holders.give_up(device.mac, exchange.address)
        while await deliver() > STALL_SECONDS and step.kind in UNANSWERED:
            pass
        if step.kind == Kind.DISCOVER and not exchange.replies and not awaited:
            # The server may be pinging an address that it will then offer.
            await asyncio.sleep(PING_SECONDS)
            await service.deliver([])
        offer_age = time.monotonic() - self.discovered[device.number] if step.target == Target.OFFERED else 0
        if offer_age > OFFER_SECONDS and not exchange.of_type(Type.ACK):
            # The machine is so busy that the offer may have expired, so this result proves nothing.
            self.peers = []
        end = time.monotonic() + self.shared.patience
        while self.peers and is_pending() and time.monotonic() < end:
            await asyncio.sleep(RETRANSMIT_SECONDS)
            if is_pending():
                exchange.replies.clear()
                await deliver()
            else:
                await service.deliver([])

    def judge(self, step: Send, missing: set[str], differences: list[accepted.Difference]) -> None:
        if not self.peers:
            return
        for difference in differences:
            # Only later steps would show that Leasehold has ignored a release or decline.
            if step.kind in UNANSWERED or (missing and missing <= difference.lacks):
                self.shared.results.accepted[difference.row] += 1
                if missing != {"DHCPNAK"}:
                    self.peers = []
                return
        if missing:
            self.failure = self.failure or f"{step.kind} for {step.target} lacks {', '.join(sorted(missing))}"

    def update(self, device: Device, step: Send, exchanges: list[Exchange]) -> None:
        """A device acts only on what all implementations have told it, so that it has one state in all views."""
        grants = [exchange.grant(self.site.helper) for exchange in exchanges]
        is_disputed = any(grants) and not all(grants)
        if step.kind == Kind.DISCOVER:
            # If only Leasehold offers another device's address, the client must accept it for the check to see it.
            is_diverging = grants[-1] and self.shared.holders.macs.get(grants[-1].yiaddr, device.mac) != device.mac
        else:
            is_diverging = step.target != Target.OWN
        if is_disputed and is_diverging:
            self.peers, exchanges, grants = [], exchanges[-1:], grants[-1:]
        is_over = step.kind in UNANSWERED or any(exchange.of_type(Type.NAK) for exchange in exchanges)
        for view, exchange, grant in zip(self.views, exchanges, grants, strict=True):
            view.used.update(reply.yiaddr for reply in exchange.replies)
            view.offers.pop(device.number, None)
            if all(grants):
                view.accept(device.number, grant)
            elif step.target == Target.OWN and is_over:
                view.forget_lease(device.number, is_declined=step.kind == Kind.DECLINE)
        if step.kind in UNANSWERED:
            self.records.end(device, step, exchanges[-1])

    def transcript(self) -> str:
        lines = [f"seed {self.site.seed} ({self.site}): {self.failure or 'passed'}"]
        for text, exchanges in self.log:
            lines.append(f"  {text}")
            for service, exchange in zip(self.shared.services[-len(exchanges) :], exchanges, strict=False):
                replies = "; ".join(dict.fromkeys(map(str, exchange.replies))) or "no reply"
                lines.append(f"      {service.name:9} {exchange.address or '':13} {replies}")
        return "\n".join(lines)


def describe(device: Device, step: Send) -> str:
    irregular = "".join(f" + {variation.name}" for variation in step.variations)
    habits = ", ".join(variation.name for variation in (device.identifier, *device.habits))
    place = f"link {device.link}, port {device.port}"
    return f"device {device.number}: {step.kind} for {step.target}{irregular} [{place}, {habits}]"
