"""Irregular fields. A habit applies to all messages of a device, and a variation to one message."""

import socket
from collections.abc import Callable
from dataclasses import dataclass

from v4 import packets as p
from v4.packets import Message
from v4.steps import Kind

Change = Callable[[Message, str], None]
FOREIGN_SERVER = "192.0.2.67"


@dataclass(frozen=True)
class Variation:
    name: str
    # The second argument is the address that the message is about.
    change: Change
    kinds: tuple[Kind, ...] = tuple(Kind)


def fields(**values: object) -> Change:
    return lambda message, _: vars(message).update(values)


def option(code: int, value: bytes) -> Change:
    return lambda message, _: message.options.update({code: value})


def without(code: int) -> Change:
    return lambda message, _: message.options.pop(code, None)


def identifier(prefix: bytes) -> Change:
    return lambda message, _: message.options.update({p.CLIENT_ID: prefix + message.chaddr[:6]})


def infiniband(message: Message, address: str) -> None:
    """RFC 4390: only the client identifier names the client."""
    identifier(b"\xff\0\0\0\1\0\3\0\x20" + bytes(14))(message, address)
    message.htype, message.hlen, message.chaddr = 32, 0, b""
    message.flags |= p.BROADCAST_FLAG


def long_hardware_address(length: int, htype: int) -> Change:
    def change(message: Message, _: str) -> None:
        message.htype, message.hlen, message.chaddr = htype, length, message.chaddr.ljust(length, b"\7")

    return change


def fill_ciaddr(message: Message, address: str) -> None:
    message.ciaddr = address


def fill_option_50(message: Message, address: str) -> None:
    message.options[p.REQUESTED_ADDRESS] = socket.inet_aton(address)


def move_to_ciaddr(message: Message, address: str) -> None:
    message.ciaddr = address
    message.options.pop(p.REQUESTED_ADDRESS, None)


def move_to_option_50(message: Message, address: str) -> None:
    message.ciaddr = p.UNSPECIFIED
    fill_option_50(message, address)


NO_IDENTIFIER = Variation("no client identifier", without(p.CLIENT_ID))
IDENTIFIERS = [
    NO_IDENTIFIER,
    Variation("MAC address as client identifier", identifier(b"\1")),
    Variation("DUID as client identifier", identifier(b"\xff\0\0\0\1\0\3\0\1")),
    Variation("text as client identifier", identifier(b"\0host-")),
]
HARDWARE = [
    Variation("htype 6", fields(htype=6)),
    Variation("htype 0", fields(htype=0)),
    Variation("hlen 8", long_hardware_address(8, 27)),
    Variation("hlen 16", long_hardware_address(16, 1)),
]
INFINIBAND = Variation("InfiniBand", infiniband)
HARMLESS = [
    Variation("broadcast flag", fields(flags=p.BROADCAST_FLAG)),
    Variation("reserved flags", fields(flags=0x0080)),
    Variation("secs 2", fields(secs=2)),
    Variation("secs 1,024", fields(secs=1024)),
    Variation("secs 65,535", fields(secs=65535)),
    Variation("hops 3", fields(hops=3)),
    Variation("no parameter request list", without(p.PARAMETERS)),
    Variation("maximum message size 300", option(p.MAX_SIZE, (300).to_bytes(2))),
    Variation("lease time 0", option(p.LEASE_TIME, bytes(4))),
    Variation("infinite lease time", option(p.LEASE_TIME, b"\xff" * 4)),
    Variation("host name with NUL", option(p.HOST_NAME, b"host\0")),
    Variation("rapid commit", option(p.RAPID_COMMIT, b"")),
]
WITH_SERVER_ID = (Kind.SELECT, Kind.RELEASE, Kind.DECLINE)
WITHOUT_SERVER_ID = (Kind.DISCOVER, Kind.REBOOT, Kind.RENEW, Kind.REBIND, Kind.INFORM)
# The conversation adds option 54 for this variation, because only it knows the server.
ADDED_SERVER_ID = Variation("option 54 added", lambda *_: None, WITHOUT_SERVER_ID)
FOREIGN_SERVER_ID = Variation("foreign option 54", option(p.SERVER_ID, socket.inet_aton(FOREIGN_SERVER)))
ONLY_CIADDR = Variation("address only in ciaddr", move_to_ciaddr, (Kind.SELECT, Kind.DECLINE))
ONLY_OPTION_50 = Variation("address only in option 50", move_to_option_50, (Kind.RELEASE,))
# Leasehold ignores a release or decline with one of these.
INEFFECTIVE = {FOREIGN_SERVER_ID, ONLY_CIADDR, ONLY_OPTION_50}
MISPLACED = [
    Variation("no option 54", without(p.SERVER_ID), WITH_SERVER_ID),
    ADDED_SERVER_ID,
    FOREIGN_SERVER_ID,
    Variation("option 54 is 0.0.0.0", option(p.SERVER_ID, bytes(4))),
    Variation("address also in ciaddr", fill_ciaddr, (Kind.DISCOVER, Kind.SELECT, Kind.REBOOT, Kind.DECLINE)),
    ONLY_CIADDR,
    Variation("address also in option 50", fill_option_50, (Kind.RENEW, Kind.REBIND, Kind.RELEASE, Kind.INFORM)),
    ONLY_OPTION_50,
    Variation("no ciaddr", fields(ciaddr=p.UNSPECIFIED), (Kind.INFORM,)),
    Variation("no option 50", without(p.REQUESTED_ADDRESS), (Kind.SELECT, Kind.REBOOT)),
    Variation("option 50 is 0.0.0.0", option(p.REQUESTED_ADDRESS, bytes(4)), (Kind.DISCOVER, Kind.RENEW, Kind.REBIND)),
]
