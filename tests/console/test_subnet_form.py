"""Adding, changing and removing subnets and prefix pools."""

from unittest.mock import ANY

import pytest
from harness import ACK, until

HARMLESS = "No client loses its address."


@pytest.fixture
def admin(browser, own_site):
    browser.sign_in(own_site)
    return browser


def save(browser, button="Save"):
    browser.press(button)
    until(lambda: browser.location.startswith("subnet?"), "the detail page")
    browser.see("Active leases")


@pytest.mark.gate
def test_add_ipv4_subnet(admin, own_site):
    admin.open("dashboard")
    admin.press("Subnets", "Add subnet")
    admin.fill("Pools", "10.30.0.50 - 10.30.0.99")
    admin.fill("Prefix", "10.30.0.0/24")
    admin.fill("Name", "Lab")
    assert admin.value("Default gateway") == "10.30.0.1"
    admin.see("Option 3, routers", HARMLESS)
    admin.check("subnet-add")
    save(admin, "Add subnet")
    assert admin.steps == 6
    lab = own_site.get("/v1/subnets/Lab")
    assert (lab["pools"], lab["options"]) == (["10.30.0.50-10.30.0.99"], {"routers": ["10.30.0.1"]})


def test_form_follows_the_family_of_the_prefix(admin, own_site):
    admin.open("edit-subnet")
    admin.fill("Prefix", "10.31.0.0/24")
    admin.fill("Lease time", "1h")
    admin.fill("Prefix", "2001:DB8:31::/64")
    admin.fill("Prefix pools", "homes")
    admin.fill("DNS servers", "2001:db8::53")
    admin.fill("Valid lifetime", "2d")
    save(admin, "Add subnet")
    added = own_site.get("/v1/subnets6/2001:db8:31::")
    assert (added["options"], added["lease"]) == ({"dns-servers": ["2001:db8::53"]}, {"valid": "2d"})
    client = own_site.client6(link="2001:db8:31::1").lease()
    assert client.address.startswith("2001:db8:31:") and client.prefix.endswith("/56")


@pytest.mark.parametrize("prefix, path", [("10.20.0.0/24", "/v1/subnets"), ("2001:db8:20::/64", "/v1/subnets6")])
def test_first_configuration(browser, empty, prefix, path):
    browser.sign_in(empty)
    browser.open("subnets")
    browser.see("No subnets yet")
    browser.press("Add subnet")
    browser.see("not in a cluster yet")
    empty.create_cluster()
    browser.fill("Prefix", prefix)
    browser.see(HARMLESS)
    save(browser, "Add subnet")
    [subnet] = empty.get(path)["items"]
    assert (subnet["prefix"], len(subnet["pools"])) == (prefix, 1)


def test_edit_in_a_vpn_takes_four_steps(admin, own_site):
    admin.open("dashboard")
    admin.press("Subnets", "Edit Guests")
    admin.fill("DNS servers", "10.99.0.2 10.99.0.3")
    save(admin)
    assert admin.steps == 4
    options = own_site.get("/v1/subnets/Guests", vpn="guests")["options"]
    assert options == {"domain-name-servers": ["10.99.0.2", "10.99.0.3"]}


def test_any_option_takes_four_steps(admin, own_site):
    admin.open("dashboard")
    admin.press("Library")
    admin.fill("Add option", "interface-mtu", enter=True)
    admin.fill("Interface MTU", "1400")
    save(admin)
    assert admin.steps == 4
    assert own_site.get("/v1/subnets/Library")["options"]["interface-mtu"] == 1400


@pytest.mark.parametrize("path", ["/v1/option-names", "/v1/option-names6"])
def test_option_labels_are_distinct(admin, own_site, path):
    names = [option["name"] for option in own_site.get(path)["items"]]
    admin.open("subnets")
    labels = admin.script("return arguments[0].map((await load('lib/option-labels.js')).optionLabel)", names)
    assert len(set(labels)) == len(names)


def test_extend_a_full_pool_from_its_alert(admin, own_site):
    own_site.client("Kiosks").lease()
    assert own_site.client("Kiosks").discover() is None
    admin.allow(422)
    admin.open("dashboard")
    admin.press("Extend pool")
    admin.fill("Pools", "10.24.12.2-10.24.12.9")
    admin.see("Cannot apply")
    assert admin.text("#review [role=alert] p").startswith("Pools: ")
    assert admin.find("Pools").get_attribute("aria-invalid") == "true"
    admin.check("subnet-invalid")
    admin.fill("Pools", "10.24.12.2-10.24.12.6")
    save(admin)
    assert own_site.client("Kiosks").lease().address != "10.24.12.2"


