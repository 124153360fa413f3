"""Links, pools and kinds of client, and the network.toml that describes them."""

import json
from dataclasses import dataclass, field
from ipaddress import ip_address

FAMILY = {"ipv4": 4, "ipv6": 6, "prefix": 6}
PREFIX_LENGTH = 56
CLASS = """[[class]]
name = "phones"
family = "all"
match = 'option.vendor-class-identifier = "phone" or option6.vendor-class contains "phone"'
"""


@dataclass(frozen=True)
class Pool:
    """`type` is a key of FAMILY. `slot` places the pool in its link, and `subnet` is 1 only in a shared network."""

    type: str
    size: int
    slot: int = 0
    subnet: int = 0
    for_phones: bool = False
    # The number of addresses before an excluded one, which does not count towards the size.
    gap: int | None = None


@dataclass(eq=False)
class Link:
    """The clients behind one relay agent. The subnets of all VPNs overlap those of link 0."""

    number: int
    pools: list[Pool] = field(default_factory=list)
    vpn: str = ""
    known_only: bool = False

    def relay(self, family):
        return f"10.50.{self.number}.1" if family == 4 else f"2001:db8:50:{self.number}::1"

    def families(self):
        return sorted({FAMILY[pool.type] for pool in self.pools})

    def kinds(self):
        return [Kind(self, *key) for key in sorted({(pool.type, pool.for_phones) for pool in self.pools})]

    def subnet(self, family, index):
        """Returns the network address of a subnet."""
        place = 0 if self.vpn else self.number
        return ip_address(f"10.{20 + index}.{place}.0" if family == 4 else f"2001:db8:{1 + index}:{place}::")

    def span(self, pool):
        """Returns the first and last address of a pool, or its first and last prefix."""
        if pool.type == "prefix":
            first = ip_address(f"2001:db8:1{0 if self.vpn else self.number}{pool.slot}::")
            return first, first + ((pool.size - 1) << (128 - PREFIX_LENGTH))
        first = self.subnet(FAMILY[pool.type], pool.subnet) + 1 + 80 * pool.slot
        return first, first + pool.size - (pool.gap is None)

    def pool_of(self, address):
        for pool in self.pools:
            first, last = self.span(pool)
            if first.version == address.version and first <= address <= last:
                return pool
        return None

    def mac(self, index):
        return bytes([2, 0, 0, self.number]) + index.to_bytes(2)


@dataclass(frozen=True)
class Kind:
    """Clients that may use the same pools."""

    link: Link
    type: str
    is_phone: bool = False

    @property
    def family(self):
        return FAMILY[self.type]

    def pools(self):
        """Returns the pools in the order of preference."""
        usable = [pool for pool in self.link.pools if pool.type == self.type and pool.for_phones <= self.is_phone]
        return sorted(usable, key=lambda pool: not pool.for_phones)

    def __str__(self):
        return f"link {self.link.number} {self.type}{' phone' * self.is_phone}"


def section(header, **keys):
    return f"[[{header}]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items() if value)


def link_sections(link):
    name = f"link{link.number}"
    yield section("network", name=name, vpn=link.vpn)
    if link.known_only:
        yield "clients = { known_only = true }\n"
    delegated = {f"{name}-{pool.slot}": pool for pool in link.pools if pool.type == "prefix"}
    for pool_name, pool in delegated.items():
        prefix = f"{link.span(pool)[0]}/{PREFIX_LENGTH + 1 - pool.size.bit_length()}"
        classes = ["phones"] * pool.for_phones
        yield section("prefix_pool", name=pool_name, prefix=prefix, length=PREFIX_LENGTH, vpn=link.vpn, classes=classes)
    for family, index in sorted({(FAMILY[pool.type], pool.subnet) for pool in link.pools}):
        header, length = ("subnet", 24) if family == 4 else ("subnet6", 64)
        yield section(
            header,
            prefix=f"{link.subnet(family, index)}/{length}",
            network=name,
            relays=[link.relay(family)] * (index == 0),
            prefix_pools=list(delegated) * (family == 6 and index == 0),
        )
        for pool in link.pools:
            if (pool.type, pool.subnet) == (f"ipv{family}", index):
                first, last = link.span(pool)
                exclude = pool.gap and [str(first + pool.gap)]
                classes = ["phones"] * pool.for_phones
                yield section(f"{header}.pool", range=f"{first}-{last}", exclude=exclude, classes=classes)


def network_toml(links):
    return CLASS + "".join(text for link in links for text in link_sections(link))
