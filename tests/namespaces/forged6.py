"""Sends one neighbour discovery message that a subscriber must not send to all hosts on eth0.

Usage: forged6.py TYPE [TARGET]
"""

import socket
import sys

OVERRIDE = 0x20


def send(icmp_type: str, target: str = "::") -> None:
    """Send an ICMPv6 message in the layout of a neighbour advertisement."""
    header = bytes([int(icmp_type), 0, 0, 0, OVERRIDE, 0, 0, 0])
    message = header + socket.inet_pton(socket.AF_INET6, target)
    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as sender:
        sender.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        sender.sendto(message, ("ff02::1", 0, 0, socket.if_nametoindex("eth0")))


send(*sys.argv[1:])
