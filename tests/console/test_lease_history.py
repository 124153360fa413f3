"""Who had an address at a given time."""

from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from harness import until

ZONE = "Europe/Berlin"


@pytest.fixture(autouse=True)
def local_zone(browser):
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": ZONE})
    yield
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": ""})


def local(at):
    return datetime.fromtimestamp(at, ZoneInfo(ZONE)).strftime("%Y-%m-%d %H:%M:%S")


def test_a_short_lease_is_found_to_the_second(console, site):
    client = site.client("Guests", hostname="brief-visitor").lease()
    client.release()
    [record] = until(lambda: site.get("/v1/history", hostname="brief-visitor")["items"], "the record")
    console.open("lease-history")
    console.see("Records go back to")
    console.fill("Address or client", client.address)
    console.fill("Time", local(record["begin"]), enter=True)
    console.see(f"in VPN guests was leased to brief-visitor at {local(record['begin'])} UTC+0")
    assert console.column("Lease history", "To") == [local(record["end"])]
    console.check("lease-history")


def test_the_lease_page_looks_up_a_time(console, site):
    router = site.samples.router6
    [record] = site.get("/v1/history6", ip=router.prefix)["items"]
    console.open(f"lease?ip={router.prefix}")
    console.fill("Time", local(record["begin"]), enter=True)
    console.see(f"{router.prefix} was leased to")


@pytest.mark.gate
def test_a_client_has_history_in_both_families(console, site):
    router4, router6 = site.samples.router4, site.samples.router6
    console.open("lease-history?q=modem-7")
    assert set(console.column("Lease history", "Address")) == {router4.address, router6.address, router6.prefix}
    console.open("lease-history?q=router-7")
    assert console.column("Lease history", "Address") == [router4.address]


def test_an_answer_is_no_surer_than_the_records(console, site):
    answers = {"2020-01-01T12:00": "No records before", "2099-01-01T12:00": "is in the future", "noon": "Invalid time"}
    for at, answer in answers.items():
        console.open(f"lease?ip={site.samples.printer.address}&at={at}")
        console.see(answer)


def test_time_formats(console):
    at = 1772370259
    expected = {
        "2026-03-01 14:04:19": at,
        "2026-03-01T14:04": at - 19,
        "2026-03-01 13:04:19 UTC": at,
        "2026-03-01 08:04:19 -0500": at,
        "2026-03-01 18:34:19 UTC+05:30": at,
        "Sun, 1 Mar 2026 14:04:19 +0100": at,
        str(at): at,
        "2026-02-30 12:00": None,
        # Daylight saving time skips the first of these, and repeats the second.
        "2026-03-29 02:30": None,
        "2026-10-25 02:30": None,
    }
    console.open("lease-history")
    script = """const { parseTime } = await load("screens/history/parse-time.js");
        return Object.fromEntries(arguments[0].map((text) => [text, parseTime(text).at]));"""
    assert console.script(script, list(expected)) == expected
