"""The frame around the screens: sign-in, navigation, preferences, live updates and outages."""

import pytest
from harness import Keys, until

NAVIGATION = [
    "Dashboard",
    "Leases",
    "Subnets",
    "Reservations",
    "Lease history",
    "Cluster",
    "Relay agents",
    "Events",
    "Configuration",
    "Access",
]
REDIRECTS = {
    "": "dashboard",
    "now": "dashboard",
    "first": "edit-subnet",
    "find?q=nobody": "search?q=nobody",
    "lease6?ip=2001:db8:100::": "lease?ip=2001:db8:100::",
    "leases6": "leases?kind=ipv6",
    "pools": "subnets",
    "subnets6": "subnets?kind=subnet6",
    "subnet6?prefix=2001:db8:1::/64": "subnet?prefix=2001:db8:1::/64",
    "prefix-pool?name=homes": "subnet?pool=homes",
    "prefix-pool": "edit-subnet?kind=prefix_pool",
    "add-subnet": "edit-subnet",
    "hosts": "reservations",
    "host": "reservation",
    "device?host=bookmarked": "reservation?name=bookmarked",
    "network": "configuration?tab=editor",
    "history": "configuration?tab=revisions",
}


@pytest.fixture
def dashboard(browser, own_site):
    browser.sign_in(own_site)
    browser.open("dashboard")
    return browser


def open_account_menu(browser):
    browser.press(browser.text("button.account"))


@pytest.mark.gate
def test_sign_in_with_a_token(browser, site):
    browser.allow(401)
    browser.visit(f"{site.url}/#subnets")
    assert browser.focused == "Token"
    browser.fill("Token", "wrong", enter=True)
    browser.see("Sign-in failed.")
    browser.check("sign-in")
    browser.fill("Token", site.admin_token, enter=True)
    browser.heading("Subnets")
    [cookie] = browser.driver.get_cookies()
    assert (cookie["httpOnly"], cookie["sameSite"]) == (True, "Strict")
    assert site.admin_token not in cookie["value"] + browser.script(
        "return JSON.stringify([localStorage, sessionStorage])"
    )


@pytest.mark.gate
def test_sign_in_link_works_once(browser, site):
    link = site.cli("console")
    browser.visit(link)
    browser.heading("Dashboard")
    assert browser.location == "dashboard"
    browser.reset()
    browser.allow(401)
    browser.visit(link)
    browser.see("This link has expired or was already used.")


def test_expired_token_is_explained(browser, site):
    token = site.cli("token", "new", "short-lived", "--role", "read", "--expires", "1s")
    until(
        lambda: ("short-lived", "expired") in [(row["name"], row["state"]) for row in site.get("/v1/tokens")["items"]]
    )
    browser.allow(401)
    browser.visit(site.url)
    browser.fill("Token", token, enter=True)
    browser.see("short-lived has expired")


@pytest.mark.gate
def test_sign_out(dashboard):
    dashboard.allow(401)
    dashboard.search("private-search")
    dashboard.see("No results")
    dashboard.press("Configuration")
    dashboard.fill("network.toml", "# private draft")
    dashboard.see("Draft")
    open_account_menu(dashboard)
    dashboard.press("Sign out")
    dashboard.heading("Sign in")
    assert dashboard.driver.get_cookies() == []
    assert "Library" not in dashboard.driver.page_source
    assert "private" not in dashboard.script("return JSON.stringify([localStorage, sessionStorage])")


@pytest.mark.gate
def test_deleting_a_token_ends_its_session(browser, site):
    browser.allow(401)
    browser.visit(site.url)
    browser.fill("Token", site.token("read", name="departed"), enter=True)
    browser.heading("Dashboard")
    site.delete("/v1/tokens/departed")
    browser.heading("Sign in")


def test_theme_follows_the_system_until_the_user_chooses(dashboard):
    def text_color():
        return dashboard.script("return getComputedStyle(document.body).color")

    light = text_color()
    dashboard.set_system_theme("dark")
    assert text_color() != light
    open_account_menu(dashboard)
    dashboard.check("account-menu")
    dashboard.set_system_theme("dark")
    dashboard.choose("Theme", "Light")
    until(lambda: text_color() == light, "the light theme")
    dashboard.reload()
    assert text_color() == light


