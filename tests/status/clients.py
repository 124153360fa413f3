"""New DHCPv4 and DHCPv6 clients, and the relay agents that forward their messages to all servers."""

import collections
import contextlib
import itertools
import select
import socket
import struct
import time
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address

import dhcp_codec as codec
from dhcp_codec import option6, tagged
from lab import KNOWN_CLIENTS, PATIENCE, Failure
from network import Kind

SOLICIT, ADVERTISE, REQUEST6, REPLY = 1, 2, 3, 7
# A server probes its firewall with this DHCPv6 message, or with a DHCPLEASEUNKNOWN.
LEASEQUERY_REPLY = 15
PORTS = {4: 67, 6: 547}
# Clients retransmit every second, but report the time that a real client would have waited.
RETRANSMIT_SECONDS = 1
SECS = (0, 4, 12, 28, 60)
REQUESTS_PER_OFFER = 4


@dataclass
class Client:
    kind: Kind
    mac: bytes
    xid: int
    # The time after which it gives up, in seconds.
    patience: float
    lease: IPv4Address | IPv6Address | None = None
    # The options with which it requests the offered lease.
    offer: bytes = b""
    searches: int = 0
    requests: int = 0
    due: float = 0

    def message(self):
        """Returns the next message, as its relay agent forwards it."""
        if self.offer:
            self.requests += 1
            if self.requests % (REQUESTS_PER_OFFER + 1) == 0:
                self.offer = b""
        self.searches += not self.offer
        secs = SECS[min(self.searches, len(SECS)) - 1]
        if self.kind.family == 4:
            return self.message4(secs)
        # In DHCPv6, each exchange has its own elapsed time.
        return self.message6(SECS[self.requests % (REQUESTS_PER_OFFER + 1) - 1] if self.offer else secs)

    def message4(self, secs):
        link = self.kind.link
        options = tagged(53, [codec.REQUEST if self.offer else codec.DISCOVER]) + self.offer
        options += tagged(60, b"phone") * self.kind.is_phone
        options += tagged(82, tagged(151, b"\0" + link.vpn.encode()) + tagged(152, b"")) * bool(link.vpn)
        header = codec.header(self.xid, self.mac, giaddr=link.relay(4), secs=secs)
        return (header + codec.COOKIE + options + b"\xff").ljust(300, b"\0")

    def message6(self, secs):
        link = self.kind.link
        # Each exchange has its own transaction ID.
        start = struct.pack("!I", (REQUEST6 << 24 | 1 << 23 if self.offer else SOLICIT << 24) | self.xid)
        options = option6(1, b"\0\3\0\1" + self.mac) + option6(8, struct.pack("!H", secs * 100))
        options += self.offer or option6(25 if self.kind.type == "prefix" else 3, struct.pack("!I8x", 1))
        options += option6(16, struct.pack("!IH", 32473, 5) + b"phone") * self.kind.is_phone
        relayed = option6(79, b"\0\1" + self.mac) + option6(68, b"\0" + link.vpn.encode()) * bool(link.vpn)
        return codec.relay_header6(link.relay(6)) + relayed + option6(9, start + options)

    def receive(self, is_offer, address, request):
        if is_offer and address and not self.offer:
            self.offer, self.due = request, 0
        elif not is_offer and self.offer:
            self.lease, self.offer = address, b""


def parse4(packet):
    """Returns the transaction ID, whether the reply is an offer, its lease, and the options that request that."""
    options = codec.options_of(packet)
    address = ip_address(packet[16:20]) if any(packet[16:20]) else None
    request = tagged(50, packet[16:20]) + tagged(54, options.get(54, b""))
    return int.from_bytes(packet[4:8]), options[53][0] == codec.OFFER, address, request


def options6(data):
    options = {}
    while data:
        code, size = struct.unpack_from("!HH", data)
        options[code], data = data[4 : 4 + size], data[4 + size :]
    return options


def parse6(packet):
    message = options6(packet[34:])[9]
    options = options6(message[4:])
    code = 25 if 25 in options else 3
    inner = options6(options.get(code, b"")[12:])
    address = None
    if 5 in inner and any(inner[5][20:24]):
        address = ip_address(inner[5][:16])
    if 26 in inner and any(inner[26][4:8]):
        address = ip_address(inner[26][9:25])
    request = option6(2, options[2]) + option6(code, options.get(code, b""))
    return int.from_bytes(message[1:4]) & ~(1 << 23), message[0] == ADVERTISE, address, request


class Clients:
    """Sends clients, and remembers those that are entitled to a lease."""

    def __init__(self, lab):
        self.servers, self.all, self.sockets = lab.servers, [], {}
        self.xids, self.indexes = itertools.count(1), collections.defaultdict(itertools.count)
        for link in lab.links:
            for family in link.families():
                relay = socket.socket(socket.AF_INET if family == 4 else socket.AF_INET6, socket.SOCK_DGRAM)
                relay.bind((link.relay(family), PORTS[family]))
                self.sockets[link, family] = relay

    def new(self, kind, patience):
        self.all.append(Client(kind, kind.link.mac(next(self.indexes[kind.link])), next(self.xids), patience))
        return self.all[-1]

    def stranger(self, kind):
        """Returns a client that a known-only link refuses on purpose."""
        xid = next(self.xids)
        return Client(kind, kind.link.mac(KNOWN_CLIENTS + xid), xid, 1.5)

    def free(self, link, pool):
        leases = {client.lease for client in self.all if client.kind.link is link and client.lease}
        return pool.size - sum(link.pool_of(lease) == pool for lease in leases)

    def send(self, clients):
        """Runs these clients at the same time, until each has a lease or has given up. Returns them."""
        start = time.monotonic()
        while active := {it.xid: it for it in clients if not it.lease and time.monotonic() < start + it.patience}:
            for client in active.values():
                if client.due <= time.monotonic():
                    self.forward(client)
            for relay in select.select(self.sockets.values(), [], [], 0.1)[0]:
                with contextlib.suppress(BlockingIOError):
                    while packet := relay.recv(4096, socket.MSG_DONTWAIT):
                        if packet[0] == LEASEQUERY_REPLY:
                            continue
                        xid, *reply = (parse4 if relay.family == socket.AF_INET else parse6)(packet)
                        if xid in active:
                            active[xid].receive(*reply)
        return clients

    def forward(self, client):
        family, message = client.kind.family, client.message()
        client.due = time.monotonic() + RETRANSMIT_SECONDS
        for server in self.servers:
            # The relay agent's firewall, or a server that is gone, makes this fail.
            with contextlib.suppress(OSError):
                self.sockets[client.kind.link, family].sendto(message, (server.service[family], PORTS[family]))

    def serve(self, kinds):
        """Sends a client for each of these kinds. All must get a lease."""
        clients = self.send([self.new(kind, PATIENCE) for kind in kinds])
        if not all(client.lease for client in clients):
            raise Failure(f"clients got no lease: {summary(clients)}")


def summary(clients):
    sent = collections.Counter(client.kind for client in clients)
    served = collections.Counter(client.kind for client in clients if client.lease)
    return "; ".join(f"{kind}: {served[kind]} of {count} served" for kind, count in sent.items())
