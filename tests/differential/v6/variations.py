"""The ways in which a client or relay agent departs from the plainest message, whether or not RFC 9915 allows it."""

import struct
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

from dhcp_codec import option6
from v6 import packets as p
from v6.packets import Layer, Message, Type, ia, packed
from v6.servers import LINK, OTHER_LINK, UNKNOWN_LINK

Change = Callable[[Message | Layer, Random], None]
Value = bytes | Callable[[Random], bytes]
IAS = (p.IA_NA, p.IA_PD)
# These options identify the client, its request, its line or its VPN. Each has its own variations.
ESSENTIAL = {p.CLIENT_ID, p.SERVER_ID, *IAS, p.RELAY_MESSAGE, p.INTERFACE_ID, p.REMOTE_ID, p.SUBSCRIBER_ID, p.VSS}
OTHER_CODES = [code for code in (*range(150), 65000, 65535) if code not in ESSENTIAL | {p.OPTION_REQUEST}]


@dataclass(frozen=True)
class Variation:
    name: str
    change: Change
    needs_relay: bool = False


def add(code: int, value: Value) -> Change:
    return lambda part, random: part.options.append((code, value(random) if callable(value) else value))


def expand(codes: tuple[int, ...], values: Callable[[bytes], list[bytes]]) -> Change:
    """Replaces each option that has one of these codes with any number of options."""

    def change(part: Message | Layer, _: Random) -> None:
        part.options = [(code, new) for code, old in part.options for new in (values(old) if code in codes else [old])]

    return change


def edit(code: int, value: Callable[[bytes], bytes]) -> Change:
    return expand((code,), lambda old: [value(old)])


def remove(*codes: int) -> Change:
    return expand(codes, lambda _: [])


def repeat(*codes: int) -> Change:
    return expand(codes, lambda old: [old, old])


def assign(**fields: object) -> Change:
    return lambda part, _: vars(part).update(fields)


def truncated(code: int) -> Change:
    return assign(tail=option6(code, bytes(40))[:10])


def address(text: str) -> Change:
    return edit(p.IA_NA, lambda old: old[:12] + option6(p.IA_ADDRESS, packed(text) + bytes(8)))


def prefix(text: str, length: int) -> Change:
    return edit(p.IA_PD, lambda old: old[:12] + option6(p.IA_PREFIX, bytes(8) + bytes([length]) + packed(text)))


def inside_ias(content: bytes) -> Change:
    return expand(IAS, lambda old: [old + content])


def many_ias(code: int, count: int) -> Change:
    return expand((code,), lambda old: [old, *(ia(100 + number) for number in range(1, count))])


def outer_relays(count: int, link: str) -> Change:
    return lambda message, _: message.layers.extend(Layer(link, peer=p.RELAY) for _ in range(count))


def lightweight_relay(message: Message, _: Random) -> None:
    message.layers.insert(0, Layer("::", [(p.INTERFACE_ID, message.mac)]))


def random_option(part: Message | Layer, random: Random) -> None:
    value = random.randbytes(random.choice([0, 1, 2, 3, 4, 8, 16, 17, 40]))
    part.options.insert(random.randint(0, len(part.options)), (random.choice(OTHER_CODES), value))


def in_layer(change: Change) -> Change:
    return lambda message, random: change(message.layers[0], random)


def second_message(layer: Layer, _: Random) -> None:
    layer.tail = option6(p.RELAY_MESSAGE, bytes([Type.INFORMATION_REQUEST, 0, 0, 0]))


