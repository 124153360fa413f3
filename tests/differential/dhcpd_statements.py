"""The conditions and executable statements in configurations of ISC dhcpd."""

import values
from packets import Client, octets
from sites import CIRCUITS, MAKERS, NAMES, USERS, VENDORS, Site
from subscribers import CIRCUIT_ID, REMOTE_ID, sub_option
from values import Value

HARDWARE = Value("hardware", lambda client: b"\1" + octets(client.mac))
CIRCUIT = Value("option agent.circuit-id", lambda client: sub_option(client, CIRCUIT_ID))
REMOTE = Value("option agent.remote-id", lambda client: sub_option(client, REMOTE_ID))
LEASED_ADDRESS = 'binary-to-ascii(10, 8, "-", leased-address)'
FORCED_CODES = [15, 26, 42, 67, 224]


def text_option(name: str, code: int) -> Value:
    return Value(f"option {name}", lambda client: client.options.get(code), is_text=True)


class Statements(Site):
    def __init__(self, random):
        super().__init__(random)
        self.spaces = self.some(["radio", "phone"], 2)
        self.has_own_option_125 = self.chance(0.15)
        self.has_dns = self.chance(0.15)
        circuit = Value(CIRCUIT.text, CIRCUIT.of, is_text=not self.has_binary_circuits)
        texts = [
            text_option("vendor-class-identifier", 60),
            text_option("user-class", 77),
            text_option("host-name", 12),
        ]
        self.language = values.Dhcpd(self, [HARDWARE, circuit, circuit, REMOTE, *texts], self.devices)
        # The same, with the variables that have been set. The tests of classes run before any `set`.
        self.with_variables = values.Dhcpd(self, self.language.fields, self.devices)
        self.is_in_class_test = False

    def client(self, mac: str, options: dict[int, bytes]) -> Client:
        if self.has_dns and self.chance(0.7):
            options[81] = b"\1\0\0laptop" + mac[-2:].encode()
        return super().client(mac, options)

    def condition(self, depth=0):
        vendor = self.pick(VENDORS)
        if depth == 0 and self.chance(0.25):
            return f"(({self.condition(1)}) {self.pick(['and', 'or'])} ({self.condition(1)}))"
        if self.chance(0.4):
            return self.value_test()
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

    def value_test(self) -> str:
        language = self.language if self.is_in_class_test else self.with_variables
        number, sample = language.number()
        return self.pick([
            *[language.test()] * 5,
            f"not ({language.test()})",
            language.test().replace(" = ", " != "),
            f"{number} = {sample()}",
            f"substring(hardware, 1, 6) {self.pick(['=', '!='])} option agent.remote-id",
        ])

    def class_test(self) -> str:
        self.is_in_class_test = True
        text = self.condition()
        self.is_in_class_test = False
        return text

    def statements(self, most, conditions=0.15):
        for _ in range(self.random.randint(0, most)):
            if self.chance(conditions):
                self.pick([self.branches, self.branches, self.switch])(conditions / 2)
            else:
                self.pick([self.parameter] * 20 + [self.computed] * 4 + [self.forced_options, self.logging])()

    def branches(self, conditions: float) -> None:
        self.add(f"if {self.condition()} {{")
        self.statements(2, conditions)
        for head in self.some([f"elsif {self.condition()}"], 1) + self.some(["else"], 1):
            self.add(f"}} {head} {{")
            self.statements(2, 0)
        self.add("}")

    def switch(self, conditions: float) -> None:
        head, labels = self.with_variables.switch()
        self.add(f"{head} {{")
        for label in labels:
            self.add(label)
            self.statements(2, conditions)
            # dhcpd crashes on a label at the end of the block.
            if self.chance(0.8) or self.lines[-1] == labels[-1]:
                self.add("break;")
        self.add("}")

    def variable(self) -> None:
        value, name = self.language.simple(), f"item{self.number()}"
        self.add(f"set {name} = {value.text};")
        self.with_variables.fields += [Value(name, value.of, value.is_text)] * 2

    def logging(self) -> None:
        value = self.language.name("seen ").text
        self.add(self.pick([f"log(info, {value});", f"set unused = {value};"]))

    def forced_options(self) -> None:
        codes = self.random.sample(FORCED_CODES, self.pick([1, 2]))
        appended = self.pick([", ", ":"]).join(f"{code:02x}" for code in codes)
        line = f"option dhcp-parameter-request-list = concat(option dhcp-parameter-request-list, {appended});"
        self.add(self.pick([line, f"if exists dhcp-parameter-request-list {{ {line} }}"]), *codes)

    def computed(self) -> None:
        word = self.word()
        name, mac = self.with_variables.name(word).text, self.language.formatted(self.language.suffix(HARDWARE, 4)).text
        choices = [
            (f"filename = {name};", "file"),
            (f'filename = concat("{word}/", {mac}, ".cfg");', "file"),
            (f'filename = concat("{word}", "/", "loader");', "file"),
            (f'server-name = concat("{word}", {mac});', "server-name"),
            (f'server-name = concat("{word}", binary-to-ascii(10, 32, "", suffix(hardware, 4)));', "server-name"),
            (f"option bootfile-name = {name};", 67),
            (f"option site-text = {name};", 224),
            (f"option interface-mtu = encode-int({1300 + self.number()}, 16);", 26),
            (f'option host-name = concat("{word}-", {LEASED_ADDRESS});', 12),
            *((f"option {space}.one = {name};", 43) for space in self.spaces),
            *[(f"option installer.url = {name};", 125)] * self.has_own_option_125,
        ]
        self.add(*self.pick(choices))

    def dns_names(self) -> None:
        for line in ("ddns-update-style standard;", "ignore client-updates;", "update-static-leases on;"):
            self.add(line)
        self.add("zone dorm.example. { primary 127.0.0.1; }")
        self.add('ddns-domainname "dorm.example";')
        port = self.language.digits(self.language.suffix(self.pick([CIRCUIT, REMOTE, HARDWARE]), 4), 16, 8, "-")
        names = self.some(["option fqdn.hostname", "option host-name", f'concat("port-", {port.text})'], 2)
        names.append(f'concat("{self.word()}-", {LEASED_ADDRESS})')
        name = names[0] if len(names) == 1 else f"pick-first-value({', '.join(names)})"
        self.add(f"ddns-hostname = {name};", 81)
        if self.chance(0.4):
            self.add("option host-name = config-option server.ddns-hostname;", 12)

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
            (f"default-lease-time {self.seconds()};", 51),
            (f"max-lease-time {self.seconds()};", 51),
            (f"min-lease-time {self.seconds() // 4};", 51),
        ]
        if self.current.kind != "host":
            choices.append((f'option host-name "{self.word()}";', 12))
        if self.has_own_option_125:
            choices += [("option outer.padding 01:01:01;", 125)]
            choices += [(f'option installer.{name} "{self.word()}";', 125) for name in ("url", "mode")]
        for space in self.spaces:
            choices += [
                (f"vendor-option-space {space};", 43),
                (f'option {space}.one "{self.word()}";', 43),
                (f"option {space}.two {self.address()};", 43),
            ]
        self.add(*self.pick(choices))
