"""The commands that both releases of Kea get, and how two replies are compared."""

import json

import pytest
from site_data import DUID, MAC, SECRET

# The values of these keys describe the process, so only their types are compared.
OWN = {"pid", "uptime", "reload", "extended", "timestamp", "http-port", "socket-name", "hooks-libraries", "hash"}
# An import shifts times by its own duration, and adds a margin for clock drift.
TIMES = {"cltt", "valid-lft", "preferred-lft"}
# Kea has more keys in the replies to these commands.
PARTIAL = {"config-get", "statistic-get-all", "subnet4-get", "subnet6-get", "network4-get"}


def client(kind: str, identifier: str, **more: object) -> dict:
    return {"subnet-id": 7, "identifier-type": kind, "identifier": identifier} | more


def each(key: str, *values: object) -> list[dict]:
    return [{key: value} for value in values]


def pages(*starts: str) -> list[dict]:
    return [{"from": start, "limit": limit} for start in ("start", "x", *starts) for limit in (0, 2, 99, "2")]


RANGES = [{"first-subnet-id": first, "last-subnet-id": last} for first, last in ((1, 8), (20, 30), (9, 2), (0, 9))]
SUBNETS = [*each("subnet-id", 7, 8, 0, "7"), *each("subnet-range", *RANGES, {})]
SINGLE4 = [
    client("client-id", f"01:{MAC}"),
    client("hw-address", MAC) | {"subnet-id": 9},
    *(client(kind, text) for kind in ("hw-address", "duid", "x") for text in (MAC, "zz")),
    *each("ip-address", "192.0.2.10", "192.0.2.20", "192.0.2.30", "192.0.2.11", "10.0.0.1", "::1", "x", 1),
]
SINGLE6 = [
    *(client("duid", DUID, iaid=iaid) for iaid in (0, 1, 2)),
    client("hw-address", MAC),
    *each("ip-address", "2001:db8::20", "2001:db8::11", "2001:db8:100:100::", "192.0.2.10"),
    *({"ip-address": f"2001:db8:100:100::{end}", "type": kind} for end in (1, 0) for kind in ("IA_PD", "x")),
    client("duid", DUID, iaid=2, type="IA_PD"),
]
AGENT = {"version-get": [], "status-get": [], "config-get": [], "no-such-command": []}
BOTH = AGENT | {
    "statistic-get-all": [],
    "statistic-get": each("name", "subnet[7].declined-addresses", "none", 1),
    "stat-leaseN-get": SUBNETS,
    "leaseN-get-all": each("subnets", [7], [7, 9], [8], [], 7, ["7"]),
    "leaseN-get-by-hostname": each("hostname", "LAPTOP", "lap", "", 1),
}
# Each command is also sent without arguments, and with empty ones. Deletions come last.
COMMANDS = {
    None: AGENT | {"lease4-get-all": []},
    4: BOTH
    | {
        "leaseN-get": SINGLE4,
        "leaseN-get-page": pages("192.0.2.10", "192.0.2.15", "255.255.255.255", "::1"),
        "leaseN-get-by-hw-address": each("hw-address", MAC, MAC.upper(), "02:00", "", "zz"),
        "leaseN-get-by-client-id": each("client-id", f"01:{MAC}", "0102", "01", ""),
        "leaseN-del": SINGLE4,
    },
    6: BOTH
    | {
        "leaseN-get": SINGLE6,
        "leaseN-get-page": pages("2001:db8::10", "2001:db8:100::", "ffff::", "192.0.2.1"),
        "leaseN-get-by-duid": each("duid", DUID, "00:01:02", "zz", ""),
        "leaseN-del": SINGLE6,
    },
}


def cases(table: dict) -> list[tuple]:
    return [
        (version, name.replace("N", str(version)), arguments)
        for version, commands in table.items()
        for name, variants in commands.items()
        for arguments in (None, {}, *variants)
    ]


def compare(ours: object, theirs: object, is_partial: bool, key: str = "") -> None:
    assert type(ours) is type(theirs), key
    if key in OWN:
        return
    if isinstance(ours, dict):
        assert ours.keys() <= theirs.keys() if is_partial else ours.keys() == theirs.keys(), key
        for name, value in ours.items():
            compare(value, theirs[name], is_partial, name)
    elif isinstance(ours, list):
        for one, other in zip(ours, theirs, strict=True):
            compare(one, other, is_partial, key)
    else:
        assert ours == (pytest.approx(theirs, abs=60) if key in TIMES else theirs), key


def comparable(reply: dict, command: str) -> dict:
    if reply["result"] in (1, 2):
        return reply | {"text": bool(reply["text"])}
    if command.startswith("statistic"):
        return reply | {"arguments": {name: samples[0][0] for name, samples in reply["arguments"].items()}}
    if "-by-" in command:
        reply["arguments"].get("leases", []).sort(key=lambda lease: lease["ip-address"])
    return reply


def assert_same(ours: dict, theirs: dict, command: str) -> None:
    """Only the wording of errors may differ."""
    assert SECRET not in json.dumps(ours)
    assert (ours["result"], ours.keys()) == (theirs["result"], theirs.keys()), (ours, theirs)
    compare(comparable(ours, command), comparable(theirs, command), command in PARTIAL)
