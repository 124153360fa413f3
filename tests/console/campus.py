"""The help desk of a campus: real devices, tokens with few rights, and what clients get after a change.

Usage: campus.py PROGRAM [FOLDER]
"""

import csv
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

import large_site
from dhcp_codec import ACK, DISCOVER, NAK
from relay_agent import Client
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from subnets import call, choose, column, export

# No other program of this machine uses these addresses of the loopback interface.
HOST, LIBRARY, DORM, KIOSKS, STRAY = (f"127.9.9.{number}" for number in range(2, 7))
SERVER = (HOST, 6767)
LONG_NAME = "x" * 120

NETWORK = f"""
[options]
domain-name-servers = ["10.24.0.53"]

[[subnet]]
prefix = "10.24.4.0/24"
name = "Library"
vlan = 204
labels = ["north"]
relays = ["{LIBRARY}"]
pools = ["10.24.4.32-10.24.4.250"]
options = {{ routers = ["10.24.4.1"] }}

[[subnet]]
prefix = "10.24.8.0/22"
name = "Dormitory"
labels = ["south"]
relays = ["{DORM}"]
pools = ["10.24.8.10-10.24.11.250"]
options = {{ routers = ["10.24.8.1"] }}

[[subnet]]
prefix = "10.24.12.0/29"
name = "Kiosks"
relays = ["{KIOSKS}"]
pools = ["10.24.12.2-10.24.12.2"]
options = {{ routers = ["10.24.12.1"] }}

[[subnet]]
prefix = "10.99.0.0/24"
vpn = "guests"
pools = ["10.99.0.10-10.99.0.250"]
""" + "".join(f'[[subnet]]\nprefix = "10.25.{n}.0/24"\npools = ["10.25.{n}.10-10.25.{n}.{99 + n}"]\n' for n in range(9))

# The prefixes of Apple, Dell and Intel, and names of their devices.
DEVICES = [("f0:18:98", "macbook"), ("18:66:da", "desk"), ("a4:bf:01", "laptop")]

# Adds a day of falling figures to the answers about subnets: no test runs for a day.
FALLING = """
const call = window.fetch;
window.fetch = async (path, options) => {
  const response = await call(path, options);
  if (!path.startsWith("v1/search/subnets")) return response;
  const { items } = await response.json(), day = free => [...Array(24).keys()].map(hour => free + 24 - hour);
  return new Response(JSON.stringify({ items: items.map(one => ({ ...one, growth: 24, day: day(one.free) })) }));
};
"""


class Campus:
    def __init__(self, program, provider):
        self.program, self.provider = program, provider
        self.printer = Client(SERVER, LIBRARY, "00:1b:a9:10:24:04", "printer-4", "Brother NC-8300h", "switch-4")
        self.phone = Client(SERVER, LIBRARY, "f0:18:98:00:aa:01", "Zoë’s iPhone", switch="switch-4")
        self.laptop = Client(SERVER, LIBRARY, "18:66:da:00:aa:02", LONG_NAME, "MSFT 5.0")
        self.console = Client(SERVER, DORM, "02:00:00:00:aa:03", "playstation")

    def write(self, folder):
        self.data = folder / "data"
        (folder / "secret").write_text("secret\n")
        (folder / "member.toml").write_text(f"""member = {{ id = 1, name = "dhcp-a", data_dir = "data" }}
dhcp = {{ listen = ["{HOST}:6767"], server_id = "{HOST}" }}
peer = {{ listen = "{HOST}:6747" }}
[admin]
listen = "{HOST}:6780"
[admin.oidc]
issuer = "https://{HOST}:{self.provider}"
client_id = "leasehold"
client_secret_file = "secret"
group = [{{ name = "noc", role = "admin" }}]
""")
        (folder / "network.toml").write_text(NETWORK)
        now, rows = int(time.time()), ["ip,mac,hostname,expires,cltt"]
        for number in (number for number in range(40, 190) if number * number % 11 != 4):
            maker, name = DEVICES[number % 3]
            begin = now - number * 7
            rows.append(f"10.24.4.{number},{maker}:3c:{number * 37 % 256:02x}:{number:02x},{name}-{number},{begin + 3600},{begin}")
        (folder / "leases.csv").write_text("\n".join(rows) + "\n")

    def run(self, *words):
        return subprocess.check_output([self.program, *words, "--data", self.data], text=True).strip()


