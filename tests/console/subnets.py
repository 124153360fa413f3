"""The tasks of a help desk, with the number of steps that each takes."""

import csv
import re
import tempfile
from contextlib import contextmanager
from pathlib import Path

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

CALL = """const [method, path, json, done] = arguments;
import("/console/api.js").then(({ call }) => call(method, path, { json: json ?? undefined }))
  .then(answer => done([answer]), error => done([null, error.message]))"""


def call(browser, method, path, body=None):
    """Calls the API as somebody else would."""
    answer, *error = browser.driver.execute_async_script(CALL, method, path, body)
    assert not error, error
    return answer


@contextmanager
def task(browser, name, most, start="now"):
    """Counts the steps from a screen on. A step is one click or one field."""
    browser.open(start)
    browser.steps = 0
    yield
    print(f"  {name}: {browser.steps} steps", flush=True)
    assert 0 < browser.steps <= most, f"{name} may take {most} steps"


def choose(browser, name, text):
    Select(browser.find(name, ("select",))).select_by_visible_text(text)
    browser.steps += 1


def column(browser, label, position=1):
    cells = f'table[aria-label="{label}"] td:nth-child({position})'
    return [cell.text for cell in browser.driver.find_elements(By.CSS_SELECTOR, cells)]


def export(browser, label):
    """Exports a list, and returns the file."""
    with tempfile.TemporaryDirectory() as folder:
        browser.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": folder})
        browser.press(f"Export CSV: {label}")
        file = Path(folder) / f"{re.sub('[^a-z0-9.]+', '-', label.lower())}.csv"
        browser.until(file.name, lambda: file.exists() and file.stat().st_size)
        return file.read_text(encoding="utf-8-sig")


def add_and_change_a_subnet(browser):
    def lab():
        return call(browser, "GET", "v1/subnets/10.30.0.0")

    with task(browser, "add a subnet", 6):
        browser.press("Subnets")
        browser.press("Add a subnet")
        browser.fill("Prefix", "10.30.0.0/24")
        browser.fill("Name", "Lab")
        browser.fill("Pools", "10.30.0.50-10.30.0.99")
        browser.see("No client loses its address.")
        browser.check("add-subnet")
        browser.press("Add the subnet")
        browser.heading("Lab")
    assert lab()["options"] == {"routers": ["10.30.0.1"]}

    with task(browser, "widen a pool", 4):
        browser.press("Subnets")
        browser.press("10.30.0.0/24")
        browser.fill("Pools", "10.30.0.50 - 10.30.0.250")
        browser.press("Apply")
        browser.see("is active at all members")
    assert lab()["pools"] == ["10.30.0.50-10.30.0.250"]

    with task(browser, "set a common option", 4):
        browser.press("Subnets")
        browser.press("10.30.0.0/24")
        browser.fill("domain-name-servers (6)", "10.30.0.2 10.30.0.3")
        browser.press("Apply")
        browser.see("is active at all members")
    with task(browser, "set any option, from the pools on Now", 4):
        browser.press("Lab")
        choose(browser, "Add an option", "interface-mtu (26)")
        browser.fill("interface-mtu (26)", "1400")
        browser.press("Apply")
        browser.see("is active at all members")
    assert lab()["options"]["domain-name-servers"] == ["10.30.0.2", "10.30.0.3"]
    assert lab()["options"]["interface-mtu"] == 1400

    browser.fill("Default", "soon")
    browser.see("lease.default")
    call(browser, "PUT", "v1/subnets/Lab", {**lab(), "note": "=1+1;@x", "vlan": 30})
    browser.fill("Default", "2h")
    browser.see("vlan: none → 30")
    browser.check("subnet-both")
    browser.press("Add mine to it")
    browser.press("Apply")
    browser.until("both changes", lambda: (lab().get("lease"), lab()["vlan"]) == ({"default": "2h"}, 30))


