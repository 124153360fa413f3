"""Writes the same links for dhcpd and Kea. Leasehold imports the file of dhcpd."""

import json

from v4.sites import Link, Pool, Reservation

DNS_SERVER = "192.0.2.53"
LEASE_SECONDS = 3600


def circuits(links: list[Link]) -> list[str]:
    return sorted({pool.circuit for link in links for pool in link.pools if pool.circuit})


def dhcpd_pool(pool: Pool) -> str:
    permit = f'allow members of "{pool.circuit}"; ' if pool.circuit else ""
    return f"pool {{ {permit}range {pool.addresses[0]} {pool.addresses[-1]}; }}"


def dhcpd_host(reservation: Reservation) -> str:
    if reservation.mac:
        key = f"hardware ethernet {reservation.mac.hex(':')}"
    else:
        key = f'host-identifier option agent.circuit-id "{reservation.circuit}"'
    return f"host h{reservation.address.replace('.', '-')} {{ {key}; fixed-address {reservation.address}; }}"


def dhcpd(links: list[Link]) -> str:
    lines = [
        "authoritative; ping-check false;",
        f"default-lease-time {LEASE_SECONDS}; option domain-name-servers {DNS_SERVER};",
        *(f'class "{name}" {{ match if option agent.circuit-id = "{name}"; }}' for name in circuits(links)),
        *(dhcpd_host(link.reservation) for link in links if link.reservation),
    ]
    for link in links:
        settings = f"option routers {link.routers[0]};" + " ignore-client-uids true;" * link.ignores_client_id
        body = " ".join([settings, *map(dhcpd_pool, link.pools)])
        lines.append(f"subnet {link.network.network_address} netmask {link.network.netmask} {{ {body} }}")
    return "\n".join(lines) + "\n"


def kea_subnet(number: int, link: Link) -> dict:
    pools = [
        {"pool": f"{pool.addresses[0]}-{pool.addresses[-1]}"} | ({"client-class": pool.circuit} if pool.circuit else {})
        for pool in link.pools
    ]
    routers = {"name": "routers", "data": link.routers[0]}
    subnet = {"id": number, "subnet": str(link.network), "pools": pools, "option-data": [routers]}
    subnet["match-client-id"] = not link.ignores_client_id
    if host := link.reservation:
        key = {"hw-address": host.mac.hex(":")} if host.mac else {"circuit-id": f"'{host.circuit}'"}
        subnet["reservations"] = [key | {"ip-address": host.address}]
    return subnet


def kea(links: list[Link]) -> str:
    server = {
        "interfaces-config": {"interfaces": ["eth0"]},
        "lease-database": {"type": "memfile", "persist": False},
        "multi-threading": {"enable-multi-threading": False},
        "authoritative": True,
        "valid-lifetime": LEASE_SECONDS,
        "option-data": [{"name": "domain-name-servers", "data": DNS_SERVER}],
        "subnet4": [kea_subnet(number, link) for number, link in enumerate(links, 1)],
    }
    if names := circuits(links):
        server["client-classes"] = [{"name": name, "test": f"relay4[1].hex == '{name}'"} for name in names]
    return json.dumps({"Dhcp4": server}, indent=1)


def cluster_section(single_server_relays: list[str]) -> str:
    """Returns the settings of a pair, which an import cannot know.

    With this `takeover`, retransmissions do not make the other server answer. A message that the pair loses therefore
    stays unanswered however long the test waits, and no result depends on timing.
    """
    return f'\n[cluster]\ntakeover = "10m"\nsingle_server_relays = {json.dumps(single_server_relays)}\n'
