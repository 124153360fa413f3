"""One site, described for Leasehold and for Kea."""

import copy
import time

SECRET = "c2VjcmV0LW9mLXRoZS13ZWJob29rLWluLXRoaXMtdGVzdA=="
NETWORK = f"""
hook = [{{ url = "http://127.0.0.1:9/", secret = "whsec_{SECRET}" }}]
prefix_pool = [{{ name = "homes", id = 4, prefix = "2001:db8:100::/40", length = 56 }}]
class = [{{ name = "gold", family = "all" }}]
options = {{ domain-name-servers = ["192.0.2.53", "192.0.2.54"] }}
[[subnet]]
id = 7
prefix = "192.0.2.0/24"
pool = [{{ id = 3, range = "192.0.2.10-192.0.2.99" }}]
options = {{ routers = ["192.0.2.1"], bootfile-name = "a.efi" }}
boot = {{ next_server = "192.0.2.69", file = "pxelinux.0" }}
reservation = [{{ client-id = "01:0a:0b", address = "192.0.2.5", hostname = "printer" }}]
[[subnet]]
id = 9
prefix = "203.0.113.0/24"
network = "campus"
pools = ["203.0.113.10-203.0.113.99"]
[[subnet6]]
id = 7
prefix = "2001:db8::/64"
pool = [{{ id = 3, range = "2001:db8::10-2001:db8::99" }}]
prefix_pools = ["homes"]
options = {{ domain-list = ["example.net"] }}
reservation = [{{ duid = "00:03:00:0a:0b", address = "2001:db8::5" }}]
"""

COMMON = {"client-classes": [{"name": "gold"}], "reservations-global": True}
KEA4 = COMMON | {
    "host-reservation-identifiers": ["client-id", "hw-address", "circuit-id"],
    "valid-lifetime": 43200,
    "min-valid-lifetime": 60,
    "max-valid-lifetime": 86400,
    "option-data": [{"name": "domain-name-servers", "data": "192.0.2.53, 192.0.2.54"}],
    "subnet4": [
        {
            "id": 7,
            "subnet": "192.0.2.0/24",
            "pools": [{"pool": "192.0.2.10-192.0.2.99"}],
            "option-data": [{"code": 3, "data": "192.0.2.1"}, {"code": 67, "data": "a.efi"}],
            "next-server": "192.0.2.69",
            "boot-file-name": "pxelinux.0",
            "reservations": [{"client-id": "01:0a:0b", "ip-address": "192.0.2.5", "hostname": "printer"}],
        }
    ],
    "shared-networks": [
        {
            "name": "campus",
            "subnet4": [{"id": 9, "subnet": "203.0.113.0/24", "pools": [{"pool": "203.0.113.10-203.0.113.99"}]}],
        }
    ],
}
KEA6 = COMMON | {
    "host-reservation-identifiers": ["duid", "hw-address"],
    "server-id": {"type": "EN", "persist": False},
    "preferred-lifetime": 43200,
    "valid-lifetime": 86400,
    "subnet6": [
        {
            "id": 7,
            "subnet": "2001:db8::/64",
            "pools": [{"pool": "2001:db8::10-2001:db8::99"}],
            "pd-pools": [{"prefix": "2001:db8:100::", "prefix-len": 40, "delegated-len": 56}],
            "option-data": [{"code": 24, "data": "example.net"}],
            "reservations": [{"duid": "00:03:00:0a:0b", "ip-addresses": ["2001:db8::5"]}],
        }
    ],
}


def with_pool_ids(site: dict, version: int) -> dict:
    """Kea 2.2 has no pool IDs."""
    site = copy.deepcopy(site)
    subnet = site[f"subnet{version}"][0]
    subnet["pools"][0]["pool-id"] = 3
    for pool in subnet.get("pd-pools", []):
        pool["pool-id"] = 4
    return site


NOW, LIFETIME = int(time.time()), 3000
MAC, DUID = "02:00:00:00:00:0a", "00:03:00:01:02:00:00:00:00:0a"
# As `leasehold lease import` reads them.
LEASES = {
    4: [
        {"ip": "192.0.2.10", "mac": MAC, "client_id": f"01:{MAC}", "hostname": "Laptop"},
        {"ip": "192.0.2.20", "mac": "02:00:00:00:00:0b"},
        {"ip": "192.0.2.30", "state": "declined"},
        {"ip": "203.0.113.10", "mac": MAC},
    ],
    6: [
        {"prefix": "2001:db8::10", "duid": DUID, "iaid": 1, "mac": MAC, "hostname": "laptop"},
        {"prefix": "2001:db8::20", "duid": "00:02:00:00:00:09:01", "iaid": 1},
        {"prefix": "2001:db8:100:100::/56", "duid": DUID, "iaid": 2, "mac": MAC},
    ],
}


def kea_lease(lease: dict) -> dict:
    """Returns the arguments of `leaseN-add`."""
    address, _, length = (lease.get("ip") or lease["prefix"]).partition("/")
    names = {"mac": "hw-address", "client_id": "client-id", "hostname": "hostname", "duid": "duid", "iaid": "iaid"}
    added = {theirs: lease[ours] for ours, theirs in names.items() if ours in lease}
    if "duid" in lease:
        added["preferred-lft"] = LIFETIME
    if length:
        added |= {"type": "IA_PD", "prefix-len": int(length), "subnet-id": 7}
    if "state" in lease:
        added |= {"state": 1, "hw-address": ""}
    return added | {"ip-address": address, "valid-lft": LIFETIME, "expire": NOW + LIFETIME}


def kea3_lease(lease: dict) -> dict:
    """Kea does not derive the pool of a lease that is added by a command."""
    added = kea_lease(lease)
    if added["ip-address"].startswith("203."):
        return added
    return added | {"pool-id": 4 if "prefix-len" in added else 3}
