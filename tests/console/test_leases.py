"""The lease list, the lease page and its actions, and unserved clients."""

import csv
import socket
import time

import pytest
from harness import ACK, HOSTILE, NAK, until
from harness.browser import PHONE

KINDS = ["ipv4", "ipv6", "prefix"]


def new_lease(site, kind):
    client = (site.client() if kind == "ipv4" else site.client6()).lease()
    return client, client.prefix if kind == "prefix" else client.address


def stored(site, address):
    [lease] = site.get("/v1/search/all-leases", text=address)["items"]
    return lease


@pytest.mark.gate
def test_one_list_has_both_families(browser, own_site):
    router4, router6 = own_site.samples.router4, own_site.samples.router6
    browser.sign_in(own_site)
    browser.open("leases")
    browser.see("VPN guests", HOSTILE)
    browser.check("leases")
    browser.fill("Filter leases", "dem-7")
    expected = [router4.address, router6.address, router6.prefix]
    until(lambda: browser.column("Leases", "Address") == expected, "the leases of the router")
    browser.choose("Type", "Prefixes")
    until(lambda: browser.column("Leases", "Address") == [router6.prefix], "only the prefix")


def test_a_phone_shows_whole_hostnames_and_only_unusual_states(console, site):
    hostname = "meeting-room-display-third-floor-east-wing"
    active, released = (site.client(hostname=f"{hostname}-{number}").lease() for number in (1, 2))
    released.release()
    until(lambda: stored(site, released.address)["state"] != "active", "the release")
    console.resize(PHONE)
    console.open(f"leases?state=all&sort=hostname&search={hostname}")
    assert console.texts("#view th") == ["Address", "Hostname"]
    first, second = console.texts("#view .lease-address")
    assert first == active.address
    assert second in (f"{released.address} Released", f"{released.address} Free")
    assert console.texts(".hostname") == [f"{hostname}-1", f"{hostname}-2"]
    assert not console.query("overflowing", ".hostname, .table")


def test_a_long_list_is_paged_sorted_and_exported(browser, own_site):
    expires = int(time.time()) + 3600
    leases = [{"ip": f"10.24.10.{n}", "mac": f"02:aa:00:00:00:{n:02}", "expires": expires} for n in range(1, 61)]
    own_site.post("/v1/leases", leases)
    browser.sign_in(own_site)
    browser.open("search?q=02:aa:00")
    browser.press("Next")
    browser.see("26–50 of 60")
    browser.press("Address", "Address")
    until(lambda: browser.column("Leases", "Address")[0] == "10.24.10.60", "descending order")
    rows = csv.DictReader(browser.download().splitlines())
    assert [row["MAC"] for row in rows] == [lease["mac"] for lease in reversed(leases)]
    assert ",".join(rows.fieldnames).startswith(
        "Address,Host name,MAC,Maker,Vendor class,Expires,State,Subnet,VPN,"
        "Host,Client ID,Relay agent,Circuit ID,Remote ID"
    )


@pytest.mark.parametrize(
    ("parameter", "kind"), [("kind", "address"), ("kind", "prefix"), ("subnet", "address")]
)
def test_ipv6_lists_are_exported_with_ipv6_columns(console, site, parameter, kind):
    lease = stored(site, getattr(site.samples.router6, kind))
    console.open(f"leases?{parameter}={lease[parameter]}")
    until(lambda: console.column("Leases", "Address"), "the leases")
    rows = csv.DictReader(console.download().splitlines())
    assert ",".join(rows.fieldnames) == (
        "Address or prefix,VPN (VRF),Host name,MAC,DUID,Remote ID,Expires,State,Subnet,"
        "Prefix pool,IAID,Link address,Interface ID"
    )
    [row] = [row for row in rows if row["Address or prefix"] == lease["address"]]
    assert (row["DUID"], row["Link address"]) == (lease["duid"], lease["relay"])


def test_the_lease_page_describes_the_client(console, site):
    neighbour = site.client(remote_id="switch-4").lease()
    console.open(f"lease?ip={site.samples.printer.address}")
    assert console.fact("Vendor class") == "Brother NC-8300h"
    assert console.fact("Circuit ID") == "port-7"
    assert "DHCPACK" in console.column("Recent messages", "Reply")
    assert console.column("Address history", "To") == ["Active"]
    assert neighbour.address in console.column("Other clients with this remote ID", "Address")
    console.check("lease")


def test_the_lease_page_joins_both_families(console, site):
    ipv4 = site.client().lease()
    former, current = (site.client6(mac=ipv4.mac).lease() for _ in range(2))
    former.release()
    until(lambda: len(site.get("/v1/subscribers", mac=ipv4.mac)["history6"]) == 2, "the history")
    console.open(f"lease6?ip={current.prefix}")
    assert console.column("Other leases", "Address") == [ipv4.address, current.address]
    assert set(console.column("Past leases", "Address")) == {former.address, former.prefix}
    assert set(console.column("Recent messages", "Protocol")) == {"DHCPv4", "DHCPv6"}
    console.check("lease-prefix")