def text_of(browser):
    return browser.driver.find_element(By.TAG_NAME, "main").text


def deeds(browser):
    """Returns the buttons of the screen, except those of lists and searches."""
    found = browser.driver.find_elements(By.CSS_SELECTOR, "#view :is(button, .button):not(.list *, .search *, .close *)")
    return [one.text for one in found if one.is_displayed()]


def search(browser, text, heading):
    browser.open("find")
    browser.heading("Find a client")
    browser.fill("Find a client", text + Keys.ENTER)
    browser.heading(heading)


def sign_out(browser):
    browser.driver.find_element(By.CSS_SELECTOR, ".who summary").click()
    browser.press("Sign out")


@contextmanager
def signed_in(browser, campus, name, *rights):
    secret = campus.run("token", "new", name, *rights)
    sign_out(browser)
    browser.fill("Token", secret + Keys.ENTER)
    browser.see("You have the role")
    yield
    sign_out(browser)
    browser.fill("Token", (campus.data / "authorization").read_text().split()[-1] + Keys.ENTER)
    browser.until("the administrator", lambda: "Sign in" not in text_of(browser))


def first_run(browser, folder):
    """A new member leads to its first configuration. The test then applies its own."""
    browser.folder = folder
    browser.find("Found a cluster")
    browser.check("now-new")
    browser.press("Found a cluster")
    browser.find("Begin")
    browser.check("now-empty")
    browser.press("Begin")
    browser.fill("Subnet", "10.20.0.0/24")
    browser.fill("First and last address", "10.20.0.10-10.20.0.250")
    browser.fill("Router that clients use", "10.20.0.1")
    browser.fill("DNS servers", "10.20.0.2")
    browser.check("first")
    browser.press("Show the configuration")
    browser.see("No client loses its address.")
    browser.press("Discard")


def find_devices(browser, campus):
    for client in (campus.printer, campus.phone, campus.laptop, campus.console):
        client.lease()
    for text in ("PRINTER", "NC-8300", "24:04", "001b.a9", "brother"):
        search(browser, text, campus.printer.address)
    browser.see("Brother industries")
    browser.see("Brother NC-8300h")
    browser.see("With the same Remote ID")
    browser.check("client")
    browser.picture("find", 935)
    search(browser, "iphone", campus.phone.address)
    browser.press("Make it a host")
    assert browser.find("Name", ("input",)).get_attribute("value") == "Zoë’s iPhone"
    for text in ("10.24.4.0/24", "library", "vlan 204", "north"):
        search(browser, text, "Library")
    search(browser, "10.24.4.", "1 subnet, 125 leases")
    browser.check("found-prefix")
    search(browser, "apple", "leases for “apple”")
    assert set(column(browser, "Leases", 4)) == {"Apple, Inc."}
    search(browser, "10.99.0.20", "10.99.0.20")
    browser.find("10.99.0.0/24")
    search(browser, "10.24.4.300", "Nothing is known")
    browser.check("found-nothing")


def long_names_fit(browser, campus):
    search(browser, "MSFT", campus.laptop.address)
    browser.check("long-client")
    browser.press("Release…")
    browser.check("long-release")
    browser.press("Cancel")
    browser.press("Make it a host")
    browser.change("Save", result="is saved")
    browser.until("the host", lambda: column(browser, "Hosts", 2) == [LONG_NAME])
    browser.check("long-hosts")
    browser.press(LONG_NAME)
    browser.press("Replace the device")
    browser.heading("Replace the device")
    browser.check("long-device")
    browser.press("Cancel")
    browser.find("Save")
    browser.check("long-host")
    for screen in ("find", "cluster", "leases?search=xxx"):
        browser.open(screen)
        browser.see(LONG_NAME)
        browser.check(f"long-{screen.split('?')[0]}")


