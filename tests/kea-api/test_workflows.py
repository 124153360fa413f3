"""Sequences of commands that tools send to a pair."""

import pytest
from relay import lease4
from servers import Member, run, until

Pair = tuple[Member, Member]


@pytest.fixture(scope="module")
def release() -> str:
    return "3.2"


def test_every_configured_pool_has_the_statistics_that_nav_reads(pair: Pair) -> None:
    """NAV has no package to install, so this sends its requests: to `/`, with a service and empty arguments."""
    member = pair[0]

    def query(command: str) -> dict:
        reply = member.send(member.url, {"command": command, "arguments": {}, "service": ["dhcp4"]})
        assert reply["result"] == 0, reply
        return reply["arguments"]

    config = query("config-get")["Dhcp4"]
    subnets = [subnet for parent in [config, *config["shared-networks"]] for subnet in parent["subnet4"]]
    pools = {pool["pool"]: f"subnet[{subnet['id']}].pool[{pool['pool-id']}]" for subnet in subnets for pool in subnet["pools"]}

    def counts() -> dict:
        statistics = query("statistic-get-all")
        kinds = ("total", "assigned", "declined")
        return {pool: [statistics[f"{name}.{kind}-addresses"][0][0] for kind in kinds] for pool, name in pools.items()}

    until(lambda: counts() == {"192.0.2.10-192.0.2.99": [90, 3, 1], "203.0.113.10-203.0.113.99": [90, 1, 0]})


def test_a_rebuilt_machine_waits_while_the_old_one_answers_pings(pair: Pair) -> None:
    (first, second), address = pair, "192.0.2.220"
    old, new, lease = "02:00:00:00:09:00", "02:00:00:00:09:01", {"ip-address": address}

    def succeed(member: Member, command: str, arguments: dict) -> None:
        reply = member.call(4, command, arguments)
        assert reply["result"] == 0, reply

    def reservation(mac: str) -> dict:
        return {"reservation": {"subnet-id": 7, "hw-address": mac} | lease}

    succeed(first, "reservation-add", reservation(old))
    assert until(lambda: lease4(first, old))[0] == address
    run("ip", "address", "add", address, "dev", "lo")
    succeed(second, "reservation-del", {"subnet-id": 7} | lease)
    succeed(first, "lease4-del", lease)
    succeed(second, "reservation-add", reservation(new))
    assert until(lambda: lease4(first, new))[0] != address
    until(lambda: second.call(4, "lease4-get", lease).get("arguments", {}).get("state") == 1)

    run("ip", "address", "del", f"{address}/32", "dev", "lo")
    succeed(second, "lease4-del", lease)
    until(lambda: (lease4(first, new) or [None])[0] == address)
