"""DHCPv4 and DHCPv6 clients behind one relay agent. Every lease that they get is checked for a second holder."""

import collections
import contextlib
import itertools
import select
import socket
import struct
import time
from ipaddress import IPv6Address, ip_address

import dhcp_codec as codec
from clients import ADVERTISE, PORTS, REPLY, REQUEST6, SECS, SOLICIT, options6
from dhcp_codec import option6, tagged
from lab import PATIENCE

ADDRESS = {4: "10.20.0.1", 6: "2001:db8:20::1"}
RELEASE4, RENEW6, RELEASE6, RELAY_REPLY = 7, 5, 8, 13
IA_NA, IA_PD = 3, 25
# The states in which a client sends, with its DHCPv4 and DHCPv6 message types.
MESSAGES = {
    "searching": (codec.DISCOVER, SOLICIT),
    "requesting": (codec.REQUEST, REQUEST6),
    "renewing": (codec.REQUEST, RENEW6),
    "releasing": (RELEASE4, RELEASE6),
}
XIDS = itertools.count(1)


class Client:
    """A DHCPv6 client asks for an address and a prefix. `leases` has the lifetime of each, in seconds."""

    def __init__(self, number, family, line=b""):
        self.mac, self.family, self.line = bytes([2, 0, 0, 0]) + number.to_bytes(2), family, line
        self.name = self.mac.hex(":")
        self.leases, self.offered, self.server_id, self.granted_at = {}, {}, b"", 0
        self.enter("idle")

    def __repr__(self):
        return f"<{self.name} IPv{self.family} {self.state} {self.leases}>"

    def enter(self, state):
        self.state, self.xid, self.sent, self.due = state, next(XIDS), 0, 0
        self.entered_at = time.monotonic()

    @property
    def address(self):
        return next((lease for lease in self.leases if "/" not in lease), None)

    @property
    def prefix(self):
        return next((lease for lease in self.leases if "/" in lease), None)

    @property
    def is_unicast(self):
        return self.family == 4 and self.state in ("renewing", "releasing")

    def message(self):
        if self.state == "requesting" and self.sent == len(SECS):
            self.enter("searching")
        # A client that either server may answer claims to have waited longer, so that a takeover is quick.
        is_hurried = self.state in ("searching", "renewing")
        secs = SECS[min(self.sent, len(SECS) - 1)] if is_hurried else int(time.monotonic() - self.entered_at)
        self.sent += 1
        return self.message4(secs) if self.family == 4 else self.message6(secs)

    def message4(self, secs):
        options = tagged(53, [MESSAGES[self.state][0]])
        if self.state == "requesting":
            options += tagged(50, ip_address(*self.offered).packed)
        if self.state in ("requesting", "releasing"):
            options += tagged(54, self.server_id)
        if self.is_unicast:
            header = codec.header(self.xid, self.mac, ciaddr=self.address, hops=0, secs=secs)
        else:
            header = codec.header(self.xid, self.mac, giaddr=ADDRESS[4], secs=secs)
            options += tagged(82, tagged(1, self.line)) if self.line else b""
        return (header + codec.COOKIE + options + b"\xff").ljust(300, b"\0")

    def message6(self, secs):
        options = option6(1, b"\0\3\0\1" + self.mac) + option6(8, struct.pack("!H", secs * 100))
        named = {"searching": {}, "requesting": self.offered}.get(self.state, self.leases)
        inner = {IA_NA: b"", IA_PD: b""}
        for address, _, length in (lease.partition("/") for lease in named):
            if length:
                inner[IA_PD] += option6(26, struct.pack("!8xB", int(length)) + IPv6Address(address).packed)
            else:
                inner[IA_NA] += option6(5, IPv6Address(address).packed + bytes(8))
        options += b"".join(option6(code, struct.pack("!I8x", 1) + value) for code, value in inner.items())
        options += option6(2, self.server_id) if self.state != "searching" else b""
        message = struct.pack("!I", MESSAGES[self.state][1] << 24 | self.xid) + options
        relayed = option6(79, b"\0\1" + self.mac) + (option6(18, self.line) if self.line else b"")
        return codec.relay_header6(ADDRESS[6]) + relayed + option6(9, message)

    def receive(self, is_offer, server_id, leases):
        if is_offer and leases and self.state == "searching":
            self.offered, self.server_id = leases, server_id
            self.enter("requesting")
        elif not is_offer and self.state != "searching":
            # A lease starts when it is requested (RFC 2131 section 4.4.1).
            self.leases, self.granted_at, self.server_id = leases, self.entered_at, server_id
            self.enter("searching" if self.state == "requesting" and not leases else "idle")


def all_options6(data, wanted):
    while data:
        code, size = struct.unpack_from("!HH", data)
        if code == wanted:
            yield data[4 : 4 + size]
        data = data[4 + size :]