def end_leases(browser, campus):
    """Clients get what the questions say."""
    outside = Client(SERVER, LIBRARY, "02:00:00:00:aa:04")
    call(browser, "POST", "v1/hosts", [{"name": "outside", "mac": outside.mac, "address": "10.24.4.9"}])
    browser.until("its address", lambda: outside.lease() == "10.24.4.9")
    for name, client, reply in ((LONG_NAME, campus.laptop, ACK), ("outside", outside, NAK)):
        browser.open(f"host?name={name}")
        browser.heading(name)
        browser.press("Remove…")
        browser.see(f"The lease of {client.address} ends.")
        browser.see("gets the address back if it is in a pool")
        browser.check("host-remove")
        browser.press("Remove")
        browser.see("Is the device")
        browser.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
        browser.see(f"{name} is removed.")
        assert call(browser, "GET", f"v1/leases?ip={client.address}")["items"][0]["state"] != "active"
        assert client.renew() == reply
    browser.open(f"lease?ip={campus.laptop.address}")
    browser.press("Release…")
    browser.see("gets it back if it renews")
    browser.change("Release", result="is released.")
    browser.check("client-released")
    assert campus.laptop.renew() == ACK


def reserve_with_options(browser, campus):
    browser.open(f"lease?ip={campus.printer.address}")
    browser.change("Reserve…", "Reserve", result="is reserved.")
    assert "has to wait" not in text_of(browser)
    browser.press("Change its host")
    choose(browser, "Add an option", "ntp-servers (42)")
    browser.fill("ntp-servers (42)", "noon")
    browser.press("Save")
    browser.see("Not done.")
    browser.check("host-wrong")
    browser.check_log(["400", "422"])
    browser.fill("ntp-servers (42)", "10.24.0.123")
    browser.change("Save", result="printer-4 is saved")
    assert campus.printer.renew() == ACK
    assert socket.inet_ntoa(campus.printer.options[42]) == "10.24.0.123"


def reserve_an_occupied_address(browser, campus):
    scanner, address = Client(SERVER, LIBRARY, "00:1b:a9:10:24:05"), "10.24.4.40"
    browser.open("host")
    browser.fill("Name", "scanner")
    browser.fill("MAC", scanner.mac)
    browser.fill("Address", address)
    browser.change("Save", result="scanner has to wait")
    browser.check("host-occupied")
    browser.press(address)
    browser.see("reserved for scanner, which has to wait")
    assert "Replace the device" not in deeds(browser)
    browser.check("client-occupied")
    browser.change("Free it now…", "It is gone", result="is free.")
    browser.until("the scanner has it", lambda: scanner.lease() == address or time.sleep(0.5))


def replace_a_device(browser, campus):
    for mac, is_gone in (("00:1b:a9:ff:00:04", True), ("00:1b:a9:ff:00:05", False)):
        browser.open("device?host=printer-4")
        browser.fill("MAC of the new device", mac)
        if is_gone:
            browser.tick("The old device is off the network")
        browser.change("Replace", result="is the new device now.")
        assert ("has to wait" in text_of(browser)) != is_gone
        if is_gone:
            new = Client(SERVER, LIBRARY, mac, "printer-4", "Brother NC-8300h")
            browser.until("the new printer has it", lambda new=new: new.lease() == campus.printer.address or time.sleep(0.5))
    browser.check("device-waits")


def look_at_a_subnet(browser, campus):
    browser.open("subnet?prefix=10.24.4.0/24")
    browser.see("Its growth is known after a day.")
    browser.until("leases", lambda: column(browser, "Leases"))
    browser.picture("subnet")
    browser.press("The map as a list")
    assert column(browser, "Address ranges", 3)[0] == "Not in a pool"
    browser.check("subnet-small")
    browser.driver.execute_script(FALLING)
    browser.open("subnet?prefix=10.24.8.0/22")
    browser.see("Free addresses, last day")
    browser.see("10.24.11.0/24")
    browser.see("1,008 of 1,009 are free. At 24 more a day, it runs out on")
    browser.check("subnet-trend")
    browser.driver.refresh()
    browser.open("subnet?prefix=10.1.0.0/24")
    browser.heading("There is no subnet")
    browser.check("subnet-missing")


