"""Sends the same commands to Kea 2.2's control agent, and to Leasehold with its default settings."""

import json

import pytest
from comparison import COMMANDS, assert_same, cases, each
from servers import Api, Member

CASES = cases(COMMANDS)


@pytest.fixture(scope="module")
def release() -> str:
    return "2.2"


@pytest.mark.parametrize(("version", "command", "arguments"), CASES, ids=json.dumps)
def test_reply(pair: tuple[Member, Member], kea: Api, version: int | None, command: str, arguments: object) -> None:
    ours, theirs = (api.call(version, command, arguments) for api in (pair[0], kea))
    assert_same(ours, theirs, command)


@pytest.mark.parametrize("version", COMMANDS)
def test_every_common_command_is_compared(pair: tuple[Member, Member], kea: Api, version: int | None) -> None:
    ours, theirs = (set(api.call(version, "list-commands")["arguments"]) for api in (pair[0], kea))
    compared = {name for own, name, _ in CASES if own == version}
    # Kea really writes a file, so its reply to config-write differs.
    assert (ours & theirs) - compared == {"list-commands"} | ({"config-write"} if version else set())


SERVICES = each("service", [], "dhcp4", ["dhcp6", "d2", "dhcp4"])
ENVELOPES = [
    *each("json", [1], {"command": 1}, *({"command": "version-get"} | more for more in (*SERVICES, {"x": 1}))),
    {"data": "x", "headers": {"Content-Type": "application/json"}},
    {"data": "{}", "headers": {"Content-Type": "text/plain"}},
    *({"json": {"command": "version-get"}, "auth": auth} for auth in (None, ("tool", "wrong"))),
]


@pytest.mark.parametrize("envelope", ENVELOPES, ids=json.dumps)
def test_envelope(pair: tuple[Member, Member], kea: Api, envelope: dict) -> None:
    def outcome(api: Api) -> tuple:
        response = api.post(**envelope)
        results = [reply["result"] for reply in response.json()] if response.ok else response.json()["result"]
        challenge = response.headers.get("WWW-Authenticate", "").partition("=")[0]
        return response.status_code, response.headers["Content-Type"], challenge, results

    assert outcome(pair[0]) == outcome(kea)
