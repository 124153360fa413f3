"""The dashboard: key figures, alerts, charts, members and pools."""

import re

import pytest
from harness import Keys, until
from harness.sites import populate

MEMBERS, POOLS = "Cluster members", "Pool utilization"


@pytest.fixture
def server(empty):
    """A single server that has only the sample leases."""
    empty.create_cluster()
    populate(empty)
    return empty


def open_dashboard(browser, member, role="admin"):
    browser.sign_in(member, role)
    browser.open("dashboard")


def wait_for_status(browser, service, redundancy):
    expected = (service, redundancy)
    until(lambda: (browser.fact("Service"), browser.fact("Redundancy")) == expected, f"the status {expected}")


@pytest.mark.gate
def test_new_member_leads_to_the_first_subnet(browser, empty):
    open_dashboard(browser, empty)
    assert browser.fact("Service") == "Not started"
    browser.press("Create cluster")
    browser.see("No subnets yet")
    assert empty.get("/v1/cluster")["cluster"]
    browser.check("dashboard-no-subnets")
    browser.press("Add subnet")
    browser.find("Prefix")


def test_lease_counts_follow_both_families(browser, server):
    open_dashboard(browser, server)
    wait_for_status(browser, "Healthy", "Single server")
    browser.see("6 IPv4 · 3 IPv6")
    server.samples.laptop.release()
    server.client6().lease()
    browser.see("5 IPv4 · 5 IPv6")
    assert browser.fact("Active leases") == "10"


def test_chart_on_a_witness_shows_the_traffic_of_the_servers(browser, cluster):
    clients = [cluster.a.samples.router4, cluster.a.samples.router6]
    open_dashboard(browser, cluster.witness)

    def newest_point_has_both_families():
        for client in clients:
            client.renew()
        browser.script("document.querySelector('.chart [tabindex]')?.focus()")
        browser.keys(Keys.RIGHT)
        rates = re.findall(r"DHCPv[46] ?([\d.]+) /(?:s|min)", browser.text(".tooltip"))
        return len(rates) == 2 and all(map(float, rates))

    until(newest_point_has_both_families, "rates for DHCPv4 and DHCPv6")
    browser.see("Since ")
    assert re.fullmatch(r"[\d.,]+ ms", browser.fact("ACK latency, p99"))
    browser.check("dashboard-chart-values")


def test_low_rates_are_shown_per_minute(browser, server):
    open_dashboard(browser, server)
    until(lambda: re.fullmatch(r"\d+ /min", browser.fact("Leases granted")), "a rate per minute")
    rates = browser.script("return arguments[0].map((await load('lib/format.js')).rate)", [0, 0.001, 0.019, 0.5, 84])
    assert rates == ["0 /min", "< 1 /min", "1 /min", "30 /min", "84 /s"]
    source = """const { activityCharts } = await load('screens/dashboard/charts.js');
        const points = [{ at: 60, seconds: 10, granted4: 0, granted6: arguments[0] }];
        const activity = { data: { charts: { points, step: 10, missing: [] } } };
        return activityCharts({}, activity, {})().querySelector('h2').textContent"""
    titles = [browser.script(source, granted) for granted in (9, 10)]
    assert titles == ["Leases granted per minute", "Leases granted per second"]


def test_time_range_is_requested_and_survives_a_reload(console):
    console.open("dashboard")
    for name, query in (("1 h", "?range=1h"), ("24 h", "?range=24h")):
        console.press(name)
        console.received(f"/v1/activity{query}")
    console.reload()
    assert console.texts("#view [aria-pressed=true]") == ["24 h"]


def test_long_range_starts_at_the_first_measurement_and_keeps_the_figures(console, site):
    until(lambda: site.get("/v1/activity", range="24h")["points"], "a measurement")
    console.open("dashboard?range=24h")
    console.received("/v1/activity?range=15m")
    activity = console.script("return (await load('screens/dashboard/activity.js')).loadActivity('24h')")
    assert activity["charts"]["points"][0]["at"] == activity["charts"]["since"]
    assert activity["figures"]["step"] == site.get("/v1/activity", range="15m")["step"]


def test_full_pool_impairs_the_service(browser, server):
    server.client("Kiosks").lease()
    assert server.client("Kiosks").discover() is None
    open_dashboard(browser, server, "read")
    wait_for_status(browser, "Impaired", "Single server")
    until(lambda: browser.rows(POOLS)[0]["Used"] == "100%", "the full pool to be first")
    browser.find("View subnet")
    assert "Alerts" in browser.text("#sidebar")

    assert browser.texts(".alerts details p") == []
    browser.press(browser.texts(".alerts summary")[0])
    assert "Enlarge the pool" in browser.text(".alerts details p")
    browser.check("dashboard-alert")

    open_dashboard(browser, server, "network")
    browser.press("Extend pool")
    assert browser.value("Pools") == "10.24.12.2-10.24.12.2"


def test_bars_change_colour_when_the_alert_appears(browser, server):
    server.post("/v1/subnets", {"prefix": "10.26.0.0/24", "pools": ["10.26.0.1-10.26.0.25"], "relays": ["127.24.0.26"]})
    browser.sign_in(server)
    for clients, used, tone, kinds in (
        (23, "92%", "info", []),
        (1, "96%", "warning", ["pool_filling"]),
        (1, "100%", "critical", ["pool_full"]),
    ):
        for _ in range(clients):
            server.client(relay="127.24.0.26").lease()

        def agree(used=used, tone=tone, kinds=kinds):
            browser.open("dashboard")
            alerts = [it["kind"] for it in server.get("/v1/problems")["items"] if it["kind"].startswith("pool_")]
            return used in browser.texts(f".meter.{tone}") and alerts == kinds

        until(agree, f"a bar at {used} with the tone {tone}, and the alerts {kinds}")


