"""DHCP clients behind a relay agent."""

import socket

from dhcp_codec import ACK, COOKIE, DISCOVER, REQUEST, header, option6, options_of, relay_header6, tagged
from servers import Kea3, Member

RELAY = "192.0.2.1"


def exchange(family: int, source: tuple, target: tuple, message: bytes) -> bytes:
    with socket.socket(family, socket.SOCK_DGRAM) as relay:
        relay.bind(source)
        relay.settimeout(2)
        relay.sendto(message, target)
        return relay.recv(2000)


def lease4(server: Member | Kea3, mac: str, relay_options: bytes = b"") -> tuple[str, dict] | None:
    """Returns the address and the options that a client gets."""

    def send(kind: int, more: bytes = b"") -> bytes:
        start = header(1, bytes.fromhex(mac.replace(":", "")), giaddr=RELAY, secs=10) + COOKIE
        options = tagged(53, [kind]) + tagged(55, [42]) + more + relay_options + b"\xff"
        return exchange(socket.AF_INET, (RELAY, 67), (server.address, 67), start + options)

    offer = send(DISCOVER)
    options = options_of(send(REQUEST, tagged(50, offer[16:20]) + tagged(54, options_of(offer)[54])))
    return (socket.inet_ntoa(offer[16:20]), options) if options[53][0] == ACK else None


def options6(octets: bytes) -> dict[int, bytes]:
    options = {}
    while octets:
        end = 4 + int.from_bytes(octets[2:4])
        options[int.from_bytes(octets[:2])] = octets[4:end]
        octets = octets[end:]
    return options


def send6(server: Member | Kea3, kind: int, duid: str, options: bytes, relay_options: bytes = b"") -> dict[int, bytes]:
    """Returns the options of the reply."""
    message = bytes([kind, 0, 0, 1]) + option6(1, bytes.fromhex(duid)) + option6(8, b"\xff\xff") + options
    relayed = relay_header6("2001:db8::1") + option6(135, bytes(2)) + relay_options + option6(9, message)
    reply = exchange(socket.AF_INET6, ("::1", 0), (server.address6, server.port6), relayed)
    return options6(options6(reply[34:])[9][4:])


def advertise(server: Member | Kea3, duid: str, relay_options: bytes = b"") -> dict[int, bytes]:
    return send6(server, 1, duid, option6(3, bytes(12)), relay_options)


def lease6(server: Member | Kea3, duid: str, relay_options: bytes = b"") -> str:
    """Returns the address that a client gets."""
    offer = advertise(server, duid, relay_options)
    reply = send6(server, 3, duid, option6(2, offer[2]) + option6(3, offer[3]), relay_options)
    return socket.inet_ntop(socket.AF_INET6, options6(reply[3][12:])[5][:16])
