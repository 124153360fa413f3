"""Takes the pictures for the README and the manual from a run of `leasehold demo`."""

import argparse
import re
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

from harness import until
from harness.browser import running_browser
from harness.system import running_process, scratch_folder

HEIGHT_MAX, SCALE = 1200, 1.5
# These are part of the demo's configuration.
SUBNET, POOL, SMALLER_POOL = "10.20.0.0/24", "10.20.0.50-10.20.0.249", "10.20.0.50-10.20.0.199"


@contextmanager
def running_demo(program):
    """Yields the data directory of the first server."""
    with scratch_folder() as folder, running_process([program, "demo"], folder / "log") as demo:
        while "\nup " not in (output := (folder / "log").read_text()):
            assert demo.poll() is None, f"the demo exited:\n{output}"
            time.sleep(1)
        yield re.search(r"leasehold console --data (\S+)", output)[1]


def show_dashboard(browser):
    browser.open("dashboard")
    until(lambda: browser.fact("Service") == browser.fact("Redundancy") == "Healthy", "a healthy cluster")


def show_lease(browser):
    query = "v1/search/all-leases?text=fritzbox&kind=ipv4&active=true&limit=1"
    [lease] = browser.script("return (await fetch(arguments[0])).json()", query)["items"]
    browser.open(f"lease?ip={lease['address']}")


def show_change_preview(browser):
    browser.open("configuration?tab=editor")
    browser.fill("network.toml", browser.value("network.toml").replace(POOL, SMALLER_POOL))
    browser.see(SMALLER_POOL)
    # The draft is kept, and the editor scrolls to the subnet.
    browser.open(f"configuration?tab=editor&prefix={SUBNET}")
    browser.fill("Change description", "Make room for static addresses")
    until(lambda: browser.texts("#view [type=checkbox]"), "the warning about affected clients")


PICTURES = {
    "dashboard": show_dashboard,
    "lease": show_lease,
    "subnet": lambda browser: browser.open(f"subnet?prefix={SUBNET}"),
    "cluster": lambda browser: browser.open("cluster"),
    "relays": lambda browser: browser.open("relays"),
    "configuration": show_change_preview,
}


def take_pictures(link, folder):
    with running_browser() as browser:
        browser.visit(link)
        for name, show in PICTURES.items():
            show(browser)
            browser.script("document.activeElement.blur(); scrollTo(0, 0)")
            browser.check_errors()
            browser.screenshot(folder / f"{name}.png", HEIGHT_MAX, SCALE)
            print(f"Wrote {folder / name}.png")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the leasehold executable")
    parser.add_argument("folder", type=Path, help="where to write the pictures")
    parser.add_argument("--warm-up", type=int, required=True, metavar="SECONDS", help="the time for the charts to fill")
    arguments = parser.parse_args()
    with running_demo(arguments.program) as data:
        print(f"The demo is running. Waiting {arguments.warm_up} s for the charts to fill.", flush=True)
        time.sleep(arguments.warm_up)
        link = subprocess.check_output([arguments.program, "console", "--data", data], text=True)
        take_pictures(link.strip(), arguments.folder)


if __name__ == "__main__":
    main()
