"""Configurations of Kea."""

import json

from sites import CIRCUITS, MAKERS, USERS, VENDORS, Site

FILE = "kea.json"
IMPORT = ["kea", FILE]
COMMAND = ["kea-dhcp4", "-c", FILE]
READY = "DHCP4_STARTED"
LEASE = (51, 58, 59)
# The fields of a reply that depend on a key.
FIELDS = {
    "valid-lifetime": LEASE,
    "min-valid-lifetime": LEASE,
    "max-valid-lifetime": LEASE,
    "renew-timer": (58,),
    "rebind-timer": (59,),
    "next-server": ("next-server",),
    "boot-file-name": ("file",),
    "server-hostname": ("server-name",),
    "hostname": (12,),
}


class Configuration(Site):
    def __init__(self, random):
        super().__init__(random)
        self.classes, self.on_request, self.hosts = [], [], []
        self.has_limits = self.chance(0.4)
        server = {
            "interfaces-config": {"interfaces": ["eth0"]},
            "lease-database": {"type": "memfile", "persist": False},
            "option-def": [
                {"name": "site-text", "code": 224, "type": "string"},
                {"name": "site-pair", "code": 225, "type": "record", "record-types": "ipv4-address, uint16"},
            ],
        }
        server |= self.settings(0.5) | self.modes()
        self.declared = [self.declare_class(f"c{number}") for number in range(random.randint(0, 4))]
        server["client-classes"] = self.declared
        server["reservations"] = [self.host(None) for _ in range(random.randint(0, 2))]
        subnets = [self.subnet(subnet) for subnet in self.subnets]
        if self.chance(0.35):
            count = self.pick([1, 2])
            network = {"name": "shared", "subnet4": subnets[:count]} | self.settings(0.3) | self.modes()
            server["shared-networks"], subnets = [network], subnets[count:]
        self.write({"Dhcp4": server | {"subnet4": subnets}}, "", "")

    def write(self, value, before, after, key=None):
        """Writes JSON with each key on a line of its own, and each option on one line."""
        if isinstance(value, dict) and "code" not in value:
            items, brackets = [(f'"{key}": ', item, key) for key, item in value.items() if item != []], "{}"
        elif isinstance(value, list) and any(isinstance(item, dict) for item in value):
            items, brackets = [("", item, None) for item in value], "[]"
        else:
            fields = [value["code"]] if isinstance(value, dict) else FIELDS.get(key, ())
            return self.add(before + json.dumps(value) + after, *fields)
        fields = [mac for host, mac in self.hosts if host is value]
        self.add(before + brackets[0], *fields, *self.requested_fields(value))
        for position, (name, item, inner) in enumerate(items, 1):
            self.write(item, name, "," * (position < len(items)), inner)
        return self.add(brackets[1] + after)

    def requested_fields(self, value):
        """Returns the fields that the classes have which a subnet requests."""
        names = value.get("require-client-classes", []) if isinstance(value, dict) else []
        classes = [declared for declared in self.declared if declared["name"] in names]
        codes = [option["code"] for declared in classes for option in declared["option-data"]]
        return codes + [field for declared in classes for key in declared for field in FIELDS.get(key, ())]

    def options(self, most):
        values = [
            (3, self.address()),
            (6, f"{self.address()}, {self.address()}"),
            (15, f"{self.word()}.example"),
            (26, str(1300 + self.number())),
            (42, self.address()),
            (67, self.word()),
            (224, self.word()),
            (225, f"{self.address()}, {self.number()}"),
        ]
        always = {"always-send": True}
        chosen = self.some(values, most)
        return {"option-data": [{"code": code, "data": data} | (always if self.chance(0.08) else {}) for code, data in chosen]}

    def boot(self, probability):
        values = {
            "next-server": self.pick([self.address(), self.address(), "0.0.0.0"]),
            "boot-file-name": self.word(),
            "server-hostname": self.word(),
        }
        return {key: value for key, value in values.items() if self.chance(probability / 2)}

    def times(self, probability):
        if not self.chance(probability):
            return {}
        seconds = self.seconds()
        limits = {"min-valid-lifetime": seconds // 2, "max-valid-lifetime": seconds * 2}
        # Kea refuses a lifetime outside of the limits that it inherits.
        return {"valid-lifetime": seconds} | (limits if self.has_limits else {})

    def settings(self, probability):
        timers = {"renew-timer": 60 + self.number(), "rebind-timer": 170 + self.number()}
        timers = timers if self.chance(probability / 3) else {}
        return self.options(3) | self.boot(probability) | self.times(probability) | timers

    def modes(self):
        if not self.chance(0.3):
            return {}
        return {"reservations-global": self.chance(0.7), "reservations-in-subnet": self.chance(0.7)}

    def test(self, depth=0):
        vendor = self.pick(VENDORS)
        if depth == 0 and self.chance(0.25):
            return f"({self.test(1)}) {self.pick(['and', 'or'])} ({self.test(1)})"
        return self.pick([
            f"option[60].text == '{vendor}'",
            f"substring(option[60].hex, 0, 5) == '{vendor[:5]}'",
            f"option[77].hex == '{self.pick(USERS)}'",
            "not option[77].exists",
            f"option[93].hex == 0x000{self.pick('079')}",
            f"substring(pkt4.mac, 0, 3) == 0x{self.pick(MAKERS).replace(':', '')}",
            self.hexstring_test(),
            f"pkt4.htype == {self.pick(['1', '0x01', '0x00000001'])}",
            f"substring(pkt4.hlen, {self.pick('023')}, {self.pick('12')}) == {self.pick(['0x06', '0x0006'])}",
            f"relay4[1].hex == '{self.pick(CIRCUITS)}'",
            f"member('VENDOR_CLASS_{vendor}')",
            f"{self.pick(['', 'not '])}member('{self.pick([*self.classes, 'KNOWN', 'ALL'])}')",
        ])

    def hexstring_test(self):
        """Returns a comparison with a text that `hexstring` may never write."""
        separators = [":", ":", "-", ""]
        text = self.pick([str.lower, str.lower, str.upper])(self.pick(MAKERS)).replace(":", self.pick(separators))
        return f"hexstring(substring(pkt4.mac, 0, 3), '{self.pick(separators)}') == '{text}'"

    def declare_class(self, name):
        declared = {"name": name} | self.options(3) | self.boot(0.6) | self.times(0.2)
        built_in = self.pick([f"VENDOR_CLASS_{self.pick(VENDORS)}", "KNOWN", "UNKNOWN", "ALL"])
        if self.chance(0.15) and built_in not in self.classes:
            self.classes.append(built_in)
            return declared | {"name": built_in}
        if self.chance(0.85):
            declared["test"] = self.test()
            if self.chance(0.12):
                self.on_request.append(name)
                return declared | {"only-if-required": True}
        self.classes.append(name)
        return declared

    def subnet(self, subnet):
        declared = {"id": self.number(), "subnet": f"{subnet}.0/24"} | self.settings(0.4) | self.modes()
        declared["pools"] = [self.pool(*range) for range in self.ranges(subnet)]
        declared["reservations"] = [self.host(subnet) for _ in range(self.random.randint(0, 3))]
        if self.on_request and self.chance(0.5):
            declared["require-client-classes"] = [self.pick(self.on_request)]
        return declared

    def pool(self, first, last):
        guard = {"client-class": self.pick([*self.classes, "KNOWN", "UNKNOWN"])} if self.chance(0.35) else {}
        return {"pool": f"{first} - {last}"} | guard | (self.options(2) if self.chance(0.4) else {})

    def host(self, subnet):
        mac = self.named_mac(subnet)
        host = {"hw-address": mac} if self.chance(0.85) else {"client-id": f"'{self.identifier(mac)}'"}
        host |= self.options(2) | self.boot(0.3)
        if subnet and self.chance(0.75):
            host["ip-address"] = self.fixed_address(subnet)
        if self.chance(0.3) or "ip-address" not in host and not host["option-data"]:
            host["hostname"] = self.word()
        own = [name for name in self.classes if name.startswith("c")]
        if own and self.chance(0.25):
            host["client-classes"] = [self.pick(own)]
        self.hosts.append((host, mac))
        return host
