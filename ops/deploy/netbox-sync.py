#!/usr/bin/env python3
"""Synchronizes labeled Leasehold subnets and hosts with tagged NetBox objects.

API tokens are read from the environment variables NETBOX_TOKEN and LEASEHOLD_TOKEN.
docs/operate/netbox.md describes what is copied.
"""

import argparse
import ipaddress
import json
import os
import ssl
import sys
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

INTERFACES = {"dcim.interface": "dcim", "virtualization.vminterface": "virtualization"}
IDS_PER_CALL = 100
TIMEOUT_SECONDS = 300


class Service:
    """NetBox or a member of Leasehold."""

    def __init__(self, url: str, authorization: str, authority: str | None) -> None:
        self.url = url.rstrip("/")
        self.authorization = authorization
        self.tls = ssl.create_default_context(cafile=authority)

    def call(self, path: str, query: Json, body: list[Json] | None = None) -> Json:
        """Reads a document, or puts a list. A failure ends the program."""
        request = urllib.request.Request(
            f"{self.url}{path}?{urllib.parse.urlencode(query, doseq=True)}",
            data=None if body is None else json.dumps(body).encode(),
            headers={"Accept": "application/json", "Content-Type": "application/json"},
            method="GET" if body is None else "PUT",
        )
        request.add_unredirected_header("Authorization", self.authorization)
        try:
            with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS, context=self.tls) as answer:
                document: Json = json.load(answer)
                return document
        except urllib.error.HTTPError as error:
            sys.exit(f"{self.url}{path}: {error.code}: {error.read(5000).decode(errors='replace')}")
        except (OSError, ValueError) as error:
            sys.exit(f"{self.url}{path}: {error}")

    def objects(self, path: str, **query: object) -> Iterator[Json]:
        """Reads all pages of a list in NetBox."""
        offset = 0
        while True:
            page = self.call(f"/api/{path}/", {**query, "limit": 1000, "offset": offset})
            yield from page["results"]
            offset += len(page["results"])
            if not page["next"] or not page["results"]:
                return


def ip(text: str) -> ipaddress.IPv4Address:
    """NetBox writes each address with the length of its prefix."""
    return ipaddress.IPv4Interface(text).ip


def around(address: ipaddress.IPv4Address) -> Iterator[str]:
    """Yields the prefixes that have an address, the longest first."""
    return (str(ipaddress.IPv4Network((address, length), strict=False)) for length in range(32, -1, -1))


def read_subnets(netbox: Service, tag: str, router_tag: str, present: list[Json]) -> dict[str, Json]:
    """Returns the subnets by prefix. Settings of which NetBox knows nothing stay as they are."""
    known = {item["prefix"]: item["settings"] for item in present}
    subnets = {}
    for prefix in netbox.objects("ipam/prefixes", tag=tag, family=4, status="active"):
        if prefix["prefix"] in subnets:
            sys.exit(f"{prefix['prefix']} exists twice with the tag {tag}; untag one of them")
        subnet = known.get(prefix["prefix"], {"prefix": prefix["prefix"]})
        subnet.update(name=prefix["description"].strip() or None, vlan=(prefix["vlan"] or {}).get("vid"), pools=[])
        subnet.setdefault("options", {}).pop("routers", None)
        subnets[prefix["prefix"]] = subnet

    def subnet_of(address: str) -> Json | None:
        return next((subnets[prefix] for prefix in around(ip(address)) if prefix in subnets), None)

    for found in netbox.objects("ipam/ip-ranges", tag=tag, family=4, status="active"):
        pool = f"{ip(found['start_address'])}-{ip(found['end_address'])}"
        if not (home := subnet_of(found["start_address"])):
            print(f"warning: the range {pool} is not inside a tagged prefix", file=sys.stderr)
        elif all(own["range"] != pool for own in home.get("pool", [])):
            home["pools"].append(pool)
    for router in netbox.objects("ipam/ip-addresses", tag=router_tag, family=4):
        if home := subnet_of(router["address"]):
            home["options"].setdefault("routers", []).append(str(ip(router["address"])))
    return subnets


