"""The Events screen: the timeline, the event list and the audit trail."""

import pytest
from harness import HOSTILE, ApiError, until
from harness.sites import running_member

SPANS = """
const { buildLanes } = await load("screens/events/lanes.js");
const [lane] = buildLanes(arguments[0], arguments[1], { from: 0, to: 1000 });
return lane.spans.map(({ state, from }) => `${from} ${state}`).join(", ");
"""
UP = {"contact": True, "mode": "quorum"}
DOWN = {"contact": False, "heard_seconds_ago": 50}


def lane(browser, member):
    return next((text for text in browser.texts(".lane") if text.startswith(member.name)), "")


def event(at, kind, member=1, **fields):
    return {"at": at, "kind": kind, "member": member, **fields}


@pytest.mark.gate
def test_failover_is_visible(browser, cluster):
    cluster.a.post("/v1/cluster/transfer", {"member": cluster.b.id})
    browser.sign_in(cluster.a, role="read")
    browser.open("events")
    until(lambda: "No interruptions" in lane(browser, cluster.b), "dhcp-b has a lane")
    assert not browser.has("Audit trail")
    cluster.b.pause()
    browser.see("Has not returned")
    cluster.b.resume()
    browser.see("Returned after")
    assert "Unreachable" in lane(browser, cluster.b)
    assert "Unreachable" not in lane(browser, cluster.a)
    leaders = [row["Member"] for row in browser.rows("Events") if row["Event"] == "Elected leader"]
    assert "dhcp-b" in leaders[1:]
    assert len(browser.texts(".lane circle")) == len(leaders)
    browser.check("events")
    browser.press("15 min")
    assert browser.location == "events?range=15m"


def test_crashed_witness_is_visible(browser, cluster):
    browser.sign_in(cluster.a)
    browser.open("events")
    cluster.witness.kill()
    until(lambda: "Unreachable" in lane(browser, cluster.witness), "the outage")
    cluster.witness.start()
    # The cluster does not record when it lost a witness.
    until(lambda: "Unknown" in lane(browser, cluster.witness), "the past outage")


def test_lanes_reconstruct_outages(console):
    def spans(*events, first=UP, second=UP):
        return console.script(
            SPANS,
            [event(0, "member_started"), *events],
            [{"id": 1, "name": "a", **first}, {"id": 2, "name": "b", **second}],
        )

    console.open("events")
    restart = event(300, "member_started")
    reboot = [event(200, "member_stopped"), event(203, "member_lost", until=300), restart]
    assert (
        spans(event(100, "drain_started"), *reboot, event(400, "drain_ended"))
        == "0 up, 100 drained, 200 stopped, 300 drained, 400 up"
    )
    assert spans(event(400, "drain_ended")) == "0 drained, 400 up"
    partition = [event(250, "member_lost", until=300), event(300, "quorum_restored", seconds=60)]
    assert spans(*partition) == "0 up, 240 unreachable, 300 up"
    # Without a quorum, nobody can record a crash.
    assert spans(restart, event(300, "quorum_restored", member=2, seconds=60)) == "0 up, 240 unreachable, 300 up"
    assert spans(event(100, "leader_elected"), restart) == "0 up, 100 unknown, 300 up"
    assert spans(event(299, "partner_down"), restart) == "0 unknown, 300 up"
    assert spans(first=DOWN) == "0 up, 950 unreachable"
    assert spans(first={**UP, "mode": "isolated"}, second=DOWN) == "0 up, 950 no_quorum"


def test_restore_is_not_shown_as_a_partner_down(empty, browser):
    empty.create_cluster()
    backup = empty.folder / "backup"
    empty.cli("cluster", "backup", backup, "--no-password")
    empty.kill()
    with running_member(2, "dhcp-b", backup=backup) as restored:
        browser.sign_in(restored)
        browser.open("events")
        browser.see("Restored from the backup of 20")
        assert "Partner-down" not in browser.column("Events", "Event")
        browser.reset()


def test_configuration_change_links_to_its_revision(browser, cluster):
    cluster.a.configure(cluster.a.configuration().replace("10.24.0.53", "10.24.0.54"), message=HOSTILE)
    revision = cluster.a.get("/v1/cluster")["config_revision"]
    browser.sign_in(cluster.a)
    browser.open("events?type=changes")
    browser.see(HOSTILE)
    assert set(browser.column("Events", "Event")) == {"Configuration"}
    browser.press(browser.column("Events", "Details")[0])
    assert browser.location == f"configuration?tab=revisions&revision={revision}"


def test_audit_trail_covers_all_members(browser, cluster):
    cluster.b.token("read", name="auditor")
    with pytest.raises(ApiError):
        cluster.b.post("/v1/cluster/transfer", {"member": 99})
    until(lambda: any(it["result"] == "failed" for it in cluster.a.get("/v1/audit")["items"]), "the entry arrives")
    browser.sign_in(cluster.a)
    browser.open("events")
    browser.press("Audit trail")
    created = next(row for row in browser.rows("Audit trail") if "auditor" in row["Details"])
    assert (created["Member"], created["Result"]) == ("dhcp-b", "Succeeded")
    browser.check("audit")
    browser.choose("Result", "Failed")
    until(lambda: set(browser.column("Audit trail", "Result")) == {"Failed"}, "the list is filtered")
    assert "POST /v1/cluster/transfer" in browser.download()