def clients_without_an_address(browser, campus):
    Client(SERVER, KIOSKS, "02:00:00:00:bb:01").lease()
    for giaddr, mac in ((KIOSKS, "02:00:00:00:bb:02"), (STRAY, "02:00:00:00:bb:03")):
        assert not Client(SERVER, giaddr, mac).ask(DISCOVER, attempts=1)
    browser.open("unserved")
    browser.heading("2 clients get no address")
    browser.see(STRAY)
    browser.check("unserved")
    browser.press("02:00:00:00:bb:03")
    browser.heading("gets no address")
    browser.see(STRAY)
    browser.check("why")
    browser.open("now")
    browser.see("Kiosks has no free addresses")
    browser.check("now-full")
    browser.press("Add addresses")
    browser.heading("Kiosks")
    browser.fill("Pools", "10.24.12.2-10.24.12.9")
    browser.until("the error", lambda: browser.driver.find_elements(By.CSS_SELECTOR, "form .bad"))
    browser.check("subnet-wrong")
    browser.fill("Pools", "10.24.12.2-10.24.12.6")
    browser.press("Apply")
    browser.see("is active at all members")
    Client(SERVER, KIOSKS, "02:00:00:00:bb:02").lease()


def every_table_is_a_list(browser, campus):
    """Each table of these screens can be sorted, filtered and exported."""
    screens = {
        "now": ["Members", "Replies in the last hour", "Free addresses"],
        "find": ["Recent searches"],
        f"lease?ip={campus.phone.address}": [f"Who had {campus.phone.address}", "Recent messages"],
        "subnets": ["Subnets"], "pools": ["Pools"], "leases": ["Leases"], "hosts": ["Hosts"],
        "subnet?prefix=10.24.4.0/24": ["Leases", "Hosts"], "host?name=printer-4": ["History"],
        "unserved": ["Clients that get no address"], "history": ["Revisions"], "cluster": ["Events"],
    }

    def tables():
        found = browser.driver.find_elements(By.CSS_SELECTOR, "table:not(details *)")
        return [table.get_attribute("aria-label") for table in found]

    for screen, labels in screens.items():
        browser.open(screen)
        browser.until(f"only {labels}", lambda labels=labels: tables() == labels)
        for label in labels:
            table = f'table[aria-label="{label}"]'
            browser.driver.find_element(By.CSS_SELECTOR, f"{table} .sort").click()
            browser.until("sorted", lambda table=table: browser.driver.find_elements(By.CSS_SELECTOR, f"{table} [aria-sort]"))
            shown = len(column(browser, label))
            assert len(list(csv.reader(export(browser, label).splitlines()))) > shown > 0, label
            if browser.find(f"Filter: {label}", ("button", "input")).tag_name == "button":
                browser.press(f"Filter: {label}")
            browser.fill(f"Filter: {label}", "no-row-has-this")
            browser.until("filtered", lambda label=label: label not in tables())

    # Now shows 10 of the 13 pools, and sorts and exports all.
    browser.open("now")
    browser.press("Free")
    browser.press("Free")
    browser.until("the largest first", lambda: column(browser, "Free addresses", 4)[:2] == ["1,008", "241"])
    assert len(export(browser, "Free addresses").splitlines()) == 1 + 13
    browser.press("Next")
    browser.until("the other pools", lambda: len(column(browser, "Free addresses")) == 3)
    browser.open("leases")
    browser.until("leases", lambda: column(browser, "Leases"))
    browser.check("leases")


def import_hosts(browser, campus):
    with tempfile.NamedTemporaryFile("w", suffix=".csv") as file:
        file.write("name,mac,address\ncamera,02:00:00:00:cc:01,10.24.4.41\nlock,02:00:00:00:cc:02,10.24.8.5\n")
        file.flush()
        browser.open("import")
        browser.find("File", ("input",)).send_keys(file.name)
        browser.until("the preview", lambda: column(browser, "Hosts of the file") == ["camera", "lock"])
        browser.change("Import 2 hosts", result="camera has to wait")
    browser.check("import")


