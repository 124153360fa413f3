"""Uses the console as an operator does. run.sh says how to start it."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

import subnets
from browser import Browser
from ordinary_day import ORDINARY_DAY


class Cluster:
    """A pair and a witness of `leasehold demo`."""

    def __init__(self, program):
        # If root starts the demo beside `leasehold-relay`, its clients are on a link instead of behind modems.
        self.folder = tempfile.TemporaryDirectory()
        program = shutil.copy2(program, self.folder.name)
        # Its data is in memory: a disk that stalls for a second would cost the cluster its quorum.
        in_memory = {**os.environ, "TMPDIR": "/dev/shm"}
        self.demo = subprocess.Popen([program, "demo", "--clients", "50"], stdout=subprocess.PIPE, text=True, env=in_memory)
        said = ""
        for line in self.demo.stdout:
            said += line
            if line.startswith("up "):
                break
        assert "up " in said, f"the demo did not start:\n{said}"
        self.program = program
        self.url = re.search(r"console +(\S+) of dhcp-a", said)[1]
        self.data = Path(re.search(r"leasehold console --data (\S+)", said)[1])

    def stop(self):
        self.demo.send_signal(signal.SIGINT)
        self.demo.wait()
        self.folder.cleanup()


class RunningCluster:
    """A cluster that somebody else has started."""

    program = None
    url = os.environ.get("CONSOLE_URL")
    data = Path(os.environ.get("CONSOLE_DATA", "/var/lib/leasehold"))

    def stop(self):
        pass


def process_of(data):
    """Returns the process id of the member that has this data directory."""
    wanted = str(data.parent / "member.toml")
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            words = (folder / "cmdline").read_text().split("\0")
        except OSError:
            continue
        if "serve" in words and wanted in words:
            return int(folder.name)
    raise AssertionError(f"no process uses {wanted}")


def sign_in(browser, cluster):
    browser.driver.get(cluster.url)
    browser.see("which serves clients.")
    browser.fill("Token", "wrong")
    browser.press("Sign in")
    browser.see("This token is unknown.")
    browser.check("sign-in")
    browser.check_log(["401"])
    secret = (cluster.data / "authorization").read_text().split()[-1]
    browser.fill("Token", secret + Keys.ENTER)
    browser.heading("All clients are served")
    cookies = browser.driver.get_cookies()
    assert cookies and all(cookie["httpOnly"] and cookie["sameSite"] == "Strict" for cookie in cookies), cookies
    assert secret not in browser.driver.execute_script("return document.cookie + JSON.stringify({...localStorage, ...sessionStorage})")


def sign_in_by_link(browser, cluster):
    """`leasehold console` prints a link that is good once."""
    if not cluster.program:
        return
    link = subprocess.run([cluster.program, "console", "--data", cluster.data], capture_output=True, text=True, check=True).stdout.strip()
    browser.driver.delete_all_cookies()
    browser.driver.get("about:blank")
    browser.driver.get(link)
    browser.heading("All clients are served")
    assert "secret" not in browser.driver.current_url
    browser.driver.delete_all_cookies()
    browser.driver.get("about:blank")
    browser.driver.get(link)
    browser.see("This link was used already")
    browser.check_log(["401"])
    browser.fill("Token", (cluster.data / "authorization").read_text().split()[-1] + Keys.ENTER)
    browser.heading("All clients are served")


def look_at_now(browser):
    browser.see("Nothing needs you.")
    browser.see("Clients served a second")
    browser.see("Demo")
    browser.check("now")
    browser.driver.execute_script(ORDINARY_DAY)
    browser.see("Harbour")
    browser.check("now-day")
    browser.driver.refresh()


def find_a_client(browser):
    body = browser.driver.find_element(By.TAG_NAME, "body")
    body.send_keys(Keys.CONTROL, "k")
    browser.fill("Find a client", "0200.0000.0007" + Keys.ENTER)
    browser.see("In use by 02:00:00:00:00:07")
    browser.see("modem-7")
    browser.check("find")
    browser.press("Make it a host")
    browser.heading("Add a host")
    browser.fill("Name", "kiosk")
    assert browser.find("Address", ("input",)).get_attribute("value").startswith("10.77.")
    browser.fill("Address", "")
    browser.fill("Boot file", "kiosk.img")
    browser.check("host")
    browser.change("Save", result="kiosk is saved")
    browser.see("kiosk.img")
    browser.check("hosts")
    browser.open("find?q=kiosk")
    browser.heading("1 host for “kiosk”")
    browser.press("kiosk")
    browser.heading("kiosk")
    browser.see("added")
    browser.change("Remove…", "Remove", result="No hosts yet.")
    browser.open("find?q=02:00:00:00:00:07")
    browser.change("Release…", "Release", result="is released")
    browser.see("In use by nobody.")
    browser.open("find?q=nobody-has-this")
    browser.heading("Nothing is known of")
    browser.press("Find")
    browser.press("Clients that get no address")
    browser.heading("Every client that asked got an address")


def change_several_hosts(browser):
    """An operator imports a list of modems, and changes some of them together."""
    modems = "name,remote-id,boot.file,blocked,note\n" + "".join(
        f"cm-{number:02},modem-{number:02},basic.cm,{'true' if number == 1 else ''},{'north' if number > 50 else 'south'}\n" for number in range(1, 61))
    with tempfile.NamedTemporaryFile("w", suffix=".csv") as file:
        file.write("name;mac\na;1\nb;2\n")
        file.flush()
        browser.open("import")
        browser.find("File", ("input",)).send_keys(file.name)
        browser.see("line 3: mac:")
        browser.check("import-wrong")
        browser.check_log(["400"])
    with tempfile.NamedTemporaryFile("w", suffix=".txt", encoding="utf-16") as file:
        file.write(modems.replace(",", "\t").replace("true", "TRUE"))
        file.flush()
        browser.open("import")
        browser.find("File", ("input",)).send_keys(file.name)
        browser.change("Import 60 hosts", result="60 hosts imported")
    browser.open("hosts")
    browser.see("60 clients that you know")
    box = lambda name: browser.find(f"Choose {name}", ("input",))

    # With the mouse, then with the keyboard alone.
    box("cm-02").click()
    ActionChains(browser.driver).key_down(Keys.SHIFT).click(box("cm-04")).key_up(Keys.SHIFT).perform()
    browser.see("3 hosts chosen")
    assert box("cm-03").is_selected() and not box("cm-05").is_selected()
    box("cm-07").send_keys(Keys.SPACE)
    box("cm-09").send_keys(Keys.SHIFT, Keys.SPACE)
    browser.see("6 hosts chosen")
    browser.check("hosts-chosen")
    browser.press("Change…")
    field = browser.fill("New value", "gold.cm")
    browser.see("cm-02, cm-03, cm-04, cm-07, cm-08 and cm-09")
    browser.check("hosts-change")
    field.send_keys(Keys.ENTER)
    browser.see("6 hosts are changed, at all servers.")
    browser.until("only the 6 are changed", lambda: browser.driver.find_element(By.TAG_NAME, "table").text.count("gold.cm") == 6)
    browser.press("Take it back")
    browser.see("6 hosts are as before.")
    browser.until("none is changed", lambda: "gold.cm" not in browser.driver.find_element(By.TAG_NAME, "table").text)

    # All that match, also on the pages that are not shown.
    browser.press("Choose all")
    browser.see("60 hosts chosen")
    browser.press("Choose none")
    browser.fill("Filter: Hosts", "NORTH")
    browser.until("10 hosts", lambda: len(browser.driver.find_elements(By.CSS_SELECTOR, "#view tbody tr")) == 10)
    box("all on this page").click()
    browser.see("10 hosts chosen")
    browser.press("Remove…")
    browser.see("cm-51, cm-52, cm-53, cm-54, cm-55 and 5 more are ordinary clients then.")
    browser.press("Remove them")
    browser.see("10 hosts are removed.")
    browser.see("50 clients that you know")
    browser.press("Bring back")
    browser.see("10 hosts are as before.")
    browser.see("60 clients that you know")

    # Somebody else changes one of the chosen hosts meanwhile: none is changed.
    box("cm-51").click()
    box("cm-52").click()
    other = """const done = arguments[0], path = "v1/hosts/cm-52";
      fetch(path).then(response => response.json()).then(host => fetch(path, { method: "PUT", headers: { "content-type": "application/json" }, body: JSON.stringify({ ...host, note: "north, Tomas" }) }))
        .then(response => done(response.status))"""
    assert browser.driver.execute_async_script(other) == 200
    browser.press("Remove…")
    browser.press("Remove them")
    browser.see("host cm-52: another administrator has changed")
    browser.see("60 clients that you know")
    browser.open("hosts?kind=blocked")
    browser.until("1 host", lambda: len(browser.driver.find_elements(By.CSS_SELECTOR, "#view tbody tr")) == 1)
    browser.press("Choose none")
    box("all on this page").click()
    browser.press("Remove…")
    browser.see("1 of them is blocked, and can get an address again.")
    browser.press("Remove them")
    browser.see("1 host is removed.")

    # One host comes back from its history.
    browser.open("host?name=cm-01")
    browser.see("This host was removed.")
    browser.press("Back to this")
    browser.press("Go back")
    browser.find("Save")
    browser.open("hosts")
    browser.press("Choose all")
    browser.press("Remove…")
    browser.press("Remove them")
    browser.see("No hosts yet.")


def change_the_network(browser):
    browser.press("Network")
    editor = browser.find("network.toml", ("textarea",))
    text = editor.get_attribute("value")
    editor.clear()
    editor.send_keys(text.replace("routers", "router"))
    browser.see("Line 12")
    browser.check("network-wrong")
    # All clients of the demo are in the part that is cut off.
    editor = browser.find("network.toml", ("textarea",))
    editor.clear()
    editor.send_keys(text.replace("10.77.0.10-10.77.255.250", "10.77.250.10-10.77.255.250"))
    browser.see("lose their addresses")
    browser.fill("What is it for?", "Fewer addresses")
    browser.tick("That is meant.")
    browser.check("network")
    browser.picture("network")
    before = subnets.call(browser, "GET", "v1/config")["revision"]
    browser.change("Apply", result="is active at all members since")
    browser.press("History")
    browser.see("Fewer addresses")
    browser.see(f"What revision {before + 1} changed")
    browser.check("history")
    browser.press("1")
    browser.change("Go back to 1…", "Go back to 1", result="it has the text of 1")


def two_people_change_the_network(browser, cluster):
    """Somebody else applies a change while the reader types."""
    browser.open("network")
    editor = browser.find("network.toml", ("textarea",))
    text = editor.get_attribute("value")
    editor.clear()
    editor.send_keys(text.replace('default = "1h"', 'default = "2h"'))
    browser.see("No client loses its address.")
    other = """const done = arguments[1];
      fetch("v1/config?message=Another%20DNS%20server", { method: "PUT", headers: { "if-match": "*", "content-type": "text/toml" }, body: arguments[0] })
        .then(response => done(response.status))"""
    changed = text.replace("10.77.0.2", "10.77.0.3")
    assert browser.driver.execute_async_script(other, changed) == 200
    browser.change("Apply", result="changed it first")
    browser.check("network-both")
    browser.press("Add mine to it")
    browser.see("Your changes are now based on revision")
    browser.fill("What is it for?", "Longer leases")
    browser.change("Apply", result="is active at all members since")
    value = browser.find("network.toml", ("textarea",)).get_attribute("value")
    assert 'default = "2h"' in value and "10.77.0.3" in value, value


def press_at_member(browser, member, name):
    """Presses a button that several members have."""
    def button():
        parts = [one for one in browser.driver.find_elements(By.TAG_NAME, "article") if one.text.startswith(member)]
        return [one for part in parts for one in part.find_elements(By.TAG_NAME, "button") if one.text == name]
    browser.until(f"{name} of {member}", button)[0].click()


def take_a_server_out_and_back(browser):
    browser.press("Cluster")
    browser.heading("Two servers and a witness, all in contact")
    browser.see("Longer leases")
    browser.check("cluster")
    press_at_member(browser, "dhcp-b", "Take out of service…")
    browser.press("Take it out of service")
    browser.see("It can be stopped now.")
    browser.change("Bring it back", result="It is back.")
    browser.until("no drain", lambda: "It can be stopped now." not in browser.driver.find_element(By.TAG_NAME, "body").text)


def lose_the_leader(browser, cluster):
    """dhcp-b leads, and its process stands still for a time."""
    leads = lambda: next((one for one in browser.driver.find_elements(By.TAG_NAME, "article") if "dhcp-b" in one.text and ", leads" in one.text), None)
    if not leads():
        press_at_member(browser, "dhcp-b", "Let it lead…")
        browser.press("Let it lead")
        browser.until("dhcp-b leads", leads)
    leader = process_of(cluster.data.parent.parent / "dhcp-b" / "data")
    os.kill(leader, signal.SIGSTOP)
    try:
        browser.press("Now")
        browser.heading("All clients are served, but dhcp-a is the only active server")
        browser.see("dhcp-b has been unreachable")
        browser.check("now-lost")
        browser.press("It will not come back: replace it")
        browser.heading("Replace dhcp-b")
        browser.change("Make a token", result="leasehold setup eth1 --join")
        browser.check("replace")
        # The others wait for three seconds before they commit the loss.
        browser.press("Cluster")
        browser.see("dhcp-b was lost.")
    finally:
        os.kill(leader, signal.SIGCONT)
    browser.heading("all in contact")
    browser.see("dhcp-b was out of contact for")
    browser.until("no problem is left", lambda: not browser.driver.find_element(By.ID, "count").is_displayed())
    browser.picture("cluster")


def stop_the_member(browser, cluster):
    """The member that the page comes from does not answer."""
    browser.press("Now")
    browser.heading("All clients are served")
    member = process_of(cluster.data)
    os.kill(member, signal.SIGSTOP)
    try:
        browser.see("Not live since")
        browser.heading("All clients were served at")
        browser.check("now-stale")
        if cluster.program:
            use_another_console(browser)
    finally:
        os.kill(member, signal.SIGCONT)
    browser.until("the page is live", lambda: "Not live since" not in browser.driver.find_element(By.TAG_NAME, "body").text)
    browser.heading("All clients are served")


def use_another_console(browser):
    """The page of the silent member leads to the console of the other server, where the session is valid too."""
    page = browser.driver.current_window_handle
    browser.press("the console of dhcp-b")
    browser.driver.switch_to.window(browser.until("another tab", lambda: [one for one in browser.driver.window_handles if one != page])[0])
    browser.look()
    browser.heading("All clients are served, but dhcp-b is the only active server")
    browser.see("dhcp-a has been unreachable")
    browser.driver.close()
    browser.driver.switch_to.window(page)


# What the parts of the console that compute something say of data that a healthy cluster does not have.
COMPUTED = """
const done = arguments[0];
(async () => {
  const { merge } = await import("/console/diff.js");
  return {
    merged: merge("a\\nb\\nc\\nd\\ne", "a\\nB\\nc\\nd\\ne", "a\\nb\\nc\\nd\\nnew\\ne"),
    clash: merge("a\\nb\\nc", "a\\nB\\nc", "a\\nX\\nc"),
  };
})().then(done, error => done(String(error)));
"""

EXPECTED = {
    "merged": "a\nB\nc\nd\nnew\ne",
    "clash": None,
}


def compute(browser):
    """States that are hard to stage."""
    found = browser.driver.execute_async_script(COMPUTED)
    for name, expected in EXPECTED.items():
        assert found[name] == expected, f"{name}: {found[name]}, not {expected}"


def use_the_keyboard(browser):
    """The first key leads past the navigation, and each control can be reached."""
    browser.driver.refresh()
    browser.heading("All clients are served")
    browser.driver.switch_to.active_element.send_keys(Keys.TAB)
    active = browser.driver.switch_to.active_element
    assert active.text == "Skip to the content", active.text
    active.send_keys(Keys.ENTER)
    assert browser.driver.switch_to.active_element.get_attribute("id") == "main"


def press_sign_out(browser):
    browser.driver.find_element(By.CSS_SELECTOR, ".who summary").click()
    browser.press("Sign out")
    browser.find("Token", ("input",))


def sign_out(browser):
    press_sign_out(browser)
    assert not browser.driver.get_cookies()


def main(program, folder=None):
    if folder:
        Path(folder).mkdir(parents=True, exist_ok=True)
    cluster = RunningCluster() if RunningCluster.url else Cluster(program)
    browser = None
    try:
        browser = Browser(folder)
        for step, arguments in (
            (sign_in, [cluster]), (sign_in_by_link, [cluster]), (look_at_now, []), (compute, []), (use_the_keyboard, []),
            (subnets.add_and_change_a_subnet, []), (subnets.look_through_lists, []), (subnets.remove_a_subnet, []), (find_a_client, []), (subnets.reserve_and_replace, []),
            (change_several_hosts, []), (change_the_network, []), (two_people_change_the_network, [cluster]), (take_a_server_out_and_back, []), (lose_the_leader, [cluster]),
            (stop_the_member, [cluster]), (sign_out, []),
        ):
            print(step.__name__.replace("_", " "), flush=True)
            step(browser, *arguments)
            # A configuration with problems and a change that came second are refused, and the browser says so.
            browser.check_log(["409", "412", "421", "422", "503", "net::"])
    finally:
        if browser:
            browser.driver.quit()
        cluster.stop()


main(*sys.argv[1:])
