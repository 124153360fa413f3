"""DHCPv4 messages as Ethernet frames, with control over every field, and the servers' replies and pings."""

import enum
import socket
import struct
from dataclasses import dataclass

import dhcp_codec
from packets import GATEWAY_MAC, SERVER_MAC, octets

MASK, ROUTERS, DNS_SERVERS, HOST_NAME = 1, 3, 6, 12
REQUESTED_ADDRESS, LEASE_TIME, MESSAGE_TYPE, SERVER_ID, PARAMETERS, TEXT, MAX_SIZE = 50, 51, 53, 54, 55, 56, 57
CLIENT_ID, RAPID_COMMIT, AGENT_INFORMATION = 61, 80, 82
CIRCUIT_ID, REMOTE_ID, RELAY_FLAGS, SERVER_ID_OVERRIDE = 1, 2, 10, 11
BROADCAST_FLAG = 0x8000
UNSPECIFIED, BROADCAST = "0.0.0.0", "255.255.255.255"
ICMP, UDP = 1, 17
ECHO_REQUEST = 8


class Type(enum.IntEnum):
    DISCOVER = 1
    OFFER = 2
    REQUEST = 3
    DECLINE = 4
    ACK = 5
    NAK = 6
    RELEASE = 7
    INFORM = 8


def checksum(data: bytes) -> bytes:
    padded = data + bytes(len(data) % 2)
    return (-sum(struct.unpack(f"!{len(padded) // 2}H", padded)) % 0xFFFF).to_bytes(2)


def ip_frame(source: str, destination: str, protocol: int, payload: bytes) -> bytes:
    addresses = socket.inet_aton(source) + socket.inet_aton(destination)
    header = struct.pack("!BBHIBBH", 0x45, 0, 20 + len(payload), 0, 64, protocol, 0) + addresses
    link = (b"\xff" * 6 if destination == BROADCAST else octets(SERVER_MAC)) + octets(GATEWAY_MAC) + b"\x08\0"
    return link + header[:10] + checksum(header) + addresses + payload


@dataclass
class Message:
    xid: int
    chaddr: bytes
    options: dict[int, bytes]
    htype: int = 1
    hlen: int = 6
    hops: int = 0
    secs: int = 0
    flags: int = 0
    ciaddr: str = UNSPECIFIED
    giaddr: str = UNSPECIFIED

    def frame(self, source: str, destination: str) -> bytes:
        names = ("giaddr", "ciaddr", "htype", "hlen", "hops", "secs", "flags")
        header = dhcp_codec.header(self.xid, self.chaddr, **{name: getattr(self, name) for name in names})
        options = b"".join(dhcp_codec.tagged(code, value) for code, value in self.options.items())
        payload = (header + dhcp_codec.COOKIE + options + b"\xff").ljust(300, b"\0")
        port = 68 if self.giaddr == UNSPECIFIED else 67
        return ip_frame(source, destination, UDP, struct.pack("!4H", port, 67, 8 + len(payload), 0) + payload)


@dataclass(frozen=True)
class Reply:
    xid: int
    yiaddr: str
    options: dict[int, bytes]
    # The addresses in the IP header.
    source: str
    destination: str

    @property
    def type(self) -> Type:
        return Type(self.options[MESSAGE_TYPE][0])

    def __str__(self) -> str:
        detail = repr(self.options.get(TEXT, b"").decode()) if self.type == Type.NAK else self.yiaddr
        return f"{self.type.name} {detail} ({self.source} > {self.destination})"


def parse_reply(frame: bytes) -> Reply | None:
    message = frame[42:]
    if frame[23] != UDP or len(message) < 241 or message[0] != 2:
        return None
    yiaddr, source, destination = map(socket.inet_ntoa, (message[16:20], frame[26:30], frame[30:34]))
    return Reply(int.from_bytes(message[4:8]), yiaddr, dhcp_codec.options_of(message), source, destination)


def pinged_address(frame: bytes) -> str | None:
    return socket.inet_ntoa(frame[30:34]) if frame[23] == ICMP and frame[34] == ECHO_REQUEST else None


def echo_reply(request: bytes) -> bytes:
    body = request[38 : 14 + int.from_bytes(request[16:18])]
    source, destination = socket.inet_ntoa(request[30:34]), socket.inet_ntoa(request[26:30])
    return ip_frame(source, destination, ICMP, bytes(2) + checksum(body) + body)
