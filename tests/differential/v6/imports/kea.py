"""Configurations of kea-dhcp6."""

import json
from ipaddress import IPv6Network
from typing import Any

import values
from kea import HOOKS
from v6 import packets as p
from v6.imports.clients import ENTERPRISE, LINK_LAYER_ADDRESS, USER_CLASS, Client, with_length
from v6.imports.site import (
    ARCHITECTURES,
    DIRECT,
    PREFERENCE,
    SECONDARY,
    TIERS,
    UNKNOWN_LINK,
    USERS,
    VENDORS,
    Declaration,
    Pool,
    Site,
)
from v6.packets import Layer
from values import Value

FILE = "kea6.json"
IMPORT = ["kea", FILE]
COMMAND = ["kea-dhcp6", "-c", FILE]
READY = "DHCP6_STARTED"
HEAD = {
    "interfaces-config": {"interfaces": [f"eth0/{p.SERVER}"]},
    "lease-database": {"type": "memfile", "persist": False},
    "multi-threading": {"enable-multi-threading": False},
    "server-id": {"type": "EN", "enterprise-id": ENTERPRISE, "identifier": b"old".hex(), "persist": False},
    "option-def": [
        {"name": "site-text", "code": 1000, "type": "string"},
        {"name": "site-route", "code": 1001, "type": "record", "record-types": "uint8, ipv6-address"},
    ],
}
REMOTE_ID = Value("relay6[-1].option[37].hex", lambda client: client.line_id(p.REMOTE_ID))
FIELDS = [
    REMOTE_ID,
    Value("option[1].hex", lambda client: client.duid),
    Value("option[15].hex", lambda client: client.option(USER_CLASS) or b""),
    Value("relay6[-1].option[38].hex", lambda client: TIERS[client.number % 2].encode(), is_text=True),
]

Keys = dict[str, Any]


