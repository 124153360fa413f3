"""The help desk of a provider whose subscribers have an IPv4 address, an IPv6 address and a prefix.

Usage: dual_stack.py PROGRAM [FOLDER]
"""

import ipaddress
import json
import re
import socket
import subprocess
import sys
import time
from pathlib import Path

import large_site
from browser import Browser
from campus import deeds, search, signed_in
from relay_agent import RELEASE6, SOLICIT, Client, Client6
from subnets import call, choose, column, export

# No other program of this machine uses these addresses of the loopback interface.
HOST, RELAY = "127.9.9.8", "127.9.9.9"
MAC, LINK = "00:16:3e:00:00:07", "2001:db8:1::1"

NETWORK = f"""
[[subnet]]
prefix = "10.20.0.0/24"
relays = ["{RELAY}"]
pools = ["10.20.0.10-10.20.0.250"]

[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/48"
length = 56

[[subnet6]]
prefix = "2001:db8:1::/64"
name = "Cable north"
labels = ["north"]
pools = ["2001:db8:1::/64"]
prefix_pools = ["homes"]
reservation = [{{ remote-id = "modem-1", prefix = "2001:db8:900::/48" }}]
"""


class Provider:
    def __init__(self, program: str) -> None:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as free:
            free.bind(("::1", 0))
            self.program, self.port = program, free.getsockname()[1]
        self.router4 = Client((HOST, 6767), RELAY, MAC, "router-7", switch="modem-7")
        self.router = Client6(self.port, LINK, "000100012c5e1a0700163e000007", "modem-7", MAC)
        self.without_mac = Client6(self.port, LINK, "0004" + "5a" * 16, "modem-8")

    def write(self, folder: Path) -> None:
        self.folder, self.data = folder, folder / "data"
        (folder / "member.toml").write_text(f"""member = {{ id = 1, name = "dhcp-a", data_dir = "data" }}
dhcp = {{ listen = ["{HOST}:6767"], server_id = "{HOST}" }}
dhcp6 = {{ listen = ["[::1]:{self.port}"] }}
peer = {{ listen = "{HOST}:6747" }}
admin = {{ listen = "{HOST}:6780" }}
log = {{ leases6 = true }}
""")
        (folder / "network.toml").write_text(NETWORK)
        (folder / "leases.csv").write_text("ip,mac,expires\n")

    def run(self, *words: str) -> str:
        return subprocess.check_output([self.program, *words, "--data", self.data], text=True).strip()

    def listed(self, *words: str) -> set[str]:
        return {row.get("ip") or row["prefix"] for row in json.loads(self.run(*words, "--output", "json"))}


def inside(prefix: str) -> str:
    return ipaddress.ip_network(prefix)[0xAB << 64 | 1].exploded.upper()


def one_search_shows_both_families(browser: Browser, provider: Provider) -> None:
    former = Client6(provider.port, LINK, "0003000100163e000007", "modem-7", MAC)
    router, ip = provider.router, provider.router4.lease()
    for client in (former, router, provider.without_mac):
        client.lease()
    assert former.ask(RELEASE6)
    for text, heading in (("modem-7", ip), (ip, ip), (router.duid, router.prefix), (inside(router.prefix), router.prefix)):
        search(browser, text, heading)
        assert column(browser, "IPv4") == [ip], text
        assert column(browser, "IPv6")[:2] == [router.address, router.prefix], text
        assert set(column(browser, "Earlier IPv6 leases")) == {former.address, former.prefix}, text
        assert "Request" in " ".join(column(browser, "Recent DHCPv6 messages", 2)), text
    browser.check("lease6")
    search(browser, inside(former.prefix), former.prefix)
    browser.see("In use by nobody")
    search(browser, "modem-8", provider.without_mac.prefix)
    search(browser, "2001:db8:100::/48", "2 leases for")
    search(browser, "2001:db8:ffff::1", "2001:db8:ffff::1")
    browser.see("No client has a lease")


