"""The reservations of network.toml, in the same lists as those of the host database."""

import json

import pytest
from harness import HOSTILE, until

EXPRESSION = f"relay.circuit-id = {json.dumps(HOSTILE)}"
LAB = f"""
[[subnet]]
prefix = "10.30.0.0/24"
vpn = "guests"
reservation = [{{ mac = "02:00:00:00:dd:01", address = "10.30.0.5", hostname = "guest-camera" }}]

[[subnet]]
prefix = "10.30.0.0/24"
name = "Lab"

[[subnet.reservation]]
mac = "02:00:00:00:dd:01"
address = "10.30.0.5" # the camera
hostname = "camera"

[[subnet.reservation]]
match = '{EXPRESSION}'
address = "10.30.0.50"

[[subnet6]]
prefix = "2001:db8:30::/64"
reservation = [{{ remote-id = "modem-30", address = "2001:DB8:30:0::05" }}]
"""
CURSOR_LINE = """
const { value, selectionStart } = document.getElementById("text-editor");
return value.slice(selectionStart).split("\\n")[0];
"""


@pytest.fixture(scope="module")
def lab(own_site):
    own_site.configure(own_site.configuration() + LAB)
    own_site.post("/v1/hosts", [{"name": "door", "mac": "02:00:00:00:dd:02", "address": "10.30.0.9"}])
    return own_site


@pytest.fixture
def admin(lab, browser):
    browser.sign_in(lab)
    return browser


def sources(browser):
    return [(row["Address"], row["Source"]) for row in browser.rows("Reservations")]


def see_cursor_at(browser, text):
    browser.find("network.toml", kind="field")
    until(lambda: text in browser.script(CURSOR_LINE), f"the cursor at {text}")


@pytest.mark.gate
def test_one_list_has_both_sources(admin):
    admin.open("reservations")
    admin.see("1–6 of 6", HOSTILE)
    assert admin.column("Reservations", "Name")[:3] == ["camera", "door", "guest-camera"]
    assert sources(admin)[:2] == [("10.30.0.5", "network.toml"), ("10.30.0.9", "Host database")]
    admin.check("reservations-sources")
    admin.choose("Source", "Host database")
    admin.see("1–1 of 1")


def test_file_reservations_are_not_selected_or_exported_with_hosts(admin):
    admin.open("reservations")
    admin.find("Select door")
    assert {name for name in admin.controls() if name.startswith("Select")} == {
        "Select door",
        "Select this page",
        "Select all",
    }
    admin.press("Select all")
    admin.see("1 selected")
    assert [line.split(",")[0].strip('"') for line in admin.download().splitlines()] == ["name", "door"]
    admin.see("To export the reservations in network.toml, select that source.")
    admin.choose("Source", "network.toml")
    admin.see("1–5 of 5")
    assert "2001:db8:30::5" in admin.download()


def test_subnet_page_has_one_list(admin):
    admin.open("subnet?prefix=10.30.0.0/24")
    assert sources(admin) == [
        ("10.30.0.5", "network.toml"),
        ("10.30.0.9", "Host database"),
        ("10.30.0.50", "network.toml"),
    ]
    admin.open("subnet?prefix=2001:db8:1::/64")
    assert sources(admin) == [("2001:db8:900::/48", "network.toml")]
    assert "No reservations" not in admin.text()


@pytest.mark.parametrize(
    ("search", "line"),
    [("guest-camera", "guest-camera"), ("onerror", '"10.30.0.50"'), ("modem-30", "2001:DB8:30:0::05")],
)
def test_source_links_to_the_line_in_the_editor(admin, search, line):
    admin.open(f"reservations?search={search}")
    admin.press("network.toml")
    see_cursor_at(admin, line)


def test_lease_links_to_its_reservation(admin, lab):
    admin.open("lease?ip=10.30.0.5")
    assert not admin.has("Reserve")
    admin.press("camera in network.toml")
    see_cursor_at(admin, "# the camera")
    lab.client6(remote_id="modem-1").lease()
    admin.open("lease?ip=2001:db8:900::")
    admin.see("Delegated to")
    admin.press("A client in network.toml")
    see_cursor_at(admin, "2001:db8:900::/48")


def test_search_finds_file_reservations(admin):
    admin.open("search?q=camera")
    assert admin.column("Reservations", "Name") == ["camera", "guest-camera"]
