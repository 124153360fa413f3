"""The commands that correspond to the console's pages for a dual-stack subscriber."""

import json
from ipaddress import ip_network

import pytest
from harness import until


def listed(member, *words):
    return {row.get("ip") or row["prefix"] for row in json.loads(member.cli(*words, "--output", "json"))}


@pytest.mark.gate
def test_commands_find_both_families(own_site):
    router, ipv4 = own_site.samples.router6, own_site.samples.router4.address
    ipv6 = {router.address, router.prefix}
    inside_prefix = ip_network(router.prefix)[0xAB << 64 | 1].exploded.upper()
    assert listed(own_site, "lease", "list", "--mac", router.mac) == {ipv4}
    assert listed(own_site, "lease", "list", "--duid", router.duid) == ipv6
    assert listed(own_site, "lease", "list", "--mac", router.mac, "--state", "active", "--family", "all") == {
        ipv4,
        *ipv6,
    }
    assert listed(own_site, "lease", "show", inside_prefix) == {router.prefix}
    assert listed(own_site, "lease", "history", "--ip", inside_prefix) == {router.prefix}
    assert {ipv4, *ipv6} <= set(own_site.cli("subscriber", "--remote-id", "modem-7").split())


@pytest.mark.gate
def test_exported_ipv6_leases_can_be_imported(own_site, tmp_path):
    count = len(listed(own_site, "lease", "list", "--family", "ipv6", "--state", "active"))
    file = tmp_path / "leases"
    file.write_text(own_site.cli("lease", "export", "--family", "ipv6"))
    assert f"{count} leases read, {count} imported" in own_site.cli("lease", "import", file)


@pytest.mark.gate
def test_released_ipv6_address_is_logged_and_can_be_freed(own_site):
    own_site.extra_settings = "log.leases6 = true"
    own_site.restart()
    own_site.client().lease()
    client = own_site.client6().lease()
    own_site.cli("lease", "release", client.address, "--yes")
    [wait] = json.loads(own_site.cli("wait", "list", "--family", "ipv6", "--output", "json"))
    assert " is free" in own_site.cli(*wait["command"].split()[1:], "--yes")
    until(lambda: "lease6_ended" in own_site.log.read_text(), "the lease log")
    assert f"prefix={client.prefix}" in own_site.log.read_text()
    assert "lease_began" not in own_site.log.read_text()
