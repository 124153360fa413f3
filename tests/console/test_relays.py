"""The Relay agents screen."""

import pytest
from harness import until

# The servers judge a relay agent after five clients.
CLIENTS = 6


@pytest.fixture
def misconfigured(cluster):
    """The relay agent of Dormitory, which forwards to dhcp-a only. Two others reach both servers."""
    for _ in range(CLIENTS):
        cluster.a.client("Library").lease()
        cluster.a.client6().lease()

    def is_detected():
        client = cluster.a.client("Dormitory", servers=[cluster.a])
        client.discover()
        return cluster.a.get("/v1/cluster/relays")["counts"]["not_covered"] and client.relay

    return until(is_detected, "the relay agent is not covered")


def paths(browser, subnet):
    row = next(row for row in browser.rows("Relay agents") if row["Subnets"] == subnet)
    return [row[title].split(" seen ")[0] for title in ("Coverage", "dhcp-a", "dhcp-b")]


@pytest.mark.gate
def test_matrix_shows_a_missing_helper_address(browser, cluster, misconfigured):
    browser.sign_in(cluster.a, role="read")
    browser.open("relays")
    browser.see("1 relay agent has no failover.", "VPN guests")
    assert browser.column("Relay agents", "Relay agent")[0] == misconfigured
    assert paths(browser, "Dormitory") == ["Not covered", "Reached", "Not reached"]
    assert paths(browser, "Library") == paths(browser, "Cable north") == ["Covered", "Reached", "Reached"]
    assert browser.texts(".figures .good")
    browser.check("relays")

    browser.open(f"relays?search={misconfigured}")
    assert browser.column("Relay agents", "Subnets") == ["Dormitory"]
    assert "Not covered,Reached,Not reached,10.24.8.0/22" in browser.download().replace('"', "")


def test_draining_the_only_destination_needs_consent(browser, cluster, misconfigured):
    browser.sign_in(cluster.a)
    browser.open("cluster")
    browser.see("Not safe", misconfigured)
    browser.press("Drain: dhcp-a")
    browser.tick("some clients will lose service")
    browser.press("Drain")
    browser.see("Drained")
    browser.open("relays")
    browser.see("Counts paths to 1 inactive server")
    assert paths(browser, "Library")[0] == "No failover"
    assert not browser.texts(".figures .good")
    browser.open("cluster")
    browser.press("Undrain: dhcp-a")
    browser.see("dhcp-a is back in service.")


def test_failed_server_is_not_shown_as_reached(browser, cluster):
    cluster.b.kill()
    browser.sign_in(cluster.a)
    browser.open("relays")
    browser.see("Fewer than two servers are active.")
    until(lambda: paths(browser, "Library")[2] == "Server unreachable", "dhcp-b is unreachable")
    assert "Covered" not in browser.column("Relay agents", "Coverage")
    assert not browser.texts(".figures .good")
