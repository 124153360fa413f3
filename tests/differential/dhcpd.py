"""Configurations of ISC dhcpd."""

from sites import CIRCUITS, ENTERPRISES, MAKERS, NAMES, USERS, VENDORS, Site

FILE = "dhcpd.conf"
IMPORT = ["isc-dhcpd", FILE]
COMMAND = ["dhcpd", "-4", "-d", "-cf", FILE, "-lf", "leases", "--no-pid", "eth0"]
READY = "Server starting service"
LEASE = (51, 58, 59)


class Configuration(Site):
    def __init__(self, random):
        super().__init__(random)
        self.classes = []
        self.add("ping-check false;")
        self.add("option arch code 93 = unsigned integer 16;")
        self.add("option site-text code 224 = text;")
        self.add("option site-pair code 225 = { ip-address, unsigned integer 16 };")
        self.add("option routes code 121 = array of integer 8;")
        self.add(f"option vendor-class.maker code {self.pick(ENTERPRISES)} = string;")
        self.spaces = self.some(["radio", "phone"], 2)
        for space in self.spaces:
            self.add(f"option space {space}{self.pick(['', '', ' code width 2 length width 2'])};")
            self.add(f"option {space}.one code 1 = text;")
            self.add(f"option {space}.two code 2 = ip-address;")
        if self.chance(0.5):
            self.add("authoritative;")
        self.statements(4, conditions=0.25)
        for number in range(random.randint(0, 3)):
            self.declare_class(f"c{number}")
        if "10.255.0" not in self.subnets:
            self.add("subnet 10.255.0.0 netmask 255.255.255.0 { }")
        left = list(self.subnets)
        while left:
            count = 2 if len(left) > 1 and self.chance(0.3) else 1
            self.grouped(self.link, left[:count])
            left = left[count:]
        for _ in range(random.randint(0, 5)):
            self.grouped(self.host, None)
        self.statements(1, conditions=0.2)

    def grouped(self, declare, argument):
        if not self.chance(0.25):
            return declare(argument)
        self.add("group {")
        self.statements(3)
        declare(argument)
        for _ in range(self.random.randint(0, 2)):
            self.host(None)
        return self.add("}")

    def condition(self, depth=0):
        vendor = self.pick(VENDORS)
        if depth == 0 and self.chance(0.25):
            return f"(({self.condition(1)}) {self.pick(['and', 'or'])} ({self.condition(1)}))"
        return self.pick([
            f'option vendor-class-identifier = "{vendor}"',
            f'substring(option vendor-class-identifier, 0, 5) = "{vendor[:5]}"',
            f'suffix(option vendor-class-identifier, 2) = "{vendor[-2:]}"',
            f'option vendor-class-identifier != "{vendor}"',
            f'not (option user-class = "{self.pick(USERS)}")',
            f'option user-class = "{self.pick(USERS)}"',
            'exists user-class and option user-class = "iPXE"',
            "not exists user-class",
            f"option arch = 00:0{self.pick('079')}",
            f"substring(hardware, 1, 3) = {self.pick(MAKERS)}",
            f'option agent.circuit-id = "{self.pick(CIRCUITS)}"',
            f'lcase(option host-name) = "{self.pick(NAMES).lower()}"',
            'option host-name ~= "^till"',
            'option agent.remote-id ~= "^sw1$"',
            "exists vendor-class.maker",
            self.number_test(vendor),
        ])

    def number_test(self, vendor):
        """Returns a test of a vendor's first octets. The number may be too large for its width."""
        width = self.pick([1, 2, 4])
        number = int.from_bytes(vendor.encode()[:width], "big") + (self.pick([0, 0, 256]) if width == 1 else 0)
        return f"extract-int(option vendor-class-identifier, {8 * width}) {self.pick(['=', '!='])} {number}"

    def statements(self, most, conditions=0.15):
        for _ in range(self.random.randint(0, most)):
            if not self.chance(conditions):
                self.parameter()
                continue
            self.add(f"if {self.condition()} {{")
            self.statements(2, conditions / 2)
            for head in self.some([f"elsif {self.condition()}"], 1) + self.some(["else"], 1):
                self.add(f"}} {head} {{")
                self.statements(2, 0)
            self.add("}")

    def parameter(self):
        choices = [
            (f"option routers {self.address()};", 3),
            (f"option domain-name-servers {self.address()}, {self.address()};", 6),
            (f'option domain-name "{self.word()}.example";', 15),
            (f"option ntp-servers {self.address().replace('.0.', '.00.')};", 42),
            (f"option interface-mtu {1300 + self.number()};", 26),
            (f"option time-offset -{self.number()};", 2),
            (f'option bootfile-name "{self.word()}";', 67),
            (f'option site-text "{self.word()}";', 224),
            (f"option site-pair {self.address()} {self.number()};", 225),
            (f"option routes 24, 203, 0, 113, {self.address().replace('.', ', ')};", 121),
            (f'filename "{self.word()}";', "file"),
            (f'filename "{self.pick(["", self.word()])}";', "file"),
            (f'server-name "{self.word()}";', "server-name"),
            (f"next-server {self.address()};", "next-server"),
            (f"default-lease-time {self.seconds()};", *LEASE),
            (f"max-lease-time {self.seconds()};", *LEASE),
            (f"min-lease-time {self.seconds() // 4};", *LEASE),
        ]
        for space in self.spaces:
            choices += [
                (f"vendor-option-space {space};", 43),
                (f'option {space}.one "{self.word()}";', 43),
                (f"option {space}.two {self.address()};", 43),
            ]
        self.add(*self.pick(choices))

    def declare_class(self, name):
        self.classes.append(name)
        self.add(f'class "{name}" {{')
        key = self.pick([None, None, "hardware", "option vendor-class-identifier"])
        if not key or self.chance(0.25):
            self.add(f"match if {self.condition()};")
        if key:
            self.add(f"match {key};")
        self.statements(3)
        self.add("}")
        if key == "hardware":
            values = [f"1:{mac}" for mac in self.some(self.macs, 6)]
        else:
            values = [f'"{vendor}"' for vendor in self.some(VENDORS, 3)] if key else []
        for value in values:
            if self.chance(0.6):
                self.add(f'subclass "{name}" {value};')
                continue
            self.add(f'subclass "{name}" {value} {{')
            self.statements(2)
            if self.chance(0.15):
                self.add("deny booting;", "address")
            self.add("}")

    def link(self, subnets):
        is_shared = len(subnets) > 1 or self.chance(0.15)
        if is_shared:
            self.add(f"shared-network n{self.number()} {{")
            self.statements(3)
        for subnet in subnets:
            self.subnet(subnet)
        if is_shared:
            self.add("}")

    def subnet(self, subnet):
        self.add(f"subnet {subnet}.0 netmask 255.255.255.0 {{", "address")
        self.statements(4)
        if self.chance(0.15):
            self.add(self.pick(["deny unknown-clients;", "allow booting;"]), "address")
        for first, last in self.ranges(subnet):
            if self.chance(0.4):
                start = int(first.split(".")[3])
                self.add(f"range {first} {last};", *(f"{subnet}.{part}" for part in range(start, start + 50)))
                continue
            self.add("pool {")
            self.add(f"range {first} {last};")
            permits = ["known-clients", "unknown-clients"] + [f'members of "{name}"' for name in self.classes]
            for permit in self.some(permits, self.pick([1, 2])):
                self.add(f"{self.pick(['allow', 'deny'])} {permit};", "address")
            self.statements(2)
            self.add("}")
        for _ in range(self.random.randint(0, 2)):
            self.host(subnet)
        self.add("}")

    def host(self, around):
        subnet = (around if around and self.chance(0.8) else self.pick(self.subnets)) if self.chance(0.7) else None
        mac = self.named_mac(subnet, again=0.1)
        self.add(f"host h{self.number()} {{", mac)
        if self.chance(0.85):
            self.add(f"hardware ethernet {mac};")
        else:
            self.add(f'option dhcp-client-identifier "{self.identifier(mac)}";')
        if subnet:
            self.add(f"fixed-address {self.fixed_address(subnet)};")
        if self.chance(0.3):
            self.add(f'option host-name "{self.word()}";', 12)
        if self.chance(0.05):
            self.add("deny booting;", "address")
        self.statements(2)
        self.add("}")