def test_settings_without_a_field_are_kept(admin, own_site):
    subnet = {
        "prefix": "10.32.0.0/24",
        "boot": {"file": "pxelinux.0"},
        "options": {"routers": ["10.32.0.1"], "root-path": " a, b "},
        "pool": [{"range": "10.32.0.10-10.32.0.19", "lease": {"default": "1h"}}],
        "reservation": [{"mac": "02:00:00:00:32:01", "address": "10.32.0.5"}],
    }
    own_site.post("/v1/subnets", subnet)
    before = own_site.get("/v1/subnets/10.32.0.0")
    admin.open("edit-subnet?prefix=10.32.0.0/24")
    admin.fill("Custom pool 1", "10.32.0.10-10.32.0.99")
    save(admin)
    pool = before["pool"][0] | {"range": "10.32.0.10-10.32.0.99"}
    assert own_site.get("/v1/subnets/10.32.0.0") == before | {"pool": [pool], "version": ANY}


def test_concurrent_changes_are_merged(admin, own_site):
    path = "/v1/subnets/Dormitory"
    admin.allow(412)
    admin.open("edit-subnet?prefix=10.24.8.0/22")
    own_site.put(path, own_site.get(path) | {"vlan": 30, "lease": {"max": "3d"}})
    admin.fill("Lease time", "2h")
    admin.see("vlan: none → 30")
    admin.check("subnet-conflict")
    admin.press("Merge changes")
    assert (admin.value("VLAN"), admin.value("Lease time")) == ("30", "2h")
    own_site.put(path, own_site.get(path) | {"note": "theirs"})
    admin.fill("Note", "mine")
    admin.see("You both changed note.")
    admin.press("Merge using my values")
    save(admin)
    saved = own_site.get(path)
    assert (saved["vlan"], saved["lease"], saved["note"]) == (30, {"default": "2h", "max": "3d"}, "mine")


def test_ending_leases_requires_confirmation(admin, own_site):
    own_site.post("/v1/subnets", {"prefix": "10.33.0.0/24", "pools": ["10.33.0.16/28"], "relays": ["127.24.0.33"]})
    client = own_site.client(relay="127.24.0.33").lease()
    admin.open("edit-subnet?prefix=10.33.0.0/24")
    admin.fill("Pools", "10.33.0.32/28", enter=True)
    admin.see("1 client loses its address.")
    assert client.renew() == ACK
    admin.tick("1 lease will end")
    save(admin)
    assert own_site.get("/v1/subnets/10.33.0.0")["pools"] == ["10.33.0.32/28"]


def test_remove_subnet_with_a_lease(admin, own_site):
    admin.open("subnet?prefix=2001:db8:99::/64&vpn=guests")
    admin.press("Remove")
    admin.tick("1 lease will end")
    admin.press("Remove")
    admin.see("Removed Guests IPv6.")
    assert "2001:db8:99::/64" not in own_site.configuration()


def test_add_change_and_remove_prefix_pool(admin, own_site):
    admin.open("subnets")
    admin.press("Add prefix pool")
    admin.fill("Prefix", "2001:db8:200::/44")
    admin.fill("Name", "shops")
    save(admin, "Add prefix pool")
    admin.see("No subnet uses this pool.")
    admin.press("Edit")
    admin.fill("Link subnet", "0")
    admin.fill("Delegated length", "60")
    save(admin)
    pool = own_site.get("/v1/pools6/shops")
    assert (pool["length"], pool["link_subnet"]) == (60, 0)
    admin.press("Remove")
    admin.see(HARMLESS)
    admin.press("Remove")
    admin.see("Removed shops.")
    assert "shops" not in own_site.configuration()


@pytest.mark.parametrize("role", ["read", "operate"])
def test_lower_roles_cannot_change_subnets(browser, own_site, role):
    browser.sign_in(own_site, role)
    for screen in ("subnets", "subnet?prefix=10.24.4.0/24"):
        browser.open(screen)
        assert not {"Add subnet", "Edit Library", "Edit", "Remove", "Add option"} & set(browser.controls())
    assert browser.has("Add reservation") == (role == "operate")
    browser.open("edit-subnet")
    browser.heading("Not permitted")


def test_label_limits_changes(browser, own_site):
    browser.sign_in(own_site, "network", "north")
    browser.open("subnets")
    actions = {name for name in browser.controls() if name.startswith(("Add ", "Edit "))}
    assert actions == {"Add subnet", "Edit Library", "Edit Cable north"}
    browser.press("Add subnet")
    browser.fill("Prefix", "10.24.5.0/24")
    save(browser, "Add subnet")
    assert own_site.get("/v1/subnets/10.24.5.0")["labels"] == ["north"]
    browser.open("edit-subnet?pool=homes")
    browser.heading("Not permitted")


def test_error_names_its_field_until_it_is_corrected(admin):
    admin.allow(422)
    admin.open("edit-subnet?pool=homes")
    admin.fill("Delegated length", "32")
    admin.see("Cannot apply this change. Delegated length: ")
    assert admin.find("Delegated length").get_attribute("aria-invalid") == "true"
    admin.fill("Delegated length", "56")
    admin.gone("Cannot apply")
    assert admin.find("Delegated length").get_attribute("aria-invalid") is None
