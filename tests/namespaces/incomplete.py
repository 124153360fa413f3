"""A leasequery server for both families that may lack leases, until the file COMPLETE exists.

Usage: incomplete.py COMPLETE
It listens on loopback, on the ports 1067 and 1547. Lease N is 10.9.0.N and 2001:db8:1::N.
Bulk replies have lease 2, and the first one also lease 4. Lease 3 is reported only over UDP.
"""

import os
import socket
import struct
import sys
import threading
import time

from dhcp_codec import COOKIE, header, option6, options_of, relay_header6, tagged

STARTED = time.time()
KNOWN = (2, 3)


def is_complete():
    return os.path.exists(sys.argv[1])


def times():
    """Returns the age and the remaining time of every lease."""
    age = 600 + int(time.time() - STARTED)
    return struct.pack("!I", age), struct.pack("!I", 3600 - age)


def mac(number):
    return bytes([2, 0, 0, 0, 0, number])


class Ipv4:
    family, address = socket.AF_INET, ("127.0.0.1", 1067)
    UNASSIGNED, ACTIVE, BULK, DONE, STATUS = 11, 13, 14, 15, 17
    TERMINATED, NOT_ALLOWED = 2, 4

    def message(self, query, kind, number=None, options=b""):
        ciaddr = f"10.9.0.{number}" if number else "0.0.0.0"
        start = header(int.from_bytes(query[4:8]), mac(number or 0), ciaddr=ciaddr)
        return b"\2" + start[1:] + COOKIE + tagged(53, [kind]) + options + b"\xff"

    def lease(self, query, number):
        age, left = times()
        return self.message(query, self.ACTIVE, number, tagged(91, age) + tagged(51, left))

    def single(self, query):
        if query[15] in KNOWN:
            return self.lease(query, query[15])
        return self.message(query, self.UNASSIGNED, query[15]) if is_complete() else None

    def is_bulk(self, query):
        return options_of(query)[53][0] == self.BULK

    def bulk(self, query, numbers):
        status = b"" if is_complete() else tagged(151, [self.TERMINATED])
        return [*(self.lease(query, number) for number in numbers), self.message(query, self.DONE, options=status)]

    def refusal(self, query):
        return self.message(query, self.STATUS, options=tagged(151, [self.NOT_ALLOWED]))


class Ipv6:
    family, address = socket.AF_INET6, ("::1", 1547)
    LEASEQUERY, REPLY, DONE, DATA = 14, 15, 16, 17
    UNSPEC_FAIL, NOT_ALLOWED, TERMINATED = 1, 10, 11

    def option(self, options, wanted):
        while True:
            code, length = struct.unpack_from("!HH", options)
            if code == wanted:
                return options[4 : 4 + length]
            options = options[4 + length :]

    def message(self, query, kind, options=b"", status=0):
        if kind == self.REPLY:
            options += option6(1, self.option(query[4:], 1)) + option6(2, b"\0\x09server")
        return bytes([kind]) + query[1:4] + options + option6(13, struct.pack("!H", status))

    def lease(self, query, number):
        age, left = times()
        address = socket.inet_pton(self.family, f"2001:db8:1::{number}")
        relay = bytes(16) + relay_header6("2001:db8:1::1") + option6(79, b"\0\1" + mac(number))
        relay += option6(53, self.option(query[4:], 1))
        client = option6(1, b"\0\3\0\1" + mac(number)) + option6(46, age) + option6(47, relay)
        return option6(45, client + option6(5, address + left + left))

    def single(self, query):
        number = self.option(self.option(query[4:], 44)[17:], 5)[15]
        if number in KNOWN:
            return self.message(query, self.REPLY, self.lease(query, number))
        return self.message(query, self.REPLY, status=0 if is_complete() else self.UNSPEC_FAIL)

    def is_bulk(self, query):
        return query[0] == self.LEASEQUERY

    def bulk(self, query, numbers):
        leases = zip((self.REPLY, self.DATA), numbers, strict=False)
        data = [self.message(query, kind, self.lease(query, number)) for kind, number in leases]
        return [*data, self.message(query, self.DONE, status=0 if is_complete() else self.TERMINATED)]

    def refusal(self, query):
        return self.message(query, self.REPLY, status=self.NOT_ALLOWED)


def serve_udp(server):
    udp = socket.socket(server.family, socket.SOCK_DGRAM)
    udp.bind(server.address)
    while True:
        query, source = udp.recvfrom(2000)
        if reply := server.single(query):
            udp.sendto(reply, source)


def serve_tcp(server):
    listener, numbers = socket.create_server(server.address, family=server.family), (2, 4)
    while True:
        with listener.accept()[0] as connection:
            query = connection.recv(int.from_bytes(connection.recv(2, socket.MSG_WAITALL)), socket.MSG_WAITALL)
            if server.is_bulk(query):
                replies, numbers = server.bulk(query, numbers), (2,)
            else:
                replies = [server.refusal(query)]
            connection.sendall(b"".join(struct.pack("!H", len(reply)) + reply for reply in replies))


for server in (Ipv4(), Ipv6()):
    for serve in (serve_udp, serve_tcp):
        threading.Thread(target=serve, args=(server,)).start()