def commands_show_the_same(browser: Browser, provider: Provider) -> None:
    router, ip = provider.router, provider.router4.address
    own = {router.address, router.prefix}
    assert provider.listed("lease", "list") == {ip}
    assert provider.listed("lease", "list", "--duid", router.duid) == own
    assert provider.listed("lease", "list", "--mac", MAC, "--state", "active", "--family", "all") == {ip, *own}
    assert provider.listed("lease", "show", inside(router.prefix)) == {router.prefix}
    assert provider.listed("lease", "history", "--ip", inside(router.prefix)) == {router.prefix}
    assert {ip, *own} <= set(provider.run("subscriber", "--remote-id", "modem-7").split())
    file = provider.folder / "leases6"
    file.write_text(provider.run("lease", "export", "--family", "ipv6"))
    assert "4 leases read, 4 imported" in provider.run("lease", "import", str(file))
    provider.run("lease", "release", provider.without_mac.address, "--yes")
    [wait] = json.loads(provider.run("wait", "list", "--family", "ipv6", "--output", "json"))
    assert " is free" in provider.run(*wait["command"].split()[1:], "--yes")
    log = provider.folder / "log"
    browser.until("the lease log", lambda: "lease6_ended" in log.read_text())
    assert f"prefix={router.prefix}" in log.read_text() and "lease_began" not in log.read_text()


def a_client_on_an_unknown_link(browser: Browser, provider: Provider) -> None:
    stray = Client6(provider.port, "2001:db8:99::1", "0004" + "77" * 16, "modem-9")
    stray.ask(SOLICIT, attempts=2)
    browser.open("unserved")
    browser.press(stray.duid)
    browser.heading(f"{stray.duid} gets no address")
    browser.see("2001:db8:99::1")
    browser.check("why6")


def subnets_and_pools(browser: Browser, _: Provider) -> None:
    browser.open("subnets6")
    browser.until("two delegated prefixes", lambda: column(browser, "Prefix pools", 5) == ["2"])
    browser.press("Add a subnet")
    browser.fill("Prefix", "2001:db8:2::/64")
    browser.fill("Prefix pools", "homes")
    browser.change("Add the subnet", result="is active at all members")
    added = call(browser, "GET", "v1/subnets6/2001:db8:2::")
    assert (added["pools"], added["prefix_pools"]) == (["2001:db8:2::/64"], ["homes"])
    browser.find("2001:db8:2::/64")
    browser.check("subnets6")
    search(browser, "2001:db8:1::/64", "Cable north")
    browser.fill("dns-servers (23)", "2001:db8::53")
    browser.fill("Valid", "2d")
    choose(browser, "Add an option", "sol-max-rt (82)")
    browser.fill("sol-max-rt (82)", "600")
    browser.change("Apply", result="is active at all members")
    changed = call(browser, "GET", "v1/subnets6/2001:db8:1::")
    assert (changed["options"], changed["lease"]) == ({"dns-servers": ["2001:db8::53"], "sol-max-rt": 600}, {"valid": "2d"})
    assert len(column(browser, "IPv6 leases")) == 3
    assert column(browser, "Reservations") == ["2001:db8:900::/48"]
    browser.check("subnet6")
    search(browser, "homes", "1 prefix pool for")
    search(browser, "cable", "Cable north")
    browser.open("now")
    browser.until("the fullest pool first", lambda: column(browser, "Free IPv6 addresses and prefixes", 5) == ["2", "1", "0"])
    browser.check("now6")
    browser.open("cluster")
    browser.see("Free prefixes\n254")


# Returns the options that forms offer, and what a form makes of their examples.
EXAMPLES = """
Promise.all([import("./console/options.js"), import("./console/options6.js")]).then(([{ optionFields }, { OPTIONS6 }]) => {
  const { node, read } = optionFields({}, OPTIONS6, { always: OPTIONS6.map(one => one.name), canChange: true });
  node.querySelectorAll("input").forEach((input, at) => { input.value = OPTIONS6[at].example.replace(/^text$/, "https://example.net"); });
  arguments[0]([OPTIONS6, read()]);
});
"""


