"""DHCPv4 and DHCPv6 clients behind relay agents on loopback."""

import itertools
import os
import socket
import tomllib
from contextlib import suppress
from ipaddress import IPv6Address, ip_network
from pathlib import Path

from .dhcp_codec import ACK, COOKIE, DISCOVER, REQUEST, header, option6, options_of, relay_header6, tagged
from .system import until

NETWORK = Path(__file__).with_name("network.toml").read_text()
SUBNETS = {subnet["name"]: subnet for key in ("subnet", "subnet6") for subnet in tomllib.loads(NETWORK)[key]}
SUBNETS["Unknown"] = {"relays": ["127.24.0.9"], "prefix": "2001:db8:dead::/64"}

DECLINE, RELEASE = 4, 7
HOSTNAME, REQUESTED_ADDRESS, MESSAGE_TYPE, SERVER_ID, PARAMETERS, VENDOR, RELAY_INFO = 12, 50, 53, 54, 55, 60, 82
CIRCUIT_ID, REMOTE_ID, SOURCE_PORT, VSS = 1, 2, 19, 151

SOLICIT6, REQUEST6, RENEW6, RELEASE6 = 1, 3, 5, 8
CLIENT_ID6, SERVER_ID6, IA_NA, IA_ADDRESS, OPTION_REQUEST6, ELAPSED_TIME6, IA_PD, IA_PREFIX = 1, 2, 3, 5, 6, 8, 25, 26
RELAY_MESSAGE6, INTERFACE_ID6, REMOTE_ID6, VSS6, LINK_LAYER_ADDRESS6, SOURCE_PORT6 = 9, 18, 37, 68, 79, 135

_serial_numbers = itertools.count(1)


def octets(text):
    return bytes.fromhex(text.replace(":", ""))


def encode(encoder, options):
    """Encodes the options that have a value."""
    return b"".join(encoder(code, value) for code, value in options.items() if value)


def decode6(data):
    options = {}
    while data:
        end = 4 + int.from_bytes(data[2:4])
        options[int.from_bytes(data[:2])], data = data[4:end], data[end:]
    return options


def vpn_selector(subnet):
    """The value of the Virtual Subnet Selection option (RFC 6607)."""
    vpn = SUBNETS[subnet].get("vpn")
    return vpn and b"\0" + vpn.encode()


def exchange(source, destinations, message, timeout=1):
    """Returns the first reply, or None. Servers reply to the source port (RFC 8357), so this needs no root."""
    with socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET, socket.SOCK_DGRAM) as relay:
        relay.bind((source, 0))
        for destination in destinations:
            relay.sendto(message, destination)
        relay.settimeout(timeout)
        with suppress(TimeoutError, BlockingIOError):
            return relay.recv(4096)
    return None


