#!/usr/bin/env python3
"""Runs one recording script under dnsmasq, under Kea's run_script hook and under `leasehold lease watch --exec`.

The same clients get leases and release them, and some renew with another name in between. The script must see the same
arguments. Each variable must have the same value, unless docs/operate/lease-scripts.md lists it as missing.
Exit status: 0 it does, or the test was skipped.
"""

import contextlib
import fnmatch
import functools
import json
import re
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import lab
import packets
from v6 import packets as packets6
from v6.machine import Machine
from v6.packets import CLIENT_ID, IA_NA, IA_PD, SERVER_ID, Layer, Message, Type

# The variables of each call, by its arguments and its lease.
Calls = dict[str, dict[str, str]]

SCRIPT = """#!/bin/sh
{ echo "$# $*"; env | grep -E '^(DNSMASQ|QUERY.|PKT.|SUBNET.|(DELETED_)?LEASES?[46])_'; } >"$0.$$" && mv "$0.$$" "$0.$$.call"
"""
PAGE = (Path(__file__).resolve().parents[2] / "docs/operate/lease-scripts.md").read_text()
MISSING = re.findall(r"`([A-Z0-9_*]+)`", "".join(re.findall("^Not set:.*", PAGE, re.MULTILINE)))
TIMES = ("_CLTT", "_EXPIRES", "_REMAINING")
HOSTILE_NAME = "$(id) `x`;/y"

# Each client has a subnet of its own with one address, so that all servers assign the same one.
OPTIONS = [
    {12: b"Laptop-1", 61: b"\1\2\0\0\0\0\0", 82: b"\1\5eth 1\2\3olt\6\3sub"},
    {},
    {12: HOSTILE_NAME.encode()},
    {12: b"pc.example.net"},
    {12: b"win_95\0"},
    {12: b"has-reservation"},
]
CLIENTS = [packets.Client(f"02:00:00:00:00:0{n}", f"10.{n}.0.1", options) for n, options in enumerate(OPTIONS)]
NUMBERS, RESERVED = range(len(CLIENTS)), CLIENTS[-1].mac
# The first client changes its name, and the second one sends a name for the first time.
NEW_NAMES = [b"Renamed", b"late"]
SUBNET6, ADDRESS6, DELEGATED = "2001:db8:1::/64", "2001:db8:1::9", "2001:db8:100::"
NETWORK = f"""lease.default = "1h"
lease6 = {{ valid = "1h", preferred = "30m" }}
prefix_pool = [{{ name = "p", prefix = "{DELEGATED}/56", length = 56 }}]
subnet6 = [{{ id = 60, prefix = "{SUBNET6}", pools = ["{ADDRESS6}-{ADDRESS6}"], prefix_pools = ["p"] }}]
""" + "".join(
    f'[[subnet]]\nid = 4{n}\nprefix = "10.{n}.0.0/24"\npools = ["10.{n}.0.9-10.{n}.0.9"]\n' for n in NUMBERS
)


def wait_for(what: str, attempt: Callable[[], object]) -> None:
    end = time.monotonic() + lab.PATIENCE
    while not attempt():
        if time.monotonic() > end:
            raise lab.Failure(f"timed out waiting for {what}")
        time.sleep(0.02)


@contextlib.contextmanager
def dnsmasq(machine: Machine, script: Path) -> Iterator[None]:
    ranges = [*(f"10.{n}.0.9,10.{n}.0.9,255.255.255.0" for n in NUMBERS), f"{ADDRESS6},{ADDRESS6},64"]
    command = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--no-ping", f"--dhcp-script={script}"]
    command += [f"--dhcp-leasefile={script}.leases", f"--dhcp-host={RESERVED},printer"]
    with machine.running([*command, *(f"--dhcp-range={it},1h" for it in ranges)], script.parent, "IP range"):
        yield


