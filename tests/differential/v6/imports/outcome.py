"""What a reply gives a client, and the differences between two replies.

Everything counts, except what docs/reference/importers.md lists under "DHCPv6 differences after an import".
"""

import struct
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv6Network

from v6 import packets as p
from v6.imports.clients import VENDOR_OPTIONS, Client, Leases
from v6.imports.site import PREFERENCE, Field, Site
from v6.packets import Reply, Type

REFRESH_TIME, PREFIX_EXCLUDE, SOL_MAX_RT = 32, 67, 82
NUMERIC = (PREFERENCE, REFRESH_TIME, SOL_MAX_RT)
# The leases and the message type show the effect of these options.
STRUCTURAL = (p.IA_NA, p.IA_PD, p.STATUS, p.RAPID_COMMIT)
TIMERS = ("T1", "T2")


class Outcome:
    """`fields` are keyed by the field and its IA or sub-option. A reply without a lease counts as no reply."""

    def __init__(self, site: Site, kind: int, reply: Reply | None) -> None:
        self.leases: Leases = {}
        self.fields: dict[tuple[Field, object], object] = {}
        for code, value in reply.options if reply else ():
            if code in (p.IA_NA, p.IA_PD):
                self.add_ia(site, code, value)
        is_stateless = kind == Type.INFORMATION_REQUEST
        if reply and (self.leases or is_stateless):
            self.add_options(reply, is_stateless)
        if self.leases:
            self.fields["type", None] = reply.type
            self.fields[p.SERVER_ID, None] = dict(reply.options).get(p.SERVER_ID)

    def add_ia(self, site: Site, ia: int, value: bytes) -> None:
        for code, data in p.decode(value[12:]):
            if code == p.IA_ADDRESS:
                address, preferred, valid, length = *struct.unpack_from("!16sII", data), 128
            elif code == p.IA_PREFIX:
                preferred, valid, length, address = struct.unpack_from("!IIB16s", data)
            if code not in (p.IA_ADDRESS, p.IA_PREFIX) or not valid:
                continue
            lease = self.leases[ia] = IPv6Network((address, length))
            self.fields["lease", ia] = (*self.fields.get(("lease", ia), ()), site.source(lease))
            self.fields |= {("valid", ia): valid, ("preferred", ia): preferred}
            self.fields[PREFIX_EXCLUDE, ia] = dict(p.decode(data[25:])).get(PREFIX_EXCLUDE)
            # A client renews all IAs at the earliest time.
            for name, seconds in zip(TIMERS, struct.unpack_from("!II", value, 4), strict=True):
                if seconds:
                    self.fields[name, None] = min(seconds, self.fields.get((name, None), seconds))

    def add_options(self, reply: Reply, is_stateless: bool) -> None:
        for code, value in reply.options:
            if code == VENDOR_OPTIONS:
                self.fields |= {(code, (value[:4], inner)): data for inner, data in p.decode(value[4:])}
            elif code in NUMERIC:
                self.fields[code, None] = int.from_bytes(value)
            elif code not in (*STRUCTURAL, p.CLIENT_ID, p.SERVER_ID):
                self.fields[code, None] = self.fields.get((code, None), b"") + value
        # Clients ignore these options in other messages, and assume the default (RFC 8415 sections 21.8 and 21.23).
        if reply.type != Type.ADVERTISE:
            self.fields.pop((PREFERENCE, None), None)
        if not is_stateless or self.fields.get((REFRESH_TIME, None)) == 86400:
            self.fields.pop((REFRESH_TIME, None), None)


@dataclass
class Difference:
    client: Client
    kind: Type
    field: Field
    old: object
    new: object
    # The leases from the old server and from Leasehold.
    leases: tuple[Leases, Leases]

    def __str__(self) -> str:
        leases = [list(map(str, leases.values())) for leases in self.leases]
        old, new = (it.hex() if isinstance(it, bytes) and not it.isascii() else it for it in (self.old, self.new))
        return f"{self.kind.name}: {self.field} was {old} and is {new}; leases {leases}\n    {self.client}"


def is_close(configured: int, sent: int) -> bool:
    """Leasehold varies T1 and T2 by 3%, and dhcpd rounds down by up to four seconds."""
    return abs(configured - sent) <= 0.03 * configured + 5


def differences(client: Client, kind: Type, old: Outcome, new: Outcome) -> Iterator[Difference]:
    """Omits differences that follow from others: everything depends on the lease, and timers on the lifetimes."""
    keys = [key for key in old.fields | new.fields if old.fields.get(key) != new.fields.get(key)]
    causes = [key for key in keys if key[0] == "lease"] or [key for key in keys if key[0] == "type"]
    has_other_lifetime = any(name == "preferred" for name, _ in keys)
    for key in causes or keys:
        before, after = old.fields.get(key), new.fields.get(key)
        if key[0] not in TIMERS or before and not has_other_lifetime and not is_close(before, after or 0):
            yield Difference(client, kind, key[0], before, after, (old.leases, new.leases))
