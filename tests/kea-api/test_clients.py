"""Unmodified Kea clients against a pair, with each value of `admin.kea.version`."""

import importlib.metadata
import json
import re
import runpy
import signal
import sys
from collections.abc import Callable
from ipaddress import ip_address
from pathlib import Path

import pytest
import requests
from pykeadhcp import Kea
from relay import RELAY, advertise, lease4
from servers import KEA3, TIMEOUT, Member, run, spawn, until, with_quorum
from site_data import DUID, MAC

Pair = tuple[Member, Member]


def kea_shell(member: Member, command: str, arguments: dict) -> dict:
    login = ["--port", member.port, "--auth-user", "tool", "--auth-password", member.password, "--timeout", TIMEOUT]
    # kea-shell 3.2 sends no service, even if one is given.
    program = ["kea-shell", "--service", "dhcp4"] if member.release == "2.2" else [KEA3, "run", "kea-shell"]
    words = [*program, "--host", "127.0.0.1", *login, command]
    return with_quorum(lambda: json.loads(run(*words, stdin=json.dumps(arguments)[1:-1]))[0])


def pykeadhcp(member: Member) -> Kea:
    return Kea(
        member.host, member.port, use_basic_auth=True, username="tool", password=member.password, verify=member.verify
    )


def succeed(send: Callable[[], object]) -> None:
    assert with_quorum(send)["result"] == 0


def test_pykeadhcp_reads_over_tls_after_a_reload(pair: Pair) -> None:
    pair[1].process.send_signal(signal.SIGHUP)
    until(lambda: "reloaded" in pair[1].log.read_text())
    kea = pykeadhcp(pair[1])
    assert kea.ctrlagent.status_get().pid == kea.dhcp4.status_get().pid == pair[1].process.pid
    assert [subnet.id for subnet in kea.dhcp4.subnet4_list()] == [7, 9]
    assert kea.dhcp4.subnet4_get(7).pools[0].pool == "192.0.2.10-192.0.2.99"
    assert kea.dhcp4.network4_get(kea.dhcp4.network4_list()[0].name).subnet4[0].id == 9
    assert kea.dhcp4.lease4_get_by_hw_address(MAC).hostname == "laptop"
    assert kea.dhcp4.reservation_get_by_hostname("printer", 7).ip_address == "192.0.2.5"
    assert kea.dhcp4.reservation_get_page() == kea.dhcp4.reservation_get_all(7)
    assert kea.dhcp6.subnet6_get(7).pd_pools[0].delegated_len == 56
    assert kea.dhcp6.lease6_get_by_duid(DUID).ip_address == "2001:db8::10"


@pytest.mark.parametrize("version", [4, 6])
def test_netbox_kea_uses_a_url_for_each_family(pair: Pair, version: int) -> None:
    # The rest of the package needs NetBox.
    module = runpy.run_path(str(importlib.metadata.distribution("netbox-kea").locate_file("netbox_kea/kea.py")))
    client = module["KeaClient"](f"{pair[0].url}/dhcp{version}", "tool", pair[0].password)
    assert "Leasehold" in client.command("version-get")[0]["arguments"]["extended"]
    assert client.command(f"subnet{version}-list")[0]["arguments"]["subnets"][0]["shared-network-name"] is None
    page = client.command(f"lease{version}-get-page", {"from": "start", "limit": 2})[0]["arguments"]
    lease = {"ip-address": page["leases"][1]["ip-address"]}
    succeed(lambda: client.command(f"lease{version}-del", lease, check=None)[0])
    client.command(f"lease{version}-get", lease, check=(3,))


def test_a_lease_becomes_a_reservation(pair: Pair) -> None:
    mac = "02:00:00:00:01:00"
    address, _ = until(lambda: lease4(pair[0], mac))
    assert kea_shell(pair[0], "lease4-del", {"ip-address": address})["result"] == 0
    reservation = {"subnet-id": 7, "hw-address": mac, "ip-address": address}
    assert kea_shell(pair[0], "reservation-add", {"reservation": reservation}) == {"result": 0, "text": "Host added."}
    until(lambda: (lease4(pair[0], mac) or [None])[0] == address)
    succeed(lambda: pykeadhcp(pair[0]).dhcp4.reservation_del_by_ip(address, 7))
    audited = {entry["action"] for entry in pair[0].get("/v1/audit").json()["items"] if entry["user"] == "tools"}
    assert audited >= {"lease release", "kea reservation-add", "kea reservation-del"}


def test_kea_exporter(pair: Pair, tmp_path: Path) -> None:
    until(lambda: lease4(pair[0], "02:00:00:00:01:01"))
    program, target = (
        Path(sys.executable).with_name("kea-exporter"),
        pair[0].url.replace("//", f"//tool:{pair[0].password}@"),
    )
    exporter = spawn(tmp_path / "log", sys.executable, "-u", program, "--address", "127.0.0.1", "--port", 9547, target)
    text = until(lambda: requests.get("http://127.0.0.1:9547/metrics", timeout=TIMEOUT).text)
    exporter.kill()
    samples = dict(line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("kea"))
    assert samples['kea_dhcp4_addresses_total{pool="",subnet="192.0.2.0/24",subnet_id="7"}'] == "90.0"
    assert samples['kea_dhcp6_pd_assigned_total{subnet="2001:db8::/64",subnet_id="7"}'] == "1.0"
    assert float(samples['kea_dhcp4_packets_sent_total{operation="offer"}']) > 0
    # It cannot parse the statistics of prefix pools from Kea either.
    unknown = [f"subnet[7].pd-pool[4].{name}-pds" for name in ("assigned", "total") if pair[0].release == "3.2"]
    assert re.findall("Unhandled metric '(.*)'", (tmp_path / "log").read_text()) == unknown


def test_reservations_survive_the_loss_of_their_server(pair: Pair) -> None:
    (first, second), kea = pair, pykeadhcp(pair[0])
    macs, duid = ["02:00:00:00:02:00", "02:00:00:00:02:01"], "00030001020000000202"
    reservation = {"subnet-id": 7, "hw-address": macs[0], "ip-address": "192.0.2.200"}
    assert kea_shell(first, "reservation-add", {"reservation": reservation})["result"] == 0
    more = {"option_data": [{"name": "ntp-servers", "data": RELAY}], "user_context": {"rack": 4}}
    succeed(lambda: kea.dhcp4.reservation_add("192.0.2.201", subnet_id=7, hw_address=macs[1], **more))
    succeed(lambda: kea.dhcp6.reservation_add("2001:db8::202", subnet_id=7, duid=duid))
    first.kill()
    until(lambda: second.get("/readyz").text == "isolated\n")

    assert until(lambda: lease4(second, macs[0]))[0] == "192.0.2.200"
    address, options = until(lambda: lease4(second, macs[1]))
    assert (address, options[42]) == ("192.0.2.201", ip_address(RELAY).packed)
    assert ip_address("2001:db8::202").packed in until(lambda: advertise(second, duid))[3]
    survivor = pykeadhcp(second).dhcp4
    refused = survivor.reservation_del_by_ip(address, 7)
    assert refused.result == 1 and "quorum" in refused.text
    assert survivor.reservation_get_by_ip_address(7, address).user_context == {"rack": 4}
    assert address in [lease.ip_address for lease in survivor.lease4_get_all()]
