"""Times each screen of the site of large_site.py, records the requests of a dashboard, and prints both as JSON.

Usage: python3 -m benchmark.screens SIGN_IN_LINK REPETITIONS RECORDING_SECONDS
"""

import json
import sys
import time
from pathlib import Path
from statistics import median
from urllib.parse import unquote

from harness.browser import running_browser

from .large_site import POOL, PREFIX_POOL, WIFI, address4, address6, delegated_prefix, hostname, mac

LIMIT_MS = 500
# This screen sends no requests, so it cannot delay the next one.
IDLE_SCREEN = "search"
IP, MAC, HOSTNAME = address4(0, POOL[0]), mac(0), hostname(0)
# The name, the URL, and a text that appears only with the screen's data.
SCREENS = [
    ("Dashboard", "dashboard", "Floor "),
    ("Leases", "leases", HOSTNAME),
    ("Lease, IPv4", f"lease?ip={IP}", MAC),
    ("Lease, delegated prefix", f"lease?ip={delegated_prefix(0)}", MAC),
    ("Subnets", "subnets", "Floor 0"),
    ("Subnet, IPv4 /16", f"subnet?prefix={WIFI}", "host-"),
    ("Subnet, IPv6", f"subnet?prefix={address6(0, 0)}/64", "Cable 0"),
    ("Prefix pool", f"subnet?pool={PREFIX_POOL}", f"{delegated_prefix(1)}/56"),
    ("Subnet form", f"edit-subnet?prefix={WIFI}", "Wi-Fi"),
    ("Reservations", "reservations", "printer-0"),
    ("Lease history", f"lease-history?q={IP}", MAC),
    ("Cluster", "cluster", "Leader"),
    ("Relay agents", "relays", "127.0.1.1"),
    ("Events", "events", "Joined"),
    ("Configuration", "configuration?tab=options", "10.16.0.53"),
    ("Configuration editor", "configuration?tab=editor", "Floor 0"),
    ("Access", "access", "admin"),
    ("Search by IP address", f"search?q={IP}", MAC),
    ("Search by MAC address", f"search?q={MAC}", HOSTNAME),
    ("Search by hostname", f"search?q={HOSTNAME}", MAC),
]
HEADER = f"""\
| screen | first visit, ms | later visits, ms | page load, ms | within {LIMIT_MS} ms | slowest request | ms |
|---|---:|---:|---:|---|---|---:|"""


def navigate(browser, screen):
    browser.open(IDLE_SCREEN)
    return browser.script("return timing.navigate(arguments[0])", screen)


def load_page(browser, screen):
    browser.driver.get("about:blank")
    browser.driver.get(f"{browser.url}/#{screen}")
    return browser.script("return timing.pageLoad")


def measure(browser, name, screen, expected, repetitions):
    """Returns the screen's row of the table."""
    first, *later = [navigate(browser, screen) for _ in range(1 + repetitions)]
    loads = [load_page(browser, screen) for _ in range(repetitions)]
    visits = [first, *later, *loads]
    for visit in visits:
        assert not visit["error"], f"{name}: {visit['error']}"
        assert expected in visit["content"], f"{name} does not show {expected!r}: {visit['content'][:1000]}"
    times = [median(visit["duration_ms"] for visit in group) for group in ([first], later, loads)]
    requests = [request for visit in visits for request in visit["requests"]]
    slowest = max(requests, key=lambda request: request["duration_ms"])
    figures = " | ".join(f"{milliseconds:.0f}" for milliseconds in times)
    verdict = "yes" if max(times) <= LIMIT_MS else "**no**"
    row = f"| {name} | {figures} | {verdict} | `{unquote(slowest['path'])}` | {slowest['duration_ms']:.0f} |"
    print(row, file=sys.stderr)
    return row


def record_dashboard(browser, seconds):
    """Includes the page load, so that even the least frequent request is recorded."""
    load_page(browser, "dashboard")
    time.sleep(seconds)
    requests = browser.script("return timing.requestsSince(0)")
    return {
        "cookie": "; ".join(f"{cookie['name']}={cookie['value']}" for cookie in browser.driver.get_cookies()),
        "requests": [request for request in requests if request["start_ms"] < seconds * 1000],
    }


def main(link, repetitions, seconds):
    with running_browser() as browser:
        source = Path(__file__).with_name("timing.js").read_text()
        browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=source)
        browser.visit(link)
        rows = [measure(browser, *screen, repetitions) for screen in SCREENS]
        dashboard = record_dashboard(browser, seconds)
    json.dump({"table": "\n".join([HEADER, *rows]), "dashboard": dashboard}, sys.stdout)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