class Configuration(Site):
    def __init__(self, name: str, seed: int) -> None:
        super().__init__(name, seed)
        self.sections: dict[Declaration, Keys] = {}
        self.classes: list[str] = []
        self.on_request: list[str] = []
        self.language = values.Kea(self, FIELDS, self.clients)
        # The keys that select each subnet, including those of its shared network.
        self.selectors: dict[IPv6Network, Keys] = {}
        self.subnets += [SECONDARY] * self.quirk(0.2)
        server = HEAD | self.settings(0.5) | self.lookups()
        server["client-classes"] = [self.declare_class() for _ in self.times(3)] + self.drop_class()
        server["client-classes"] += self.subscriber_classes()
        server["hooks-libraries"] = [self.flex_option()] if self.chance(0.25) else []
        if not self.chance(0.04):
            server |= self.links()
        server["reservations"] = [self.host(None) for _ in self.times(2)]
        self.sections[self.current] = server
        self.write({"Dhcp6": server})
        self.place_clients()

    def close(self, keys: Keys) -> Keys:
        self.sections[self.current] = keys
        self.leave()
        return keys

    def write(self, value: Any, before: str = "", after: str = "") -> None:
        """Writes JSON with each key on a line of its own, and each option on one line."""
        if isinstance(value, dict) and "code" not in value:
            items, brackets = [(f'"{key}": ', item) for key, item in value.items() if item != []], "{}"
        elif isinstance(value, list) and isinstance(value[0], dict):
            items, brackets = [("", item) for item in value], "[]"
        else:
            return self.add(before + json.dumps(value) + after)
        outer = self.current
        self.current = next((it for it, keys in self.sections.items() if keys is value), outer)
        self.add(before + brackets[0])
        for position, (name, item) in enumerate(items, 1):
            self.write(item, name, "," * (position < len(items)))
        self.add(brackets[1] + after)
        self.current = outer

    def maybe(self, probability: float, keys: Keys) -> Keys:
        return keys if self.chance(probability) else {}

    def options(self, most: int) -> Keys:
        values = {
            23: lambda: f"{self.address(23)}, {self.address(23)}",
            24: lambda: f"{self.word(24)}.example, example",
            31: lambda: self.address(31),
            32: lambda: str(self.integer(32, 3600)),
            59: lambda: f"http://boot.example/{self.word(59)}",
            64: lambda: f"{self.word(64)}.example",
            1000: lambda: self.word(1000),
            1001: lambda: f"1, {self.address(1001)}",
        }
        options = [{"code": code, "data": values[code]()} for code in self.some(list(values), most)]
        options = [option | self.maybe(0.05, {"always-send": True}) for option in options]
        if self.current.kind in ("global", "network", "subnet") and self.chance(0.08):
            options.append({"code": PREFERENCE, "data": str(self.preference()), "always-send": True})
        return {"option-data": options}

    def lifetimes(self, probability: float) -> Keys:
        values = {"valid-lifetime": self.valid, "preferred-lifetime": self.preferred}
        return {key: value() for key, value in values.items() if self.chance(probability)}

    def settings(self, probability: float) -> Keys:
        keys = self.options(3) | self.lifetimes(probability)
        if self.chance(probability / 3):
            keys["renew-timer"], keys["rebind-timer"] = self.timers()
        keys |= self.maybe(0.1, {"t1-percent": self.pick([0.25, 0.4]), "t2-percent": self.pick([0.6, 0.9])})
        keys |= self.maybe(0.1, {"calculate-tee-times": self.chance(0.5)})
        modes = {"reservations-global": self.chance(0.8), "reservations-in-subnet": self.chance(0.8)}
        return keys | self.maybe(0.5 if self.current.kind == "global" else 0.1, modes)

    def lookups(self) -> Keys:
        sources = self.pick([["duid"], ["rfc6939"], ["client-link-addr-option", "duid"]])
        identifiers = self.pick([["duid"], ["duid", "hw-address"]])
        keys = self.maybe(0.2, {"mac-sources": sources}) | self.maybe(0.2, {"early-global-reservations-lookup": True})
        return keys | self.maybe(0.15, {"host-reservation-identifiers": identifiers})

    def test(self, depth: int = 0) -> str:
        if depth == 0 and self.chance(0.25):
            return f"({self.test(1)}) {self.pick(['and', 'or'])} ({self.test(1)})"
        if self.chance(0.3):
            return self.pick(["{}", "{}", "not ({})"]).format(self.language.test())
        return self.pick([
            f"option[15].hex == 0x{with_length(self.pick(USERS)).hex()}",
            f"substring(option[15].hex, 2, all) == '{self.pick(USERS)}'",
            "not option[15].exists",
            f"option[61].hex == 0x{self.pick(ARCHITECTURES):04x}",
            "substring(option[1].hex, 0, 2) == 0x0003",
            f"relay6[-1].option[38].hex == '{self.pick(TIERS)}'",
            f"vendor-class[{ENTERPRISE}].data == '{self.pick(VENDORS)}'",
            f"member('VENDOR_CLASS_{self.pick(VENDORS)}')",
            f"{self.pick(['', 'not '])}member('{self.pick([*self.classes, 'KNOWN', 'ALL'])}')",
        ])

    def declare_class(self) -> Keys:
        self.enter("class")
        keys = {"name": f"c{self.number()}"} | self.options(3) | self.lifetimes(0.3 * self.has_quirks)
        keys |= self.maybe(0.85, {"test": self.test()} | self.maybe(0.15, {"only-if-required": True}))
        # A reservation can list any class.
        self.known_values += self.current.values
        (self.on_request if "only-if-required" in keys else self.classes).append(keys["name"])
        return self.close(keys)

    def subscriber_classes(self) -> list[Keys]:
        language, classes = self.language, []
        tail = language.substring(REMOTE_ID, *self.pick([(-12, None), (9, 12)]))
        key = self.pick([REMOTE_ID, tail, language.hexadecimal(tail, "")])
        for number, subscriber in enumerate(self.subscribers):
            self.enter("class")
            self.subscriber_values[subscriber] = self.current.values
            test = f"{key.text} == {language.literal(key.of(subscriber))}"
            option = {"code": 59, "data": f"http://boot.example/{self.word(59)}"}
            lifetimes = {"valid-lifetime": self.valid()} if self.has_own_lifetimes else {}
            classes.append(self.close({"name": f"s{number}", "test": test, "option-data": [option]} | lifetimes))
        return classes

    def flex_option(self) -> Keys:
        self.enter("hook")
        code = self.pick([59, 1000])
        rules = [self.language.flex_option(code, "http://boot.example/" + self.word(code), self.classes)]
        if "client-class" in rules[0]:
            # A reservation can list the class.
            self.known_values += self.current.values
        return self.close({"library": f"{HOOKS}/libdhcp_flex_option.so", "parameters": {"options": rules}})

    def drop_class(self) -> list[Keys]:
        if not self.chance(0.1):
            return []
        self.enter("class")
        test = "option[61].hex == 0x0010" + self.pick(["", " and not member('KNOWN')"])
        return [self.close({"name": "DROP", "test": test})]

    def guard(self, probability: float, *built_in: str) -> Keys:
        names, keys = [*self.classes, *built_in], {}
        if names and self.chance(probability):
            keys["client-class"] = self.pick(names)
        if self.on_request and self.chance(0.25):
            keys["require-client-classes"] = [self.pick(self.on_request)]
        return keys

    def selector(self, subnets: list[IPv6Network]) -> Keys:
        """Returns the keys that must be the same in all subnets of a link."""
        keys = self.maybe(0.3, {"rapid-commit": self.chance(0.8)})
        keys |= self.maybe(0.15, {"relay": {"ip-addresses": [f"2001:db8:77::{self.number():x}"]}})
        if DIRECT in subnets or SECONDARY in subnets:
            keys["interface"] = "eth0"
        elif self.chance(0.2):
            keys["interface-id"] = f"port{self.number()}"
        self.selectors |= dict.fromkeys(subnets, keys)
        return keys

    def links(self) -> Keys:
        subnets, networks = self.random.sample(self.subnets, len(self.subnets)), []
        if self.quirk(0.4) or self.chance(0.05):
            shared, subnets = subnets[:2], subnets[2:]
            self.enter("network")
            keys = {"name": "shared"} | self.selector(shared) | self.settings(0.3) | self.guard(0.05)
            networks.append(self.close(keys | {"subnet6": [self.subnet(subnet, {}) for subnet in shared]}))
        return {"shared-networks": networks, "subnet6": [self.subnet(it, self.selector([it])) for it in subnets]}

    def subnet(self, subnet: IPv6Network, selector: Keys) -> Keys:
        self.enter("subnet", subnet=subnet)
        keys = {"id": self.block * 1000 + self.number(), "subnet": str(subnet)} | selector | self.settings(0.3)
        keys |= self.guard(0.5 if "interface" in selector and SECONDARY in self.subnets else 0.15 * self.has_quirks)
        keys["pools"] = [self.pool(subnet, p.IA_NA) for _ in range(self.pick([0, 1, 1, 1, 2, 2]))]
        keys["pd-pools"] = [self.pool(subnet, p.IA_PD) for _ in self.times(2)]
        if subnet == self.subscriber_subnet:
            ia = self.pick([p.IA_NA, p.IA_PD])
            keys["pools" if ia == p.IA_NA else "pd-pools"] += [
                self.range_of(self.subscriber_pool(number, ia)) | {"client-class": f"s{number}"}
                for number in range(len(self.subscribers))
            ]
        return self.close(keys | {"reservations": [self.host(subnet) for _ in self.times(2)]})

    def range_of(self, pool: Pool) -> Keys:
        if pool.length == 128:
            return {"pool": self.pick([str(pool.prefix), f"{pool.prefix[0]} - {pool.prefix[-1]}"])}
        return {"prefix": str(pool.prefix[0]), "prefix-len": pool.prefix.prefixlen, "delegated-len": pool.length}

    def pool(self, subnet: IPv6Network, ia: int) -> Keys:
        self.enter("pool")
        pool = self.new_pool(subnet, ia)
        keys = self.range_of(pool)
        if ia == p.IA_PD:
            keys |= self.maybe(0.2, {"excluded-prefix": str(pool.prefix[3 << 64]), "excluded-prefix-len": 64})
        return self.close(keys | self.guard(0.35, "KNOWN", "UNKNOWN") | self.options(self.pick([0, 2])))

    def host(self, subnet: IPv6Network | None) -> Keys:
        client, key = self.known_client(subnet, [p.CLIENT_ID, p.CLIENT_ID, LINK_LAYER_ADDRESS])
        self.enter("host", client=client)
        keys: Keys = {"duid": client.duid.hex(":")} if key == p.CLIENT_ID else {"hw-address": client.mac.hex(":")}
        if self.chance(0.7 if subnet else 0.25 * self.has_quirks):
            address = self.reserve(subnet or self.pick(self.subnets), p.IA_NA, in_pool=self.chance(0.3))
            keys["ip-addresses"] = [str(address.network_address)]
        if self.chance(0.35):
            keys["prefixes"] = [str(self.reserve(subnet, p.IA_PD, in_pool=self.chance(0.3)))]
        keys |= self.maybe(0.3, {"client-classes": [self.pick([*self.classes * 2, "DROP"])]})
        self.current.is_blocked = keys.get("client-classes") == ["DROP"]
        return self.close(keys | {"hostname": f"h{self.number()}"} | self.options(2))

    def relay(self, client: Client, subnet: IPv6Network) -> Layer:
        """Some relay agents send the Interface-Id of another link, or rely on it instead of their link-address."""
        layer, own = super().relay(client, subnet), self.selectors.get(subnet, {})
        if "relay" in own and self.chance(0.7):
            layer.link = own["relay"]["ip-addresses"][0]
        named = self.pick(self.subnets) if self.quirk(0.2) else subnet
        if name := self.selectors.get(named, {}).get("interface-id"):
            layer.options.append((p.INTERFACE_ID, name.encode()))
            layer.link = "::" if self.quirk(0.1) else self.pick([layer.link, UNKNOWN_LINK])
            self.origins[client] = named if layer.link == UNKNOWN_LINK else subnet
        return layer
