"""The clients of a generated DHCPv6 configuration, and their messages."""

import struct
from dataclasses import dataclass, field
from ipaddress import IPv6Network

from v6 import packets as p
from v6.packets import Layer, Message, Option, Type

USER_CLASS, VENDOR_CLASS, VENDOR_OPTIONS, ARCHITECTURE, LINK_LAYER_ADDRESS = 15, 16, 17, 61, 79
ENTERPRISE = 32473
# Every generated configuration sets this DUID, so a Request fails unless the import preserves it.
SERVER_DUID = b"\0\2" + ENTERPRISE.to_bytes(4) + b"old"

# An address or a prefix for each type of IA.
Leases = dict[int, IPv6Network]


@dataclass(eq=False)
class Client:
    number: int
    mac: bytes
    duid: bytes
    ias: tuple[int, ...] = ()
    options: list[Option] = field(default_factory=list)
    layers: list[Layer] = field(default_factory=list)
    uses_rapid_commit: bool = False

    def __str__(self) -> str:
        relays = [(layer.link, dict(layer.options)) for layer in self.layers]
        return f"DUID {self.duid.hex(':')}, IAs {self.ias}, options {dict(self.options[1:])}, relays {relays}"

    def requests(self, code: int) -> bool:
        return (code,) in struct.iter_unpack("!H", dict(self.options)[p.OPTION_REQUEST])

    def option(self, code: int) -> bytes | None:
        return dict(self.options).get(code)

    def line_id(self, code: int) -> bytes:
        """Returns a value of this relay option that no other client has."""
        return (ENTERPRISE.to_bytes(4) if code == p.REMOTE_ID else b"") + f"line-{self.mac.hex()}".encode()

    def message(self, kind: Type, leases: Leases, *extra: Option) -> Message:
        options = [(p.CLIENT_ID, self.duid), (p.ELAPSED_TIME, bytes(2)), *self.options, *extra]
        if kind in (Type.REQUEST, Type.RENEW):
            options.append((p.SERVER_ID, SERVER_DUID))
        if kind != Type.INFORMATION_REQUEST:
            options += [(code, p.ia(code, lease_option(leases[code]) if code in leases else b"")) for code in self.ias]
        return Message(kind, self.mac, options, self.layers)

    def commit(self, leases: Leases) -> Message:
        if self.uses_rapid_commit:
            return self.message(Type.SOLICIT, leases, (p.RAPID_COMMIT, b""))
        return self.message(Type.REQUEST, leases)


def lease_option(lease: IPv6Network) -> bytes:
    address = lease.network_address.packed
    if lease.prefixlen == 128:
        return p.encode([(p.IA_ADDRESS, address + bytes(8))])
    return p.encode([(p.IA_PREFIX, struct.pack("!8xB", lease.prefixlen) + address)])


def with_length(text: str) -> bytes:
    return len(text).to_bytes(2) + text.encode()
