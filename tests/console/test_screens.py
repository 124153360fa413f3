"""Every screen, in an empty, a healthy and a failing cluster, and for every role."""

import os
import re

import pytest
from harness import until

# axe-core needs minutes for each state, so only the long part `screens` checks all three.
CHECKED_STATES = {"empty", "failing", "healthy"} if os.environ.get("LEASEHOLD_LONG") else {"failing"}
IPV4, PREFIX = "10.24.4.20", "2001:db8:900::"
SCREENS = {
    "dashboard": "dashboard",
    "search": "search?q=10.24.4.",
    "leases": "leases",
    "lease": f"lease?ip={IPV4}",
    "lease-prefix": f"lease?ip={PREFIX}",
    "unserved": "unserved",
    "subnets": "subnets",
    "subnet": "subnet?prefix=10.24.4.0/24",
    "subnet6": "subnet?prefix=2001:db8:1::/64",
    "prefix-pool": "subnet?pool=homes",
    "add-subnet": "edit-subnet",
    "edit-subnet": "edit-subnet?prefix=10.24.4.0/24",
    "reservations": "reservations",
    "reservation": "reservation?name=camera",
    "import": "import",
    "lease-history": f"lease-history?q={IPV4}",
    "cluster": "cluster",
    "held": "cluster?tab=held",
    "conflicts": "cluster?tab=conflicts",
    "replace": "replace?member=2",
    "relays": "relays",
    "events": "events",
    "audit": "events?tab=audit",
    "options": "configuration?tab=options",
    "classes": "configuration?tab=classes",
    "editor": "configuration?tab=editor",
    "revisions": "configuration?tab=revisions",
    "access": "access",
}


def add_reserved_leases(member):
    """Reservations make the addresses in SCREENS independent of which server replies."""
    camera = member.client(hostname="camera", circuit_id="port-9", remote_id="switch-4")
    member.post("/v1/hosts", [{"name": "camera", "mac": camera.mac, "address": IPV4}])
    until(lambda: camera.lease().address == IPV4, "the reserved address")
    assert member.client6(remote_id="modem-1").lease().prefix == f"{PREFIX}/48"


@pytest.fixture(scope="module")
def healthy(module_cluster):
    add_reserved_leases(module_cluster.a)
    return module_cluster.a


@pytest.fixture
def failing(own_cluster):
    """One server is down, a pool is full, and clients of both families get no address."""
    member = own_cluster.a
    add_reserved_leases(member)
    member.client("Kiosks").lease()
    own_cluster.b.kill()
    until(lambda: any(item["kind"] == "no_contact" for item in member.get("/v1/problems")["items"]), "the alert")
    assert not member.client("Kiosks").discover()
    assert not member.client6("Unknown").solicit()
    return member


def visit_all(browser, state=None):
    """Opens each screen, and reports all defects together. In CHECKED_STATES, it also runs `Browser.check`."""
    defects = []
    for name, url in SCREENS.items():
        try:
            browser.open(url)
            if state in CHECKED_STATES:
                browser.check(f"{state}-{name}")
            browser.check_errors()
            assert browser.text("h1") not in ("", "Page not found", "Page unavailable")
            assert not re.findall(r"Could not load.*|\b(?:undefined|null|NaN)\b|\[object ", browser.text("#view"))
        except AssertionError as error:
            defects.append(f"#{url}: {error}")
    if defects:
        pytest.fail("\n".join(defects), pytrace=False)


@pytest.mark.gate
def test_every_route_is_listed(console):
    console.open("dashboard")
    routes = console.script("return [...(await load('shell/routes.js')).ROUTES.keys()]")
    assert set(routes) == {url.partition("?")[0] for url in SCREENS.values()}


def test_member_without_a_cluster(browser, empty):
    browser.allow(404)
    browser.sign_in(empty)
    visit_all(browser)


def test_empty_cluster(browser, empty):
    empty.create_cluster()
    browser.allow(404)
    browser.sign_in(empty)
    visit_all(browser, "empty")


def test_failing_cluster(browser, failing):
    browser.sign_in(failing)
    visit_all(browser, "failing")


@pytest.mark.gate
def test_healthy_cluster(browser, healthy):
    browser.sign_in(healthy)
    visit_all(browser, "healthy")


@pytest.mark.parametrize(
    ("role", "label"), [("read", None), ("operate", None), ("network", None), ("network", "south")]
)
def test_role(browser, healthy, role, label):
    browser.sign_in(healthy, role, label)
    visit_all(browser)