class Client:
    """A DHCPv4 client. `options` holds the options of the latest reply."""

    def __init__(self, servers, subnet, *, relay=None, mac=None, hostname="", vendor="", circuit_id="", remote_id=""):
        self.servers = servers
        self.relay = relay or SUBNETS[subnet]["relays"][0]
        self.mac = mac or "02:7e:" + next(_serial_numbers).to_bytes(4).hex(":")
        self.hostname, self.address, self.options = hostname, None, {}
        relay_info = {CIRCUIT_ID: circuit_id.encode(), REMOTE_ID: remote_id.encode(), VSS: vpn_selector(subnet)}
        self._sent_options = {
            HOSTNAME: hostname.encode(),
            VENDOR: vendor.encode(),
            PARAMETERS: [1, 3, 6, 15, 26, 42, 66, 67, 119],
            RELAY_INFO: encode(tagged, relay_info) + tagged(SOURCE_PORT, b""),
        }

    def _send(self, kind, options, ciaddr="0.0.0.0"):
        """Returns the address in the reply, or None."""
        message = header(int.from_bytes(os.urandom(4)), octets(self.mac), giaddr=self.relay, ciaddr=ciaddr)
        message += COOKIE + encode(tagged, {MESSAGE_TYPE: [kind], **options, **self._sent_options}) + b"\xff"
        timeout = 0 if kind in (DECLINE, RELEASE) else 1
        reply = exchange(self.relay, [server.dhcp for server in self.servers], message, timeout)
        if not reply:
            return None
        self.options = options_of(reply)
        return socket.inet_ntoa(reply[16:20])

    def _selection(self):
        return {REQUESTED_ADDRESS: socket.inet_aton(self.address), SERVER_ID: self.options[SERVER_ID]}

    def _try_lease(self):
        self.address = self.discover()
        return self.address and self._send(REQUEST, self._selection()) and self.options[MESSAGE_TYPE][0] == ACK

    def discover(self):
        """Sends one DHCPDISCOVER, and returns the offered address or None."""
        return self._send(DISCOVER, {})

    def lease(self):
        until(self._try_lease, f"a lease for {self.mac}")
        return self

    def renew(self):
        """Returns ACK or NAK."""
        until(lambda: self._send(REQUEST, {}, self.address), f"a reply to {self.mac}")
        return self.options[MESSAGE_TYPE][0]

    def release(self):
        self._send(RELEASE, {SERVER_ID: self.options[SERVER_ID]}, self.address)

    def decline(self):
        self._send(DECLINE, self._selection())


class Client6:
    """A DHCPv6 client that asks for an address and a prefix. `options` holds the options of the latest reply."""

    def __init__(self, servers, subnet, *, link=None, duid=None, mac="", remote_id="", interface_id=""):
        self.servers, self.mac = servers, mac
        self.link = link or str(ip_network(SUBNETS[subnet]["prefix"])[1])
        self.duid = duid or f"0004{'7e' * 12}{next(_serial_numbers):08x}"
        self.address, self.prefix, self.options = None, None, {}
        self._relay_options = {
            INTERFACE_ID6: interface_id.encode(),
            REMOTE_ID6: remote_id and bytes(4) + remote_id.encode(),
            VSS6: vpn_selector(subnet),
            LINK_LAYER_ADDRESS6: mac and octets("0001" + mac),
            SOURCE_PORT6: bytes(2),
        }

    def _send(self, kind):
        """Returns whether a server replied."""
        options = {CLIENT_ID6: octets(self.duid), ELAPSED_TIME6: bytes(2), IA_NA: bytes(12), IA_PD: bytes(12)}
        options[OPTION_REQUEST6] = b"".join(code.to_bytes(2) for code in (23, 24, 31, 56, 64, 82))
        if kind != SOLICIT6:
            options |= {code: self.options.get(code) for code in (SERVER_ID6, IA_NA, IA_PD)}
        message = bytes([kind]) + os.urandom(3) + encode(option6, options)
        relayed = relay_header6(self.link) + encode(option6, {**self._relay_options, RELAY_MESSAGE6: message})
        reply = exchange("::1", [server.dhcp6 for server in self.servers], relayed)
        if reply:
            self.options = decode6(decode6(reply[34:])[RELAY_MESSAGE6][4:])
        return bool(reply)

    def _bindings(self):
        """The address and the prefix in the latest reply."""
        address = decode6(self.options.get(IA_NA, b"")[12:]).get(IA_ADDRESS)
        prefix = decode6(self.options.get(IA_PD, b"")[12:]).get(IA_PREFIX)
        return address and str(IPv6Address(address[:16])), prefix and f"{IPv6Address(prefix[9:25])}/{prefix[8]}"

    def solicit(self):
        """Sends one Solicit, and returns whether a server offered an address or a prefix."""
        return self._send(SOLICIT6) and any(self._bindings())

    def lease(self):
        until(lambda: self.solicit() and self._send(REQUEST6) and any(self._bindings()), f"a lease for {self.duid}")
        self.address, self.prefix = self._bindings()
        return self

    def renew(self):
        return until(lambda: self._send(RENEW6), f"a reply to {self.duid}")

    def release(self):
        return until(lambda: self._send(RELEASE6), f"a reply to {self.duid}")
