"""The Cluster screen: member status, maintenance, replacement, holds and conflicts."""

import pytest
from harness import ApiError, until
from harness.sites import running_member


def member_row(browser, name):
    return next(row for row in browser.rows("Members") if row["Name"].startswith(name))


def wait_for_cell(browser, name, column, text):
    until(lambda: text in member_row(browser, name)[column], f"{column} of {name} is {text}")


def state_of(cluster, member):
    return next((it for it in cluster.a.get("/v1/cluster")["members"] if it["id"] == member.id), None)


def declare_partner_down(member):
    outlook = member.get("/v1/cluster/partner-down")
    return member.post("/v1/cluster/partner-down", {key: outlook[key] for key in ("epoch", "lossy", "entries_behind")})


def open_cluster(browser, member, **user):
    browser.sign_in(member, **user)
    browser.open("cluster")
    browser.rows("Members")


def test_healthy_cluster(browser, cluster):
    open_cluster(browser, cluster.a)
    browser.see("Any one member can be stopped", "3 of 3 voters reachable")
    for member in cluster.members:
        wait_for_cell(browser, member.name, "Safe to stop", "Yes")
        row = member_row(browser, member.name)
        assert (row["Status"], row["Version"]) == ("Active", state_of(cluster, member)["release"])
    assert set(browser.column("Certificates", "Status")) == {"Valid"}
    assert browser.fact("Last backup") == "None"
    cluster.a.post("/v1/cluster/backup/report", {"kind": "manual"})
    until(lambda: browser.fact("Last backup").endswith("ago"), "the backup is shown")
    browser.check("cluster")

    browser.press("dhcp-b")
    assert browser.fact("Member ID") == str(cluster.b.id)
    assert 0 < int(browser.fact("Free prefixes")) < 256
    assert browser.fact("Free IPv6 addresses") == "Unlimited"


def test_single_server_is_not_reported_as_a_fault(console):
    console.open("cluster")
    assert console.fact("Redundancy") == "Single server"


@pytest.mark.parametrize(
    ("role", "label", "can_drain"), [("read", None, False), ("operate", "north", False), ("operate", None, True)]
)
def test_actions_depend_on_the_role(browser, cluster, role, label, can_drain):
    open_cluster(browser, cluster.a, role=role, label=label)
    assert browser.has("Drain: dhcp-b") == can_drain
    assert not browser.has("Replace: dhcp-b")
    assert not browser.has("Add member")


@pytest.mark.parametrize(("kind", "verb"), [("cannot_serve", "will"), ("at_risk", "may"), ("unknown_state", "may")])
def test_drain_that_endangers_clients_needs_an_acknowledgement(browser, cluster, kind, verb):
    open_cluster(browser, cluster.a)
    source = """const { api } = await load('lib/api.js');
        const { get } = api;
        api.get = async (path, options) => {
            const result = await get(path, options);
            if (path.endsWith('/redundancy')) for (const check of result.members) check.obstacles = [arguments[0]];
            return result;
        };"""
    browser.script(source, {"kind": kind, "title": "Title", "advice": "Advice."})
    browser.press("Drain: dhcp-b")
    browser.see(f"I accept that some clients {verb} lose service")


def test_planned_stop_is_not_shown_as_a_failure(browser, cluster):
    open_cluster(browser, cluster.a)
    cluster.b.stop()
    wait_for_cell(browser, "dhcp-b", "Status", "Stopped Shut down at ")


def test_health_is_unknown_while_the_member_is_not_responding(browser, cluster):
    browser.allow("net::")
    browser.sign_in(cluster.a)
    browser.open("cluster")
    browser.see("Healthy")
    cluster.a.pause()
    browser.see("Not live since")
    browser.gone("Healthy")
    assert set(browser.column("Members", "Safe to stop")) == {"Unknown"}


@pytest.mark.gate
def test_drain_and_undrain(browser, cluster):
    open_cluster(browser, cluster.a)
    browser.press("Drain: dhcp-b")
    browser.see("There is no failover until you undrain dhcp-b.")
    browser.press("Drain")
    browser.see("dhcp-b is drained and can be stopped.")
    assert state_of(cluster, cluster.b)["drain"]["done"]
    wait_for_cell(browser, "dhcp-a", "Safe to stop", "No")
    assert not browser.has("Drain: dhcp-a")
    browser.press("Undrain: dhcp-b")
    wait_for_cell(browser, "dhcp-b", "Status", "Active")
    assert state_of(cluster, cluster.b)["drain"] is None
    assert browser.steps == 3


def test_make_leader(browser, cluster):
    follower = cluster.b if cluster.leader() is cluster.a else cluster.a
    open_cluster(browser, cluster.a)
    browser.press(f"Make leader: {follower.name}", "Make leader")
    wait_for_cell(browser, follower.name, "Role", "(leader)")
    assert cluster.leader() is follower