def roles(browser, campus):
    with signed_in(browser, campus, "viewer", "--role", "read"):
        for screen, text in (("subnet?prefix=10.24.4.0/24", "Lease times"), (f"lease?ip={campus.phone.address}", "In use by")):
            browser.open(screen)
            browser.see(text)
            assert deeds(browser) == [], screen
    with signed_in(browser, campus, "netops", "--role", "network"):
        browser.open("subnet?prefix=10.24.8.0/22")
        browser.fill("Default", "4h")
        assert deeds(browser) == ["Add a host", "Apply", "Remove…"]
        browser.press("Apply")
        browser.see("is active at all members")
        browser.open("network")
        assert browser.find("network.toml", ("textarea",)).get_attribute("readonly")
        assert deeds(browser) == []
        browser.check("role-network")


def a_token_with_a_label(browser, campus):
    with signed_in(browser, campus, "north-desk", "--role", "network", "--label", "north"):
        for screen, reason in (
            ("subnet?prefix=10.24.8.0/22", "This subnet does not have the label north"),
            (f"lease?ip={campus.console.address}", "Its subnet does not have the label north"),
            ("host?name=lock", "This host counts in all subnets"),
        ):
            browser.open(screen)
            browser.see(reason)
            assert deeds(browser) == [], screen
            browser.check(f"label-{screen.split('?')[0]}")
        browser.open("cluster")
        browser.see("What happened")
        assert deeds(browser) == [] and "it has to stay" not in text_of(browser)

        browser.open(f"lease?ip={campus.phone.address}")
        browser.change("Reserve…", "Reserve", result="is reserved.")
        browser.open("lease?ip=10.24.4.43")
        browser.change("Block", "Save", result="desk-43 is saved")
        browser.until("only its own hosts can be chosen", lambda: [
            box.accessible_name for box in browser.driver.find_elements(By.CSS_SELECTOR, "td input")
        ] == ["Choose desk-43", "Choose Zoë’s iPhone"])
        browser.press("Add a host")
        browser.fill("Name", "elsewhere")
        browser.fill("MAC", "02:00:00:00:dd:01")
        browser.fill("Address", "10.24.8.6")
        browser.press("Save")
        browser.see("you may change only subnets with the label north")
        browser.check("label-refused")
        browser.check_log(["403"])

        browser.open("add-subnet")
        browser.fill("Prefix", "10.24.5.0/24")
        browser.press("Add the subnet")
        browser.heading("10.24.5.0/24")
        assert call(browser, "GET", "v1/subnets/10.24.5.0")["labels"] == ["north"]
    browser.open("subnet?prefix=10.24.8.0/22")
    browser.find("Apply")


def sign_in_fails(browser, campus):
    expired = campus.run("token", "new", "intern", "--role", "read", "--expires", "1s")
    sign_out(browser)
    time.sleep(2)
    browser.fill("Token", expired + Keys.ENTER)
    browser.see("The token intern has expired")
    browser.check_log(["401"])
    browser.driver.refresh()
    browser.find("Use single sign-on")
    browser.check("sign-in-sso")
    browser.press("Use single sign-on")
    browser.see("sign in with a token")
    browser.check("sign-in-sso-down")


STEPS = (
    find_devices, long_names_fit, reserve_with_options, reserve_an_occupied_address, look_at_a_subnet, end_leases,
    replace_a_device, clients_without_an_address, every_table_is_a_list, import_hosts, roles, a_token_with_a_label,
    sign_in_fails,
)


def main(program, folder=None):
    if folder:
        Path(folder).mkdir(parents=True, exist_ok=True)
    # The provider's port is bound, but refuses connections.
    with socket.socket() as provider:
        provider.bind((HOST, 0))
        campus = Campus(program, provider.getsockname()[1])
        with large_site.site(program, campus.write, lambda browser: first_run(browser, folder)) as (browser, _):
            for step in STEPS:
                print(step.__name__.replace("_", " "), flush=True)
                step(browser, campus)
                browser.check_log(["422", "503"])


if __name__ == "__main__":
    main(*sys.argv[1:])
