"""One reservation: the form, its history, and the actions on a lease."""

import socket

import pytest
from harness import ACK, HOSTILE, NAK, until


def add(site, name, **settings):
    site.post("/v1/hosts", [{"name": name, **settings}])


def stored(site, name):
    return site.get(f"/v1/hosts/{name}")


def save(browser, name):
    browser.press("Save")
    browser.see(f"Saved {name}.")
    browser.heading("Reservations")


def reserve(browser, address, vpn=None):
    browser.open(f"lease?ip={address.split('/')[0]}" + (f"&vpn={vpn}" if vpn else ""))
    browser.press("Reserve")
    browser.see(f"Reserve {address}?")
    browser.press("Reserve")
    browser.see(f"Reserved {address}.")


def block(browser, address):
    browser.open(f"lease?ip={address}")
    browser.press("Block")
    browser.see("leases are revoked")
    browser.press("Block")
    browser.see("Blocked ")


@pytest.mark.gate
def test_one_form_covers_both_families(site, console):
    client = site.client()
    client6 = site.client6(mac=client.mac)
    console.allow(400)
    console.open("reservation")
    console.fill("Name", "branch")
    console.fill("MAC address", client.mac)
    console.fill("IPv4 address", "10.24.4.11")
    console.press("DUID and delegated prefix", "DHCPv4 options", "DHCPv6 options")
    console.fill("Delegated prefix", "2001:db8:911::/48")
    console.fill("Add DHCPv6 option", "aftr-name", enter=True)
    console.fill("AFTR name", "aftr.example.net")
    console.fill("Add DHCPv4 option", "NTP servers", enter=True)
    console.fill("NTP servers", "noon", enter=True)
    console.see("Could not save the reservation. NTP servers: ")
    console.check("reservation-invalid")
    console.fill("NTP servers", "10.24.0.123")
    save(console, "branch")
    until(lambda: client.lease().address == "10.24.4.11", "the reserved address")
    assert socket.inet_ntoa(client.options[42]) == "10.24.0.123"
    until(lambda: client6.lease().prefix == "2001:db8:911::/48", "the reserved prefix")
    assert stored(site, "branch")["ipv6"]["options"] == {"aftr-name": "aftr.example.net"}


def test_form_starts_with_the_common_fields_and_opens_sections_that_matter(site, console):
    common = ["Name", "MAC address", "IPv4 address", "IPv6 address"]
    console.allow(400)
    console.open("reservation")
    assert console.texts(".field label") == common
    console.check("reservation-add")
    console.fill("Name", "sections")
    console.press("DUID and delegated prefix")
    console.fill("DUID", "wrong")
    console.press("DUID and delegated prefix", "Save")
    assert console.find("DUID").get_attribute("aria-invalid") == "true"

    add(site, "annotated", mac=site.client().mac, note="Room 12")
    console.open("reservation?name=annotated")
    assert console.texts(".field label") == [*common, "Note", "Labels"]


def test_editing_keeps_other_settings_and_can_clear_ipv6(site, console):
    kept = {"remote-id": ["rack 1, port 2", "rack 2"], "boot": {"without": ["file"]}, "note": HOSTILE}
    add(site, "untouched", ipv6={"prefix": ["2001:db8:912::/48"]}, **kept)
    before = stored(site, "untouched")
    console.open("host?name=untouched")
    console.fill("Delegated prefix", " ")
    save(console, "untouched")
    after = stored(site, "untouched")
    assert not after.get("ipv6")
    assert [after[key] for key in kept] == [before[key] for key in kept]


@pytest.mark.parametrize(
    ("name", "theirs", "choice"),
    [("merged", {"hostname": "theirs"}, "Merge changes"), ("disputed", {"note": "theirs"}, "Keep my values")],
)
def test_concurrent_change_is_shown_before_saving(site, console, name, theirs, choice):
    add(site, name, mac=site.client().mac)
    console.allow(412)
    console.open(f"reservation?name={name}")
    site.put(f"/v1/hosts/{name}", stored(site, name) | theirs)
    console.press("Note and labels")
    console.fill("Note", "mine", enter=True)
    console.see("someone else changed", "none → theirs")
    console.press(choice)
    assert stored(site, name).get("note") != "mine"
    save(console, name)
    assert stored(site, name).items() >= (theirs | {"note": "mine"}).items()


def test_deleted_reservation_is_restored_from_its_history(site, console):
    client = site.client()
    add(site, "outside", mac=client.mac, address="10.24.4.12", note=HOSTILE)
    client.lease()
    [added] = site.get("/v1/hosts/outside/history")["items"]
    console.allow(404)
    console.open("reservation?name=outside")
    console.press("Delete")
    console.see("Any lease on 10.24.4.12 is revoked.")
    console.press("Delete")
    console.see("Is the old device disconnected?")
    console.press("Cancel")
    console.heading("Reservations")
    assert client.renew() == NAK

    console.open("reservation?name=outside")
    console.see("Reservation not found")
    console.press(f"Roll back to revision {added['revision']}")
    console.see("IPv4 address: none → 10.24.4.12")
    console.press("Roll back")
    assert console.value("IPv4 address") == "10.24.4.12"
    assert stored(site, "outside")["note"] == HOSTILE
    console.check("reservation")


