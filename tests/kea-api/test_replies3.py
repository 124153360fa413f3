"""Sends the same commands to Kea 3.0, and to Leasehold with `version = "3.2"`."""

import json

import pytest
from comparison import COMMANDS, assert_same, cases, client, each
from dhcp_codec import option6, tagged
from relay import lease4, lease6
from servers import Kea3, Member, until

Pair = tuple[Member, Member]
# The first reservation of each family is in both configurations.
RESERVED = {4: "192.0.2.5", 6: "2001:db8::5"}
PREFIXES = {4: ["192.0.2.0/24", "10.0.0.0/8"], 6: ["2001:db8::/64", "2001:db8:9::/64"]}
IDENTIFIERS = {4: client("client-id", "01:0a:0b"), 6: client("duid", "00:03:00:0a:0b")}


def newer_commands(version: int) -> dict:
    """Returns the commands that Debian's Kea 2.2 lacks."""
    addresses = each("ip-address", RESERVED[version], RESERVED[version] + "1", "x")
    identifier = IDENTIFIERS[version]
    return {
        "config-hash-get": [],
        "subnetN-list": [],
        "subnetN-get": [*each("id", 7, 8), *each("subnet", *PREFIXES[version])],
        "networkN-list": [],
        "networkN-get": each("name", "campus", "none"),
        "reservation-get": [identifier, *({"subnet-id": 7} | address for address in addresses)],
        "reservation-get-all": each("subnet-id", 7, 8),
        "reservation-get-by-address": addresses,
        "reservation-get-by-hostname": each("hostname", "printer", "none"),
        "reservation-get-by-id": [{key: identifier[key] for key in ("identifier-type", "identifier")}],
        "reservation-get-page": [{"limit": 5}, {"limit": 5, "subnet-id": 7}, {"limit": 0}],
    }


CASES = cases({version: newer_commands(version) | COMMANDS[version] for version in (4, 6)})


@pytest.fixture(scope="module")
def release() -> str:
    return "3.2"


def without_zero_pool_ids(value: object) -> object:
    """Kea omits the ID 0 from the configuration, but NAV skips a pool without an ID."""
    if isinstance(value, dict):
        return {key: without_zero_pool_ids(item) for key, item in value.items() if (key, item) != ("pool-id", 0)}
    return [without_zero_pool_ids(item) for item in value] if isinstance(value, list) else value


def upgrade_to_3_2(reply: dict, version: int, command: str) -> None:
    """Makes the changes to a reply of Kea 3.0 that came with Kea 3.1."""
    arguments = reply.get("arguments", {})
    if command == "version-get":
        reply["text"] = "3.2.0"
    for row in arguments.get("result-set", {}).get("rows", []):
        row[3] += row[4]  # Declined addresses count as assigned.
    if command == "statistic-get-all":
        for name in ["assigned-addresses"] if version == 4 else ["assigned-nas", "assigned-pds"]:
            of_subnets = [samples[0][0] for key, samples in arguments.items() if key.partition(".")[2] == name]
            arguments[name] = [[sum(of_subnets)]]


def remove_known_differences(ours: dict, theirs: dict, command: str) -> None:
    if command == "status-get":
        theirs["arguments"].pop("extended-info-tables", None)
    if command.startswith("subnet") and command.endswith("-get") and ours["result"] == 0:
        [[subnet]] = ours["arguments"].values()
        del subnet["shared-network-name"], subnet["reservations"]
    if command == "network4-get" and ours["result"] == 0:
        del ours["arguments"]["shared-networks"][0]["subnet4"][0]["reservations"]
    if command == "reservation-get-page" and ours["result"] == theirs["result"] == 0:
        # The values of the cursor are opaque.
        theirs["arguments"]["next"] = dict.fromkeys(theirs["arguments"]["next"])
        ours["arguments"]["next"] = dict.fromkeys(ours["arguments"]["next"])


@pytest.mark.parametrize(("version", "command", "arguments"), CASES, ids=json.dumps)
def test_reply(pair: Pair, kea3: Kea3, version: int, command: str, arguments: object) -> None:
    ours, theirs = (api.call(version, command, arguments) for api in (pair[0], kea3))
    upgrade_to_3_2(theirs, version, command)
    remove_known_differences(ours, theirs, command)
    assert_same(without_zero_pool_ids(ours), theirs, command)


@pytest.mark.parametrize("version", [4, 6])
def test_every_common_command_is_compared(pair: Pair, kea3: Kea3, version: int) -> None:
    ours, theirs = (set(api.call(version, "list-commands")["arguments"]) for api in (pair[0], kea3))
    compared = {name for own, name, _ in CASES if own == version}
    below = {"reservation-add", "reservation-update", "reservation-del", "config-write"}
    assert (ours & theirs) - compared == {"list-commands"} | below


