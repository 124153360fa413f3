"""Configurations of Kea."""

import contextlib
import glob
import json

import subscribers
import values
from packets import Client, octets
from sites import CIRCUITS, MAKERS, USERS, VENDORS, Site
from subscribers import CIRCUIT_ID, REMOTE_ID, Subscriber, sub_option
from values import Value

FILE = "kea.json"
IMPORT = ["kea", FILE]
COMMAND = ["kea-dhcp4", "-c", f"served/{FILE}"]
READY = "DHCP4_STARTED"
HOOKS = next(iter(glob.glob("/usr/lib/*/kea/hooks")), "/usr/lib/kea/hooks")
MAC = Value("pkt4.mac", lambda client: octets(client.mac))
CIRCUIT = Value("relay4[1].hex", lambda client: sub_option(client, CIRCUIT_ID) or b"")
REMOTE = Value("relay4[2].hex", lambda client: sub_option(client, REMOTE_ID) or b"")
LEASE = (51,)
# The kind of declaration in each list.
KINDS = {
    "client-classes": "class",
    "reservations": "host",
    "subnet4": "subnet",
    "pools": "pool",
    "shared-networks": "network",
}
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


def text_option(code: int) -> Value:
    return Value(f"option[{code}].hex", lambda client: client.options.get(code, b""), is_text=True)