def test_navigation_opens_each_screen(dashboard):
    for name in NAVIGATION:
        dashboard.press(name, within="System")
        dashboard.heading(name)
        assert dashboard.texts("#sidebar [aria-current]") == [name]
        assert dashboard.driver.title == f"{name} · Leasehold"
    dashboard.driver.back()
    dashboard.heading(NAVIGATION[-2])


def test_phone_menu(dashboard):
    dashboard.resize(390)
    assert dashboard.controls("#sidebar nav") == []
    dashboard.press("Menu")
    assert dashboard.controls("#sidebar nav") == NAVIGATION
    dashboard.check("phone-menu")
    dashboard.press("Subnets")
    dashboard.heading("Subnets")
    assert dashboard.controls("#sidebar nav") == []


def test_tab_order(dashboard):
    account = dashboard.text("button.account")
    for name in ["Skip to content", "Leasehold", *NAVIGATION, "Documentation", "Search", account, "15 min"]:
        dashboard.keys(Keys.TAB)
        assert dashboard.focused == name


def test_skip_link(dashboard):
    dashboard.keys(Keys.TAB, Keys.ENTER, Keys.TAB)
    assert dashboard.focused == "15 min"


def test_closing_a_dialog_returns_the_focus(dashboard):
    dashboard.press("Documentation")
    dashboard.see("OpenAPI description")
    dashboard.keys(Keys.ESCAPE)
    dashboard.gone("OpenAPI description")
    assert dashboard.focused == "Documentation"


def test_search_shortcut(dashboard, own_site):
    dashboard.keys(Keys.CONTROL, "k")
    assert dashboard.focused == "Search"
    dashboard.keys("printer-4", Keys.ENTER)
    dashboard.see(own_site.samples.printer.mac)


def test_urls_of_earlier_releases_redirect(dashboard, own_site):
    own_site.post("/v1/hosts", [{"name": "bookmarked", "mac": own_site.client().mac}])
    for old, new in REDIRECTS.items():
        dashboard.open(old)
        assert dashboard.location == new
        assert dashboard.texts("#view [role=alert]") == [], old


def test_unknown_url(dashboard):
    dashboard.open("no-such-screen")
    dashboard.heading("Page not found")
    dashboard.press("Open dashboard")
    dashboard.heading("Dashboard")


def cause_live_update(browser, member):
    before = browser.fact("Active leases")
    member.client().lease()
    until(lambda: browser.fact("Active leases") != before, "the new lease to be counted")


def test_live_update_keeps_typed_text_and_focus(dashboard, own_site):
    dashboard.fill("Search", "unfinished")
    dashboard.press("15 min")
    cause_live_update(dashboard, own_site)
    assert (dashboard.value("Search"), dashboard.focused) == ("unfinished", "15 min")


def test_live_update_keeps_the_selection(dashboard, own_site):
    dashboard.script("getSelection().selectAllChildren(arguments[0])", dashboard.find("Library"))
    cause_live_update(dashboard, own_site)
    assert dashboard.script("return String(getSelection())") == "Library"


@pytest.mark.parametrize("failure", ["kill", "pause"])
def test_loss_of_the_member_that_serves_the_page(browser, cluster, failure):
    browser.allow("net::", 503)
    browser.sign_in(cluster.a)
    browser.open("dashboard?range=1h")
    browser.received("/v1/cluster/consoles")
    getattr(cluster.a, failure)()
    browser.see("Not live since", "dhcp-a is not responding")
    assert browser.fact("Service") == browser.fact("Redundancy") == "Unknown"
    assert "Yes" not in browser.column("Cluster members", "Safe to stop")
    browser.check(f"not-live-{failure}")

    with browser.new_tab("Open the console of dhcp-b"):
        browser.see("1 of 2 servers active")
        assert browser.driver.current_url == f"{cluster.b.url}/#dashboard?range=1h"

    cluster.restore()
    browser.gone("Not live")
    browser.see("2 of 2 servers active")


def test_isolated_member_says_that_it_shows_its_own_view(browser, cluster):
    browser.sign_in(cluster.a)
    browser.open("dashboard")
    cluster.b.pause()
    cluster.witness.pause()
    browser.see("dhcp-a has no quorum.", "This page shows its own view")
    assert "Healthy" not in (browser.fact("Service"), browser.fact("Redundancy"))
    browser.check("isolated")
    browser.open("leases")
    browser.see("dhcp-a has no quorum.", "printer-4")
    cluster.restore()
    browser.gone("has no quorum")
