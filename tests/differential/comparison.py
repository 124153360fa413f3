"""The fields in which two DHCPv4 replies differ.

Every field counts, except for what docs/operate/moving-in.md lists under "Differences after an import".
"""

import socket
from collections.abc import Iterator
from dataclasses import dataclass

from dhcp_codec import ACK, OFFER, add_options
from packets import Client

# The code of an option, or the name of a header field.
Field = int | str
Reply = dict[Field, bytes | str]
# The options whose sub-options may come in any order.
CAPSULES, ENTERPRISE_OPTIONS = (43, 175), 125
LEASE_TIME, TIMERS, FQDN = 51, (58, 59), 81


@dataclass(frozen=True)
class Difference:
    client: Client
    field: Field
    old: bytes | None
    new: bytes | None
    # The addresses from the old server and from Leasehold.
    addresses: tuple[str | None, str | None]

    def __str__(self) -> str:
        values = "" if self.field == "address" else f"{self.field} was {self.old} and is {self.new}; "
        return f"{values}address was {self.addresses[0]} and is {self.addresses[1]}\n    {self.client}"


def comparisons(old: Reply | None, new: Reply | None, client: Client, server: str) -> Iterator[Difference]:
    """Yields all pairs of values, also equal ones. Fields that follow from a differing one are left out."""
    addresses = tuple(reply and reply["address"] for reply in (old, new))
    grants = [reply and socket.inet_aton(reply["address"]) + reply[53] for reply in (old, new)]
    yield Difference(client, "address", *grants, addresses)
    if not old or grants[0] != grants[1]:
        return
    before, after = meaning(old, client, server), meaning(new, client, server)
    for key in before | after:
        field, values = key[0] if isinstance(key, tuple) else key, (before.get(key), after.get(key))
        if field in TIMERS and old.get(LEASE_TIME) != new.get(LEASE_TIME):
            continue
        if field in TIMERS and is_within_jitter(*values, server):
            values = values[0], values[0]
        yield Difference(client, field, *values, addresses)


def is_within_jitter(old: bytes, new: bytes, server: str) -> bool:
    """T1 and T2 vary by 3% in Leasehold, and by up to an eighth in dnsmasq."""
    spread = 0.16 if server == "dnsmasq" else 0.035
    return abs(int.from_bytes(old) - int.from_bytes(new)) <= spread * int.from_bytes(old) + 2


def meaning(reply: Reply, client: Client, server: str) -> dict[Field | tuple[Field, ...], bytes]:
    """Returns the values of a reply. Those of sub-options have a tuple as their key."""
    values = reply | {"next-server": socket.inet_aton(reply["next-server"])}
    del values["address"]
    # Only some servers return these to the client.
    for code in (12, 60, 61):
        if values.get(code, b"").lower() == client.options.get(code, b"").lower():
            values.pop(code, None)
    # dhcpd chooses the DNS name only when it commits the lease.
    if (fqdn := values.pop(FQDN, None)) and reply[53][0] == ACK:
        values[FQDN] = fqdn[3:].lower().rstrip(b".")
    # RFC 2131 section 4.4.5 has the defaults.
    seconds = int.from_bytes(values.get(LEASE_TIME, b""))
    for code, part in zip(TIMERS, (0.5, 0.875), strict=True):
        given = int.from_bytes(values.get(code, b""))
        values[code] = (0 if seconds == 0xFFFFFFFF else given if 0 < given < seconds else int(seconds * part)).to_bytes(
            4
        )
    # Kea omits a T2 that exceeds the lease time, and can then send a T1 after the default T2.
    if server == "kea" and TIMERS[1] not in reply and values[TIMERS[0]] >= values[TIMERS[1]]:
        values[TIMERS[0]] = min(int.from_bytes(values[TIMERS[0]]), seconds // 2).to_bytes(4)
    for code in CAPSULES:
        if values.get(code) and is_capsule(values[code]):
            values |= {(code, inner): data for inner, data in add_options({}, values.pop(code)).items()}
    if ENTERPRISE_OPTIONS in values:
        values |= enterprise_parts(values.pop(ENTERPRISE_OPTIONS))
    if server == "dnsmasq":
        # Its offer lacks the name of a host if the client has sent another one.
        if reply[53][0] == OFFER and 12 in client.options:
            values.pop(12, None)
        # It moves these fields into options that the client asks for, and ends them with a NUL.
        for code, name in ((66, "server-name"), (67, "file")):
            if code in values:
                values[code], values[name] = values[code].rstrip(b"\0"), b""
    return values


def is_capsule(data: bytes) -> bool:
    at = 0
    while at + 1 < len(data) and data[at] not in (0, 255):
        at += 2 + data[at + 1]
    return data[at:] in (b"", b"\xff") and at <= len(data)


def enterprise_parts(data: bytes) -> dict[tuple[Field, ...], bytes]:
    parts = {}
    while data:
        enterprise, end = int.from_bytes(data[:4]), 5 + int.from_bytes(data[4:5])
        inner = add_options({}, data[5:end]) or {0: data[:end]}
        parts |= {(ENTERPRISE_OPTIONS, enterprise, code): value for code, value in inner.items()}
        data = data[end:]
    return parts
