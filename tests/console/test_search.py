"""The search field in the header."""

import ipaddress

import pytest
from harness import HOSTILE


@pytest.mark.gate
def test_a_unique_match_opens_in_one_step(browser, own_site):
    samples = own_site.samples
    router = samples.router6
    inside = ipaddress.ip_network(router.prefix)[0xAB << 64 | 1].exploded.upper()
    searches = {
        samples.printer.address: ["PRINTER", "NC-8300", "001b.a9", "001b.a910.2404", "port-7"],
        samples.router4.address: ["modem-7"],
        samples.hostile.address: [HOSTILE],
        router.prefix: [router.duid, inside],
        "Library": ["10.24.4.0/24", "vlan 204"],
        "Cable north": ["cable", "2001:db8:1::/64"],
        "homes": ["homes"],
    }
    browser.sign_in(own_site)
    for heading, texts in searches.items():
        for text in texts:
            browser.open("search")
            browser.search(text)
            browser.gone("Search terms")
            browser.gone("Results for")
            browser.heading(heading)
    browser.open("find")
    assert browser.column("Recent searches", "Search")[0] == "homes"
    browser.check("search-start")


def test_several_matches_are_listed(browser, own_site):
    own_site.post("/v1/hosts", [{"name": "door", "mac": "02:bb:00:00:00:01", "address": "10.24.4.9"}])
    browser.sign_in(own_site)
    browser.open("find?q=10.24.4.")
    assert browser.column("Subnets", "Name") == ["Library"]
    assert own_site.samples.printer.address in browser.column("Leases", "Address")
    assert browser.column("Reservations", "Name") == ["door"]
    browser.check("search-results")


def test_an_address_is_found_in_every_vpn(browser, own_site):
    address = own_site.samples.guest.address
    browser.sign_in(own_site)
    browser.open(f"search?q={address}")
    assert browser.fact("VPN (VRF)") == "guests"
    own_site.post("/v1/subnets", {"prefix": "10.99.0.0/24"})
    browser.search(address)
    assert len(browser.rows("Subnets")) == 2
    assert browser.column("Leases", "Hostname") == ["guest-1"]


def test_an_unused_address_can_be_reserved(console):
    console.open("search?q=2001:db8:1::7777")
    console.see("No lease", "Cable north")
    console.press("Reserve")
    assert console.location == "reservation?ip=2001:db8:1::7777"


def test_a_client_that_ignores_its_offer(console, site):
    client = site.client()
    assert client.discover()
    console.open(f"search?q={client.mac}")
    console.see("has not accepted its offer")
    urls = console.script("return performance.getEntriesByType('resource').map(({ name }) => name)")
    assert {url.split("/v1/")[1].split("=")[0] for url in urls if "/v1/why" in url} == {"why?mac", "why6?mac"}


def test_at_most_two_message_queries_are_in_flight(console):
    console.open("search")
    console.script("""
        const send = fetch;
        let active = 0;
        window.inFlight = [];
        window.fetch = (url, options) => {
            if (!url.startsWith("v1/why")) return send(url, options);
            inFlight.push(++active);
            return send(url, options).finally(() => active--);
        };
    """)
    console.search("02:ee:ee:ee:ee:01")
    console.see("No results")
    counts = console.script("return inFlight")
    assert len(counts) > 2 and max(counts) == 2


def test_text_that_matches_nothing(console):
    for text in ("10.24.4.300", "0xyz", "172.16.0.0/12", "2001:db9::/32"):
        console.open(f"search?q={text}")
        console.see("No results")
