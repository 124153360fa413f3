"""Describes the situation of a message from Leasehold's earlier replies, in the terms that accepted.py uses."""

import enum
import socket
from dataclasses import dataclass, replace

from v4 import packets as p
from v4.generator import Device
from v4.packets import Message, Reply, Type
from v4.sites import Site
from v4.steps import Kind, Send, Target
from v4.variations import INEFFECTIVE
from v4.view import Exchange


class Fact(enum.StrEnum):
    UNICAST = "it is a unicast that no relay agent sees"
    REBOOTS = "it has neither ciaddr nor a server identifier"
    UNASSIGNED = "the address is on the link, and is neither leased nor offered to the client"
    LEASED_TO_OTHER = "the address is leased to another device"
    HAS_RESERVATION = "the client has a reservation on the link"
    IDENTIFIER_CHANGED = "the device's lease or offer has another client identifier"
    IDENTIFIER_ADDED = "the device's lease or offer has no client identifier, but the message has one"
    IDENTIFIER_OMITTED = "the device's lease or offer has a client identifier, but the message has none"
    SHARED_SERVER_ID = "option 54 names the relay agent, and so both servers"
    MOVED = "it comes from another link or line than the device's lease"


@dataclass(frozen=True)
class Record:
    device: int
    # A lease keeps the identifier from its first message, whereas dhcpd and Kea keep the latest.
    identifier: bytes | None
    latest_identifier: bytes | None
    link: int
    line: bytes


class Records:
    """The leases and offers that Leasehold should have, by address."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.leases: dict[str, Record] = {}
        self.offers: dict[str, Record] = {}

    def note(self, device: Device, exchange: Exchange, reply: Reply) -> None:
        lease = self.leases.get(reply.yiaddr)
        line = lease.line if lease and not exchange.is_relayed else self.line(device)
        identifier = exchange.message.options.get(p.CLIENT_ID)
        record = Record(device.number, identifier, identifier, device.link, line)
        if reply.type == Type.OFFER:
            self.offers[reply.yiaddr] = record
        elif reply.type == Type.ACK and reply.yiaddr != p.UNSPECIFIED:
            first = self.offers.pop(reply.yiaddr, None) or lease
            is_same = first and first.device == device.number
            self.leases[reply.yiaddr] = replace(record, identifier=first.identifier) if is_same else record

    def end(self, device: Device, step: Send, exchange: Exchange) -> None:
        """Notes a release or decline."""
        lease = self.leases.get(exchange.address)
        if not lease or lease.device != device.number or INEFFECTIVE.intersection(step.variations):
            return
        if self.mismatch(lease.identifier, exchange.message) in (None, Fact.IDENTIFIER_OMITTED):
            del self.leases[exchange.address]

    def mismatch(self, known: bytes | None, message: Message) -> Fact | None:
        """Returns how the client identifiers differ, unless Leasehold must see one client."""
        identifier = message.options.get(p.CLIENT_ID)
        if self.site.ignores_client_id or identifier == known:
            return None
        if (message.htype, message.hlen) == (1, 6) and {identifier, known} == {
            None,
            b"\1" + message.chaddr,
        }:
            return None
        if identifier is None:
            return Fact.IDENTIFIER_OMITTED
        return Fact.IDENTIFIER_ADDED if known is None else Fact.IDENTIFIER_CHANGED

    def line(self, device: Device) -> bytes:
        return b"" if self.site.relay_of(device.link).is_absent else self.site.line(device.link, device.port)

    def of_device(self, device: Device, address: str | None) -> list[Record]:
        """Returns the device's offer or lease of this address, or else its leases on its link."""
        for record in (self.offers.get(address), self.leases.get(address)):
            if record and record.device == device.number:
                return [record]
        return [lease for lease in self.leases.values() if (lease.device, lease.link) == (device.number, device.link)]

    def facts(self, device: Device, step: Send, exchange: Exchange) -> set[str]:
        message, address = exchange.message, exchange.address
        link, lease = self.site.links[device.link], self.leases.get(address)
        is_own = lease and lease.device == device.number
        is_unicast = exchange.is_unicast and not exchange.is_relayed
        conditions = {
            Fact.UNICAST: is_unicast,
            Fact.REBOOTS: message.ciaddr == p.UNSPECIFIED and not any(message.options.get(p.SERVER_ID, b"")),
            Fact.UNASSIGNED: address and link.has(address) and not lease and step.target != Target.OFFERED,
            Fact.LEASED_TO_OTHER: lease and not is_own,
            Fact.HAS_RESERVATION: self.site.has_reservation(device.mac, device.link, device.port),
            Fact.SHARED_SERVER_ID: message.options.get(p.SERVER_ID) == socket.inet_aton(link.routers[0]),
            Fact.MOVED: is_own and not is_unicast and (lease.link, lease.line) != (device.link, self.line(device)),
        }
        facts = {fact for fact, is_true in conditions.items() if is_true}
        known = self.of_device(device, None if step.kind == Kind.DISCOVER else address)
        identifiers = (it for record in known for it in (record.identifier, record.latest_identifier))
        facts |= {self.mismatch(identifier, message) for identifier in identifiers} - {None}
        return facts | {step.kind, step.target, *(variation.name for variation in step.variations)}
