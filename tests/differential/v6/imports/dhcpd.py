"""Configurations of dhcpd -6."""

import contextlib
from collections.abc import Iterator
from ipaddress import IPv6Network

import values
from v6 import packets as p
from v6.imports.clients import ENTERPRISE, LINK_LAYER_ADDRESS, USER_CLASS, VENDOR_CLASS, Client, with_length
from v6.imports.site import ARCHITECTURES, TIERS, USERS, VENDORS, Pool, Site
from values import Value

FILE = "dhcpd6.conf"
IMPORT = ["isc-dhcpd", "-6", FILE]
COMMAND = ["dhcpd", "-6", "-d", "-cf", FILE, "-lf", "leases", "--no-pid", "eth0"]
READY = "Server starting service"
HEAD = f"""server-duid EN {ENTERPRISE} "old";
dhcp-cache-threshold 0;
option dhcp6.user-class code 15 = string;
option dhcp6.vendor-class code 16 = string;
option dhcp6.site-text code 1000 = text;
option dhcp6.site-route code 1001 = {{ unsigned integer 8, ip6-address, ip6-address }};
option space acme code width 2 length width 2;
option acme.file code 1 = text;
option acme.server code 2 = ip6-address;
option vsio.acme code {ENTERPRISE} = encapsulate acme;"""
RELAY_OPTIONS = {p.INTERFACE_ID: "interface-id", p.REMOTE_ID: "remote-id", p.SUBSCRIBER_ID: "subscriber-id"}
TEXT_OPTIONS = {"dhcp6.bootfile-url": 59, "dhcp6.site-text": 1000, "acme.file": 17}
REMOTE_ID = Value("v6relay(1, option dhcp6.remote-id)", lambda client: client.line_id(p.REMOTE_ID))
FIELDS = [
    REMOTE_ID,
    Value("option dhcp6.client-id", lambda client: client.duid),
    Value("option dhcp6.user-class", lambda client: client.option(USER_CLASS)),
    Value("option dhcp6.vendor-class", lambda client: client.option(VENDOR_CLASS)),
    Value("v6relay(1, option dhcp6.subscriber-id)", lambda client: TIERS[client.number % 2].encode(), is_text=True),
]