def show_alerts(browser, *problems):
    """Draws alerts that are hard to provoke on a real member, in place of the search screen, which is not polled."""
    defaults = {"kind": "wait", "severity": "warning", "title": "Title", "detail": "Detail.", "advice": "Advice."}
    source = """const { alertsCard } = await load('screens/dashboard/alerts.js');
        (await load('lib/dom.js')).render(document.getElementById('view'), alertsCard(arguments[0]))"""
    browser.script(source, [defaults | problem for problem in problems])


def test_first_line_of_an_alert_is_short_and_complete(console):
    console.open("search")
    first, second = "It serves 10.24.4.0/24.", "If another member also fails, clients may lose service."
    long_sentence = "Clients are affected" + ", and others too" * 8 + "."
    show_alerts(console, {"detail": f"{first} {second}"}, {"kind": "link", "detail": long_sentence})
    assert console.texts(".alerts summary") == [f"Title. {first}", "Title."]
    console.press(f"Title. {first}", "Title.")
    assert console.texts(".alerts p") == [second, "Advice.", long_sentence, "Advice."]
    show_alerts(console, {"title": long_sentence * 2})
    assert not console.query("overflowing", ".alerts summary, .alerts summary span")


def test_alerts_lead_to_the_relevant_screen(console):
    console.open("search")
    actions = {
        "no_route": "View relay agents",
        "offers_ignored": "View relay agents",
        "duid_changes": "View leases",
        "webhook": "View configuration",
        "dns": "View configuration",
        "admin_refusals": "View tokens",
        "member_replaced": "View events",
        "backup": "View cluster",
        "from_a_later_release": "View cluster",
    }
    show_alerts(console, *({"kind": kind} for kind in actions))
    assert console.texts(".alerts .button") == list(actions.values())


def test_similar_alerts_stay_open_across_updates(console):
    console.open("search")
    problems = [{"kind": "no_route", "title": title} for title in ("First", "Second")]
    show_alerts(console, *problems)
    console.press("First. Detail.", "Second. Detail.")
    show_alerts(console, *problems)
    assert console.texts(".alerts p") == ["Advice."] * 2


def test_service_is_unknown_while_a_server_does_not_report(console, site):
    console.open("search")
    problem = {"kind": "no_report", "severity": "warning", "member": site.id}
    status = {"cluster": site.get("/v1/cluster"), "verdict": {"all_served": False, "items": [problem]}}
    source = """const { keyFigures } = await load('screens/dashboard/figures.js');
        return keyFigures(arguments[0]).querySelector('.value').textContent"""
    assert console.script(source, status) == "Unknown"


def test_filter_finds_pools_beyond_the_first_ten(browser, server):
    subnet = '[[subnet]]\nname = "floor-{0}"\nprefix = "10.25.{0}.0/24"\npools = ["10.25.{0}.10-10.25.{0}.99"]\n'
    server.configure(server.configuration() + "".join(map(subnet.format, range(12))))
    open_dashboard(browser, server)
    names = browser.column(POOLS, "Name")
    assert len(names) == 10 and "homes" in " ".join(names) and "floor-11" not in names
    browser.fill("Filter pools", "floor-11")
    until(lambda: browser.column(POOLS, "Name") == ["floor-11"], "one pool")


def test_failover_degrades_redundancy_but_not_service(browser, cluster):
    open_dashboard(browser, cluster.a)
    wait_for_status(browser, "Healthy", "Healthy")
    until(lambda: browser.column(MEMBERS, "Safe to stop") == ["Yes"] * 3, "all members to be safe to stop")
    cluster.b.kill()
    wait_for_status(browser, "Healthy", "Degraded")
    browser.see("1 of 2 servers active", "2 of 3 members reachable", "No current data from dhcp-b")
    until(lambda: browser.column(MEMBERS, "Safe to stop")[::2] == ["No", "No"], "the survivors to be needed")
    assert "dhcp-b" in browser.text(".alerts")
    cluster.restore()
    wait_for_status(browser, "Healthy", "Healthy")


def test_charts_mark_a_failover_and_a_configuration_change(browser, own_cluster):
    server = own_cluster.a
    until(lambda: server.get("/v1/activity", range="15m")["points"], "a measurement")
    revision = server.configure(server.configuration() + "# Changed\n")["revision"]
    own_cluster.b.kill()
    open_dashboard(browser, server)

    def is_marked():
        return {"Failover", "Configuration change"} <= set(browser.texts(".legend.annotation"))

    until(is_marked, "the annotations")
    browser.script("document.querySelector('.chart [tabindex]').focus()")

    def is_read_out():
        points = len(server.get("/v1/activity", range="15m")["points"])
        readouts = ""
        for key in [Keys.RIGHT] * points + [Keys.LEFT] * points:
            browser.keys(key)
            readouts += browser.text(".tooltip")
        return "dhcp-b: Unreachable" in readouts and f"Revision {revision} applied" in readouts

    until(is_read_out, "the annotations in the readout")
    browser.check("dashboard-annotations")
    browser.open("subnet?pool=homes")
    until(lambda: browser.texts(".chart .annotation.critical"), "the failover in the usage chart")


def test_alert_returns_a_drained_server_to_service(browser, own_cluster):
    own_cluster.a.post("/v1/cluster/drain", {"member": own_cluster.b.id})
    open_dashboard(browser, own_cluster.a, "read")
    browser.find("View cluster")
    assert not browser.has("Undrain")
    open_dashboard(browser, own_cluster.a, "operate")
    browser.press("Undrain")
    browser.see("2 of 2 servers active")
    assert not any(member["drain"] for member in own_cluster.a.get("/v1/cluster")["members"])
