"""The same network for kea-dhcp6, dhcpd -6 and Leasehold: the servers' own link, and two behind relay agents."""

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

from v6.machine import Machine
from v6.packets import SERVER

LINK, OTHER_LINK, UNKNOWN_LINK = "2001:db8:1::1", "2001:db8:2::1", "2001:db8:99::1"
DNS_SERVER = "2001:db8::53"
# For each link: the subnet, the address pool, and the first 40 bits of the prefix pool.
SUBNETS = [(f"2001:db8:{n}::/64", f"2001:db8:{n}:0:1::/80", f"2001:db8:{n + 1}") for n in range(3)]


def kea() -> str:
    subnets = [
        {
            "id": number + 1,
            "subnet": subnet,
            "rapid-commit": True,
            "pools": [{"pool": pool}],
            "pd-pools": [{"prefix": f"{prefixes}00::", "prefix-len": 40, "delegated-len": 56}],
        }
        for number, (subnet, pool, prefixes) in enumerate(SUBNETS)
    ]
    subnets[0]["interface"] = "eth0"
    server = {
        "interfaces-config": {"interfaces": [f"eth0/{SERVER}"]},
        "lease-database": {"type": "memfile", "persist": False},
        "multi-threading": {"enable-multi-threading": False},
        "server-id": {"type": "LL", "persist": False},
        "option-data": [{"name": "dns-servers", "data": DNS_SERVER}],
        "subnet6": subnets,
    }
    return json.dumps({"Dhcp6": server})


def dhcpd() -> str:
    settings = "authoritative; dhcp-cache-threshold 0; option dhcp6.rapid-commit;"
    return f"{settings} option dhcp6.name-servers {DNS_SERVER};\n" + "".join(
        f"subnet6 {subnet} {{ range6 {pool}; prefix6 {prefixes}00:: {prefixes}ff:ff00:: /56; }}\n"
        for subnet, pool, prefixes in SUBNETS
    )


def leasehold() -> str:
    return f'[clients6]\nrapid_commit = true\n[options6]\ndns-servers = ["{DNS_SERVER}"]\n' + "".join(
        f'[[prefix_pool]]\nname = "p{number}"\nprefix = "{prefixes}00::/40"\nlength = 56\n'
        f'[[subnet6]]\nprefix = "{subnet}"\npools = ["{pool}"]\nprefix_pools = ["p{number}"]\n'
        for number, (subnet, pool, prefixes) in enumerate(SUBNETS)
    )


@contextlib.contextmanager
def running(machines: dict[str, Machine], folder: Path) -> Iterator[None]:
    """Runs all three servers with empty lease databases."""
    (folder / "kea.json").write_text(kea())
    (folder / "dhcpd.conf").write_text(dhcpd())
    (folder / "leases").touch()
    dhcpd_command = ["dhcpd", "-6", "-d", "-cf", "dhcpd.conf", "-lf", "leases", "--no-pid", "eth0"]
    with (
        machines["leasehold"].serving_network(folder, leasehold()),
        machines["dhcpd"].running(dhcpd_command, folder, "Server starting service"),
        machines["kea"].running(["kea-dhcp6", "-c", "kea.json"], folder, "DHCP6_STARTED"),
    ):
        yield
