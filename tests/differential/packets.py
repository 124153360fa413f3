"""Clients, their messages as Ethernet frames, and the replies."""

import socket
import struct
from dataclasses import dataclass, field

import dhcp_codec
from dhcp_codec import COOKIE, add_options, tagged

SERVER, GATEWAY = "10.255.0.1", "10.255.0.254"
SERVER_MAC, GATEWAY_MAC = "02:ff:00:00:00:01", "02:ff:00:00:00:fe"


def octets(mac):
    return bytes.fromhex(mac.replace(":", ""))


@dataclass
class Client:
    mac: str
    relay: str | None  # None: on the server's own link
    options: dict = field(default_factory=dict)

    def __str__(self):
        options = " ".join(f"{code}={str(value)[1:]}" for code, value in self.options.items() if code != 55)
        return f"{self.mac} via {self.relay} {options}"

    def frame(self, xid, more):
        relay = socket.inet_aton(self.relay or "0.0.0.0")
        giaddr, hops = self.relay or "0.0.0.0", bool(self.relay)
        message = dhcp_codec.header(xid, octets(self.mac), giaddr=giaddr, hops=hops, flags=0x8000) + COOKIE
        options = more | {57: struct.pack("!H", 1400)} | self.options
        for code in sorted(options, key=lambda code: code == 82):
            message += tagged(code, options[code])
        message = (message + b"\xff").ljust(300, b"\0")
        datagram = struct.pack("!4H", 67 if self.relay else 68, 67, 8 + len(message), 0) + message
        target = socket.inet_aton(SERVER if self.relay else "255.255.255.255")
        header = struct.pack("!BBHIBBH", 0x45, 0, 20 + len(datagram), 0, 64, 17, 0) + relay + target
        checksum = struct.pack("!H", -sum(struct.unpack("!10H", header)) % 0xFFFF)
        link = octets(SERVER_MAC + GATEWAY_MAC if self.relay else "ff" * 6 + self.mac) + b"\x08\0"
        return link + header[:10] + checksum + header[12:] + datagram


def parse(frame):
    """Returns the xid and the fields of a reply, or None. Options are under their numbers."""
    message = frame[42:]
    if frame[12:14] != b"\x08\0" or frame[23] != 17 or len(message) < 241 or message[0] != 2:
        return None
    reply = {"address": socket.inet_ntoa(message[16:20]), "next-server": socket.inet_ntoa(message[20:24])}
    add_options(reply, message[240:])
    overload = reply.pop(52, b"\0")[0]
    for name, bit, value in (("file", 1, message[108:236]), ("server-name", 2, message[44:108])):
        if overload & bit:
            add_options(reply, value)
        reply[name] = b"" if overload & bit else value.split(b"\0")[0]
    return int.from_bytes(message[4:8], "big"), reply