def test_reserving_an_address_in_use_warns(site, console):
    holder = site.client("Guests").lease()
    console.open(f"host?address={holder.address}&vpn=guests&mac={site.client().mac}&hostname=scanner")
    save(console, "scanner")
    console.see(f"scanner must wait for {holder.address}, which {holder.mac} may use until")


def test_reserving_takes_two_steps_and_suggests_an_unused_name(site, console):
    add(site, "tablet", mac=site.client().mac)
    client = site.client("Guests", hostname="tablet").lease()
    reserve(console, client.address, "guests")
    assert console.steps == 2
    host = stored(site, f"tablet-{client.address}")
    assert (host["mac"], host["address"], host["vpn"]) == ([client.mac], [client.address], "guests")
    assert client.renew() == ACK


def test_reserving_extends_the_reservation_of_the_client(site, console):
    client = site.client()
    add(site, "roaming", mac=client.mac, address="10.24.8.7")
    reserve(console, client.lease().address)
    assert set(stored(site, "roaming")["address"]) == {"10.24.8.7", client.address}


def test_blocking_leaves_the_owner_of_the_address_alone(site, console):
    client = site.client().lease()
    add(site, "next-owner", mac=site.client().mac, address=client.address)
    block(console, client.address)
    assert console.steps == 2
    assert stored(site, client.mac)["blocked"]
    assert not stored(site, "next-owner").get("blocked")
    assert client.renew() == NAK


def test_blocking_an_ipv6_client(site, console):
    client = site.client6().lease()
    block(console, client.address)
    [host] = site.get("/v1/hosts", duid=client.duid)["items"]
    assert host["blocked"]


def replace_device(browser, field, identifier, is_disconnected=True):
    browser.press("Replace device")
    browser.fill(field, identifier)
    if is_disconnected:
        browser.tick("disconnected")
    browser.press("Replace")
    browser.see("Replaced the device")


def test_replacing_a_device_frees_its_address_only_on_request(site, console):
    old, new = site.client().lease(), site.client()
    add(site, "plotter", mac=old.mac, address=old.address)
    console.open(f"lease?ip={old.address}")
    replace_device(console, "New MAC address", new.mac)
    assert console.steps == 4
    assert "must wait" not in console.text("#toast")
    until(lambda: new.discover() == old.address, "the address to move")
    new.lease()

    console.open("device?host=plotter")
    replace_device(console, "New MAC address", site.client().mac, is_disconnected=False)
    console.see("plotter must wait")


def test_replacing_a_router_moves_its_address_and_prefix(site, console):
    old, new = site.client6().lease(), site.client6()
    reserve(console, old.prefix)
    reserve(console, old.address)
    [host] = site.get("/v1/hosts", duid=old.duid)["items"]
    console.open(f"reservation?name={host['name']}")
    replace_device(console, "New DUID", new.duid)
    until(lambda: all(it["state"] == "free" for it in site.get("/v1/leases6", duid=old.duid)["items"]), "free leases")
    new.lease()
    assert (new.address, new.prefix) == (old.address, old.prefix)


@pytest.mark.gate
def test_label_limits_changes_to_its_subnets(site, browser):
    add(site, "desk-everywhere", mac=site.client().mac)
    add(site, "desk-south", mac=site.client().mac, subnet="10.24.8.0/22")
    add(site, "desk-ipv6", mac=site.client().mac, ipv6={"subnet": "2001:db8:1::/64"})
    browser.sign_in(site, "operate", "north")
    block(browser, site.client(hostname="desk-north").lease().address)
    assert stored(site, "desk-north")["subnet"] == "10.24.4.0/24"
    browser.open("reservations?search=desk-")
    assert [it for it in browser.controls() if it.startswith("Select desk")] == [
        "Select desk-ipv6",
        "Select desk-north",
    ]
    browser.open("reservation?name=desk-south")
    browser.see("with the label north")
    assert not {"Save", "Delete", "Replace device"} & set(browser.controls())
    browser.check("reservation-read-only")


def test_error_names_its_field(console):
    console.allow(400)
    console.open("reservation")
    console.fill("Name", "mistyped")
    for label, valid in (("MAC address", "02:ee:00:00:00:01"), ("IPv6 address", "2001:db8:1::99")):
        console.fill(label, "wrong", enter=True)
        console.see(f"Could not save the reservation. {label}: ")
        assert console.find(label).get_attribute("aria-invalid") == "true"
        console.fill(label, valid)


def test_form_reserves_an_address_for_a_switch_port(site, console):
    console.open("reservation")
    console.fill("Name", "till")
    console.fill("IPv4 address", "10.24.4.44")
    console.press("Other identifiers, subnet and VPN")
    console.fill("Named key", "switch-port=sw1,Gi1/0/7")
    console.tick("Transfer the IPv4 lease")
    save(console, "till")
    host = stored(site, "till")
    assert (host["key"], host["transfer"]) == (["switch-port=sw1,Gi1/0/7"], True)
