"""A relay agent on loopback, with clients that send what the test tells them."""

import os
import socket

DISCOVER, OFFER, REQUEST, ACK, NAK = 1, 2, 3, 5, 6
COOKIE = bytes([99, 130, 83, 99])
HEADER_LEN = 236
# RFC 8357: the server replies to the port of the request, so the test needs no port 67.
SOURCE_PORT = bytes([19, 0])
ATTEMPTS = 60


def option(code, value):
    return bytes([code, len(value), *value]) if value else b""


def options_of(reply):
    found, at = {}, HEADER_LEN + len(COOKIE)
    while reply[at] != 255:
        found[reply[at]] = reply[at + 2 : at + 2 + reply[at + 1]]
        at += 2 + reply[at + 1]
    return found


class Client:
    """A client behind the relay agent with the address `giaddr`."""

    def __init__(self, server, giaddr, mac, name="", vendor="", switch=""):
        self.server, self.giaddr, self.mac = server, giaddr, mac
        self.own = option(12, name.encode()) + option(60, vendor.encode()) + option(55, [1, 3, 6, 15, 42])
        self.own += option(82, option(2, switch.encode()) + SOURCE_PORT)
        self.address = self.options = None

    def ask(self, kind, more=b"", ciaddr="0.0.0.0", attempts=ATTEMPTS):
        """Returns the type of the reply and its address, or None."""
        addresses = b"".join(map(socket.inet_aton, (ciaddr, "0.0.0.0", "0.0.0.0", self.giaddr)))
        header = bytes([1, 1, 6, 1]) + os.urandom(4) + bytes(4) + addresses + bytes.fromhex(self.mac.replace(":", ""))
        message = header.ljust(HEADER_LEN, b"\0") + COOKIE + option(53, [kind]) + more + self.own + b"\xff"
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as port:
            port.bind((self.giaddr, 0))
            port.settimeout(0.5)
            for _ in range(attempts):
                port.sendto(message, self.server)
                try:
                    reply = port.recv(1500)
                except TimeoutError:
                    continue
                self.options = options_of(reply)
                return self.options[53][0], socket.inet_ntoa(reply[16:20])
        return None

    def lease(self):
        """Gets an address, and returns it."""
        offer = self.ask(DISCOVER)
        assert offer and offer[0] == OFFER, f"{self.mac} got {offer}"
        self.address = offer[1]
        chosen = option(50, socket.inet_aton(self.address)) + option(54, self.options[54])
        assert self.ask(REQUEST, chosen) == (ACK, self.address)
        return self.address

    def renew(self):
        """Returns the type of the reply."""
        return self.ask(REQUEST, ciaddr=self.address)[0]