def test_held_addresses_of_both_families(browser, cluster):
    declined, revoked = cluster.a.client("Guests").lease(), cluster.a.client6().lease()
    address = declined.address
    declined.decline()
    cluster.a.cli("lease", "release", revoked.prefix, "--yes")
    until(lambda: cluster.a.get("/v1/waits")["items"], "the address is quarantined")
    open_cluster(browser, cluster.a)
    browser.press("Held addresses")
    assert browser.column("Held IPv4 addresses", "Addresses") == [f"{address} VPN guests"]
    assert browser.column("Held IPv6 addresses", "Addresses") == [revoked.prefix]
    browser.check("cluster-held")
    browser.press("Conflicts (0)")
    browser.see("No conflicts")


def test_replace_a_failed_server(browser, own_cluster):
    own_cluster.b.kill()
    open_cluster(browser, own_cluster.a)
    wait_for_cell(browser, "dhcp-b", "Status", "Unreachable")
    browser.see("dhcp-b is unreachable", "Server unreachable or removed")
    browser.check("cluster-failing")

    browser.press("Replace: dhcp-b", "Create token")
    browser.find("Copy")
    assert browser.location == f"replace?member={own_cluster.b.id}"
    browser.see(f"--join {state_of(own_cluster, own_cluster.a)['address']}", "Update the relay agents")
    browser.check("cluster-replace")
    browser.press("Remove")
    browser.tick("dhcp-b is powered off")
    browser.press("Remove")
    browser.see("Keep the old machine powered off.")
    assert state_of(own_cluster, own_cluster.b) is None


def test_add_a_member(browser, empty):
    empty.create_cluster()
    open_cluster(browser, empty)
    browser.press("Add member", "Create token")
    browser.find("Copy")
    token, command, _ = browser.texts("pre")
    with running_member(2, "dhcp-b") as newcomer:
        newcomer.post("/v1/cluster/join", {"peer": command.split()[-1], "token": token})
        browser.see("dhcp-b joined as a voter.")


def test_conflicts_after_a_split_brain(browser, own_cluster):
    a, b = own_cluster.a, own_cluster.b
    # By default, an isolated server answers only clients that have been retrying.
    b.configure('cluster.takeover = "0s"\n' + b.configuration())
    until(lambda: a.get("/v1/cluster/redundancy")["redundant"], "both servers have addresses")
    a.kill()
    own_cluster.witness.kill()
    until(lambda: b.get("/v1/cluster")["mode"] == "isolated", "dhcp-b serves alone")
    first, first6 = b.client(servers=[b]).lease(), b.client6(servers=[b]).lease()
    b.kill()

    a.start()
    until(lambda: declare_partner_down(a), "partner-down", ignoring=ApiError)
    until(lambda: a.get("/v1/cluster")["mode"] == "sole", "dhcp-a restarts", ignoring=(OSError, ApiError))
    a.cli("cluster", "resume", "--yes")
    second, second6 = a.client(servers=[a]), a.client6(servers=[a])
    a.cli("host", "add", "second", "--mac", second.mac, "--address", first.address)
    a.cli("host", "add", "second6", "--duid", second6.duid, "--prefix", first6.prefix)
    # A new reservation takes effect only after its address has left the pool.
    until(lambda: second.lease().address == first.address, "the reserved address")
    until(lambda: second6.lease().prefix == first6.prefix, "the reserved prefix")
    b.start()
    until(lambda: b.get("/v1/cluster")["reason"] == "replaced", "dhcp-b learns that it was replaced")
    joined = b.post("/v1/cluster/join", {"peer": a.peer, **a.post("/v1/cluster/token", {})})
    assert joined["handed_over"]["conflicts"] == 2

    open_cluster(browser, a)
    browser.press("Conflicts (2)")
    rows = {row["Address"]: row for row in browser.rows("Conflicts")}
    assert set(rows) == {first.address, first6.prefix}
    assert rows[first.address]["Existing client"] == second.mac
    assert rows[first.address]["Duplicate client"] == first.mac
    browser.check("cluster-conflicts")
    browser.open("events")
    browser.see(*(f"{address} was assigned to two clients" for address in rows))
    assert "Partner-down" in browser.column("Events", "Event")
    browser.check("events-partner-down")


def test_partner_down_and_resume(browser, own_cluster):
    survivor = own_cluster.a
    open_cluster(browser, survivor)
    own_cluster.b.kill()
    own_cluster.witness.kill()
    browser.see("1 of 3 voters reachable")
    browser.allow("net::", 503)
    browser.press("Declare partner-down")
    browser.see("Leases may be missing.", "two clients can get the same address")
    browser.check("cluster-partner-down")
    browser.tick("All other members are powered off")
    browser.press("Declare partner-down")
    browser.see("1 of 1 voter reachable")
    browser.press("Resume service")
    browser.tick("powered off")
    browser.press("Resume service")
    browser.see("Service resumed.")
    status = survivor.get("/v1/cluster")
    assert (status["mode"], status["waits"]) == ("sole", [])


def test_member_without_a_cluster(browser, empty):
    browser.sign_in(empty)
    for screen in ("events", "relays", "replace", "cluster"):
        browser.open(screen)
        browser.see("No cluster yet")
    browser.check("cluster-empty")
    empty.create_cluster()
    wait_for_cell(browser, empty.name, "Status", "Not configured")
    wait_for_cell(browser, empty.name, "Safe to stop", "No")
