"""One DHCPv4 network for dhcpd, Kea and dnsmasq."""

import json

import lab
from captures.clients4 import BLOCKED_MAC, CABLE, CAMERA_MAC, PRINTER_MAC, Clients, DhcpdClients
from captures.scenario import Mistake, Scenario, of_dhcpd, of_kea
from packets import SERVER

CAMERA = f"host camera {{ hardware ethernet {CAMERA_MAC}; fixed-address 10.1.0.190; }}"
DHCPD = f"""authoritative;
ping-check false;
allow leasequery;
default-lease-time 3600;
max-lease-time 86400;
option domain-name "example.net";
option domain-name-servers 192.0.2.53;
class "phones" {{ match if option vendor-class-identifier = "phone"; option ntp-servers 192.0.2.123; }}
class "pxe" {{ match if option vendor-class-identifier = "PXEClient"; filename "boot.efi"; next-server 192.0.2.69; }}
class "cpe" {{ match if option vendor-class-identifier = "cpe"; spawn with option agent.remote-id; lease limit 2; }}
subnet 10.255.0.0 netmask 255.255.255.0 {{ range 10.255.0.100 10.255.0.199; }}
subnet 10.1.0.0 netmask 255.255.255.0 {{
  option routers 10.1.0.1;
  pool {{ deny members of "phones"; range 10.1.0.100 10.1.0.199; }}
  pool {{ allow members of "phones"; range 10.1.0.200 10.1.0.219; }}
}}
subnet 10.2.0.0 netmask 255.255.255.0 {{ option routers 10.2.0.254; range 10.2.0.100 10.2.0.199; }}
host printer {{ hardware ethernet {PRINTER_MAC}; fixed-address 10.1.0.7; }}
{CAMERA}
host blocked {{ hardware ethernet {BLOCKED_MAC}; deny booting; }}
"""

DNSMASQ = f"""port=0
no-ping
dhcp-authoritative
dhcp-option=option:domain-name,example.net
dhcp-option=option:dns-server,192.0.2.53
dhcp-vendorclass=set:phones,phone
dhcp-vendorclass=set:pxe,PXEClient
dhcp-option=tag:phones,option:ntp-server,192.0.2.123
dhcp-boot=tag:pxe,boot.efi,,192.0.2.69
dhcp-range=10.255.0.100,10.255.0.199,255.255.255.0,3600
dhcp-range=tag:!phones,set:office,10.1.0.100,10.1.0.199,255.255.255.0,3600
dhcp-range=tag:phones,set:voice,10.1.0.200,10.1.0.219,255.255.255.0,3600
dhcp-range=set:cable,10.2.0.100,10.2.0.199,255.255.255.0,3600
dhcp-option=tag:office,option:router,10.1.0.1
dhcp-option=tag:voice,option:router,10.1.0.1
dhcp-option=tag:cable,option:router,10.2.0.254
dhcp-host={PRINTER_MAC},10.1.0.7
dhcp-host={BLOCKED_MAC},ignore
"""


def options(values: dict[str, str]) -> dict:
    return {"option-data": [{"name": name, "data": data} for name, data in values.items()]}


def kea() -> str:
    classes = [
        {"name": "phones", "test": "option[60].text == 'phone'", **options({"ntp-servers": "192.0.2.123"})},
        {"name": "others", "test": "not member('phones')"},
        {
            "name": "pxe",
            "test": "option[60].text == 'PXEClient'",
            "boot-file-name": "boot.efi",
            "next-server": "192.0.2.69",
        },
        {"name": "DROP", "test": f"pkt4.mac == 0x{BLOCKED_MAC.replace(':', '')}"},
    ]
    office = {
        "subnet": "10.1.0.0/24",
        "pools": [
            {"pool": "10.1.0.100 - 10.1.0.199", "client-class": "others"},
            {"pool": "10.1.0.200 - 10.1.0.219", "client-class": "phones"},
        ],
        "reservations": [{"hw-address": PRINTER_MAC, "ip-address": "10.1.0.7"}],
        **options({"routers": "10.1.0.1"}),
    }
    cable = {
        "subnet": "10.2.0.0/24",
        "pools": [{"pool": "10.2.0.100 - 10.2.0.199"}],
        **options({"routers": "10.2.0.254"}),
    }
    own = {"subnet": "10.255.0.0/24", "pools": [{"pool": "10.255.0.100 - 10.255.0.199"}]}
    server = {
        "interfaces-config": {"interfaces": ["eth0"]},
        "lease-database": {"type": "memfile", "name": "leases", "lfc-interval": 0},
        "authoritative": True,
        "valid-lifetime": 3600,
        "client-classes": classes,
        "subnet4": [{"id": number, **subnet} for number, subnet in enumerate((own, office, cable), 1)],
        **options({"domain-name": "example.net", "domain-name-servers": "192.0.2.53"}),
    }
    return json.dumps({"Dhcp4": server}, indent=1)


COMMON = [
    Mistake("another subnet's router", "option: routers", "10.2.0.254", "10.1.0.1"),
    Mistake("a wrong DNS server", "option: domain-name-servers", "192.0.2.53", "192.0.2.54"),
    Mistake("a wrong lease time", "lease_time", "3600", "1800"),
    Mistake("a wrong boot file", "boot: file", "boot.efi", "other.efi"),
    Mistake("a wrong boot server", "boot: next server", "192.0.2.69", "192.0.2.70"),
    Mistake("a class that never matches", "boot: file", "PXEClient", "HTTPClient"),
    Mistake("a missing subnet", "unserved: no_subnet", "10.2.0.", "10.3.0."),
    Mistake("a wrong MAC address", "other_address: the old address is reserved", PRINTER_MAC, "02:00:00:00:01:08"),
    Mistake("a wrong reservation", "other_address: another address is reserved", "10.1.0.7", "10.1.0.8"),
    Mistake("a class's option is wrong", "option: ntp-servers", "192.0.2.123", "192.0.2.124"),
]

SCENARIOS = [
    Scenario(
        **of_dhcpd(4),
        configuration=DHCPD,
        machine=lab.Machine,
        traffic=DhcpdClients,
        mistakes=[
            *COMMON,
            Mistake("a limit for a whole class", "unserved: class_limit", "spawn with option agent.remote-id;"),
            Mistake("a missing reservation inside a pool", "unlisted_lease", CAMERA, severity="unknown"),
            Mistake("a missing limit", "ignored_before", "lease limit 2;"),
            Mistake("a client that is no longer blocked", "ignored_before", "deny booting;"),
            Mistake("a server that is not authoritative", "no_nak", "authoritative;"),
            Mistake("a forbidden requestor", "unserved: query_not_permitted", follows_review=False),
        ],
        manual_settings=f'\n[leasequery]\npermitted = ["{CABLE}/32"]\n',
    ),
    Scenario(
        **of_kea(4),
        configuration=kea(),
        machine=lab.Machine,
        traffic=Clients,
        mistakes=[*COMMON, Mistake("a client that is no longer blocked", "ignored_before", '"DROP"', '"unused"')],
    ),
    Scenario(
        "dnsmasq",
        DNSMASQ,
        ["dnsmasq", "--no-daemon", "--conf-file=server.conf", "--dhcp-leasefile=leases"],
        "IP range",
        ["dnsmasq", "--address", f"eth0={SERVER}/24"],
        lab.Machine,
        Clients,
        [*COMMON, Mistake("a client that is no longer blocked", "ignored_before", ",ignore", ",laptop")],
    ),
]
