"""DHCPv6 messages as Ethernet frames, and the services that a reply provides."""

import socket
import struct
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import IntEnum

from dhcp_codec import option6
from packets import GATEWAY_MAC, SERVER_MAC, octets

SERVER, RELAY, CLIENT, ALL_SERVERS = "2001:db8::1", "2001:db8::fe", "fe80::c", "ff02::1:2"
ETHERTYPE = 0x86DD
CLIENT_ID, SERVER_ID, IA_NA, IA_TA, IA_ADDRESS, OPTION_REQUEST = range(1, 7)
ELAPSED_TIME, RELAY_MESSAGE, STATUS, RAPID_COMMIT, INTERFACE_ID = 8, 9, 13, 14, 18
DNS_SERVERS, IA_PD, IA_PREFIX, REMOTE_ID, SUBSCRIBER_ID, VSS = 23, 25, 26, 37, 38, 68
RELAY_FORWARD, RELAY_REPLY = 12, 13

Option = tuple[int, bytes]


class Type(IntEnum):
    SOLICIT = 1
    ADVERTISE = 2
    REQUEST = 3
    CONFIRM = 4
    RENEW = 5
    REBIND = 6
    REPLY = 7
    RELEASE = 8
    DECLINE = 9
    INFORMATION_REQUEST = 11


def packed(address: str) -> bytes:
    return socket.inet_pton(socket.AF_INET6, address)


def encode(options: list[Option]) -> bytes:
    return b"".join(option6(code, value) for code, value in options)


def decode(data: bytes) -> Iterator[Option]:
    while len(data) >= 4:
        code, length = struct.unpack_from("!HH", data)
        yield code, data[4 : 4 + length]
        data = data[4 + length :]


def ia(iaid: int, content: bytes = b"") -> bytes:
    return struct.pack("!I8x", iaid) + content


@dataclass
class Layer:
    """A Relay-forward message. `tail` follows its Relay Message option."""

    link: str
    options: list[Option] = field(default_factory=list)
    peer: str = CLIENT
    hops: int | None = None
    tail: bytes = b""

    def wrap(self, inner: bytes, depth: int) -> bytes:
        header = bytes([RELAY_FORWARD, self.hops or depth]) + packed(self.link) + packed(self.peer)
        return header + encode([*self.options, (RELAY_MESSAGE, inner)]) + self.tail


@dataclass
class Message:
    """A client message with its relay layers, innermost first. `tail` follows its options."""

    type: int
    mac: bytes
    options: list[Option]
    layers: list[Layer]
    tail: bytes = b""
    source: str | None = None
    target: str | None = None
    port: int | None = None

    def payload(self, xid: int) -> bytes:
        data = bytes([self.type]) + xid.to_bytes(3) + encode(self.options) + self.tail
        for depth, layer in enumerate(self.layers):
            data = layer.wrap(data, depth)
        return data

    def frame(self, xid: int) -> bytes:
        source, target, port = (RELAY, SERVER, 547) if self.layers else (CLIENT, ALL_SERVERS, 546)
        target = self.target or target
        receiver = octets("33:33:00:01:00:02" if target == ALL_SERVERS else SERVER_MAC)
        sender = octets(GATEWAY_MAC) if self.layers else self.mac
        addresses = packed(self.source or source) + packed(target)
        return receiver + sender + ETHERTYPE.to_bytes(2) + udp_packet(addresses, self.port or port, self.payload(xid))


def udp_packet(addresses: bytes, source_port: int, payload: bytes) -> bytes:
    length = 8 + len(payload)
    header = struct.pack("!3H", source_port, 547, length)
    summed = addresses + struct.pack("!2H", length, socket.IPPROTO_UDP) + header + payload + bytes(length % 2)
    checksum = 0xFFFF - int.from_bytes(summed) % 0xFFFF
    ip_header = struct.pack("!IHBB", 6 << 28, length, socket.IPPROTO_UDP, 64) + addresses
    return ip_header + header + checksum.to_bytes(2) + payload


class Reply:
    """An Advertise or a Reply."""

    def __init__(self, data: bytes, port: int) -> None:
        self.port = port
        self.interface_ids: list[bytes] = []
        while data[0] == RELAY_REPLY:
            options = list(decode(data[34:]))
            self.interface_ids += [value for code, value in options if code == INTERFACE_ID]
            data = dict(options)[RELAY_MESSAGE]
        self.type, self.xid = Type(data[0]), int.from_bytes(data[1:4])
        self.options = list(decode(data[4:]))

    def leases(self, ia_code: int) -> dict[bytes, bytes]:
        """Returns the encoded option of a valid lease for each IAID that has one."""
        lease_code, valid = (IA_PREFIX, slice(4, 8)) if ia_code == IA_PD else (IA_ADDRESS, slice(20, 24))
        return {
            value[:4]: option6(inner, lease)
            for code, value in self.options
            if code == ia_code
            for inner, lease in decode(value[12:])
            if inner == lease_code and any(lease[valid])
        }

    def services(self) -> set[str]:
        """Describes what the client gets, in terms that do not depend on the server's choice of leases."""
        options = dict(self.options)
        found = {self.type.name, f"port {self.port}"}
        found.add(f"status {int.from_bytes(options.get(STATUS, b'')[:2])}")
        found |= {f"Interface-Id {value.hex()}" for value in self.interface_ids if value}
        for code, name in ((IA_NA, "address"), (IA_PD, "prefix")):
            found |= {f"{name} {number + 1}" for number in range(len(self.leases(code)))}
        return found | ({"DNS servers"} if DNS_SERVERS in options else set())


def parse(frame: bytes) -> Reply | None:
    """Returns None unless the frame contains a reply that a client could decode."""
    if frame[20] != socket.IPPROTO_UDP or int.from_bytes(frame[54:56]) != 547:
        return None
    try:
        return Reply(frame[62:], int.from_bytes(frame[56:58]))
    except (LookupError, ValueError):
        return None