def look_through_lists(browser):
    with task(browser, "export a list", 2):
        browser.press("Subnets")
        rows = list(csv.DictReader(export(browser, "Subnets").splitlines()))
    assert [(row["Prefix"], row["Note"]) for row in rows] == [("10.30.0.0/24", "'=1+1;'@x"), ("10.77.0.0/16", "")]
    browser.press("Name")
    browser.until("sorted by name", lambda: column(browser, "Subnets", 2) == ["demo", "Lab"])
    browser.check("subnets")
    browser.fill("Filter: Subnets", "LAB")
    browser.until("filtered", lambda: column(browser, "Subnets", 2) == ["Lab"])
    browser.press("Pools")
    browser.see("10.30.0.50-10.30.0.250")
    browser.check("pools")

    with task(browser, "see a subnet's addresses", 2):
        browser.press("Subnets")
        browser.press("10.77.0.0/16")
        browser.see("Each cell is a /24")
        browser.until("leases", lambda: column(browser, "Leases"))
    browser.see("head-end")
    browser.check("subnet")
    browser.press("MAC")
    browser.until("sorted by MAC", lambda: column(browser, "Leases", 3)[:1] == ["02:00:00:00:00:00"])
    macs = [row["MAC"] for row in csv.DictReader(export(browser, "Leases").splitlines())]
    assert macs == sorted(macs) and len(macs) == 50, macs

    # A change that ends leases needs a tick.
    browser.fill("Pools", "10.77.250.10-10.77.250.11")
    browser.press("Apply")
    browser.see("That is meant.")
    assert call(browser, "GET", "v1/subnets/10.77.0.0")["pools"] == ["10.77.0.10-10.77.255.250"]
    browser.driver.find_element(By.CSS_SELECTOR, ".map a").click()
    browser.see("Leases in 10.77.0.0/24")
    browser.see("Reserved, leased")
    browser.check("subnet-block")

    browser.press("Find")
    for text, heading in (("10.30.0.0/24", "Lab"), ("10.0.0.0/8", "2 subnets, 5"), ("lab", "Lab"), ("0000.001", "17 leases")):
        browser.open("find")
        browser.fill("Find a client", text + Keys.ENTER)
        browser.heading(heading)
    browser.check("found")


def reserve_and_replace(browser):
    lease = call(browser, "GET", "v1/leases?mac=02:00:00:00:00:09")["items"][0]
    ip, host = lease["ip"], "v1/hosts/02:00:00:00:00:09"
    with task(browser, "reserve an address", 2, start=f"lease?ip={ip}"):
        browser.press("Reserve…")
        browser.find("Reserve")
        browser.check("reserve")
        browser.press("Reserve")
        browser.see("is reserved.")
    assert call(browser, "GET", host)["address"] == [ip]
    with task(browser, "replace a device", 4, start=f"lease?ip={ip}"):
        browser.press("Replace the device")
        browser.fill("MAC of the new device", "0200.0000.ff09")
        browser.tick("The old device is off the network")
        browser.check("device")
        browser.press("Replace")
        browser.see("is the new device now.")
    assert call(browser, "GET", host)["mac"] == ["02:00:00:00:ff:09"]
    assert not any(one.get("wait") for one in call(browser, "GET", f"v1/leases?ip={ip}")["items"])

    choose(browser, "Add an option", "domain-name (15)")
    browser.fill("domain-name (15)", "lab.example")
    browser.fill("Note", '-2, "a"')
    browser.press("Save")
    browser.see("is saved")
    stored = call(browser, "GET", host)
    assert stored["options"] == {"domain-name": "lab.example"}
    with tempfile.NamedTemporaryFile("w", suffix=".csv") as file:
        file.write(export(browser, "Hosts"))
        file.flush()
        browser.open("import")
        browser.find("File", ("input",)).send_keys(file.name)
        browser.change("Import 1 host", result="0 of them are new or changed")
    call(browser, "DELETE", host)


def remove_a_subnet(browser):
    browser.open("subnet?prefix=10.30.0.0/24")
    browser.change("Remove…", "Remove", result="10.30.0.0/24 is removed.")
    browser.until("one subnet", lambda: column(browser, "Subnets") == ["10.77.0.0/16"])
    # The subnet's page may refresh its map between the removal and the answer to it.
    browser.check_log(["address-map?prefix=10.30.0.0", "409", "412", "421", "422", "503", "net::"])
