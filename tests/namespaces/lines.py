"""Obtains leases on subscriber lines, and prints each line's name with its address or prefix.

Usage: lines.py 4|6|46 INTERFACE...
For a TUN interface, this program is the far end of the tunnel.
"""

import fcntl
import os
import select
import socket
import struct
import sys
import time
from collections.abc import Iterator
from ipaddress import ip_address
from pathlib import Path

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
ETHERTYPES = {4: 0x0800, 6: 0x86DD}
ATTEMPTS = 60


def checksum(data: bytes) -> bytes:
    return struct.pack("!H", 0xFFFF - int.from_bytes(data + bytes(len(data) % 2)) % 0xFFFF)


def packet(version: int, message: bytes) -> bytes:
    length = 8 + len(message)
    if version == 4:
        head, ends = struct.pack("!BxH4xBB", 0x45, 20 + length, 64, 17), bytes(4) + b"\xff" * 4
        return head + checksum(head + ends) + ends + struct.pack("!3H2x", 68, 67, length) + message
    ends = ip_address("fe80::2").packed + ip_address("ff02::1:2").packed
    udp = struct.pack("!3H", 546, 547, length)
    udp += checksum(ends + struct.pack("!2H", length, 17) + udp + message)
    return struct.pack("!B3xHBB", 0x60, length, 17, 1) + ends + udp + message


def options(data: bytes, head: str) -> dict[int, bytes]:
    found, size = {}, struct.calcsize(head)
    while len(data) >= size:
        code, length = struct.unpack_from(head, data)
        found[code], data = data[size : size + length], data[size + length :]
    return found


class Line:
    def __init__(self, name: str, frames: socket.socket) -> None:
        self.name, self.frames = name, frames
        self.is_tunnel = Path(f"/sys/class/net/{name}/tun_flags").exists()
        if self.is_tunnel:
            self.descriptor = os.open("/dev/net/tun", os.O_RDWR)
            request = struct.pack("16sH", name.encode(), TUN_WITHOUT_HEADER)
            fcntl.ioctl(self.descriptor, TUNSETIFF, request)
            self.mac = struct.pack("!BxI", 2, socket.if_nametoindex(name))
        else:
            self.descriptor = frames.fileno()
            text = Path(f"/sys/class/net/{name}/address").read_text()
            self.mac = bytes.fromhex(text.replace(":", ""))

    def replies(self, version: int, message: bytes) -> Iterator[bytes]:
        """Sends a message every second, and yields the UDP payloads that arrive."""
        for _ in range(ATTEMPTS):
            if self.is_tunnel:
                os.write(self.descriptor, packet(version, message))
            else:
                everybody = (self.name, ETHERTYPES[version], 0, 0, b"\xff" * 6)
                self.frames.sendto(packet(version, message), everybody)
            end = time.monotonic() + 1
            while select.select([self.descriptor], [], [], max(0, end - time.monotonic()))[0]:
                yield os.read(self.descriptor, 2048)[28 if version == 4 else 48 :]
        sys.exit(f"no DHCPv{version} reply on {self.name}")

    def exchange4(self, kind: int, more: bytes) -> bytes:
        xid = os.urandom(4)
        head = struct.pack("!3Bx4s20x208sI3B", 1, 1, 6, xid, self.mac, 0x63825363, 53, 1, kind)
        return next(it for it in self.replies(4, head + more + b"\xff") if it[4:8] == xid)

    def exchange6(self, kind: int, sent: dict[int, bytes]) -> dict[int, bytes]:
        xid, sent = os.urandom(3), {1: b"\0\3\0\1" + self.mac, 8: bytes(2), **sent}
        body = b"".join(struct.pack("!2H", code, len(it)) + it for code, it in sent.items())
        replies = self.replies(6, bytes([kind]) + xid + body)
        return options(next(it for it in replies if it[1:4] == xid)[4:], "!2H")

    def address(self) -> str:
        offer = self.exchange4(1, b"")
        server_id = options(offer[240:], "2B")[54]
        ack = self.exchange4(3, bytes([50, 4, *offer[16:20], 54, 4, *server_id]))
        return str(ip_address(ack[16:20]))

    def prefix(self) -> str:
        advertise = self.exchange6(1, {25: bytes(12)})
        reply = self.exchange6(3, {2: advertise[2], 25: advertise[25]})
        prefix = options(reply[25][12:], "!2H")[26]
        return f"{ip_address(prefix[9:25])}/{prefix[8]}"


def main() -> None:
    all_protocols = socket.htons(3)
    frames = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, all_protocols)
    for name in sys.argv[2:]:
        line = Line(name, frames)
        for version in sys.argv[1]:
            print(name, line.address() if version == "4" else line.prefix())


if __name__ == "__main__":
    main()
