"""A responder that gives each client one late answer, and the evaluation. See late_answers.sh.

Usage: late_answers.py places | program PLACE | respond FOLDER | judge FOLDER

Each place has one client in one experiment:

  first    the first DHCPDISCOVER or Solicit is answered after this many seconds
  newest   the newest one is answered, this many seconds after the first
  request  the offer is sent at once, and the first request is answered after this many seconds
"""

import json
import select
import socket
import struct
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

from dhcp_codec import ACK, COOKIE, DISCOVER, OFFER, REQUEST, option6, options_of, tagged

PROGRAMS = {4: ["dhclient", "dhcpcd", "networkd", "udhcpc"], 6: ["dhclient", "dhcpcd", "networkd", "wide", "dibbler"]}
EXPERIMENTS = [("first", 7), ("first", 50), ("newest", 20), ("newest", 50), ("newest", 110)]
EXPERIMENTS += [("request", 5), ("request", 45)]
PLACES = {
    f"{family}-{number}-{kind[0]}{delay}": (family, program, kind, delay)
    for family, programs in PROGRAMS.items()
    for number, program in enumerate(programs)
    for kind, delay in EXPERIMENTS
}
# A client that accepts an answer shows it within this time.
REACTION_SECONDS = 12
START_SECONDS = 120
INTERFACE, SERVER, SERVER_DUID = "eth1", bytes([192, 0, 3, 1]), bytes([0, 3, 0, 1, 2, 0, 0, 0, 0, 1])
SOLICIT, ADVERTISE, REQUEST6, RENEW, REPLY = 1, 2, 3, 5, 7
KINDS = {4: {DISCOVER: "search", REQUEST: "request"}, 6: {SOLICIT: "search", REQUEST6: "request", RENEW: "renew"}}
PAGE = Path(__file__).parents[2] / "docs/reference/overload.md"


def answer4(message, number):
    kind = OFFER if options_of(message)[53][0] == DISCOVER else ACK
    header = b"\2" + message[1:16] + bytes([192, 0, 3, 10 + number]) + message[20:236]
    options = {53: [kind], 54: SERVER, 51: struct.pack("!I", 3600), 1: [255, 255, 255, 0]}
    return (header + COOKIE + b"".join(tagged(*option) for option in options.items()) + b"\xff").ljust(300, b"\0")


def answer6(message, number):
    """T1 is 2 s, so a Renew shows that the client has accepted a Reply."""
    answer = bytes([ADVERTISE if message[0] == SOLICIT else REPLY]) + message[1:4] + option6(2, SERVER_DUID)
    lifetimes, rest = struct.pack("!II", 3600, 3600), message[4:]
    leases = {
        3: option6(5, socket.inet_pton(socket.AF_INET6, f"2001:db8::1:{number}") + lifetimes),
        25: option6(26, lifetimes + bytes([56]) + socket.inet_pton(socket.AF_INET6, f"2001:db8:1{number}::")),
    }
    while rest:
        code, length = struct.unpack("!HH", rest[:4])
        value, rest = rest[4 : 4 + length], rest[4 + length :]
        if code == 1:
            answer += option6(code, value)
        elif code in leases:
            answer += option6(code, value[:4] + struct.pack("!II", 2, 1800) + leases[code])
    return answer


@dataclass
class Client:
    number: int
    family: int
    experiment: str
    delay: int
    # The time, kind and transaction ID of each message.
    log: list = field(default_factory=list)
    due_at: float = None
    answered_at: float = None
    # The message that gets the late answer, and its source.
    held: tuple = None

    def receive(self, sock, kind, xid, message, source):
        self.log.append((time.time(), kind, xid.hex()))
        if kind == ("request" if self.experiment == "request" else "search"):
            if self.held is None or self.experiment == "newest":
                self.held = (sock, message, source)
            self.due_at = self.due_at or time.time() + self.delay
        elif kind == "search" and self.held is None:
            self.answer(sock, message, source)

    def answer(self, sock, message, source):
        if self.family == 4:
            sock.sendto(answer4(message, self.number), ("255.255.255.255", 68))
        else:
            sock.sendto(answer6(message, self.number), source)


def listen(family, port):
    sock = socket.socket(family, socket.SOCK_DGRAM)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, INTERFACE.encode())
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    sock.bind(("", port))
    return sock


def read(sock):
    """Returns the last half of the sender's MAC address, and the arguments of Client.receive."""
    message, source = sock.recvfrom(2048)
    if sock.family == socket.AF_INET:
        return message[31:34], (sock, KINDS[4].get(options_of(message)[53][0]), message[4:8], message, source)
    sender = socket.inet_pton(socket.AF_INET6, source[0].split("%")[0])
    return sender[13:], (sock, KINDS[6].get(message[0]), message[1:4], message, source)


def respond(folder):
    sockets = [listen(socket.AF_INET, 67), listen(socket.AF_INET6, 547)]
    group = socket.inet_pton(socket.AF_INET6, "ff02::1:2") + struct.pack("I", socket.if_nametoindex(INTERFACE))
    sockets[1].setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, group)
    clients, by_mac = {}, {}
    for number, line in enumerate(Path(folder, "macs").read_text().splitlines()):
        place, mac = line.split()
        family, _, experiment, delay = PLACES[place]
        clients[place] = by_mac[bytes.fromhex(mac.replace(":", ""))[3:]] = Client(number, family, experiment, delay)
    Path(folder, "listening").touch()
    give_up_at = time.time() + START_SECONDS
    while time.time() < max((client.due_at or give_up_at) + REACTION_SECONDS for client in clients.values()):
        for sock in select.select(sockets, [], [], 0.1)[0]:
            mac, received = read(sock)
            by_mac[mac].receive(*received)
        for client in clients.values():
            if client.due_at and not client.answered_at and time.time() >= client.due_at:
                client.answered_at = time.time()
                client.answer(*client.held)
    results = {place: (client.answered_at, client.log) for place, client in clients.items()}
    Path(folder, "results.json").write_text(json.dumps(results))


def is_accepted(folder, place, answered_at, log):
    family, _, experiment, _ = PLACES[place]
    if answered_at is None:
        sys.exit(f"{PLACES[place]}: the client did not send the message that was to be answered")
    if (family, experiment) == (4, "request"):
        return " bound " in Path(folder, f"{place}.events").read_text()
    return any(kind == ("renew" if experiment == "request" else "request") for _, kind, _ in log)


def judge(folder):
    results = json.loads(Path(folder, "results.json").read_text())
    differing = []
    for family, programs in PROGRAMS.items():
        for program in programs:
            places = [place for place, it in PLACES.items() if it[:2] == (family, program)]
            cells = ["yes" if is_accepted(folder, place, *results[place]) else "no" for place in places]
            _, log = results[places[EXPERIMENTS.index(("newest", 110))]]
            searches = [(at - log[0][0], xid) for at, kind, xid in log if kind == "search"]
            keeps_xid = "yes" if len(searches) > 1 and len({xid for _, xid in searches}) == 1 else "no"
            row = f"| {program}, IPv{family} | {' | '.join([keeps_xid, *cells])} |"
            print(row, "sent at", *(f"{at:.0f} s ({xid})" for at, xid in searches))
            if row not in PAGE.read_text():
                differing.append(row)
    if differing:
        sys.exit("\n".join([f"These rows are not in {PAGE.name}:", *differing]))


COMMANDS = {
    "places": lambda: print(*PLACES),
    "program": lambda place: print(PLACES[place][1]),
    "respond": respond,
    "judge": judge,
}
COMMANDS[sys.argv[1]](*sys.argv[2:])