ANY_PART: dict[str, Change] = {
    "random option": random_option,
    "shuffled options": lambda part, random: random.shuffle(part.options),
    "trailing octet": assign(tail=b"\xff"),
    "zero padding": assign(tail=bytes(18)),
    "truncated unknown option": truncated(65000),
    "option of 1,200 octets": add(65001, bytes(1200)),
    "option of 9,000 octets": add(65002, bytes(9000)),
    "global VSS": add(p.VSS, b"\xff"),
    "unknown VSS": add(p.VSS, b"\0blue"),
    "empty VSS": add(p.VSS, b""),
    "truncated VSS": truncated(p.VSS),
}
CLIENT: dict[str, Change] = {
    "regular": assign(),
    "Rapid Commit": add(p.RAPID_COMMIT, b""),
    "Rapid Commit with a value": add(p.RAPID_COMMIT, b"\1"),
    "Reconfigure Accept": add(20, b""),
    "FQDN": add(39, b"\1\4host\7example\0"),
    "FQDN as plain text": add(39, b"\1host.example"),
    "FQDN with flags N and S": add(39, b"\5\4host"),
    "Vendor Class without data": add(16, bytes(4)),
    "User Class as plain text": add(15, b"iPXE"),
    "relay option from the client": add(p.INTERFACE_ID, b"port"),
    "truncated leasequery option": truncated(44),
    "DUID-EN": edit(p.CLIENT_ID, lambda old: b"\0\2\0\0\0\x09" + old),
    "DUID-UUID": edit(p.CLIENT_ID, lambda old: b"\0\4" + old.ljust(16)),
    "unknown DUID type": edit(p.CLIENT_ID, lambda old: b"\xff\xff" + old),
    "MAC address as DUID": edit(p.CLIENT_ID, lambda old: old[-6:]),
    "DUID of 0 octets": edit(p.CLIENT_ID, lambda _: b""),
    "DUID of 2 octets": edit(p.CLIENT_ID, lambda old: old[-2:]),
    "DUID of 128 octets": edit(p.CLIENT_ID, lambda old: old.ljust(128)),
    "DUID of 200 octets": edit(p.CLIENT_ID, lambda old: old.ljust(200)),
    "no Client Identifier": remove(p.CLIENT_ID),
    "repeated Client Identifier": repeat(p.CLIENT_ID),
    "second Client Identifier": add(p.CLIENT_ID, lambda random: b"\0\4" + random.randbytes(16)),
    "no Server Identifier": remove(p.SERVER_ID),
    "repeated Server Identifier": repeat(p.SERVER_ID),
    "empty Server Identifier": add(p.SERVER_ID, b""),
    "another Server Identifier": edit(p.SERVER_ID, lambda old: old + b"\1"),
    "no Elapsed Time": remove(p.ELAPSED_TIME),
    "long Elapsed Time": edit(p.ELAPSED_TIME, lambda _: bytes(4)),
    "maximum Elapsed Time": edit(p.ELAPSED_TIME, lambda _: b"\xff\xff"),
    "no Option Request": remove(p.OPTION_REQUEST),
    "odd Option Request": edit(p.OPTION_REQUEST, lambda old: old + b"\0"),
    "request for all options": edit(p.OPTION_REQUEST, lambda _: struct.pack("!150H", *range(150))),
    "Option Request before another": expand((p.OPTION_REQUEST,), lambda old: [old, b"\0\x18"]),
    "Option Request after another": expand((p.OPTION_REQUEST,), lambda old: [b"\0\x18", old]),
    "no IA": remove(*IAS),
    "no IA_NA": remove(p.IA_NA),
    "no IA_PD": remove(p.IA_PD),
    "IA_TA": add(p.IA_TA, bytes(4)),
    "additional IA_NA": add(p.IA_NA, ia(7)),
    "additional IA_PD": add(p.IA_PD, ia(7)),
    "repeated IAs": repeat(*IAS),
    "3 IA_NAs": many_ias(p.IA_NA, 3),
    "8 IA_PDs": many_ias(p.IA_PD, 8),
    "20 IA_NAs": many_ias(p.IA_NA, 20),
    "IAID 0": expand(IAS, lambda old: [bytes(4) + old[4:]]),
    "T1 above T2": expand(IAS, lambda old: [old[:4] + struct.pack("!II", 0xFFFFFFFF, 1) + old[12:]]),
    "empty IAs": expand(IAS, lambda old: [old[:12]]),
    "repeated leases": expand(IAS, lambda old: [old + old[12:]]),
    "short IA_NA": edit(p.IA_NA, lambda old: old[:4]),
    "truncated IA_PD": truncated(p.IA_PD),
    "status inside IAs": inside_ias(option6(p.STATUS, b"\0\2")),
    "padding inside IAs": inside_ias(bytes(3)),
    "short IA Address": inside_ias(option6(p.IA_ADDRESS, bytes(16))),
    "truncated IA Prefix": inside_ias(option6(p.IA_PREFIX, bytes(25))[:12]),
    "address inside IA_PD": edit(p.IA_PD, lambda old: old + option6(p.IA_ADDRESS, packed(LINK) + bytes(8))),
    "unspecified address": address("::"),
    "link-local address": address(p.CLIENT),
    "off-link address": address(UNKNOWN_LINK),
    "address outside the pool": address("2001:db8:1::77"),
    "prefix hint /0": prefix("::", 0),
    "prefix hint /48": prefix("::", 48),
    "prefix hint /64": prefix("::", 64),
    "prefix hint /200": prefix("::", 200),
    "foreign prefix": prefix("2001:db8:9900::", 56),
    "prefix with host bits": edit(p.IA_PD, lambda old: old[:40] + b"\1" + old[41:] if old[40:] else old),
    "unknown message type": assign(type=200),
    "unicast": assign(target=p.SERVER),
    "global source address": assign(source=p.RELAY),
    "other source port": assign(port=40000),
}
LAYER: dict[str, Change] = {
    "Interface-Id": add(p.INTERFACE_ID, lambda random: random.randbytes(8)),
    "empty Interface-Id": add(p.INTERFACE_ID, b""),
    "Interface-Id of 255 octets": add(p.INTERFACE_ID, lambda random: random.randbytes(255)),
    "Interface-Id of 1,100 octets": add(p.INTERFACE_ID, lambda random: random.randbytes(1100)),
    "truncated Interface-Id": truncated(p.INTERFACE_ID),
    "Remote-ID": add(p.REMOTE_ID, lambda random: random.randbytes(12)),
    "shared Remote-ID": add(p.REMOTE_ID, b"\0\0\0\x09switch"),
    "Remote-ID of 2 octets": add(p.REMOTE_ID, b"\0\1"),
    "Remote-ID of 4 octets": add(p.REMOTE_ID, b"\0\0\0\x09"),
    "Remote-ID of 300 octets": add(p.REMOTE_ID, lambda random: random.randbytes(300)),
    "Subscriber-ID": add(p.SUBSCRIBER_ID, lambda random: random.randbytes(8)),
    "empty Subscriber-ID": add(p.SUBSCRIBER_ID, b""),
    "client link-layer address": add(79, lambda random: b"\0\1\2" + random.randbytes(5)),
    "Relay Source Port": add(135, bytes(2)),
    "second Relay Message": second_message,
    "hop count 40": assign(hops=40),
    "global peer-address": assign(peer="2001:db8:1::c"),
    "zero peer-address": assign(peer="::"),
    "other link": assign(link=OTHER_LINK),
    "unknown link": assign(link=UNKNOWN_LINK),
    "zero link-address": assign(link="::"),
    "link-local link-address": assign(link="fe80::f"),
}
PATH: dict[str, Change] = {
    "2 relay agents": outer_relays(1, OTHER_LINK),
    "8 relay agents": outer_relays(7, "::"),
    "12 relay agents": outer_relays(11, "::"),
    "lightweight relay agent": lightweight_relay,
    "relayed by multicast": assign(target=p.ALL_SERVERS),
    "link-local relay agent": assign(source=p.CLIENT, target=p.ALL_SERVERS),
}
VARIATIONS = [
    *(Variation(name, change) for name, change in (CLIENT | ANY_PART).items()),
    *(Variation(f"relay: {name}", in_layer(change), True) for name, change in (LAYER | ANY_PART).items()),
    *(Variation(name, change, True) for name, change in PATH.items()),
]
