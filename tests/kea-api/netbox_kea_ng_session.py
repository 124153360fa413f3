"""Uses the client class of netbox-kea-ng as its views do.

Usage: netbox_kea_ng_session.py FOLDER URL PASSWORD FAMILY agent|direct
It is a program of its own, because the package in FOLDER conflicts with those of the other clients.
"""

import importlib
import sys
from ipaddress import ip_address, ip_network
from types import ModuleType, SimpleNamespace

folder, url, password, family_text, mode = sys.argv[1:]
family = int(family_text)
sys.path.insert(0, folder)
# The package's __init__.py needs NetBox, but these modules do not.
sys.modules["netbox_kea"] = ModuleType("netbox_kea")
sys.modules["netbox_kea"].__path__ = [f"{folder}/netbox_kea"]
kea, reservations = (importlib.import_module(f"netbox_kea.{name}") for name in ("kea", "reservations"))

client = kea.KeaClient(
    url,
    "tool",
    password,
    send_service=mode == "agent",
    timeout=120,
    max_unpaged_leases=1000,
    write_guard=SimpleNamespace(refuse=lambda _: None),
    on_write=lambda *_, **__: None,
)
assert client.daemon_status(family).pid
assert client.daemon_version(family).extended.startswith("3.2.0")
assert client.subnet_utilization(family)[7]
assert client.subnet_get(family, 7)["id"] == 7

listed = client.lease_search(family, "subnet_id", 7, server_id=1)
assert listed.records and not listed.diagnostics, listed
assert any(lease.pool_id == 3 for lease in listed.records)
declined = client.lease_search(family, "subnet_id", 7, state="declined", server_id=1)
assert len(declined.records) == (1 if family == 4 else 0), declined
page = client.lease_get_page(family, limit=100, server_id=1)
assert len(page.records) >= len(listed.records) and not page.diagnostics, page

network = ip_network("192.0.2.0/24" if family == 4 else "2001:db8::/64")
scope = reservations.InSubnetReservationScope(SimpleNamespace(subnet_id=7, network=network, cidr=str(network)))
identity = reservations.ReservationIdentity("hw-address", "02:00:00:00:07:00")
kind = reservations.IPv4Reservation if family == 4 else reservations.IPv6Reservation
client.reservation_add(kind(scope, identity, (ip_address(network[7]),), (), "web"))
assert client.persist(family) == kea.PersistResult("persisted")
assert client.reservation_del(family, scope, identity)
assert not client.reservation_del(family, scope, identity)

lease = next(lease for lease in listed.records if lease.state == "assigned")
assert client.lease_delete(lease.identity)
assert not client.lease_delete(lease.identity)
