"""Measures the first view of a member with 5,000 subnets and a million leases. run.sh says how to start it."""

import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

from browser import Browser

SUBNETS = 5000
LEASES_PER_SUBNET = 200
# The longest time from the call of the page until all of its first view is there, in milliseconds.
FIRST_VIEW_MAX = 200
# A busy machine delays some of them. The program is as fast as the fastest.
TRIES = 20
# No other program of this machine uses this address of the loopback interface.
HOST = "127.9.9.1"

# Notes the time at which the last part of the first view is in the page.
WATCH = """
new MutationObserver((changes, observer) => {
  if (!document.querySelector('table[aria-label="Free addresses"] td')) return;
  window.seen = performance.now();
  observer.disconnect();
}).observe(document, { childList: true, subtree: true });
"""


def write_files(folder, subnets=SUBNETS, leases_each=LEASES_PER_SUBNET):
    """Writes member.toml, network.toml, and the leases as `leasehold lease export` does."""
    (folder / "member.toml").write_text(f"""[member]
id = 1
name = "large"
data_dir = "{folder}/data"
[dhcp]
listen = ["{HOST}:6767"]
server_id = "{HOST}"
[peer]
listen = "{HOST}:6747"
[admin]
listen = "{HOST}:6780"
""")
    prefixes = [f"10.{number // 250}.{number % 250}" for number in range(subnets)]
    subnet = '[[subnet]]\nprefix = "{0}.0/24"\npools = ["{0}.10-{0}.250"]\n'
    (folder / "network.toml").write_text("".join(subnet.format(prefix) for prefix in prefixes))
    now = int(time.time())
    with open(folder / "leases.csv", "w") as file:
        file.write("ip,mac,hostname,expires,cltt\n")
        for number, prefix in enumerate(prefixes):
            for host in range(leases_each):
                mac = (number * 256 + host).to_bytes(4, "big").hex(":")
                file.write(f"{prefix}.{10 + host},02:00:{mac},host-{number}-{host},{now + 43200},{now}\n")


@contextmanager
def site(program, write, found=None):
    """Runs a member with the files that `write` makes. Yields a signed-in browser, and the number of leases.

    `found` gets the browser, and founds the cluster instead of `leasehold cluster init`."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write(folder)
        (folder / "data").mkdir(mode=0o700)
        with open(folder / "log", "w") as log:
            member = subprocess.Popen([program, "serve", "--config", folder / "member.toml"], stdout=log, stderr=log)
        browser = None
        try:
            load(program, folder, browser := Browser(), found)
            yield browser, (folder / "leases.csv").read_bytes().count(b"\n") - 1
        except Exception:
            print((folder / "log").read_text()[-3000:])
            raise
        finally:
            if browser:
                browser.driver.quit()
            member.terminate()
            member.wait()


def load(program, folder, browser, found):
    def run(*words):
        return subprocess.run([program, *words, "--data", folder / "data"], capture_output=True, text=True)

    def succeeds(*words):
        """Repeats a command until the member is ready for it."""
        def done():
            outcome = run(*words)
            return outcome if outcome.returncode == 0 else time.sleep(0.5)
        return browser.until(" ".join(map(str, words)), done).stdout

    if found:
        browser.driver.get(succeeds("console").strip())
        found(browser)
    else:
        succeeds("cluster", "init")
    succeeds("config", "apply", folder / "network.toml")
    succeeds("lease", "import", folder / "leases.csv")
    browser.driver.get("about:blank")
    browser.driver.get(succeeds("console").strip())
    browser.see("Free addresses")


def measure(browser):
    browser.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH})
    times = []
    while len(times) < TRIES and min(times, default=FIRST_VIEW_MAX) >= FIRST_VIEW_MAX:
        browser.driver.refresh()
        times.append(browser.until("the first view", lambda: browser.driver.execute_script("return window.seen")))
    print(f"first view after {min(times):.0f} ms")
    assert min(times) < FIRST_VIEW_MAX, times


if __name__ == "__main__":
    with site(sys.argv[1], write_files) as (browser, leases):
        print(f"{leases:,} leases in {SUBNETS:,} subnets", flush=True)
        measure(browser)