class Configuration(Site):
    def __init__(self, name: str, seed: int) -> None:
        super().__init__(name, seed)
        self.classes: list[str] = []
        self.is_stateless = self.chance(0.05)
        self.language = values.Dhcpd(self, FIELDS, self.clients)
        for line in HEAD.splitlines() + self.some(["option dhcp6.rapid-commit;", "dhcpv6-set-tee-times on;"], 2):
            self.add(line)
        if not self.quirk(0.7):
            self.add(f"preferred-lifetime {self.preferred()};")
        self.statements(5)
        for _ in self.times(3):
            with self.maybe_grouped():
                self.declare_class()
        if self.subscribers:
            self.subscriber_classes()
        left = self.random.sample(self.subnets, len(self.subnets))
        while left:
            count = 2 if self.quirk(0.35) or self.chance(0.05) else 1
            with self.maybe_grouped():
                self.link(left[:count], is_shared=count > 1)
            del left[:count]
        for _ in self.times(4):
            with self.maybe_grouped():
                self.host(None)
        self.statements(1)
        self.place_clients()

    @contextlib.contextmanager
    def section(self, kind: str, head: str, **about: IPv6Network | Client) -> Iterator[None]:
        self.enter(kind, **about)
        self.add(f"{head} {{")
        yield
        self.add("}")
        self.leave()

    @contextlib.contextmanager
    def maybe_grouped(self) -> Iterator[None]:
        if not self.chance(0.15):
            yield
            return
        with self.section("group", "group"):
            self.statements(3)
            yield
            if self.chance(0.3):
                self.host(None)

    def condition(self, depth: int = 0) -> str:
        if depth == 0 and self.chance(0.25):
            return f"(({self.condition(1)}) {self.pick(['and', 'or'])} ({self.condition(1)}))"
        if self.chance(0.3):
            return self.pick(["{}", "{}", "not ({})"]).format(self.language.test())
        user = self.pick(USERS)
        return self.pick([
            f"option dhcp6.user-class = {with_length(user).hex(':')}",
            f'not (substring(option dhcp6.user-class, 2, 4) = "{user}")',
            f'substring(option dhcp6.vendor-class, 6, 5) = "{self.pick(VENDORS)[:5]}"',
            f'suffix(option dhcp6.vendor-class, 3) = "{self.pick(VENDORS)[-3:]}"',
            f"option dhcp6.client-arch-type = {self.pick(ARCHITECTURES).to_bytes(2).hex(':')}",
            f'v6relay(1, option dhcp6.subscriber-id) = "{self.pick(TIERS)}"',
            "substring(option dhcp6.client-id, 0, 2) = 00:03",
            "exists dhcp6.vendor-class",
            "not exists dhcp6.user-class",
            self.pick(["known", "not known"]),
        ])

    def statements(self, most: int, conditions: float = 0.15) -> None:
        for _ in self.times(most):
            if not self.chance(conditions):
                self.add(self.parameter())
                continue
            first, inner = len(self.current.values), conditions / 3
            heads = self.switch(inner) if self.chance(0.3) else self.branches(inner)
            if any("known" in head for head in heads):
                self.known_values += self.current.values[first:]

    def branches(self, conditions: float) -> list[str]:
        heads = [f"if {self.condition()}", *self.some([f"elsif {self.condition()}"], 1), *self.some(["else"], 1)]
        for head in heads:
            self.add(f"{head} {{")
            self.statements(2, conditions)
            self.add("}")
        return heads

    def switch(self, conditions: float) -> list[str]:
        head, labels = self.language.switch()
        self.add(f"{head} {{")
        for label in labels:
            self.add(label)
            self.statements(2, conditions)
            if self.chance(0.8) or label == labels[-1]:
                self.add("break;")
        self.add("}")
        return [head]

    def computed(self) -> str:
        name, code = self.pick(list(TEXT_OPTIONS.items()))
        word = "http://boot.example/" * (code == 59) + self.word(code)
        # In the value of an option, dhcpd reads most other options from the reply.
        fields = FIELDS if self.quirk(0.2) else [field for field in FIELDS if "-class" not in field.text]
        value = self.pick(
            [values.Dhcpd(self, fields, self.clients).name(word).text] * 4 + [f'concat("{word}", "/loader")']
        )
        if "option" in value:
            self.current.values.append((code, None))
        if self.current.kind == "global" and self.quirk(0.2):
            variable = f"item{self.number()}"
            return f"set {variable} = {value}; option {name} = {variable};"
        return f"option {name} = {value};"

    def subscriber_classes(self) -> None:
        language, has_subclasses = self.language, not self.subscriber_subnet and self.chance(0.5)
        tail = language.suffix(REMOTE_ID, 12)
        key = self.pick([REMOTE_ID, tail, language.substring(REMOTE_ID, 9, 12), language.digits(tail, 16, 32, "-")])
        if has_subclasses:
            self.classes.append("plan")
            with self.section("class", 'class "plan"'):
                self.add(f"match {key.text};")
                self.statements(2)
        for number, subscriber in enumerate(self.subscribers):
            constant = language.literal(key.of(subscriber))
            with self.section("class", f'subclass "plan" {constant}' if has_subclasses else f'class "s{number}"'):
                self.subscriber_values[subscriber] = self.current.values
                if not has_subclasses:
                    self.add(f"match if {key.text} = {constant};")
                self.add(f'option dhcp6.bootfile-url "http://boot.example/{self.word(59)}";')
                if self.has_own_lifetimes:
                    self.add(f"default-lease-time {self.valid()};")

    def subscriber_pools(self) -> None:
        ia, guard = self.pick([p.IA_NA, p.IA_PD]), self.pick(["", "", " deny unknown-clients;", " deny known-clients;"])
        for number in range(len(self.subscribers)):
            with self.section("pool", "pool6"):
                self.add(self.range_of(self.subscriber_pool(number, ia)))
                self.add(f'allow members of "s{number}";{guard}')

    def valid(self) -> int:
        seconds = super().valid()
        self.current.values.append(("preferred", seconds // 2 + seconds // 8))
        return seconds

    def parameter(self) -> str:
        choices = [
            lambda: f"option dhcp6.name-servers {self.address(23)}, {self.address(23)};",
            lambda: f"option dhcp6.name-servers {self.address(23)};",
            lambda: f'option dhcp6.domain-search "{self.word(24)}.example", "example";',
            lambda: f"option dhcp6.sntp-servers {self.address(31)};",
            lambda: f"option dhcp6.info-refresh-time {self.integer(32, 3600)};",
            lambda: f'option dhcp6.bootfile-url "http://boot.example/{self.word(59)}";',
            lambda: f"option dhcp6.aftr-name {self.word(64)}.example;",
            lambda: f"option dhcp6.solmax-rt {self.integer(82, 600)};",
            lambda: f'{self.pick(["option", "supersede"])} dhcp6.site-text "{self.word(1000)}";',
            lambda: f"option dhcp6.site-route 1 {self.pick(['::', '::1', 'fd00::'])} {self.address(1001)};",
            lambda: f'option acme.file "{self.word(17)}";',
            self.computed,
            self.computed,
            lambda: f"option acme.server {self.address(17)};",
            lambda: self.pick(["max-lease-time 600;", "deny unknown-clients;", "boot-unknown-clients off;"]),
        ]
        if self.has_quirks or self.current.kind not in ("host", "group"):
            choices += [lambda: f"default-lease-time {self.valid()};"] * 2
            choices += [lambda: f"preferred-lifetime {self.preferred()};"]
        if self.current.kind in ("global", "network", "subnet") or self.quirk(0.1):
            choices += [
                lambda: "option dhcp-renewal-time {}; option dhcp-rebinding-time {};".format(*self.timers()),
                lambda: f"option dhcp6.preference {self.preference()};",
            ]
        return self.pick(choices)()

    def declare_class(self) -> None:
        name = f"c{len(self.classes)}"
        self.classes.append(name)
        key, constants = self.pick([
            (None, []),
            (None, []),
            ("option dhcp6.client-id", [client.duid.hex(":") for client in self.some(self.clients, 5)]),
            ("v6relay(1, option dhcp6.subscriber-id)", [f'"{tier}"' for tier in self.some(TIERS, 2)]),
        ])
        with self.section("class", f'class "{name}"'):
            declared = self.current
            if test := (not key or self.chance(0.2)) and self.condition():
                self.add(f"match if {test};")
            if key:
                self.add(f"match {key};")
            self.statements(3)
        for value in constants:
            with self.section("class", f'subclass "{name}" {value}'):
                self.current.values = declared.values
                self.statements(1)
        if test and "known" in test:
            self.known_values += declared.values

    def link(self, subnets: list[IPv6Network], is_shared: bool) -> None:
        if not is_shared:
            return self.subnet(subnets[0])
        with self.section("network", f"shared-network n{self.number()}"):
            self.statements(3)
            self.subnet(subnets[0])
            for subnet in subnets[1:]:
                with self.maybe_grouped():
                    self.subnet(subnet)

    def subnet(self, subnet: IPv6Network) -> None:
        with self.section("subnet", f"subnet6 {subnet}", subnet=subnet):
            self.statements(3)
            if self.chance(0.05):
                self.add("option dhcp6.rapid-commit;")
            for ia in [] if self.is_stateless else self.some([p.IA_NA, p.IA_PD, p.IA_PD], 3) + [p.IA_NA]:
                self.pool(subnet, ia)
            if subnet == self.subscriber_subnet:
                self.subscriber_pools()
            for _ in self.times(1):
                self.host(subnet)
            self.statements(1)

    def range_of(self, pool: Pool) -> str:
        ends = f"{pool.lease(0).network_address} {pool.lease(255).network_address}"
        return f"prefix6 {ends} /{pool.length};" if pool.length < 128 else f"range6 {self.pick([ends, pool.prefix])};"

    def pool(self, subnet: IPv6Network, ia: int) -> None:
        line = self.range_of(self.new_pool(subnet, ia))
        if self.chance(0.45):
            return self.add(line)
        with self.section("pool", "pool6"):
            self.add(line)
            permits = ["known-clients", "unknown-clients", *(f'members of "{name}"' for name in self.classes)]
            for permit in self.some(permits, 2):
                self.add(f"{self.pick(['allow', 'deny'])} {permit};")
            self.statements(2 if ia == p.IA_PD or self.has_quirks else 0)

    def host(self, around: IPv6Network | None) -> None:
        subnet = (around if around and self.chance(0.9) else self.pick(self.subnets)) if self.chance(0.75) else None
        client, key = self.known_client(subnet, [p.CLIENT_ID, LINK_LAYER_ADDRESS] * 3 + [*RELAY_OPTIONS])
        with self.section("host", f"host h{self.number()}", client=client):
            if key == p.CLIENT_ID:
                self.add(f"host-identifier option dhcp6.client-id {client.duid.hex(':')};")
            elif key == LINK_LAYER_ADDRESS:
                self.add(f"hardware ethernet {client.mac.hex(':')};")
            else:
                self.add(f"host-identifier v6relopt 1 dhcp6.{RELAY_OPTIONS[key]} {client.line_id(key).hex(':')};")
            if subnet:
                self.add(f"fixed-address6 {self.reserve(subnet, p.IA_NA).network_address};")
            if self.chance(0.4):
                self.add(f"fixed-prefix6 {self.reserve(subnet, p.IA_PD)};")
            self.statements(2, conditions=0.1 * self.has_quirks)
