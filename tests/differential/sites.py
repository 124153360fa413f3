"""What the generated configurations have in common: subnets, values, and clients that fit them."""

import collections
import contextlib
import struct
from collections.abc import Iterator, Sequence
from ipaddress import IPv4Network

import subscribers
from declarations import Declaration, Statement
from dhcp_codec import tagged
from packets import Client, octets
from subscribers import Subscriber

VENDORS = ["PXEClient:Arch:00007", "PXEClient:Arch:00000", "Phone", "Phone 2", "Radio", "MSFT 5.0"]
USERS = ["iPXE", "lab"]
NAMES = ["desk", "Desk", "till-1", "till-2"]
CIRCUITS = ["eth0/1", "eth0/2"]
MAKERS = ["02:00:aa", "02:00:bb"]
REMOTE_IDS = [b"sw1", b"sw10", b"sw1\0\7", b"\0sw1"]
ENTERPRISES = [9, 32473]
ASKED = [1, 2, 3, 6, 7, 12, 15, 26, 28, 42, 43, 60, 66, 67, 119, 121, 125, 150, 175, 224, 225]
DIRECT = "10.255.0"
CLIENT_COUNT = 32


class Generator:
    """The lines of a configuration, and the seeded choices that they are made from."""

    def __init__(self, random):
        self.random = random
        self.lines = []
        self.serial = 0

    def chance(self, probability):
        return self.random.random() < probability

    def pick(self, values):
        return self.random.choice(values)

    def some(self, values, most):
        return self.random.sample(values, self.random.randint(0, min(most, len(values))))

    def text(self):
        return "\n".join(self.lines) + "\n"

    def number(self):
        """Returns a new number, so that no two values are equal by chance."""
        self.serial += 1
        return self.serial


