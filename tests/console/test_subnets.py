"""The list of subnets and prefix pools, and their detail pages."""

import csv

import pytest
from harness import HOSTILE, Keys, until


@pytest.fixture
def admin(browser, own_site):
    browser.sign_in(own_site)
    return browser


def expect_readout(browser, text):
    until(lambda: browser.texts(".map-readout p") == [text], text)


def test_one_list_has_all_kinds(admin):
    admin.open("subnets")
    rows = {row["Prefix"]: row for row in admin.rows("Subnets")}
    assert {row["Type"] for row in rows.values()} == {"IPv4 subnet", "IPv6 subnet", "Prefix pool"}
    assert rows["10.99.0.0/24"]["Name"] == "Guests VPN guests"
    assert rows["2001:db8:1::/64"]["Available"] == "–"
    admin.check("subnets")
    admin.press("Name")
    until(lambda: admin.column("Subnets", "Name")[0] == "Cable north", "sorting by name")
    admin.fill("Filter subnets", "NORTH")
    until(lambda: admin.column("Subnets", "Name") == ["Cable north", "Library"], "the text filter")
    admin.choose("Type", "IPv4 subnets")
    until(lambda: admin.column("Subnets", "Name") == ["Library"], "the type filter")


@pytest.mark.gate
def test_names_and_notes_stay_text(admin, own_site):
    own_site.post("/v1/subnets", {"prefix": "10.40.0.0/24", "name": "=1+1", "note": HOSTILE})
    admin.open("subnets?search=10.40.0.0/24")
    [row] = csv.DictReader(admin.download().splitlines())
    assert (row["Prefix"], row["Name"]) == ("10.40.0.0/24", "'=1+1")
    assert list(row)[:9] == ["Prefix", "Name", "VLAN", "VPN (VRF)", "Labels", "Note", "Pool size", "In use, %", "Free"]
    admin.press("=1+1")
    assert admin.fact("Note") == HOSTILE
    admin.see("No pool")


def test_ipv4_details_are_two_steps_away(admin, own_site):
    own_site.post("/v1/hosts", [{"name": "scanner", "mac": ["02:00:00:00:54:01"], "address": ["10.24.4.9"]}])
    admin.open("dashboard")
    admin.press("Subnets", "Library")
    admin.see("4 of 219 addresses", "printer-4", "scanner", "Since ")
    assert [len(admin.texts(f".address-map .{state}")) for state in ("leased", "reserved")] == [4, 1]
    sources = {row["Option"]: row["Source"] for row in admin.rows("Options")}
    assert sources == {"DNS servers": "Global", "Default gateway": "Subnet"}
    admin.check("subnet")
    admin.press("Table")
    assert admin.rows("Address ranges")[0] == {"Range": "10.24.4.0 – 10.24.4.8", "State": "Not in a pool"}
    admin.press("30 d")
    admin.keys(Keys.TAB)
    until(lambda: "215" in admin.text(".tooltip"), "the values in the chart")


def test_figures_come_from_one_moment_and_are_not_repeated(admin, own_site):
    own_site.post("/v1/subnets", {"prefix": "10.71.0.0/24", "pools": ["10.71.0.1-10.71.0.100"], "relays": ["127.24.0.61"]})
    for clients, total in ((12, 12), (18, 30)):
        for _ in range(clients):
            own_site.client(relay="127.24.0.61").lease()
        admin.open("subnet?prefix=10.71.0.0/24")
        figures = [admin.fact(name) for name in ("Used", "Active leases", "Available", "Held")]
        assert figures == [f"{total}%", str(total), str(100 - total), "0"]
        assert admin.texts(".map-legend li") == ["Leased", "Available", "Not in a pool"]
        assert admin.text(".pager [role=status]") == ("1–25" if total > 25 else "")
    admin.fill("Filter leases", "10.71.0.")
    admin.see("1–25 of 30")


def test_map_is_one_tab_stop_with_arrow_keys(admin):
    admin.open("subnet?prefix=10.99.0.0/24&vpn=guests")
    admin.find("Table").send_keys(Keys.TAB)
    assert admin.focused == "Address map"
    admin.keys(Keys.CONTROL, Keys.END)
    expect_readout(admin, "10.99.0.255: Not in a pool")
    admin.keys(Keys.CONTROL, Keys.HOME)
    for key in (Keys.UP, Keys.DOWN, Keys.RIGHT, Keys.TAB):
        admin.keys(key)
    assert admin.focused == "24 h"
    admin.keys(Keys.SHIFT, Keys.TAB)
    admin.keys(Keys.ENTER)
    until(lambda: admin.location == "lease?ip=10.99.0.17&vpn=guests", "the lease page")


