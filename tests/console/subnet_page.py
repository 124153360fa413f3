"""Measures the page of a full /16 in a large site, and prints a table. It is the part `console` of the benchmark.

Usage: subnet_page.py PROGRAM SUBNETS LEASES
"""

import statistics
import sys
import time

import large_site

LOADS = 11
PAGE = "subnet?prefix=172.16.0.0/16"
# The first ten addresses and the last five are outside the pool.
POOL = range(10, 65_531)

# Notes the time of the first frame with the map, the leases and the form.
WATCH = """
new MutationObserver((changes, observer) => {
  if (!['.map a', 'table[aria-label="Leases"] td', '#field-pools'].every(part => document.querySelector(part))) return;
  requestAnimationFrame(() => setTimeout(() => { window.seen = performance.now(); }));
  observer.disconnect();
}).observe(document, { childList: true, subtree: true });
"""


def write_files(folder, subnets, leases):
    """The /16 is full. The other subnets share the remaining leases."""
    large_site.write_files(folder, subnets - 1, min(-(-max(leases - len(POOL), 0) // max(subnets - 1, 1)), 241))
    with open(folder / "network.toml", "a") as file:
        file.write('[[subnet]]\nprefix = "172.16.0.0/16"\npools = ["172.16.0.10-172.16.255.250"]\n')
    now = int(time.time())
    with open(folder / "leases.csv", "a") as file:
        for host in POOL:
            mac = host.to_bytes(4, "big").hex(":")
            file.write(f"172.16.{host >> 8}.{host & 255},02:01:{mac},wifi-{host},{now + 43200},{now}\n")


def measure(browser, subnets, leases):
    browser.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH})
    url = browser.driver.current_url.split("#")[0]
    times = []
    for _ in range(LOADS):
        browser.driver.get("about:blank")
        browser.driver.get(f"{url}#{PAGE}")
        times.append(browser.until("the page", lambda: browser.driver.execute_script("return window.seen")))
    browser.see(f"Leased {len(POOL):,}")
    print("| page of a full /16 in Chromium | subnets | leases | first load, ms | median of the next ten, ms |")
    print("| --- | ---: | ---: | ---: | ---: |")
    figures = f"{subnets:,} | {leases:,} | {times[0]:.0f} | {statistics.median(times[1:]):.0f}"
    print(f"| map, leases and form | {figures} |\n")


def main(program, subnets, leases):
    with large_site.site(program, lambda folder: write_files(folder, subnets, leases)) as (browser, imported):
        measure(browser, subnets, imported)


main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
