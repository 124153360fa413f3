"""Configurations of ISC dhcpd."""

import contextlib
from collections.abc import Iterator

import subscribers
from dhcpd_statements import CIRCUIT, REMOTE, Statements
from sites import DIRECT, ENTERPRISES, VENDORS
from subscribers import Subscriber
from values import Value

FILE = "dhcpd.conf"
IMPORT = ["isc-dhcpd", FILE]
COMMAND = ["dhcpd", "-4", "-d", "-cf", f"served/{FILE}", "-lf", "leases", "--no-pid", "eth0"]
READY = "Server starting service"
HEAD = """ping-check false;
option arch code 93 = unsigned integer 16;
option site-text code 224 = text;
option site-pair code 225 = { ip-address, unsigned integer 16 };
option routes code 121 = array of integer 8;"""
OWN_OPTION_125 = """option space installer code width 1 length width 1;
option installer.url code 1 = text;
option installer.mode code 2 = text;
option space outer code width 4 length width 1;
option outer.installer code 32473 = encapsulate installer;
option outer.padding code 0 = string;
option own-125 code 125 = encapsulate outer;"""


class Configuration(Statements):
    def __init__(self, random):
        super().__init__(random)
        self.classes = []
        self.key = self.subscriber_key()
        self.style = (
            self.pick(["classes", "classes", "subclasses", "subclasses", "spawn"]) if self.subscribers else None
        )
        self.has_own_addresses = self.style == "classes" and self.chance(0.7)
        self.has_own_settings = self.chance(0.5)
        self.are_classes_in_subnet = self.style == "classes" and self.chance(0.25)
        self.definitions()
        if self.chance(0.5):
            self.add("authoritative;")
        if self.has_own_option_125 and self.chance(0.6):
            self.add("option outer.padding 01:01:01;", 125)
        for _ in range(self.pick([0, 0, 0, 1, 2])):
            self.variable()
        if self.has_dns:
            self.dns_names()
        self.statements(4, conditions=0.25)
        self.declare_classes()
        if DIRECT not in self.subnets:
            self.add(f"subnet {DIRECT}.0 netmask 255.255.255.0 {{ }}")
        left = list(self.subnets)
        while left:
            count = 2 if len(left) > 1 and self.chance(0.3) else 1
            self.grouped(self.link, left[:count])
            left = left[count:]
        for _ in range(random.randint(0, 5)):
            self.grouped(self.host, None)
        self.statements(1, conditions=0.2)

    @contextlib.contextmanager
    def block(self, head: str, **about: str | list[str]) -> Iterator[None]:
        with self.declaration(head.split()[0], **about):
            self.add(f"{head} {{")
            yield
            self.add("}")

    def definitions(self) -> None:
        for line in HEAD.splitlines() + OWN_OPTION_125.splitlines() * self.has_own_option_125:
            self.add(line)
        self.add(f"option vendor-class.maker code {self.pick(ENTERPRISES)} = string;")
        for space in self.spaces:
            self.add(f"option space {space}{self.pick(['', '', ' code width 2 length width 2'])};")
            self.add(f"option {space}.one code 1 = text;")
            self.add(f"option {space}.two code 2 = ip-address;")

    def grouped(self, declare, argument):
        if not self.chance(0.25):
            return declare(argument)
        with self.block("group"):
            self.statements(3)
            declare(argument)
            for _ in range(self.random.randint(0, 2)):
                self.host(None)

    def declare_classes(self) -> None:
        """The subscribers' classes come before, between or after the others, which decides their precedence."""
        count = self.random.randint(0, 3)
        position = self.random.randint(0, count)
        for number in range(count + 1):
            if number != position:
                self.declare_class(f"c{number}")
            elif self.style == "classes" and not self.are_classes_in_subnet:
                self.class_per_subscriber()
            elif self.style in ("subclasses", "spawn"):
                self.subscriber_subclasses()

    def declare_class(self, name):
        self.classes.append(name)
        key = self.pick([None, None, "hardware", "option vendor-class-identifier"])
        with self.block(f'class "{name}"'):
            if not key or self.chance(0.25):
                self.add(f"match if {self.class_test()};")
            if key:
                self.add(f"match {key};")
            if self.chance(0.06):
                self.lease_limit([1, 2, 5])
            self.statements(3)
        if key == "hardware":
            values = [f"1:{mac}" for mac in self.some(self.macs, 6)]
        else:
            values = [f'"{vendor}"' for vendor in self.some(VENDORS, 3)] if key else []
        for value in values:
            if self.chance(0.6):
                self.add(f'subclass "{name}" {value};')
                continue
            with self.block(f'subclass "{name}" {value}'):
                self.statements(2)
                if self.chance(0.15):
                    self.add("deny booting;")

    def lease_limit(self, counts: list[int]) -> None:
        self.has_limits = True
        self.add(f"lease limit {self.pick(counts)};")

    def subscriber_key(self) -> Value:
        language, length = self.language, 4 if self.has_binary_circuits else 7
        port = self.pick([
            language.substring(CIRCUIT, 2 if self.has_binary_circuits else 3, length),
            language.suffix(CIRCUIT, length),
        ])
        return self.pick([
            CIRCUIT,
            REMOTE,
            port,
            port,
            language.digits(port, 10, 16, "/") if self.has_binary_circuits else language.lower(port),
            language.digits(language.substring(REMOTE, 0, 6), 16, 8, ":"),
            language.concat(REMOTE, port),
            language.either(REMOTE, CIRCUIT),
        ])

    def key_of(self, subscriber: Subscriber) -> str:
        return self.language.literal(self.key.of(subscriber.sample))

    def own_settings(self, template: list[tuple[str, int | str]]) -> None:
        """Most subscribers have the same statements with other values, as if a script had written them."""
        for text, field in template:
            seconds = self.seconds() if self.has_own_times else self.pick([600, 7200])
            self.add(text.format(word=self.word(), address=self.address(), seconds=seconds), field)
        if self.chance(1 / len(self.subscribers)):
            self.pick([self.parameter, self.computed])()
        if self.current.kind != "pool" and self.chance(0.3 / len(self.subscribers)):
            self.add("deny booting;")

    def template(self) -> list[tuple[str, int | str]]:
        lines = [
            ('filename "{word}";', "file"),
            ('option bootfile-name "{word}";', 67),
            ('option domain-name "{word}.example";', 15),
            ("option routers {address};", 3),
            ("default-lease-time {seconds};", 51),
        ]
        if self.has_own_times:
            return [lines[-1], *self.some(lines[:-1], 1)]
        return self.random.sample(lines, self.pick([1, 2])) if self.has_own_settings else []

    def class_per_subscriber(self) -> None:
        template, has_limit = self.template(), (not self.has_own_addresses or self.own_size > 1) and self.chance(0.4)
        guard = f"({self.class_test()}) and " if self.chance(0.2) else ""
        for subscriber in self.subscribers:
            with self.block(f'class "{subscriber.name}"', macs=self.macs_of(subscriber)):
                self.add(f"match if {guard}{self.key.text} = {self.key_of(subscriber)};")
                if has_limit:
                    self.lease_limit([1, 2, 2])
                self.own_settings(template)
        if self.chance(0.2):
            self.classes.append(self.subscribers[-1].name)

    def subscriber_subclasses(self) -> None:
        """Spreads the subscribers over service plans."""
        plans, template = ["basic", "gold"][: 1 if self.style == "spawn" else self.pick([1, 2])], self.template()
        has_limit = self.style == "spawn" or self.chance(0.6)
        for plan in plans:
            with self.block(f'class "{plan}"'):
                if self.chance(0.3):
                    is_not_modem = "not (substring(hardware, 1, 6) = option agent.remote-id)"
                    self.add(f"match if {self.pick([is_not_modem, self.class_test()])};")
                self.add(f"{'spawn with' if self.style == 'spawn' else 'match'} {self.key.text};")
                if has_limit:
                    self.lease_limit([1, 2, 3])
                self.statements(2)
        self.classes += plans
        for subscriber in self.subscribers if self.style == "subclasses" or self.chance(0.3) else ():
            head = f'subclass "{self.pick(plans)}" {self.key_of(subscriber)}'
            has_own_limit = has_limit and self.chance(0.1)
            if not template and not has_own_limit:
                self.add(f"{head};")
                continue
            with self.block(head, macs=self.macs_of(subscriber)):
                if has_own_limit:
                    self.lease_limit([1, 4])
                self.own_settings(template)

    def link(self, subnets):
        is_shared = len(subnets) > 1 or self.chance(0.15)
        with self.block(f"shared-network n{self.number()}") if is_shared else contextlib.nullcontext():
            self.statements(3 * is_shared)
            for subnet in subnets:
                self.subnet(subnet)

    def subnet(self, subnet):
        with self.block(f"subnet {subnet}.0 netmask {self.netmask(subnet)}", subnet=subnet):
            self.statements(4)
            if self.chance(0.15):
                self.add(self.pick(["deny unknown-clients;", "allow booting;"]))
            if subnet == subscribers.SUBNET and self.are_classes_in_subnet:
                self.class_per_subscriber()
            for first, last in self.ranges(subnet):
                self.pool(f"range {first} {last};")
            if subnet == subscribers.SUBNET and self.has_own_addresses:
                self.pool_per_subscriber()
            for _ in range(self.random.randint(0, 2)):
                self.host(subnet)

    def pool(self, addresses: str) -> None:
        if self.chance(0.4):
            return self.add(addresses)
        with self.block("pool"):
            self.add(addresses)
            permits = ["known-clients", "unknown-clients"] + [f'members of "{name}"' for name in self.classes]
            for permit in self.some(permits, self.pick([1, 2])):
                self.add(f"{self.pick(['allow', 'deny'])} {permit};")
            self.statements(2)

    def pool_per_subscriber(self) -> None:
        template = self.template() if self.chance(0.3) else []
        permits = self.pick([[], [], ["deny known-clients;"], ["deny unknown-clients;"]])
        for subscriber in self.subscribers:
            with self.block("pool", macs=self.macs_of(subscriber)):
                addresses = " ".join(dict.fromkeys(subscriber.own_range(self.own_size)))
                for line in (f'allow members of "{subscriber.name}";', *permits, f"range {addresses};"):
                    self.add(line)
                if template:
                    self.own_settings(template)

    def host(self, around):
        subnet = (around if around and self.chance(0.8) else self.pick(self.subnets)) if self.chance(0.7) else None
        mac = self.named_mac(subnet, again=0.1)
        with self.block(f"host h{self.number()}", macs=[mac]):
            if self.chance(0.85):
                self.add(f"hardware ethernet {mac};")
            else:
                self.add(f'option dhcp-client-identifier "{self.identifier(mac)}";')
            if subnet:
                self.add(f"fixed-address {self.fixed_address(subnet)};")
            if self.chance(0.3):
                self.add(f'option host-name "{self.word()}";', 12)
            if self.chance(0.05):
                self.add("deny booting;")
            self.statements(2)