@contextlib.contextmanager
def kea(machine: Machine, script: Path) -> Iterator[None]:
    library = next(Path("/usr/lib").glob("*/kea/hooks/libdhcp_run_script.so"))
    common = {
        "lease-database": {"type": "memfile", "persist": False},
        "valid-lifetime": 3600,
        "hooks-libraries": [{"library": str(library), "parameters": {"name": str(script)}}],
    }
    subnets = [{"id": 40 + n, "subnet": f"10.{n}.0.0/24", "pools": [{"pool": f"10.{n}.0.9/32"}]} for n in NUMBERS]
    subnets[-1]["reservations"] = [{"hw-address": RESERVED, "hostname": "printer"}]
    prefixes = [{"prefix": DELEGATED, "prefix-len": 56, "delegated-len": 56}]
    ipv4 = {"interfaces-config": {"interfaces": ["eth0"], "dhcp-socket-type": "udp"}, "subnet4": subnets}
    ipv6 = {
        "interfaces-config": {"interfaces": [f"eth0/{packets6.SERVER}"]},
        "server-id": {"type": "LL", "persist": False},
        "preferred-lifetime": 1800,
        "subnet6": [{"id": 60, "subnet": SUBNET6, "pools": [{"pool": f"{ADDRESS6}/128"}], "pd-pools": prefixes}],
    }
    with contextlib.ExitStack() as servers:
        for version, settings in ((4, ipv4), (6, ipv6)):
            (script.parent / f"{version}.json").write_text(json.dumps({f"Dhcp{version}": common | settings}))
            command = [f"kea-dhcp{version}", "-c", f"{version}.json"]
            servers.enter_context(machine.running(command, script.parent, f"DHCP{version}_STARTED"))
        yield


@contextlib.contextmanager
def leasehold(machine: Machine, script: Path, style: str) -> Iterator[None]:
    folder = script.parent / "member"
    folder.mkdir()
    watch = [lab.LEASEHOLD, "lease", "watch", "--data", "member/data", "--exec", str(script), "--style", style]
    with machine.serving_network(folder, NETWORK), machine.running(watch, script.parent, "starting after"):
        machine.leasehold(folder, "host", "add", "printer", "--mac", RESERVED, "--hostname", "printer")
        yield


@dataclass
class Lease:
    rename: Callable[[bytes], object]
    release: Callable[[], object]


def lease4(machine: Machine, client: packets.Client) -> Lease:
    machine.wire.bind((machine.wire.getsockname()[0], 0x0800))
    wait_for(f"an offer for {client}", lambda: machine.offers([client], [None], 0.5)[0])
    (ack,) = machine.accept([client], machine.offers([client], [None], lab.PATIENCE), lab.PATIENCE)

    def send(sender: packets.Client, options: dict[int, bytes]) -> None:
        frame = bytearray(sender.frame(next(lab.XIDS), options))
        ciaddr = slice(54, 58)
        frame[ciaddr] = socket.inet_aton(ack["address"])
        machine.wire.send(frame)

    return Lease(
        rename=lambda name: send(replace(client, options=client.options | {12: name}), {53: b"\3"}),
        release=lambda: send(client, {53: b"\7", 54: ack[54]}),
    )


def lease6(machine: Machine, ia_code: int) -> Lease:
    """Gets an IPv6 address or prefix."""
    machine.wire.bind((machine.wire.getsockname()[0], packets6.ETHERTYPE))
    mac, client_fqdn, link_layer_address = bytes([2, 0, 0, 0, 6, ia_code]), 39, 79

    def message(kind: Type, previous: packets6.Reply | None, name: bytes = b"router") -> Message:
        options = previous.options if previous else [(ia_code, packets6.ia(7))]
        options = [it for it in options if it[0] in (SERVER_ID, ia_code)]
        options += [(CLIENT_ID, b"\0\3\0\1" + mac), (client_fqdn, bytes([0, len(name)]) + name)]
        return Message(kind, mac, options, [Layer("2001:db8:1::1", [(link_layer_address, b"\0\1" + mac)])])

    def ask(kind: Type, previous: packets6.Reply | None = None) -> packets6.Reply:
        return machine.ask([message(kind, previous)], [True], lab.PATIENCE)[0]

    wait_for("an Advertise with a lease", lambda: ask(Type.SOLICIT).leases(ia_code))
    reply = ask(Type.REQUEST, ask(Type.SOLICIT))
    return Lease(
        rename=lambda name: machine.wire.send(message(Type.RENEW, reply, name).frame(next(lab.XIDS))),
        release=lambda: machine.wire.send(message(Type.RELEASE, reply).frame(next(lab.XIDS))),
    )