class Site(Generator):
    """One configuration while it is written. A subnet is known by the first three parts of its addresses."""

    def __init__(self, random):
        super().__init__(random)
        self.current = Declaration("global")
        self.statements_by_line: dict[int, Statement] = {}
        # All blocks by their kind, and those for particular clients by hardware address.
        self.declarations: dict[str, list[Declaration]] = collections.defaultdict(list)
        self.blocks_of: dict[str, list[Declaration]] = collections.defaultdict(list)
        self.subnets = [f"10.{number}.0" for number in range(1, random.randint(2, 5))]
        if self.chance(0.4):
            self.subnets[0] = DIRECT
        self.subscribers: list[Subscriber] = []
        self.has_binary_circuits = self.chance(0.5)
        if self.chance(0.5):
            count = self.pick(subscribers.COUNTS)
            self.subscribers = [Subscriber(number, self.has_binary_circuits) for number in range(count)]
            self.subnets.insert(random.randint(0, len(self.subnets)), subscribers.SUBNET)
        # The subscriber of each client that has one.
        self.lines_of: dict[str, Subscriber] = {}
        self.devices = self.new_devices()
        self.macs = [device.mac for device in self.devices]
        # The clients that the configuration names, with the subnets in which it does.
        self.homes = {}
        self.identifiers = {}
        self.taken = 200
        # True if one client's lease can cause another client to be refused.
        self.has_limits = self.has_own_addresses = False
        # The size of each subscriber's own range, and whether each has another lease time.
        self.own_size, self.has_own_times = self.pick([1, 1, 2]), self.chance(0.3)

    def add(self, text, *fields):
        """Adds a line that sets these fields of a reply."""
        self.lines.append(text)
        statement = self.statements_by_line[len(self.lines)] = Statement(text, fields, self.current)
        self.current.statements.append(statement)

    @contextlib.contextmanager
    def declaration(self, kind: str, macs: Sequence[str] = (), subnet: str | None = None) -> Iterator[None]:
        self.current = Declaration(kind, self.current, macs)
        self.declarations[kind].append(self.current)
        for mac in macs:
            self.blocks_of[mac].append(self.current)
        for declaration in self.current.chain() if subnet else ():
            declaration.subnets.append(subnet)
        yield
        self.current = self.current.outer

    def served_text(self) -> str:
        """Returns the configuration that the old server runs."""
        return self.text()

    def address(self):
        high, low = divmod(self.number(), 250)
        return f"10.0.{high}.{low + 1}"

    def word(self):
        return f"w{self.number()}x"

    def seconds(self):
        return self.pick([400, 900, 3600, 7200, 40000, 100000]) + self.number()

    def fixed_address(self, subnet):
        """Returns an address outside of all pools."""
        self.taken += 1
        return f"{subnet}.{self.taken}"

    def netmask(self, subnet: str) -> str:
        return "255.255.252.0" if subnet == subscribers.SUBNET else "255.255.255.0"

    def prefix_of(self, subnet: str) -> str:
        return str(IPv4Network(f"{subnet}.0/{self.netmask(subnet)}"))

    def ranges(self, subnet):
        all_ranges = [(f"{subnet}.{first}", f"{subnet}.{first + 49}") for first in (20, 80, 140)]
        if subnet == subscribers.SUBNET:
            return all_ranges[: self.pick([0, 0, 1, 2] if self.has_own_addresses else [1, 1, 2])]
        return all_ranges[: self.pick([0, 1, 1, 1, 1, 1, 2, 2, 2, 3, 3, 3])]

    def named_mac(self, subnet=None, again=0.0):
        """Returns the hardware address of a client that the configuration names."""
        unused = [mac for mac in self.macs if mac not in self.homes]
        mac = self.pick(list(self.homes) if self.homes and (self.chance(again) or not unused) else unused)
        self.homes.setdefault(mac, []).extend([subnet] if subnet else [])
        return mac

    def macs_of(self, subscriber: Subscriber) -> list[str]:
        return [mac for mac, line in self.lines_of.items() if line == subscriber]

    def identifier(self, mac):
        return self.identifiers.setdefault(mac, f"id{mac[-2:]}")

    def new_devices(self) -> list[Client]:
        """Returns the clients without what depends on the configuration. Several share a subscriber's line."""
        stranger = Subscriber(len(self.subscribers), self.has_binary_circuits)
        active = [
            stranger,
            *self.subscribers[-1:],
            *self.random.sample(self.subscribers, min(5, len(self.subscribers))),
        ]
        devices = {}
        for number in range(1, CLIENT_COUNT + 1):
            mac, options = f"{self.pick(MAKERS)}:00:00:{number:02x}", self.client_options()
            if self.subscribers and self.chance(0.65):
                subscriber = self.pick(active)
                mac = subscriber.sample.mac if self.chance(0.15) and subscriber.sample.mac not in devices else mac
                self.lines_of[mac] = subscriber
                options[82] = subscriber.relay_information(self.pick([1, 1, 1, 2]))
            elif self.chance(0.5):
                circuit = Subscriber(500 + number % 3, True).circuit()
                circuit = circuit if self.has_binary_circuits and self.chance(0.5) else self.pick(CIRCUITS).encode()
                parts = [tagged(1, circuit), tagged(2, self.pick([*REMOTE_IDS, octets(mac)]))]
                options[82] = b"".join(parts) if self.chance(0.85) else self.pick(parts)
            devices[mac] = Client(mac, None, options)
        return list(devices.values())

    def client_options(self) -> dict[int, bytes]:
        options = {55: bytes(code for code in ASKED if self.chance(0.85))}
        for code, values, probability in ((60, VENDORS, 0.7), (77, USERS, 0.35), (12, NAMES, 0.3)):
            if self.chance(probability):
                options[code] = self.pick(values).encode()
        if self.chance(0.35):
            options[93] = struct.pack("!H", self.pick([0, 7, 9]))
        if self.chance(0.2):
            options[51] = struct.pack("!I", self.pick([30, 500, 5000, 50000, 500000]))
        if self.chance(0.2):
            options[124] = struct.pack("!I", self.pick(ENTERPRISES)) + b"\2\1x"
        return options

    def clients(self) -> list[Client]:
        return [self.client(device.mac, dict(device.options)) for device in self.devices]

    def client(self, mac: str, options: dict[int, bytes]) -> Client:
        subnet = subscribers.SUBNET if mac in self.lines_of and self.chance(0.9) else self.pick(self.subnets)
        if self.homes.get(mac) and self.chance(0.75):
            subnet = self.pick(self.homes[mac])
        if mac in self.identifiers and self.chance(0.8):
            options[61] = self.identifiers[mac].encode()
        elif self.chance(0.4):
            options[61] = b"\1" + octets(mac)
        if subnet == DIRECT:
            options.pop(82, None)
        return Client(mac, None if subnet == DIRECT else f"{subnet}.1", options)
