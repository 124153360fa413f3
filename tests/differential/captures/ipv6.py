"""One DHCPv6 network for dhcpd and Kea, and its clients."""

import json
import struct
import time

import lab
from captures.scenario import Mistake, Scenario, of_dhcpd, of_kea
from v6 import packets as p
from v6.machine import Machine
from v6.packets import Layer, Message, Reply, Type

LINK = "2001:db8:1::1"
DUID_START = "00:03:00:01:02:00:00:00:06:"
RESERVED_DUID = f"{DUID_START}07"

DHCPD = f"""authoritative;
default-lease-time 4000;
preferred-lifetime 3000;
option dhcp6.name-servers 2001:db8::53;
subnet6 2001:db8::/64 {{ range6 2001:db8:0:0:1::/80; }}
subnet6 2001:db8:1::/64 {{
  range6 2001:db8:1::1000 2001:db8:1::1fff;
  prefix6 2001:db8:100:: 2001:db8:100:ff00:: /56;
}}
host router {{ host-identifier option dhcp6.client-id {RESERVED_DUID}; fixed-address6 2001:db8:1::7; }}
"""


def kea() -> str:
    own = {"id": 1, "subnet": "2001:db8::/64", "interface": "eth0", "pools": [{"pool": "2001:db8:0:0:1::/80"}]}
    relayed = {
        "id": 2,
        "subnet": "2001:db8:1::/64",
        "pools": [{"pool": "2001:db8:1::1000 - 2001:db8:1::1fff"}],
        "pd-pools": [{"prefix": "2001:db8:100::", "prefix-len": 48, "delegated-len": 56}],
        "reservations": [{"duid": RESERVED_DUID, "ip-addresses": ["2001:db8:1::7"]}],
    }
    server = {
        "interfaces-config": {"interfaces": [f"eth0/{p.SERVER}"]},
        "lease-database": {"type": "memfile", "name": "leases", "lfc-interval": 0},
        "server-id": {"type": "EN", "enterprise-id": 32473, "identifier": "6f6c64", "persist": False},
        "valid-lifetime": 4000,
        "preferred-lifetime": 3000,
        "option-data": [{"name": "dns-servers", "data": "2001:db8::53"}],
        "subnet6": [own, relayed],
    }
    return json.dumps({"Dhcp6": server}, indent=1)


class Clients:
    """Client 0 has its leases before the capture, client 7 has a reservation, and client 9 is on the server's link."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.captured_replies = 0
        self.replies: dict[int, Reply] = {}

    def ask(self, number: int, kind: Type) -> None:
        duid, is_direct = bytes.fromhex(DUID_START.replace(":", "")) + bytes([number]), number == 9
        options = [
            (p.CLIENT_ID, duid),
            (p.ELAPSED_TIME, bytes(2)),
            (p.OPTION_REQUEST, struct.pack("!H", p.DNS_SERVERS)),
        ]
        last = self.replies.get(number)
        if kind in (Type.REQUEST, Type.RENEW, Type.RELEASE):
            options.append((p.SERVER_ID, dict(last.options)[p.SERVER_ID]))
        ias = (p.IA_NA,) if is_direct or kind == Type.CONFIRM else (p.IA_NA, p.IA_PD)
        for code in () if kind == Type.INFORMATION_REQUEST else ias:
            options.append((code, p.ia(code, b"".join(last.leases(code).values()) if last else b"")))
        layers = [] if is_direct else [Layer(LINK, [(p.INTERFACE_ID, b"port-%d" % number)])]
        xid = next(lab.XIDS)
        # A retransmission would make the number of replies uncertain.
        self.machine.wire.send(Message(kind, duid[4:], options, layers).frame(xid))
        self.machine.wire.settimeout(lab.PATIENCE)
        try:
            while not (reply := p.parse(self.machine.wire.recv(4096))) or reply.xid != xid:
                pass
        except TimeoutError:
            raise lab.Failure(f"the old server does not answer the {kind.name} of client {number}") from None
        self.captured_replies += 1
        if kind not in (Type.CONFIRM, Type.INFORMATION_REQUEST):
            self.replies[number] = reply

    def obtain(self, number: int) -> None:
        self.ask(number, Type.SOLICIT)
        self.ask(number, Type.REQUEST)

    def before_capture(self) -> None:
        self.obtain(0)
        self.captured_replies = 0
        # Lease files have whole seconds, and these leases must be older than the capture.
        time.sleep(1)

    def during_capture(self) -> None:
        for number in (1, 2, 3, 7, 9):
            self.obtain(number)
        for number in (0, 1, 2, 7, 9):
            self.ask(number, Type.RENEW)
        self.ask(1, Type.REBIND)
        self.ask(2, Type.CONFIRM)
        self.ask(9, Type.INFORMATION_REQUEST)
        self.ask(3, Type.RELEASE)
        self.obtain(4)


MISTAKES = [
    Mistake("a wrong DNS server", "option: dns-servers", "2001:db8::53", "2001:db8::54"),
    Mistake("a wrong valid lifetime", "lease_time: valid", "4000", "8000"),
    Mistake("a wrong preferred lifetime", "lease_time: preferred", "3000", "2000"),
    Mistake("a wrong prefix pool", "other_address: the old address is neither", "2001:db8:100:", "2001:db8:200:"),
    Mistake("a wrong reservation", "other_address: another address is reserved", "2001:db8:1::7", "2001:db8:1::8"),
    Mistake("a missing subnet", "unserved: no_subnet", "2001:db8:1::", "2001:db8:2::"),
]

SCENARIOS = [
    Scenario(**server, configuration=configuration, machine=Machine, traffic=Clients, mistakes=MISTAKES)
    for server, configuration in ((of_dhcpd(6), DHCPD), (of_kea(6), kea()))
]