@pytest.mark.parametrize("version", [4, 6])
def test_pool_statistics_that_kea_has(pair: Pair, kea3: Kea3, version: int) -> None:
    def names(api: Member | Kea3) -> set[str]:
        statistics = api.call(version, "statistic-get-all")["arguments"]
        return {name for name in statistics if "pool[" in name and "cumulative" not in name and "reclaimed" not in name}

    assert names(pair[0]) == names(kea3) != set()


@pytest.mark.parametrize("version", [4, 6])
def test_reservation_changes(pair: Pair, kea3: Kea3, version: int) -> None:
    address = {"ip-address": "192.0.2.6"} if version == 4 else {"ip-addresses": ["2001:db8::6"]}
    option = {"code": 6, "data": "192.0.2.53"} if version == 4 else {"name": "dns-servers", "data": "2001:db8::53"}
    added = {"subnet-id": 7, "hw-address": "02:00:00:00:03:00", "option-data": [option]} | address
    identifier = client("hw-address", added["hw-address"])
    for command, arguments in [
        ("reservation-update", {"reservation": added}),
        ("reservation-add", {"reservation": added}),
        ("reservation-add", {"reservation": added}),
        ("reservation-add", {"reservation": added | {"hw-address": "02:00:00:00:03:01"}}),
        ("reservation-get", identifier),
        ("reservation-update", {"reservation": added | {"hostname": "new", "user-context": {"rack": 4}}}),
        ("reservation-get", identifier),
        ("reservation-del", identifier),
        ("reservation-del", identifier),
    ]:
        ours, theirs = (api.call(version, command, arguments | {"operation-target": "memory"}) for api in (pair[0], kea3))
        assert_same(ours, theirs, command)
    ours, theirs = (api.call(version, "config-write") for api in (pair[0], kea3))
    assert (ours["result"], ours["arguments"].keys()) == (theirs["result"], theirs["arguments"].keys())


def obtain(server: Member | Kea3, version: int, mac: str) -> str:
    """Returns the address of a client whose relay agent identifies its line."""
    if version == 4:
        option_82 = tagged(82, tagged(1, b"port") + tagged(2, b"line") + tagged(12, b"\xab\xcd"))
        return until(lambda: lease4(server, mac, option_82))[0]
    line = option6(37, b"\0\0\0\x09line") + option6(18, mac.encode()) + option6(53, b"\0\3\xab\xcd")
    return until(lambda: lease6(server, "00030001" + mac.replace(":", ""), line))


@pytest.mark.parametrize("version", [4, 6])
def test_relay_information_in_leases(pair: Pair, kea3: Kea3, version: int) -> None:
    def shown(server: Member | Kea3) -> tuple:
        address = obtain(server, version, "02:00:00:00:04:00")
        lease = server.call(version, f"lease{version}-get", {"ip-address": address})["arguments"]
        return lease["pool-id"], lease["user-context"]

    assert shown(pair[0]) == shown(kea3)


@pytest.mark.parametrize("version", [4, 6])
@pytest.mark.parametrize("position", [0, 1, 2, None])
def test_rebuilt_machine(pair: Pair, kea3: Kea3, version: int, position: int | None) -> None:
    """`position` is that of the lease's deletion among the steps."""
    number = 3 if position is None else position
    address = f"192.0.2.21{number}" if version == 4 else f"2001:db8::21{number}"
    old, new = (f"02:00:00:00:{machine:02}:{number:02}" for machine in (5, 6))

    def reserve(mac: str) -> tuple[str, dict]:
        fields = {"hw-address": mac, "ip-address": address}
        if version == 6:
            fields = {"duid": f"00:03:00:01:{mac}", "ip-addresses": [address]}
        return "reservation-add", {"reservation": {"subnet-id": 7} | fields, "operation-target": "memory"}

    steps = [("reservation-del", {"subnet-id": 7, "ip-address": address, "operation-target": "memory"}), reserve(new)]
    if position is not None:
        steps.insert(position, (f"lease{version}-del", {"ip-address": address}))

    def outcome(server: Member | Kea3) -> list:
        assert server.call(version, *reserve(old))["result"] == 0
        assert obtain(server, version, old) == address
        seen = []
        for step in steps:
            assert server.call(version, *step)["result"] == 0
            lease = server.call(version, f"lease{version}-get", {"ip-address": address})
            seen.append((lease["result"], lease.get("arguments", {}).get("state")))
        return [*seen, obtain(server, version, new) == address]

    ours = outcome(pair[0])
    assert ours == outcome(kea3)
    assert ours[-1] == (position is not None)