def forms_offer_all_options(browser: Browser, _: Provider) -> None:
    page = (Path(__file__).parents[2] / "docs/reference/options.md").read_text().split("## DHCPv6")[1]
    offered, options = browser.driver.execute_async_script(EXAMPLES)
    # The preference is a key of `[clients6]`.
    known = set(re.findall(r"^\| (\d+) \| `(.+?)` \| (?!protocol)", page, re.MULTILINE)) - {("7", "preference")}
    assert not known ^ {(str(one["code"]), one["name"]) for one in offered}, "options6.js differs from options.md"
    call(browser, "POST", "v1/subnets6?dry_run=true", {"prefix": "2001:db8:3::/64", "options": options})


def add_change_and_remove_a_prefix_pool(browser: Browser, provider: Provider) -> None:
    browser.open("subnets6")
    browser.press("Add a prefix pool")
    browser.fill("Name", "shops")
    browser.fill("Prefix", "2001:db8:100::/44")
    browser.see("overlap")
    browser.fill("Prefix", "2001:db8:200::/44")
    browser.change("Add the prefix pool", result="No subnet delegates from it")
    browser.press("Classes, labels and more")
    call(browser, "PUT", "v1/pools6/shops", call(browser, "GET", "v1/pools6/shops") | {"labels": ["north"]})
    browser.fill("Link subnet", "0")
    browser.fill("Delegated length", "60")
    browser.press("Add mine to it")
    browser.change("Apply", result="/60 prefixes of")
    pool = call(browser, "GET", "v1/pools6/shops")
    assert (pool["length"], pool["link_subnet"], pool["labels"]) == (60, 0, ["north"])
    browser.change("Remove…", "Remove", result="shops is removed")
    browser.until("one pool", lambda: column(browser, "Prefix pools") == ["homes"])
    browser.press("homes")
    browser.fill("Delegated length", "60")
    browser.see("2 clients may lose")
    browser.check("prefix-pool")
    with signed_in(browser, provider, "planner", "--role", "network", "--label", "north"):
        browser.open("prefix-pool?name=homes")
        browser.see("a token with a label cannot change it")


def reserve_a_prefix(browser: Browser, provider: Provider) -> None:
    prefix = provider.router.prefix
    search(browser, prefix, prefix)
    browser.press("Make it a host")
    browser.fill("Name", "anna")
    choose(browser, "Add a DHCPv6 option", "aftr-name (64)")
    browser.fill("aftr-name (64)", "aftr.example.net")
    browser.check("host6")
    browser.change("Save", result="anna is saved")
    assert call(browser, "GET", "v1/hosts/anna")["ipv6"] == {"prefix": [prefix], "options": {"aftr-name": "aftr.example.net"}}
    browser.see(prefix)
    file = provider.folder / "hosts.csv"
    file.write_text(export(browser, "Hosts"))
    assert prefix in file.read_text()
    browser.open("import")
    browser.find("File", ("input",)).send_keys(str(file))
    browser.change("Import 1 host", result="0 of them are new or changed")


def replace_a_router(browser: Browser, provider: Provider) -> None:
    for number, macs in enumerate((("", ""), ("00:16:3e:00:01:01", "00:16:3e:00:01:02"))):
        old, new = (Client6(provider.port, LINK, "0004" + f"{number}{at}" * 16, f"line-{number}", mac) for at, mac in enumerate(macs))
        old.lease()
        for lease in (old.prefix, old.address):
            search(browser, lease, lease)
            browser.change("Reserve…", "Reserve", result="Reserved for")
        browser.press("Replace the device")
        browser.fill(f"{'MAC' if macs[1] else 'DUID'} of the new device", macs[1] or new.duid)
        browser.tick("off the network")
        browser.change("Replace", result="is the new device now")
        browser.until("the end of the waits", lambda number=number: all(
            lease["state"] == "free" for lease in call(browser, "GET", f"v1/leases6?remote_id=line-{number}")["items"]))
        new.lease()
        assert (new.address, new.prefix) == (old.address, old.prefix)
    for screen, hosts in (("subnet6?prefix=2001:db8:1::/64", 2), ("prefix-pool?name=homes", 3)):
        browser.open(screen)
        browser.until(f"{hosts} hosts", lambda hosts=hosts: len(column(browser, "Hosts")) == hosts)


