"""A relay agent on loopback, with clients that send what the test tells them."""

import os
import socket
from contextlib import suppress

from dhcp_codec import ACK, COOKIE, DISCOVER, OFFER, REQUEST, header, option6, options_of, relay_header6, tagged

# RFC 8357: the server replies to the port of the request, so the test needs no port 67.
SOURCE_PORT = bytes([19, 0])
ATTEMPTS = 60


def option(code, value):
    return tagged(code, value) if value else b""


class Client:
    """A client behind the relay agent with the address `giaddr`."""

    def __init__(self, server, giaddr, mac, name="", vendor="", switch=""):
        self.server, self.giaddr, self.mac = server, giaddr, mac
        self.own = option(12, name.encode()) + option(60, vendor.encode()) + option(55, [1, 3, 6, 15, 42])
        self.own += option(82, option(2, switch.encode()) + SOURCE_PORT)
        self.address = self.options = None

    def ask(self, kind, more=b"", ciaddr="0.0.0.0", attempts=ATTEMPTS):
        """Returns the type of the reply and its address, or None."""
        chaddr = bytes.fromhex(self.mac.replace(":", ""))
        message = header(int.from_bytes(os.urandom(4)), chaddr, giaddr=self.giaddr, ciaddr=ciaddr)
        message += COOKIE + option(53, [kind]) + more + self.own + b"\xff"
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


SOLICIT, REQUEST6, RELEASE6 = 1, 3, 8


def options6_of(octets: bytes) -> dict[int, bytes]:
    found = {}
    while octets:
        end = 4 + int.from_bytes(octets[2:4], "big")
        found[int.from_bytes(octets[:2], "big")], octets = octets[4:end], octets[end:]
    return found


class Client6:
    """A router that wants an address and a prefix, behind a DHCPv6 relay agent with this link-address."""

    def __init__(self, port: int, link: str, duid: str, modem: str, mac: str = "") -> None:
        self.port, self.duid = port, duid
        self.relay = relay_header6(link) + option6(37, bytes(4) + modem.encode()) + option6(135, bytes(2))
        if mac:
            self.relay += option6(79, bytes.fromhex("0001" + mac.replace(":", "")))
        self.options = {1: bytes.fromhex(duid), 3: bytes(12), 8: bytes(2), 25: bytes(12)}

    def ask(self, kind: int, attempts: int = ATTEMPTS) -> bool:
        """Returns True if there was a reply. The next message repeats its server and leases."""
        message = bytes([kind]) + os.urandom(3) + b"".join(option6(*one) for one in self.options.items())
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as port:
            port.settimeout(0.5)
            for _ in range(attempts):
                port.sendto(self.relay + option6(9, message), ("::1", self.port))
                with suppress(TimeoutError):
                    reply = options6_of(options6_of(port.recv(1500)[34:])[9][4:])
                    self.options |= {code: reply[code] for code in (2, 3, 25) if code in reply}
                    return True
        return False

    def lease(self) -> None:
        assert self.ask(SOLICIT) and self.ask(REQUEST6), f"{self.duid} got no reply"
        address, prefix = options6_of(self.options[3][12:])[5], options6_of(self.options[25][12:])[26]
        self.address = socket.inet_ntop(socket.AF_INET6, address[:16])
        self.prefix = f"{socket.inet_ntop(socket.AF_INET6, prefix[9:25])}/{prefix[8]}"
