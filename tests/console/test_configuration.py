"""Global options and classes."""

import pytest
from harness import HOSTILE, until


@pytest.fixture
def admin(browser, own_site):
    browser.sign_in(own_site)
    # The preview also checks incomplete input.
    browser.allow(422)
    return browser


def global_options(member, path="/v1/options"):
    return {option["name"]: option["value"] for option in member.get(path)["items"]}


@pytest.mark.parametrize(
    ("protocol", "path", "name", "servers"),
    [
        ("DHCPv4", "/v1/options", "ntp-servers", ["10.24.0.1", "10.24.0.2"]),
        ("DHCPv6", "/v1/options6", "dns-servers", ["2001:db8::1", "2001:db8::2"]),
    ],
)
def test_add_edit_and_remove_a_global_option(admin, own_site, protocol, path, name, servers):
    admin.open("configuration?tab=options")
    admin.press(f"Add {protocol} option")
    admin.fill("Name", name)
    admin.fill("Value", "not-an-address", enter=True)
    admin.see("Cannot apply this change.")
    admin.fill("Value", " ".join(servers), enter=True)
    assert name in admin.column(f"{protocol} options", "Name")
    assert global_options(own_site, path)[name] == servers

    admin.press(name)
    admin.fill("Value", servers[1], enter=True)
    admin.heading("Configuration")
    assert global_options(own_site, path)[name] == servers[1:]

    admin.press(name, "Remove")
    admin.see(f"Remove {protocol} option {name}?")
    admin.press("Remove")
    admin.heading("Configuration")
    assert name not in global_options(own_site, path)


def test_an_option_is_not_overwritten_unnoticed(admin, own_site):
    name = "domain-name-servers"
    admin.open("configuration?tab=options")
    admin.check("configuration-options")
    admin.press("Add DHCPv4 option")
    admin.fill("Name", name)
    admin.fill("Value", "10.24.0.55", enter=True)
    admin.see("is already set")

    admin.press("Cancel", name)
    assert admin.value("Value") == "10.24.0.53"
    own_site.put(f"/v1/options/{name}", {"value": ["10.24.0.54"]})
    admin.fill("Value", "10.24.0.55", enter=True)
    admin.see("10.24.0.53 → 10.24.0.54")
    assert global_options(own_site)[name] == ["10.24.0.54"]
    admin.press("Merge using my values", "Save")
    admin.heading("Configuration")
    assert global_options(own_site)[name] == ["10.24.0.55"]


@pytest.mark.gate
def test_add_and_remove_a_dual_stack_class(admin, own_site):
    own_site.post("/v1/classes", {"name": "blocked", "ignore": True})
    admin.open("configuration?tab=classes")
    admin.press("Add class")
    admin.fill("Name", "phones")
    admin.choose("Family", "IPv4 and IPv6")
    admin.fill("Match expression", "not known")
    admin.choose("Order", "Before blocked")
    admin.fill("Add DHCPv4 option", "domain-name", enter=True)
    assert admin.focused == "Domain name"
    admin.keys("voice.example")
    admin.fill("Add DHCPv6 option", "dns-servers", enter=True)
    admin.keys("2001:db8::53")
    admin.fill("Lease time", "2h")
    admin.fill("Total prefixes", "50")
    admin.see("No pool or reservation change ends a lease.", "rules are not evaluated")
    admin.check("configuration-class")
    admin.press("Save")
    assert admin.column("Classes", "Name")[-2:] == ["phones", "blocked"]
    admin.check("configuration-classes")
    saved = own_site.get("/v1/classes/phones")
    assert saved["options"] == {"domain-name": "voice.example"}
    assert saved["options6"] == {"dns-servers": ["2001:db8::53"]}
    assert (saved["lease"], saved["prefixes"]) == ({"default": "2h"}, 50)

    admin.press("phones", "Remove")
    admin.see("Remove class phones?")
    admin.press("Remove")
    assert "phones" not in admin.column("Classes", "Name")


def test_concurrent_changes_to_a_class_are_merged(admin, own_site):
    options = {"vendor-specific-information": {"6": "192.0.2.10,192.0.2.11"}, "tftp-server-name": HOSTILE}
    entry = {"name": "access-points", "options": options, "boot": {"script": "http://192.0.2.66/menu"}}
    own_site.post("/v1/classes", entry)
    admin.allow(412)
    admin.open("configuration?tab=classes&class=access-points")
    own_site.put("/v1/classes/access-points", entry | {"lease": {"max": "3d"}})
    admin.fill("Lease time", "2h", enter=True)
    admin.see("lease.max: none → 3d")
    admin.press("Merge changes")
    until(lambda: admin.value("Maximum lease time") == "3d", "the merged value")
    admin.press("Save")
    admin.heading("Configuration")
    saved = own_site.get("/v1/classes/access-points")
    assert saved["lease"] == {"default": "2h", "max": "3d"}
    assert {key: saved[key] for key in entry} == entry


@pytest.mark.parametrize(
    ("role", "label", "may_edit"), [("operate", None, False), ("network", "north", False), ("network", None, True)]
)
def test_actions_depend_on_the_role(browser, own_site, role, label, may_edit):
    own_site.put("/v1/classes/printers", {"name": "printers"})
    browser.sign_in(own_site, role, label)
    actions = {"tab=options": "Add DHCPv6 option", "tab=classes": "Add class", "class=printers": "Save"}
    for query, action in actions.items():
        browser.open(f"configuration?{query}")
        assert browser.has(action) == may_edit
    browser.open("configuration?tab=editor")
    assert browser.find("network.toml").get_property("readOnly")
    browser.open("configuration?tab=revisions&revision=1")
    browser.see("Later changes")
    assert not browser.has("Roll back")
