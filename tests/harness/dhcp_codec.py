"""DHCPv4 and DHCPv6 messages for the Python suites. Each of their folders has a link to this file."""

import socket
import struct

DISCOVER, OFFER, REQUEST, ACK, NAK, INFORM = 1, 2, 3, 5, 6, 8
COOKIE = bytes([99, 130, 83, 99])


def header(xid, chaddr, *, giaddr="0.0.0.0", ciaddr="0.0.0.0", htype=1, hlen=6, hops=1, secs=0, flags=0, text=b""):
    """Returns a BOOTREQUEST up to the magic cookie. `text` fills sname and file."""
    addresses = map(socket.inet_aton, (ciaddr, giaddr))
    return struct.pack("!4BIHH4s8x4s16s192s", 1, htype, hlen, hops, xid, secs, flags, *addresses, chaddr, text)


def tagged(code, value):
    return bytes([code, len(value), *value])


def add_options(options, data):
    """Adds the options in `data`, and joins those that are split (RFC 3396)."""
    at = 0
    while at + 1 < len(data) and data[at] != 255:
        end = at + 2 + data[at + 1] if data[at] else at + 1
        if data[at]:
            options[data[at]] = options.get(data[at], b"") + data[at + 2 : end]
        at = end
    return options


def options_of(message):
    return add_options({}, message[240:])


def relay_header6(link):
    """Returns a Relay-forward message without options."""
    return bytes([12, 0]) + b"".join(socket.inet_pton(socket.AF_INET6, one) for one in (link, "fe80::1"))


def option6(code, value):
    return struct.pack("!HH", code, len(value)) + value
