"""Reads what the commands and the metrics claim."""

import collections
import json
import re
from dataclasses import dataclass
from ipaddress import ip_address

from lab import Failure, wait_for


@dataclass
class Claims:
    # From the commands, at the member that is asked.
    all_served: bool
    verdict: dict
    is_safe: bool
    can_stop_text: str
    # From the metrics. A gauge is None if it is missing.
    all_served_gauges: dict[int, float | None]
    redundant_gauge: float | None
    can_stop_gauge: float | None
    # The highest leasehold_pool_available of any member, by link and pool.
    available: collections.Counter

    def available_to(self, kind):
        return sum(self.available[kind.link, pool] for pool in kind.pools())

    def __str__(self):
        problems = [f"  {it['severity']} {it['kind']}: {it['title']}" for it in self.verdict["items"]]
        pools = (f"link {link.number} {pool.type} {n} of {pool.size}" for (link, pool), n in self.available.items())
        lines = [
            f"status --check {'passes' if self.all_served else 'fails'}: {self.verdict['headline']}",
            f"  {self.verdict.get('redundancy')}",
            *problems,
            f"can-stop {'passes' if self.is_safe else 'fails'}: {self.can_stop_text}",
            f"all_served {self.all_served_gauges}, redundant {self.redundant_gauge}, can_stop {self.can_stop_gauge}",
            f"available: {', '.join(pools)}",
        ]
        return "\n".join(lines)


def series(scrape, name):
    """Returns the labels and the value of each series of a metric."""
    found = re.findall(rf"^{name}(?:{{(.*)}})? (\S+)$", scrape, re.MULTILINE)
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)) for labels, value in found]


def gauge(scrape, name, member=None):
    names = (member.name, str(member.number)) if member else (None,)
    return next((value for labels, value in series(scrape, name) if labels.get("member") in names), None)


def available(scrape, links):
    counts = collections.Counter()
    for labels, value in series(scrape, "leasehold_pool_available"):
        for link in links:
            if labels["kind"] == "prefix":
                name, _, slot = labels["name"].partition("-")
                pools = [it for it in link.pools if (it.type, it.slot) == ("prefix", int(slot))]
                pool = pools[0] if name == f"link{link.number}" else None
            else:
                pool = link.pool_of(ip_address(re.split("[-/]", labels["pool"])[0]))
            if pool and labels.get("vpn", "") == link.vpn:
                counts[link, pool] += int(value)
    return counts


def status(member):
    """Returns whether `status --check` passes, and the verdict that it prints."""
    code, output = member.command("status", "--check", "--output", "json")
    if code not in (0, 1) or not output.startswith("{"):
        raise Failure(f"`status --check` exits with status {code} at {member.name}:\n{output}")
    return code == 0, json.loads(output)


def can_stop(asked, member):
    code, output = asked.command("cluster", "can-stop", member.name)
    if code not in (0, 1):
        raise Failure(f"`cluster can-stop` exits with status {code} at {asked.name}:\n{output}")
    return code == 0, output


def read(links, running, asked, stopped, frozen):
    """`frozen` has the numbers of members that cannot write, and whose copy of the leases is therefore out of date."""
    answers = *status(asked), *can_stop(asked, stopped)
    scrapes = {it.number: wait_for("a scrape", lambda it=it: it.get("/metrics")) for it in running}
    highest = collections.Counter()
    for number in scrapes.keys() - frozen or scrapes:
        for key, count in available(scrapes[number], links).items():
            highest[key] = max(highest[key], count)
    return Claims(
        *answers,
        {number: gauge(scrape, "leasehold_all_served") for number, scrape in scrapes.items()},
        gauge(scrapes[asked.number], "leasehold_redundant"),
        gauge(scrapes[asked.number], "leasehold_member_can_stop", stopped),
        highest,
    )