def parse4(packet):
    """Returns the transaction ID and the arguments of `Client.receive`, or None for another message."""
    options = codec.options_of(packet)
    kind = options[53][0]
    if kind not in (codec.OFFER, codec.ACK, codec.NAK):
        return None
    leases = {} if kind == codec.NAK else {str(ip_address(packet[16:20])): int.from_bytes(options[51])}
    return int.from_bytes(packet[4:8]), kind == codec.OFFER, options[54], leases


def parse6(packet):
    if packet[0] != RELAY_REPLY or (message := options6(packet[34:])[9])[0] not in (ADVERTISE, REPLY):
        return None
    options, leases = options6(message[4:]), {}
    for value in all_options6(options.get(IA_NA, b"")[12:], 5):
        leases[str(IPv6Address(value[:16]))] = int.from_bytes(value[20:24])
    for value in all_options6(options.get(IA_PD, b"")[12:], 26):
        leases[f"{IPv6Address(value[9:25])}/{value[8]}"] = int.from_bytes(value[4:8])
    valid = {lease: seconds for lease, seconds in leases.items() if seconds}
    return int.from_bytes(message[1:4]), message[0] == ADVERTISE, options[2], valid


def running(servers):
    return [server for server in servers if server.process.poll() is None]


class Relay:
    def __init__(self, servers):
        self.servers, self.holders = servers, {}
        self.sockets = {4: socket.socket(type=socket.SOCK_DGRAM), 6: socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)}
        for family, relay in self.sockets.items():
            relay.bind((ADDRESS[family], PORTS[family]))
        self.unicast = socket.socket(type=socket.SOCK_DGRAM)
        self.unicast.bind(("", 68))

    def send(self, client, servers):
        message = client.message()
        if client.is_unicast:
            # IP_PKTINFO sets the source address.
            source = [(socket.IPPROTO_IP, 8, struct.pack("i4s4x", 0, socket.inet_aton(client.address)))]
            # A client whose server is gone rebinds.
            own = [server for server in servers if socket.inet_aton(server.service[4]) == client.server_id]
            for server in own if own and client.sent == 1 else servers:
                self.unicast.sendmsg([message], source, 0, (server.service[4], 67))
        else:
            for server in servers:
                self.sockets[client.family].sendto(message, (server.service[client.family], PORTS[client.family]))
        if client.state == "releasing" and client.family == 4:
            client.receive(False, b"", {})

    def receive(self, clients):
        by_xid = {client.xid: client for client in clients}
        for ready in select.select([*self.sockets.values(), self.unicast], [], [], 0.05)[0]:
            with contextlib.suppress(BlockingIOError):
                while packet := ready.recv(4096, socket.MSG_DONTWAIT):
                    reply = (parse4 if ready.family == socket.AF_INET else parse6)(packet)
                    if reply and (client := by_xid.get(reply[0])) and client.xid == reply[0]:
                        client.receive(*reply[1:])
                        self.check_holder(client)

    def check_holder(self, client):
        for lease in client.leases:
            other = self.holders.get(lease, client)
            is_held = lease in other.leases and time.monotonic() < other.granted_at + other.leases[lease]
            assert other is client or not is_held, f"{lease} has two holders: {other} and {client}"
            self.holders[lease] = client

    def run(self, state, clients, seconds, servers=None, window=100, retransmit=1):
        """Lets `window` clients at a time send until they are answered. Returns those that give up after `seconds`."""
        servers = servers or running(self.servers)
        waiting, active, failed = collections.deque(clients), {}, []
        while waiting or active:
            now = time.monotonic()
            while waiting and len(active) < window:
                waiting[0].enter(state)
                active[waiting.popleft()] = now + seconds
            for client in active:
                if client.due <= now:
                    self.send(client, servers)
                    client.due = now + retransmit
            self.receive(active)
            failed += [client for client, end in active.items() if client.state != "idle" and end <= now]
            active = {client: end for client, end in active.items() if client.state != "idle" and end > now}
        return failed

    def serve(self, clients, **arguments):
        failed = self.run("searching", clients, PATIENCE, **arguments)
        assert not failed, f"{len(failed)} clients got no lease: {failed[:5]}"

    def refuse(self, clients, seconds=4, **arguments):
        """Checks that the clients get no lease and no offer."""
        for client in clients:
            client.offered = {}
        self.run("searching", clients, seconds, **arguments)
        assert not any(client.offered for client in clients), f"clients were served: {clients}"

    def renew(self, clients, **arguments):
        """Checks that the clients keep their leases."""
        before = [set(client.leases) for client in clients]
        failed = self.run("renewing", clients, PATIENCE, **arguments)
        failed += [client for client, leases in zip(clients, before, strict=True) if set(client.leases) != leases]
        assert all(before) and not failed, f"{len(failed)} clients could not renew: {failed[:5]}"

    def keep_running(self, clients):
        """Lets each client renew, or start over if it has lost a lease."""
        self.run("renewing", [client for client in clients if client.leases], 2)
        self.run("searching", [client for client in clients if len(client.leases) < 1 + (client.family == 6)], 2)

    def release(self, clients):
        assert not self.run("releasing", clients, PATIENCE)