def read_hosts(netbox: Service, tag: str, subnets: dict[str, Json]) -> list[Json]:
    """Returns a host for each address whose interface has a MAC address."""
    addresses = list(netbox.objects("ipam/ip-addresses", tag=tag, family=4, status=["active", "dhcp"]))
    macs = {}
    for kind, application in INTERFACES.items():
        ids = [it["assigned_object_id"] for it in addresses if it["assigned_object_type"] == kind]
        for start in range(0, len(ids), IDS_PER_CALL):
            for interface in netbox.objects(f"{application}/interfaces", id=ids[start : start + IDS_PER_CALL]):
                macs[kind, interface["id"]] = interface["mac_address"]
    hosts = []
    for found in addresses:
        address = ip(found["address"])
        mac = macs.get((found["assigned_object_type"], found["assigned_object_id"]))
        prefix = next((prefix for prefix in around(address) if prefix in subnets), None)
        if not mac or not prefix:
            lacks = "a tagged prefix" if mac else "an interface with a MAC address"
            print(f"warning: {address} is left out: it needs {lacks}", file=sys.stderr)
            continue
        hosts.append({
            "name": f"netbox-{found['id']}",
            "subnet": prefix,
            "mac": mac,
            "address": str(address),
            "hostname": found["dns_name"].split(".")[0] or None,
            "note": found["description"],
        })
    return hosts


def report(kind: str, outcome: Json) -> None:
    """Prints what a call has changed."""
    for verb in ("added", "changed", "removed"):
        for name in outcome[verb]:
            print(f"{kind} {name}: {'' if outcome['applied'] else 'would be '}{verb}")
    for warning in outcome["warnings"]:
        print(f"warning: {warning}", file=sys.stderr)


def secret(name: str) -> str:
    """Returns a secret of the environment."""
    return os.environ.get(name, "").strip() or sys.exit(f"set {name} to an API token")


def main() -> None:
    """Reads all from NetBox, and then changes the subnets and the hosts."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("netbox", help="the URL of NetBox")
    parser.add_argument("--admin", default="http://127.0.0.1:6780", help="the URL of a member")
    parser.add_argument("--ca", help="the cluster's CA certificate")
    parser.add_argument("--tag", default="dhcp", help="the tag that marks NetBox objects to synchronize")
    parser.add_argument("--router-tag", default="gateway", help="the tag that marks router addresses")
    parser.add_argument("--label", default="netbox", help="the label for synchronized subnets and hosts")
    parser.add_argument(
        "--max-leases-ended",
        type=int,
        default=0,
        help="how many active leases the changes may end, counted separately for subnets and hosts",
    )
    parser.add_argument("--dry-run", action="store_true", help="only show what would change")
    given = parser.parse_args()
    token = secret("NETBOX_TOKEN")
    netbox = Service(given.netbox, f"{'Bearer' if token.startswith('nbt_') else 'Token'} {token}", None)
    member = Service(given.admin, f"Bearer {secret('LEASEHOLD_TOKEN')}", given.ca)

    present = member.call("/v1/subnets", {"label": given.label, "settings": "true"})["items"]
    subnets = read_subnets(netbox, given.tag, given.router_tag, present)
    hosts = read_hosts(netbox, given.tag, subnets)
    path = f"/v1/labels/{urllib.parse.quote(given.label, safe='')}"
    query = {"dry_run": json.dumps(given.dry_run), "max_leases_ended": given.max_leases_ended}
    old = {item["prefix"] for item in present}
    if old - subnets.keys() and not given.dry_run:
        # The hosts of a subnet go before it, unless the brake would keep the subnet.
        effect = member.call(f"{path}/subnets", {**query, "dry_run": "true"}, list(subnets.values()))["effect"]
        if effect["leases_ended"] + effect["leases_not_renewed"] <= given.max_leases_ended:
            report("host", member.call(f"{path}/hosts", query, [it for it in hosts if it["subnet"] in old]))
    outcome = member.call(f"{path}/subnets", query, list(subnets.values()))
    report("subnet", outcome)
    # After a dry run, the new subnets are not there to check their hosts against.
    missing = set() if outcome["applied"] else set(outcome["added"])
    for host in hosts:
        if host["subnet"] in missing:
            print(f"host {host['name']}: would be in the new subnet {host['subnet']}")
    report("host", member.call(f"{path}/hosts", query, [it for it in hosts if it["subnet"] not in missing]))


if __name__ == "__main__":
    main()
