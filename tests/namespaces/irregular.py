"""Clients with irregular messages, for irregular.sh.

Usage: irregular.py play SEED CLIENTS                  prints the number of each client that got a lease
       irregular.py judge SEED CLIENTS OURS OTHER...   compares files with such numbers

Each client has one fault, in its DHCPDISCOVER and in its DHCPREQUEST. The seed draws the details.
"""

import collections
import pathlib
import random
import select
import socket
import sys
from dataclasses import dataclass, field

from dhcp_codec import ACK, COOKIE, DISCOVER, OFFER, REQUEST, header, options_of, tagged

RELAY, SERVER = "10.16.0.2", "192.0.2.1"
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/irregular-messages.md"
AT_ONCE, WAIT_SECONDS, ATTEMPTS = 40, 0.3, 2
# A server cannot do without these. Each has faults of its own below.
NEEDED = {50, 52, 53, 54, 61, 82}


@dataclass
class Client:
    number: int
    fault: str = "regular"
    extra: bytes = b""
    agent: bytes | None = None
    end: bytes = b"\xff"
    repeats: int = 0
    size: int = 300
    cookie: bytes = COOKIE
    header: dict = field(default_factory=dict)

    def message(self, kind, chosen):
        octets = header(self.number, b"\x02\x77" + self.number.to_bytes(4), giaddr=RELAY, **self.header) + self.cookie
        for code, value in {53: bytes([kind]), **chosen}.items():
            octets += tagged(code, value) * (2 if code == self.repeats else 1)
        octets += self.extra + (b"" if self.agent is None else tagged(82, self.agent)) + self.end
        return octets.ljust(self.size, b"\0")


def any_option(draw):
    return draw.choice([code for code in range(1, 255) if code not in NEEDED])


def odd_value(draw):
    return draw.randbytes(draw.choice([0, 1, 2, 3, 5, 7, 13]))


def circuit(draw):
    return tagged(1, draw.randbytes(6))


FAULTS = {
    "option with any value": lambda d: {"extra": tagged(any_option(d), odd_value(d))},
    "option of the protocol with a wrong length": lambda d: {
        "extra": tagged(d.choice([51, 55, 57, 58, 81, 90, 91, 92, 118, 221]), odd_value(d))
    },
    "option of leasequery with text": lambda d: {"extra": tagged(d.randint(151, 157), b"model=%d" % d.randrange(999))},
    "lease time twice": lambda d: {"extra": b"".join(tagged(51, d.randint(600, 7200).to_bytes(4)) for _ in range(2))},
    "needed option twice": lambda d: {"repeats": d.choice([50, 53, 54])},
    "empty client identifier": lambda d: {"extra": tagged(61, b"")},
    "text with NUL": lambda d: {"extra": tagged(d.choice([12, 60]), b"pc%d\0" % d.randrange(9999))},
    "option 82 with text": lambda d: {"agent": b"olt-%d pon 0/%d" % (d.randrange(99), d.randrange(99))},
    "option 82 that is empty": lambda d: {"agent": b""},
    "option 82 with an octet more": lambda d: {"agent": circuit(d) + d.choice([b"\0", b"\xff"])},
    "sub-option with any value": lambda d: {
        "agent": circuit(d) + tagged(d.choice([*range(3, 22), 150, 151, 152]), odd_value(d))
    },
    "sub-options of Cisco": lambda d: {
        "agent": circuit(d) + tagged(150, socket.inet_aton("10.16.0.0")) + tagged(152, socket.inet_aton(RELAY))
    },
    "no End": lambda d: {"end": b""},
    "octets after End": lambda d: {"end": b"\xff" + d.randbytes(d.randint(1, 90))},
    "short message": lambda d: {"size": 0},
    "odd header": lambda d: {"header": {d.choice(["hops", "secs", "flags"]): d.randrange(16)}},
    "other hardware type": lambda d: {"header": {"htype": d.choice([6, 27, 32]), "hlen": d.choice([6, 8, 16])}},
    "sname without an end": lambda d: {"header": {"text": b"x" * d.choice([64, 192])}},
    "hlen above 16": lambda d: {"header": {"hlen": d.randint(17, 255)}},
    "other cookie": lambda d: {"cookie": d.randbytes(4)},
    "option past the end": lambda d: {"end": bytes([any_option(d), 200]) + b"cut", "size": 0},
    "wrong option 52": lambda d: {"extra": tagged(52, d.choice([b"", b"\0", b"\4", b"\1\1"]))},
}


def clients(seed, count):
    draw, faults = random.Random(seed), list(FAULTS)
    chosen = (faults[number % len(faults)] for number in range(count))
    return [Client(number + 1, fault, **FAULTS[fault](draw)) for number, fault in enumerate(chosen)]


def served_of(relay, group):
    """Plays whole exchanges, and returns the numbers of the clients that got a DHCPACK."""
    waiting = {client.number: client for client in group}
    for _ in range(ATTEMPTS):
        for client in waiting.values():
            relay.sendto(client.message(DISCOVER, {}), (SERVER, 67))
        while waiting and select.select([relay], [], [], WAIT_SECONDS)[0]:
            reply = relay.recv(2048)
            client, options = waiting.get(int.from_bytes(reply[4:8])), options_of(reply)
            if client and options.get(53) == bytes([OFFER]):
                relay.sendto(client.message(REQUEST, {50: reply[16:20], 54: options[54]}), (SERVER, 67))
            elif client and options.get(53) == bytes([ACK]):
                del waiting[client.number]
    return [client.number for client in group if client.number not in waiting]


def play(everybody):
    relay = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    relay.bind((RELAY, 67))

    def expect_service(number):
        if not any(served_of(relay, [Client(number)]) for _ in range(20)):
            sys.exit("the server does not serve a regular client")

    expect_service(1_000_000)
    for first in range(0, len(everybody), AT_ONCE):
        for number in served_of(relay, everybody[first : first + AT_ONCE]):
            print(number)
    expect_service(1_000_001)


def judge(everybody, paths):
    ours, *others = served = [set(map(int, path.read_text().split())) for path in paths]
    counts = ", ".join(f"{path.stem} {len(numbers)}" for path, numbers in zip(paths, served, strict=True))
    print(f"served, of {len(everybody)} clients: {counts}")
    missed = collections.defaultdict(list)
    for client in everybody:
        if client.number not in ours and sum(client.number in numbers for numbers in others) >= 2:
            missed[client.fault].append(client)
    unexplained = False
    for fault, group in missed.items():
        if f"\n| {fault} |" in PAGE.read_text():
            print(f"not served, as documented: {len(group)} with {fault}")
        else:
            print(f"not served: {len(group)} such as {group[0]}", file=sys.stderr)
            unexplained = True
    sys.exit(unexplained)


if __name__ == "__main__":
    verb, seed, count, *files = sys.argv[1:]
    if verb == "play":
        play(clients(int(seed), int(count)))
    else:
        judge(clients(int(seed), int(count)), [pathlib.Path(name) for name in files])
