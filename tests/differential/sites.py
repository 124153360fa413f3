"""What the generated configurations have in common: subnets, values, and clients that fit them."""

import struct

from packets import Client, octets

VENDORS = ["PXEClient:Arch:00007", "PXEClient:Arch:00000", "Phone", "Phone 2", "Radio", "MSFT 5.0"]
USERS = ["iPXE", "lab"]
NAMES = ["desk", "Desk", "till-1", "till-2"]
CIRCUITS = ["eth0/1", "eth0/2"]
MAKERS = ["02:00:aa", "02:00:bb"]
REMOTE_IDS = [b"sw1", b"sw10", b"sw1\0\7", b"\0sw1"]
ENTERPRISES = [9, 32473]
ASKED = [1, 2, 3, 6, 7, 12, 15, 26, 28, 42, 43, 60, 66, 67, 119, 121, 150, 175, 224, 225]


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
        self.fields = {}
        self.subnets = [f"10.{number}.0" for number in range(1, random.randint(2, 5))]
        if self.chance(0.4):
            self.subnets[0] = "10.255.0"
        self.macs = [f"{random.choice(MAKERS)}:00:00:{number:02x}" for number in range(1, 33)]
        # The clients that the configuration names, with the subnets in which it does.
        self.homes = {}
        self.identifiers = {}
        self.taken = 200

    def add(self, text, *fields):
        """Adds a line. If the review names it, differences are expected in these fields, for clients with these hardware
        addresses, and for these addresses."""
        self.lines.append(text)
        self.fields[len(self.lines)] = set(fields)

    def address(self):
        return f"192.0.2.{self.number() % 250 + 1}"

    def word(self):
        return f"w{self.number()}"

    def seconds(self):
        return self.pick([400, 900, 3600, 7200, 40000, 100000]) + self.number()

    def fixed_address(self, subnet):
        """Returns an address outside of all pools."""
        self.taken += 1
        return f"{subnet}.{self.taken}"

    def ranges(self, subnet):
        all_ranges = [(f"{subnet}.{first}", f"{subnet}.{first + 49}") for first in (20, 80, 140)]
        return all_ranges[: self.pick([0, 1, 1, 1, 1, 1, 2, 2, 2, 3, 3, 3])]

    def named_mac(self, subnet=None, again=0.0):
        """Returns the hardware address of a client that the configuration names."""
        unused = [mac for mac in self.macs if mac not in self.homes]
        mac = self.pick(list(self.homes) if self.homes and (self.chance(again) or not unused) else unused)
        self.homes.setdefault(mac, []).extend([subnet] if subnet else [])
        return mac

    def identifier(self, mac):
        return self.identifiers.setdefault(mac, f"id{mac[-2:]}")

    def clients(self):
        return [self.client(mac) for mac in self.macs]

    def client(self, mac):
        subnet = self.pick(self.homes[mac] if self.homes.get(mac) and self.chance(0.75) else self.subnets)
        options = {55: bytes(code for code in ASKED if self.chance(0.85))}
        for code, values, probability in ((60, VENDORS, 0.7), (77, USERS, 0.35), (12, NAMES, 0.3)):
            if self.chance(probability):
                options[code] = self.pick(values).encode()
        if self.chance(0.35):
            options[93] = struct.pack("!H", self.pick([0, 7, 9]))
        if self.chance(0.2):
            options[51] = struct.pack("!I", self.pick([30, 500, 5000, 50000, 500000]))
        if mac in self.identifiers and self.chance(0.8):
            options[61] = self.identifiers[mac].encode()
        elif self.chance(0.4):
            options[61] = b"\1" + octets(mac)
        relay = None if subnet == "10.255.0" else f"{subnet}.1"
        if relay and self.chance(0.4):
            circuit = self.pick(CIRCUITS).encode()
            remote = self.pick(REMOTE_IDS)
            options[82] = bytes([1, len(circuit)]) + circuit + bytes([2, len(remote)]) + remote
        if self.chance(0.2):
            options[124] = struct.pack("!I", self.pick(ENTERPRISES)) + b"\2\1x"
        return Client(mac, relay, options)