class Configuration(Site):
    def __init__(self, random):
        super().__init__(random)
        self.classes, self.on_request = [], []
        # The reservations and classes that are for particular clients, with their hardware addresses.
        self.personal: list[tuple[dict, list[str]]] = []
        self.has_lifetime_limits = self.chance(0.4)
        circuit = Value(CIRCUIT.text, CIRCUIT.of, is_text=not self.has_binary_circuits)
        self.language = values.Kea(self, [MAC, circuit, circuit, REMOTE, *map(text_option, (60, 77, 12))], self.devices)
        self.style = self.pick(["classes", "classes", "circuit-id", "flex-id"]) if self.subscribers else None
        self.has_own_addresses = bool(self.style) and self.chance(0.7)
        self.own_codes = self.some([3, 15, 67], 2) or ([] if self.has_own_addresses else [67])
        self.key = self.subscriber_key()
        # What a subscriber's pool requires beside its class.
        self.own_guard = self.pick([None] * 4 + ["member('KNOWN')", "not member('KNOWN')"])
        server = {
            "interfaces-config": {"interfaces": ["eth0"]},
            "lease-database": {"type": "memfile", "persist": False},
            "option-def": [
                {"name": "site-text", "code": 224, "type": "string"},
                {"name": "site-pair", "code": 225, "type": "record", "record-types": "ipv4-address, uint16"},
            ],
        }
        server |= self.settings(0.5) | self.modes()
        declared = [self.declare_class(f"c{number}") for number in range(random.randint(0, 4))]
        if self.style == "classes":
            position = random.randint(0, len(declared))
            declared[position:position] = map(self.subscriber_class, self.subscribers)
            declared += map(self.guard_class, self.subscribers if self.own_guard and self.has_own_addresses else [])
        server |= {"client-classes": declared, "hooks-libraries": self.hooks()}
        if self.style in ("circuit-id", "flex-id"):
            server["host-reservation-identifiers"] = random.sample(["hw-address", "client-id", self.style], 3)
        server["reservations"] = [self.host(None) for _ in range(random.randint(0, 2))]
        subnets = [self.subnet(subnet) for subnet in self.subnets]
        if self.chance(0.35):
            count = self.pick([1, 2])
            network = (
                {"name": "shared", "subnet4": subnets[:count]} | self.settings(0.3) | self.modes() | self.required(0.2)
            )
            server["shared-networks"], subnets = [network], subnets[count:]
        self.server = server | {"subnet4": subnets}
        self.write({"Dhcp4": self.server}, "", "")

    def served_text(self) -> str:
        """Debian's Kea lacks the hook library `flex_id`, so it gets equivalent reservations by circuit ID."""
        if self.style != "flex-id":
            return self.text()
        hooks = [hook for hook in self.server["hooks-libraries"] if "flex_id" not in hook["library"]]
        server = {key: value for key, value in (self.server | {"hooks-libraries": hooks}).items() if value != []}
        text = json.dumps({"Dhcp4": server}, indent=1)
        for subscriber in self.subscribers:
            circuit = subscriber.circuit().hex(":")
            text = text.replace(f'"flex-id": "{self.flex_id(subscriber)}"', f'"circuit-id": "{circuit}"')
        return text.replace('"flex-id"', '"circuit-id"')

    def client(self, mac: str, options: dict[int, bytes]) -> Client:
        # The reservations of `served_text` are equivalent only if each subscriber has one circuit ID.
        if self.style == "flex-id" and mac in self.lines_of:
            options[82] = self.lines_of[mac].relay_information()
        return super().client(mac, options)

    def write(self, value, before, after, key=None):
        """Writes JSON with each key on a line of its own, and each option on one line."""
        if isinstance(value, dict) and "code" not in value:
            items, brackets = [(f'"{name}": ', item, name) for name, item in value.items() if item != []], "{}"
        elif isinstance(value, list) and any(isinstance(item, dict) for item in value):
            items, brackets = [("", item, key) for item in value], "[]"
        else:
            fields = [value["code"]] if isinstance(value, dict) else FIELDS.get(key, ())
            return self.add(before + json.dumps(value) + after, *fields)
        with self.declaration_of(value, key):
            self.add(before + brackets[0])
            for position, (name, item, inner) in enumerate(items, 1):
                self.write(item, name, "," * (position < len(items)), inner)
            self.add(brackets[1] + after)

    def declaration_of(self, value, key: str | None) -> contextlib.AbstractContextManager:
        if key not in KINDS or not isinstance(value, dict):
            return contextlib.nullcontext()
        macs = next((macs for declared, macs in self.personal if declared is value), [])
        return self.declaration(KINDS[key], macs, value.get("subnet", "").rpartition(".")[0])

    def hooks(self) -> list[dict]:
        libraries = {}
        if self.chance(0.3):
            codes = self.random.sample([66, 67, 224], self.pick([1, 2]))
            libraries["flex_option"] = {
                "options": [self.language.flex_option(code, self.word(), self.classes) for code in codes]
            }
        if self.style == "flex-id":
            libraries["flex_id"] = {"identifier-expression": self.key.text}
        return [{"library": f"{HOOKS}/libdhcp_{name}.so", "parameters": keys} for name, keys in libraries.items()]

    def subscriber_key(self) -> Value:
        language, (start, length) = self.language, (2, 4) if self.has_binary_circuits else (3, 7)
        port = language.substring(CIRCUIT, *self.pick([(start, length), (start, None), (-length, length)]))
        return self.pick([CIRCUIT, REMOTE, port, port, language.hexadecimal(port, ":"), language.concat(REMOTE, port)])

    def flex_id(self, subscriber: Subscriber) -> str:
        identifier = self.key.of(subscriber.sample)
        return self.language.literal(identifier) if values.is_plain(identifier) else identifier.hex(":")

    def own_options(self) -> dict:
        data = {3: self.address(), 15: f"{self.word()}.example", 67: self.word()}
        usual = {"option-data": [{"code": code, "data": data[code]} for code in self.own_codes]}
        return usual | (self.boot(1) if self.chance(1 / len(self.subscribers)) else {})

    def subscriber_class(self, subscriber: Subscriber) -> dict:
        test = f"{self.key.text} == {self.language.literal(self.key.of(subscriber.sample))}"
        declared = {"name": subscriber.name, "test": test} | self.own_options()
        declared |= self.times(1) if self.has_own_times else {}
        self.personal.append((declared, self.macs_of(subscriber)))
        return declared

    def guard_class(self, subscriber: Subscriber) -> dict:
        return {"name": f"pool-{subscriber.name}", "test": f"member('{subscriber.name}') and {self.own_guard}"}

    def subscriber_pool(self, subscriber: Subscriber) -> dict:
        name = "pool-" * bool(self.own_guard) + subscriber.name
        return {"pool": " - ".join(subscriber.own_range(self.own_size)), "client-class": name}

    def subscriber_host(self, subscriber: Subscriber) -> dict:
        host = {self.style: self.flex_id(subscriber) if self.style == "flex-id" else subscriber.circuit().hex(":")}
        host |= self.own_options() | ({"ip-address": subscriber.address} if self.has_own_addresses else {})
        self.personal.append((host, self.macs_of(subscriber)))
        return host

    def required(self, probability: float) -> dict:
        if not self.on_request or not self.chance(probability):
            return {}
        return {"require-client-classes": self.some(self.on_request, 2)}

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
        return {
            "option-data": [
                {"code": code, "data": data} | (always if self.chance(0.08) else {}) for code, data in chosen
            ]
        }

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
        return {"valid-lifetime": seconds} | (limits if self.has_lifetime_limits else {})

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
        if self.chance(0.4):
            return self.pick([
                *[self.language.test()] * 6,
                f"not ({self.language.test()})",
                "pkt4.mac == relay4[2].hex",
            ])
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
            if self.chance(0.25):
                declared["test"] = self.pick([declared["test"], "member('ALL')"])
                self.on_request.append(name)
                return declared | {"only-if-required": True}
        self.classes.append(name)
        return declared

    def subnet(self, subnet):
        prefix = self.prefix_of(subnet)
        declared = {"id": self.number(), "subnet": prefix} | self.settings(0.4) | self.modes() | self.required(0.7)
        declared["pools"] = [self.pool(*range) for range in self.ranges(subnet)]
        declared["reservations"] = [self.host(subnet) for _ in range(self.random.randint(0, 3))]
        if subnet == subscribers.SUBNET and self.style != "classes":
            declared["reservations"] += map(self.subscriber_host, self.subscribers)
        elif subnet == subscribers.SUBNET and self.has_own_addresses:
            declared["pools"] += map(self.subscriber_pool, self.subscribers)
        return declared

    def pool(self, first, last):
        guard = {"client-class": self.pick([*self.classes, "KNOWN", "UNKNOWN"])} if self.chance(0.35) else {}
        return (
            {"pool": f"{first} - {last}"} | guard | self.required(0.2) | (self.options(2) if self.chance(0.4) else {})
        )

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
        self.personal.append((host, [mac]))
        return host
