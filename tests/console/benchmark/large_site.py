"""Writes network.toml, leases.csv, leases6.csv and hosts.csv for a large dual-stack site.

Usage: python3 -m benchmark.large_site FOLDER SUBNETS LEASES

A fifth of the subnets are IPv6. A tenth of the leases are IPv6 addresses, and a tenth are delegated prefixes.
"""

import sys
import time
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

# With a million leases, this subnet is full.
WIFI, WIFI_FIRST, WIFI_SIZE = "172.16.0.0/16", IPv4Address("172.16.0.10"), 65_521
POOL = range(10, 251)
PREFIX_POOL = "homes"
COMMON = f"""
[options]
domain-name-servers = ["10.16.0.53"]

[[prefix_pool]]
name = "{PREFIX_POOL}"
prefix = "2001:db8:1000::/36"
length = 56

[[subnet]]
prefix = "10.16.0.0/12"
name = "Load generator"
pools = ["10.16.1.0-10.31.255.0"]
relays = ["127.0.1.1"]

[[subnet]]
prefix = "{WIFI}"
name = "Wi-Fi"
pools = ["{WIFI_FIRST}-{WIFI_FIRST + WIFI_SIZE - 1}"]
"""


def address4(subnet, host):
    return IPv4Address("10.64.0.0") + (subnet << 8) + host


def address6(subnet, host):
    return IPv6Address("2001:db8:1::") + (subnet << 64) + host


def delegated_prefix(client):
    return IPv6Address("2001:db8:1000::") + (client << 72)


def mac(client):
    return (0x0600_0000_0000 + client).to_bytes(6, "big").hex(":")


def hostname(client):
    return f"host-{client:07}"


def network(subnets4, subnets6):
    yield COMMON
    for number in range(subnets4):
        yield f'[[subnet]]\nprefix = "{address4(number, 0)}/24"\nname = "Floor {number}"'
        yield f'pools = ["{address4(number, POOL[0])}-{address4(number, POOL[-1])}"]'
        yield f'options = {{ routers = ["{address4(number, 1)}"] }}\n'
    for number in range(subnets6):
        prefix = f"{address6(number, 0)}/64"
        yield f'[[subnet6]]\nprefix = "{prefix}"\nname = "Cable {number}"'
        yield f'pools = ["{prefix}"]\nprefix_pools = ["{PREFIX_POOL}"]\n'


def leases4(subnets, count, times):
    wireless = min(count // 12, WIFI_SIZE)
    wired = count - wireless
    if wired > subnets * len(POOL):
        sys.exit("The leases do not fit: use at least one subnet per 250 leases.")
    yield "ip,mac,hostname,cltt,expires"
    for client in range(wired):
        yield f"{address4(client % subnets, POOL[client // subnets])},{mac(client)},{hostname(client)},{times}"
    for offset, client in enumerate(range(wired, count)):
        yield f"{WIFI_FIRST + offset},{mac(client)},{hostname(client)},{times}"


def leases6(subnets, clients, times):
    yield "prefix,iaid,duid,mac,cltt,expires"
    for client in range(clients):
        identity = f"00:03:00:01:{mac(client)},{mac(client)}"
        yield f"{address6(client % subnets, POOL[0] + client // subnets)},1,{identity},{times}"
        yield f"{delegated_prefix(client)}/56,2,{identity},{times}"


def hosts(subnets, first_client):
    yield "name,mac,address"
    for number in range(subnets):
        yield f"printer-{number},{mac(first_client + number)},{address4(number, 2)}"


def write_files(folder, subnets, leases):
    if subnets < 5 or leases < 100:
        sys.exit("The site needs at least 5 subnets and 100 leases.")
    subnets6, clients6, now = subnets // 5, leases // 10, int(time.time())
    subnets4 = subnets - subnets6 - COMMON.count("[[subnet]]")
    times = f"{now},{now + 3600}"
    files = {
        "network.toml": network(subnets4, subnets6),
        "leases.csv": leases4(subnets4, leases - 2 * clients6, times),
        "leases6.csv": leases6(subnets6, clients6, times),
        "hosts.csv": hosts(subnets4, first_client=leases),
    }
    for name, lines in files.items():
        (folder / name).write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    write_files(Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]))
