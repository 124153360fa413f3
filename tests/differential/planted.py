#!/usr/bin/env python3
"""Tests the comparison of imports itself: it must report planted faults, whatever the review announces.

Exit status: 0 all were reported, or nothing can be checked here (it says so); 1 one was not.
"""

import itertools
import re
import sys
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import imports
import lab
from comparison import Difference, Field
from dhcpd_statements import FORCED_CODES
from review import Review
from v6.imports import outcome as outcome6
from v6.imports import review as review6
from v6.imports import runner as imports6
from v6.packets import Type

# A fault shows only if some client depends on the changed lines, so several configurations may be needed.
CONFIGURATIONS_MAX = 12
SEEDS = range(1, 200)


@dataclass
class Fault:
    """A change to the file that the importer gets. The old server runs the original."""

    server: str
    name: str
    pattern: str
    replacement: str
    # A difference in any of these fields reports the fault.
    fields: Sequence[Field]

    def plant(self, text: str) -> str:
        return re.sub(self.pattern, self.replacement, text)

    def is_reported(self) -> bool:
        texts = ((seed, imports.generate(self.server, seed).text()) for seed in SEEDS)
        seeds = itertools.islice((seed for seed, text in texts if self.plant(text) != text), CONFIGURATIONS_MAX)
        results = (imports.check(self.server, seed, plant=self.plant) for seed in seeds)
        return any(difference.field in self.fields for result in results for difference in result.unannounced)


FAULTS = [
    Fault("dhcpd", "a higher limit", r"lease limit (\d)", r"lease limit 9\1", ["address"]),
    Fault("dhcpd", "one limit for all subscribers", r"spawn with .*agent.*;", 'spawn with "all";', ["address"]),
    Fault("dhcpd", "another router for hosts", r"(hardware ethernet .*;)", r"\1 option routers 192.0.2.1;", [3]),
    Fault("dhcpd", "another base in a computed file", r"(filename = .*ascii\()16", r"\g<1>10", ["file"]),
    Fault("dhcpd", "options that are not forced", r"option dhcp-parameter-request-list = .*?;", "", FORCED_CODES),
    Fault("dhcpd", "another DNS name", r'(ddns-hostname = .*"w\d+x)', r"\1y", [81]),
    Fault("kea", "another value from flex_option", r'(?m)("code": 224, "(add|supersede)": .*?w\d+x)', r"\1y", [224]),
    Fault("kea", "another address for subscribers", r"10\.8\.1\.", "10.8.3.", ["address"]),
    Fault("dnsmasq", "another router for subscribers", r"(dhcp-option=tag:s\d+,3,)10", r"\g<1>11", [3]),
]

# Parts of advice about a host. No such entry is about a value that the configuration does not contain.
HOST_ADVICE = {
    "dhcpd": [
        "dhcpd also looked for a host declaration",
        "is a reservation for the same client",
        "sets only a part of a value",
    ],
    "kea": [
        "matches several reservations",
        "now applies in all subnets",
        "Kea applied the classes listed in a reservation",
    ],
    "dnsmasq": ["the same options on every link", "served this host only if"],
    "dhcpd6": ["This host could not be imported", "counts as `known` only", "identified by Interface-Id"],
    "kea6": ["matches several hosts", "now applies in all subnets", "Kea sometimes ignored this reservation"],
}


def review_of(name: str, lines: list[int]) -> str:
    entries = "".join(f"  file:{line}: a host\n" for line in lines)
    return "NOT CARRIED OVER.\n" + "".join(f"\n{advice}\n{entries}" for advice in [*HOST_ADVICE[name], "Other advice."])


def excuses4(name: str, seed: int) -> Iterator[str | None]:
    """Yields the verdicts on a foreign router for each client, if the review names every host."""
    site = imports.generate(name, seed)
    lines = [line for line, statement in site.statements_by_line.items() if statement.declaration.kind == "host"]
    review = Review(review_of(name, lines), "file", site, imports.SERVERS[name][1])
    for client in site.clients():
        yield review.announcement(Difference(client, 3, b"\xc0\0\2\1", b"\xc0\0\2\2", ("10.1.0.20", "10.1.0.20")))


def excuses6(name: str, seed: int) -> Iterator[str | None]:
    """The same for a foreign DNS server."""
    server, rules = imports6.SERVERS[name]
    site = server.Configuration(name, seed)
    lines = [line for line, declaration in site.declarations.items() if declaration.kind == "host"]
    review = review6.Review(review_of(name, lines), "file", site, rules)
    for client in site.clients:
        yield review.announcement(outcome6.Difference(client, Type.REQUEST, 23, b"\1" * 16, b"\2" * 16, ({}, {})))


def wide_rules() -> Iterator[str]:
    for name in HOST_ADVICE:
        excuses = excuses4 if name in imports.SERVERS else excuses6
        for advice in {advice for seed in SEEDS[:5] for advice in excuses(name, seed) if advice}:
            yield f'{name}: "{advice}" excuses a value that no host sets'


def main() -> int:
    lab.enter_namespace()
    failures = list(wide_rules())
    with ThreadPoolExecutor(4) as threads:
        for fault, is_reported in zip(FAULTS, threads.map(Fault.is_reported, FAULTS), strict=True):
            failures += [] if is_reported else [f"{fault.server}: the comparison misses {fault.name}"]
    print(*(f"FAILED {text}" for text in failures), f"{len(FAULTS)} planted faults, {len(failures)} failures", sep="\n")
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())