@pytest.mark.gate
def test_text_from_a_client_stays_text(console, site):
    client = site.client(hostname="y" * 120, vendor=HOSTILE, circuit_id=HOSTILE).lease()
    console.open(f"lease?ip={client.address}")
    assert console.fact("Circuit ID") == HOSTILE
    console.check("lease-hostile")


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.gate
def test_reserve_takes_three_steps(console, site, kind):
    _, address = new_lease(site, kind)
    console.open("search")
    console.search(address)
    console.press("Reserve")
    console.see(f"Reserve {address}?")
    console.press("Reserve")
    assert console.fact("Reserved for") == stored(site, address)["host"]
    assert console.steps == 3
    assert console.has("Replace device") and not console.has("Reserve")


@pytest.mark.parametrize("kind", KINDS)
def test_release_holds_the_address_until_it_is_freed(console, site, kind):
    _, address = new_lease(site, kind)
    console.open(f"lease?ip={address}")
    console.press("Release", "Release")
    console.see("Held until")
    assert stored(site, address)["state"] == "reset"
    console.press("Free now", "Free now")
    until(lambda: stored(site, address)["state"] == "free", "a free address")


def test_only_blocking_stops_a_renewal(console, site):
    client = site.client("Guests").lease()
    console.open(f"lease?ip={client.address}&vpn=guests")
    console.press("Release", "Release")
    console.see("Revoked")
    assert client.renew() == ACK
    console.press("Block")
    console.see(f"Block {client.mac}?")
    console.press("Block")
    console.see(f"Blocked {client.mac}")
    assert client.renew() == NAK
    console.reload()
    console.see("The last DHCPv4 request was not served")
    console.check("lease-blocked")


def test_an_occupied_reservation_can_be_freed(console, site):
    occupant, scanner = site.client().lease(), site.client()
    site.post("/v1/hosts", [{"name": "waiting-scanner", "mac": scanner.mac, "address": occupant.address}])
    console.open(f"lease?ip={occupant.address}")
    console.see("Reserved for waiting-scanner, which must wait")
    assert not console.has("Replace device")
    console.press("Free now", "Free now")
    until(lambda: scanner.discover() == occupant.address, "an offer of the reserved address")


@pytest.mark.parametrize(
    ("role", "label", "ipv4", "prefix"),
    [
        ("read", None, set(), set()),
        ("operate", "south", set(), set()),
        ("operate", "north", {"Reserve", "Release", "Block", "Free now"}, {"Release", "Block", "Free now"}),
    ],
)
def test_actions_follow_role_and_label(browser, site, role, label, ipv4, prefix):
    browser.sign_in(site, role, label)
    for address, expected in ((site.samples.printer.address, ipv4), (site.samples.router6.prefix, prefix)):
        browser.open(f"lease?ip={address}")
        assert set(browser.controls()) & {"Reserve", "Release", "Block", "Free now"} == expected


def test_unserved_clients_lead_to_the_reason(browser, own_site):
    browser.sign_in(own_site)
    own_site.client("Kiosks").lease()
    late, stray = own_site.client("Kiosks"), own_site.client6("Unknown")
    assert not late.discover()
    stray.solicit()
    browser.open("unserved")
    assert browser.column("Unserved clients", "Client")[:2] == [stray.duid, late.mac]
    browser.check("unserved")
    browser.press(stray.duid)
    browser.see("The last DHCPv6 request was not served")
    assert browser.fact("Subnet") == "None"
    browser.search(late.mac)
    browser.see("The last DHCPv4 request was not served", "10.24.12.0/29")
    browser.check("search-unserved")


def test_an_unreachable_server_is_named(browser, cluster):
    browser.sign_in(cluster.a)
    cluster.b.kill()
    browser.open("unserved")
    browser.see("dhcp-b could not be queried")


def test_a_member_without_a_cluster(browser, empty):
    browser.sign_in(empty)
    for page, text in (("leases", "No active leases"), ("search?q=x", "No results"), ("lease-history", "Find out")):
        browser.open(page)
        browser.see(text)
    browser.open("unserved")
    browser.see("No unserved clients")


def test_old_list_links_keep_their_filters(console, site):
    console.open("leases6?leases6.search=modem-7")
    assert console.column("Leases", "Address") == [site.samples.router6.address]
    console.open("leases?kind=all")
    assert console.value("Lease state") == "all"


def test_a_pending_dns_update_is_shown(browser, empty, site):
    with socket.socket(type=socket.SOCK_DGRAM) as silent_server:
        silent_server.bind(("127.0.0.1", 0))
        empty.create_cluster()
        empty.configure(f"""
            clients = {{ name_suffix = "lan.test" }}
            dns.zone = [{{ name = "lan.test", servers = ["127.0.0.1:{silent_server.getsockname()[1]}"] }}]
            {site.configuration()}""")
        _, client = (empty.client(hostname=name).lease() for name in ("first", "second"))
        browser.sign_in(empty)
        browser.open(f"lease?ip={client.address}")
        browser.see("second.lan.test", "Update pending")