def reserve_an_occupied_prefix_and_block_a_client(browser: Browser, provider: Provider) -> None:
    client = Client6(provider.port, LINK, "0004" + "66" * 16, "modem-6")
    client.lease()
    search(browser, "2001:db8:1::77", "2001:db8:1::77")
    browser.press("Reserve for a device")
    for name, text in (("Name", "ben"), ("MAC", "00:16:3e:00:02:01"), ("Delegated prefix", client.prefix)):
        browser.fill(name, text)
    browser.change("Save", result="ben has to wait")
    search(browser, "2001:db8:1::77", "2001:db8:1::77")
    browser.find("ben")
    search(browser, client.address, client.address)
    browser.press("Block")
    browser.fill("Name", "unpaid")
    browser.change("Save", result="unpaid is saved")
    [host] = call(browser, "GET", f"v1/hosts?duid={client.duid}")["items"]
    assert host["blocked"]


def short_and_long_lists_of_leases(browser: Browser, provider: Provider) -> None:
    browser.open("leases6")
    browser.fill("Filter: IPv6 leases", "dem-7")
    browser.until("one router", lambda: set(column(browser, "IPv6 leases")) == {provider.router.address, provider.router.prefix})
    leases = [{"prefix": f"2001:db8:2::{at}", "duid": f"0004{at:032}", "iaid": 1, "expires": int(time.time()) + 3600} for at in range(1, 2101)]
    for start in range(0, len(leases), 700):
        call(browser, "POST", "v1/leases6", leases[start : start + 700])
    browser.open("subnet6?prefix=2001:db8:2::/64")
    browser.see("Too many to sort")
    assert len(export(browser, "IPv6 leases").splitlines()) == 1 + len(leases)
    browser.fill("Filter: IPv6 leases", leases[-1]["duid"])
    browser.until("the last lease", lambda: column(browser, "IPv6 leases") == [leases[-1]["prefix"]])


def only_its_own_help_desk_ends_a_lease(browser: Browser, provider: Provider) -> None:
    prefix = provider.without_mac.prefix
    with signed_in(browser, provider, "south", "--role", "operate", "--label", "south"):
        search(browser, prefix, prefix)
        assert deeds(browser) == []
    with signed_in(browser, provider, "north", "--role", "operate", "--label", "north"):
        search(browser, prefix, prefix)
        browser.change("Release…", "Release", result="Kept back until")
        browser.change("Free it now…", "It is gone", result=f"{prefix} is free.")


STEPS = (
    one_search_shows_both_families, commands_show_the_same, a_client_on_an_unknown_link, subnets_and_pools,
    forms_offer_all_options, add_change_and_remove_a_prefix_pool, reserve_a_prefix, replace_a_router,
    reserve_an_occupied_prefix_and_block_a_client, only_its_own_help_desk_ends_a_lease, short_and_long_lists_of_leases,
)


def main(program: str, folder: str | None = None) -> None:
    if folder:
        Path(folder).mkdir(parents=True, exist_ok=True)
    provider = Provider(program)
    with large_site.site(program, provider.write) as (browser, _):
        browser.folder = folder
        for step in STEPS:
            print(step.__name__.replace("_", " "), flush=True)
            step(browser, provider)
            browser.check_log(["412", "422", "503"])


if __name__ == "__main__":
    main(*sys.argv[1:])