def read_calls(folder: Path) -> Calls:
    """Leaves out the calls that report no new, renewed or deleted lease."""
    calls = {}
    for file in folder.glob("*.call"):
        arguments, *lines = file.read_text().splitlines()
        lease = sorted(line for line in lines if re.match(r"\w*(LEASE\w+_(ADDRESS|HOSTNAME)|OLD_HOSTNAME)=", line))
        if lease or arguments.split()[1] in ("add", "old", "del"):
            calls[" ".join([arguments, *lease])] = dict(line.split("=", 1) for line in lines)
    return calls


def record(machine: Machine, style: str, server: Callable[[Machine, Path], contextlib.AbstractContextManager]) -> Calls:
    ia_codes, calls_per_release = ([IA_NA, IA_PD], 2) if style == "kea" else ([IA_NA], 1)
    with tempfile.TemporaryDirectory() as folder:
        script = Path(folder) / "record"
        script.write_text(SCRIPT)
        script.chmod(0o755)

        def wait_for_calls(what: str, count: int) -> int:
            wait_for(f"the calls for {what}", lambda: len(read_calls(script.parent)) >= count)
            return count

        with server(machine, script):
            leases = [lease4(machine, it) for it in CLIENTS] + [lease6(machine, it) for it in ia_codes]
            count = wait_for_calls("new leases", len(leases))
            renames = [*zip(leases, NEW_NAMES, strict=False), (leases[len(CLIENTS)], b"gateway")]
            for lease, name in renames:
                lease.rename(name)
            # dnsmasq has no call that withdraws the name of the client that had none.
            count = wait_for_calls("new names", count + 2 * len(renames) - (style == "dnsmasq"))
            for lease in leases:
                lease.release()
            wait_for_calls("released leases", count + calls_per_release * len(leases))
        return read_calls(script.parent)


def agrees(name: str, theirs: str, ours: str | None, has_ended: bool) -> bool:
    if theirs == HOSTILE_NAME:
        return ours is None
    if ours is None:
        return any(fnmatch.fnmatchcase(name, pattern) for pattern in MISSING)
    if has_ended and name.endswith(("_EXPIRES", "_VALID_LIFETIME")):
        return ours.isdigit()
    return abs(int(theirs) - int(ours)) < 5 * lab.PATIENCE if name.endswith(TIMES) else theirs == ours


def differences(theirs: Calls, ours: Calls) -> Iterator[str]:
    for call in sorted(theirs.keys() ^ ours.keys()):
        yield f"{'unexpected' if call in ours else 'missing'} call: {call}"
    for call in sorted(theirs.keys() & ours.keys()):
        for name, value in theirs[call].items():
            if not agrees(name, value, ours[call].get(name), bool(re.search(" del |_release|DELETED", call))):
                yield f"{call}: {name} is {ours[call].get(name)!r}, expected {value!r}"


def main() -> int:
    lab.enter_namespace()
    machine, failed = Machine("wire"), False
    for style, original in (("dnsmasq", dnsmasq), ("kea", kea)):
        theirs = record(machine, style, original)
        found = list(differences(theirs, record(machine, style, functools.partial(leasehold, style=style))))
        print(f"{style}: {len(theirs)} calls, {len(found)} differences", *found, sep="\n  ")
        failed |= bool(found)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
