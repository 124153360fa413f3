"""Requests a prefix as the peer of each TUN interface, and prints the interface and the prefix.

Usage: tunnel_client.py INTERFACE...
All peers have the same link-local address. Exits with status 1 if one of them gets no reply.
"""

import fcntl
import ipaddress
import os
import select
import socket
import struct
import sys

from dhcp_codec import option6

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
SOLICIT, ADVERTISE, REQUEST, REPLY = 1, 2, 3, 7
CLIENT_ID, SERVER_ID, ELAPSED_TIME, IA_PD, IA_PREFIX = 1, 2, 8, 25, 26
ADDRESSES = ipaddress.IPv6Address("fe80::2").packed + ipaddress.IPv6Address("ff02::1:2").packed


def packet(message: bytes) -> bytes:
    length = 8 + len(message)
    udp = struct.pack("!HHH", 546, 547, length)
    summed = ADDRESSES + struct.pack("!HH", length, socket.IPPROTO_UDP) + udp + message + bytes(length % 2)
    checksum = 0xFFFF - int.from_bytes(summed, "big") % 0xFFFF
    header = struct.pack("!IHBB", 6 << 28, length, socket.IPPROTO_UDP, 1) + ADDRESSES
    return header + udp + struct.pack("!H", checksum) + message


def options(data: bytes) -> dict[int, bytes]:
    found = {}
    while data:
        code, length = struct.unpack_from("!HH", data)
        found[code], data = data[4 : 4 + length], data[4 + length :]
    return found


def exchange(tunnel: int, kind: int, sent: dict[int, bytes], expected: int) -> dict[int, bytes]:
    # Each attempt is a new transaction, so that no server answers because the client has waited.
    for _ in range(3):
        transaction = os.urandom(3)
        body = b"".join(option6(*option) for option in {**sent, ELAPSED_TIME: bytes(2)}.items())
        os.write(tunnel, packet(bytes([kind]) + transaction + body))
        while select.select([tunnel], [], [], 1)[0]:
            message = os.read(tunnel, 2000)[48:]
            if message[:4] == bytes([expected]) + transaction:
                return options(message[4:])
    sys.exit("no reply")


def request_prefix(interface: str) -> str:
    tunnel = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", interface.encode(), TUN_WITHOUT_HEADER))
    duid = struct.pack("!HI", 2, 32473) + interface.encode()
    offer = exchange(tunnel, SOLICIT, {CLIENT_ID: duid, IA_PD: bytes(12)}, ADVERTISE)
    reply = exchange(tunnel, REQUEST, {code: offer[code] for code in (CLIENT_ID, SERVER_ID, IA_PD)}, REPLY)
    prefix = options(reply[IA_PD][12:])[IA_PREFIX]
    return f"{ipaddress.IPv6Address(prefix[9:25])}/{prefix[8]}"


for name in sys.argv[1:]:
    print(name, request_prefix(name))
