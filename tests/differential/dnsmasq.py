"""Configurations of dnsmasq."""

import subscribers
from packets import SERVER, Client
from sites import CIRCUITS, DIRECT, MAKERS, USERS, VENDORS, Site

FILE = "dnsmasq.conf"
IMPORT = ["dnsmasq", FILE, "--address", f"eth0={SERVER}/24"]
COMMAND = ["dnsmasq", "--no-daemon", f"--conf-file=served/{FILE}", "--dhcp-leasefile=leases", "--no-resolv"]
READY = "cleared cache"
BOOT = ("file", "server-name", "next-server", 66, 67)


class Configuration(Site):
    def __init__(self, random):
        super().__init__(random)
        self.tags, self.of_ranges = ["known", "eth0"], []
        self.kind = self.pick(["circuitid", "circuitid", "remoteid", "mac", "userclass"])
        self.add("no-ping")
        self.add("no-hosts")
        for line in self.some(["dhcp-authoritative", "dhcp-no-override", f"domain={self.word()}.example"], 2):
            self.add(line)
        for number in range(random.randint(0, 4)):
            self.matcher(f"t{number}")
        for _ in range(random.randint(0, 7)):
            self.host()
        if self.chance(0.8):
            self.add(f"dhcp-option=option:router,{self.address()}", 3)
        self.has_own_addresses = bool(self.subscribers) and self.chance(0.7)
        if self.subscribers:
            self.tag_per_subscriber()
        for subnet in self.subnets:
            self.subnet(subnet)
        for number in range(self.pick([0, 0, 1, 2])):
            self.add(f"tag-if=set:i{number},{self.filter(self.tags + self.of_ranges)}")
            self.of_ranges.append(f"i{number}")
        if self.chance(0.15):
            self.add(f"dhcp-ignore={self.pick([self.filter(self.tags), 'tag:!known'])}")
        if len(self.subnets) > 2 and not {DIRECT, subscribers.SUBNET} & {*self.subnets[1:3]} and self.chance(0.3):
            self.add(f"shared-network={self.subnets[1]}.1,{self.subnets[2]}.0")
            self.subnets.pop(2)
            self.homes = {mac: [home for home in homes if home in self.subnets] for mac, homes in self.homes.items()}
        for _ in range(random.randint(2, 14)):
            self.option()
        self.boots(random.randint(0, 3))
        if self.chance(0.25):
            for number in range(12):
                self.host_with_own_tag(f"own{number}")
        if self.subscribers:
            self.subscriber_settings()

    def tag_per_subscriber(self) -> None:
        has_plans = self.chance(0.3)
        for subscriber in self.subscribers:
            keys = {"circuitid": subscriber.circuit(), "userclass": subscriber.user_class}
            key = keys.get(self.kind, subscriber.modem)
            is_text = self.kind == "userclass" or self.kind == "circuitid" and not subscriber.is_binary
            self.add(f"dhcp-{self.kind}=set:{subscriber.name},{key.decode() if is_text else key.hex(':')}")
            if has_plans:
                self.add(f"tag-if=set:{['basic', 'gold'][subscriber.number % 2]},tag:{subscriber.name}")
        self.tags += ["gold"] * has_plans + [self.subscribers[-1].name] * self.chance(0.2)

    def client(self, mac: str, options: dict[int, bytes]) -> Client:
        if self.kind == "userclass" and mac in self.lines_of:
            text = self.lines_of[mac].user_class
            options[77] = self.pick([text, bytes([len(text)]) + text])
        return super().client(mac, options)

    def range_per_subscriber(self) -> None:
        common_time, has_range_tags = self.time(), self.chance(0.3)
        guard, netmask = self.pick([""] * 4 + [",tag:known", ",tag:!known"]), self.netmask(subscribers.SUBNET)
        for subscriber in self.subscribers:
            tags = f"tag:{subscriber.name}{guard}" + f",set:at-{subscriber.name}" * has_range_tags
            time = self.seconds() if self.has_own_times else common_time
            self.add(f"dhcp-range={tags},{','.join(subscriber.own_range(self.own_size))},{netmask},{time}")
            if has_range_tags:
                with self.declaration("subscriber", self.macs_of(subscriber)):
                    self.add(f"dhcp-option=tag:at-{subscriber.name},option:router,{self.address()}", 3)

    def subscriber_settings(self) -> None:
        codes, has_boot_file = self.some([3, 6, 42], 2), self.chance(0.5)
        for subscriber in self.subscribers:
            with self.declaration("subscriber", self.macs_of(subscriber)):
                for code in codes:
                    prefix = self.prefix() if self.chance(1 / len(self.subscribers)) else ""
                    self.add(f"dhcp-option=tag:{subscriber.name},{prefix}{code},{self.address()}", code)
                if has_boot_file:
                    self.own_boot_file(subscriber.name)

    def host_with_own_tag(self, tag: str) -> None:
        subnet = self.pick(self.subnets) if self.chance(0.7) else None
        mac, name, code = self.named_mac(subnet), self.word(), self.pick([3, 6, 42])
        with self.declaration("host", [mac]):
            self.add(f"dhcp-host={mac},set:{tag},{name}", 12)
            if subnet:
                self.add(f"host-record={name},{self.fixed_address(subnet)}")
            self.add(f"dhcp-option=tag:{tag},{self.prefix()}{code},{self.address()}", code)
            self.own_boot_file(tag)

    def own_boot_file(self, tag: str) -> None:
        # With both forms in one file, dnsmasq sends option 67 twice.
        is_option = not any(line.startswith("dhcp-boot") for line in self.lines)
        start = f"dhcp-option=tag:{tag},67" if is_option else f"dhcp-boot=tag:{tag}"
        self.add(f"{start},{self.word()}.efi", *BOOT)

    def filter(self, tags):
        chosen = self.random.sample(tags, self.pick([1, 1, 1, 2]))
        return ",".join(f"tag:{'!' * self.chance(0.2)}{tag}" for tag in chosen)

    def prefix(self):
        return self.filter(self.tags + self.of_ranges * 2) + "," if self.chance(0.6) else ""

    def matcher(self, tag):
        self.tags.append(tag)
        for _ in range(self.pick([1, 1, 2])):
            self.add(
                self.pick([
                    f"dhcp-vendorclass=set:{tag},{self.pick(VENDORS)[: self.pick([5, 30])]}",
                    f"dhcp-vendorclass={tag},Arch",
                    f"dhcp-userclass=set:{tag},{self.pick(USERS)}",
                    f"dhcp-match=set:{tag},option:client-arch,{self.pick('079')}",
                    f"dhcp-match=set:{tag},77",
                    f'dhcp-match=set:{tag},60,"{self.pick(VENDORS)}"',
                    f"dhcp-mac=set:{tag},{self.pick(MAKERS)}:*:*:*",
                    f"dhcp-circuitid=set:{tag},{self.pick(CIRCUITS)}",
                    f"dhcp-name-match=set:{tag},{self.pick(['desk', 'till*'])}",
                ])
            )

    def time(self):
        return self.pick([str(self.seconds()), "45m", "12h", "1d", "30", "infinite"])

    def host(self):
        subnet = self.pick(self.subnets) if self.chance(0.7) else None
        mac = self.named_mac(subnet, again=0.1)
        fields = [mac if self.chance(0.85) else f"id:{self.identifier(mac)}"]
        if self.chance(0.3):
            tag = self.pick(["h1", "h2", self.tags[-1] if len(self.tags) > 2 else "h1"])
            self.tags += [tag] * (tag not in self.tags)
            fields.append(f"set:{tag}")
        fields += [self.fixed_address(subnet)] if subnet else []
        for value, probability in ((self.word(), 0.5), (self.time(), 0.3), ("ignore", 0.07)):
            fields += [value] * self.chance(probability)
        with self.declaration("host", [mac]):
            self.add("dhcp-host=" + ",".join(fields), 12, 51)

    def subnet(self, subnet):
        with self.declaration("subnet", subnet=subnet):
            has_own_addresses = subnet == subscribers.SUBNET and self.has_own_addresses
            if has_own_addresses:
                self.range_per_subscriber()
            self.common_ranges(subnet, is_required=not has_own_addresses)

    def common_ranges(self, subnet: str, is_required: bool) -> None:
        ranges = self.ranges(subnet)
        if is_required and not ranges or self.chance(0.1):
            ranges.append((f"{subnet}.0", "static"))
        for first, last in ranges:
            fields = [self.filter(self.tags)] * self.chance(0.3)
            if self.chance(0.6):
                self.of_ranges.append(f"r{self.number()}")
                fields.append(self.pick(["set:", ""]) + self.of_ranges[-1])
            fields += [first, last] + [self.netmask(subnet)] * (subnet != DIRECT or self.chance(0.5))
            self.add("dhcp-range=" + ",".join(fields + [self.time()] * self.chance(0.8)))
        if self.chance(0.15):
            self.add(f"domain={self.word()}.example,{self.prefix_of(subnet)}")

    def option(self):
        text, code = self.pick([
            (f"option:router,{self.address()}", 3),
            (f"3,{self.address()}", 3),
            self.pick([("3", 3), ("option:dns-server", 6), ("15", 15)]),
            (f"option:dns-server,{self.address()},0.0.0.0", 6),
            (f"option:domain-name,{self.word()}.example", 15),
            (f"option:ntp-server, {self.address()}", 42),
            (f"12,{self.word()}", 12),
            (f"26,{1300 + self.number()}", 26),
            (f"option:classless-static-route,203.0.113.0/24,{self.address()}", 121),
            (f"option:domain-search,{self.word()}.example", 119),
            (f"150,{self.address()}", 150),
            (f'224,"{self.number()}, a"', 224),
            (f"224,{self.pick(['', '7', '700'])}{self.number()}{self.pick(['', 's', 'i'])}", 224),
            (f"225,0a:{self.number() % 90 + 10}:0c", 225),
            (f"225,{self.word()}", 225),
            (f"encap:175,{self.number() % 254 + 1},{self.word()}", 175),
            (f"vendor:{self.pick(['Phone', 'MSFT', 'Radio'])},{self.number() % 254 + 1},{self.word()}", 43),
        ])
        is_forced = self.chance(0.1)
        self.add(f"dhcp-option{'-force' * is_forced}={self.prefix()}{text}", code)

    def boots(self, count):
        by_options = self.chance(0.2)
        for _ in range(count):
            if by_options:
                self.add(f"dhcp-option={self.prefix()}{self.pick(['66', 'option:bootfile-name'])},{self.word()}", *BOOT)
            else:
                servers = self.pick(["", f",{self.word()}", f",,{self.address()}", f",{self.word()},{self.address()}"])
                self.add(f"dhcp-boot={self.prefix()}{self.word()}.efi{servers}", *BOOT)