def test_map_of_a_large_subnet_opens_blocks(admin, own_site):
    subnet = {"prefix": "10.60.0.0/14", "pools": ["10.60.0.10-10.60.0.19"], "relays": ["127.24.0.60"]}
    own_site.post("/v1/subnets", subnet)
    client = own_site.client(relay="127.24.0.60").lease()
    admin.open("subnet?prefix=10.60.0.0/14")
    expect_readout(admin, "10.60.0.0/22: 1 leased, 9 available, 1,014 not in a pool")
    admin.check("subnet-large")
    admin.driver.find_element("css selector", "[role=gridcell]").click()
    admin.see("Leases in 10.60.0.0/22", client.address)
    admin.check("subnet-block")
    admin.press("Whole subnet")
    admin.see("1,024 addresses per cell")


def test_ipv6_subnet_and_its_prefix_pool(admin, own_site):
    router = own_site.samples.router6
    admin.open("subnet?prefix=2001:db8:1::/64")
    admin.see("Unlimited", router.address, router.prefix, "2001:db8:900::/48", "modem-1")
    admin.check("subnet6")
    admin.press("homes")
    admin.see("1 of 256 prefixes", router.prefix)
    assert admin.fact("Used by") == "2001:db8:1::/64"
    admin.check("prefix-pool")


def test_each_bounded_ipv6_range_has_a_map(admin, own_site):
    pools = ["2001:db8:7::10-2001:db8:7::ffff", "2001:db8:7::1:0/112"]
    own_site.post("/v1/subnets6", {"prefix": "2001:db8:7::/64", "pools": pools})
    admin.open("subnet?prefix=2001:db8:7::/64")
    expect_readout(admin, "From 2001:db8:7::10: 256 available")
    admin.find("Pool range").send_keys(Keys.DOWN)
    expect_readout(admin, "2001:db8:7::1:0/120: 256 available")


def test_addresses_of_a_failed_server_are_held_not_available(browser, cluster):
    cluster.b.kill()
    browser.sign_in(cluster.a)
    for name, page in (("Library", "prefix=10.24.4.0/24"), ("homes", "pool=homes"), ("Dormitory", "prefix=10.24.8.0/22")):
        [entry] = until(lambda name=name: [it for it in cluster.a.get("/v1/utilization", name=name)["items"] if it["held"]])
        available, held = entry["available"], entry["held"]
        browser.open(f"subnet?{page}")
        assert (browser.fact("Available"), browser.fact("Held")) == (str(available), str(held))
        assert [len(browser.texts(f".address-map .{state}")) for state in ("available", "held")] == [available, held]

        def is_listed(name=name, expected=f"{available} {held} held"):
            browser.open(f"subnets?search={name}")
            return browser.column("Subnets", "Available") == [expected]

        until(is_listed, "both figures in the list")
    [row] = csv.DictReader(browser.download().splitlines())
    assert (row["Free"], row["Available"], row["Held"]) == (str(available + held), str(available), str(held))
    browser.open("subnet?prefix=10.24.4.0/24")
    browser.check("subnet-held")
    browser.press("Temporarily unavailable")
    assert int(browser.fact("Held IPv4").replace(",", "")) > held
    browser.press("dhcp-b")
    assert int(browser.fact("Held prefixes")) > 0


def test_subnet_in_another_vpn_is_not_found(admin):
    admin.open("subnet?prefix=10.99.0.0/24")
    admin.heading("Not found")


def test_old_urls_redirect(admin):
    for url, heading in {
        "pools": "Subnets",
        "first": "Add subnet",
        "add-subnet": "Add subnet",
        "subnet6": "Add subnet",
        "subnet6?prefix=2001:db8:99::/64&vpn=guests": "Guests IPv6",
        "prefix-pool": "Add prefix pool",
        "prefix-pool?name=homes": "homes",
        "subnets6": "Subnets",
    }.items():
        admin.open(url)
        admin.heading(heading)
    assert set(admin.column("Subnets", "Type")) == {"IPv6 subnet"}
