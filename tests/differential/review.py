"""Decides whether review.txt announces a difference between two DHCPv4 replies.

A rule connects the advice of an entry with the fields and clients that it is about. Without a rule, an entry announces
only that the value on its own line is not carried over.
"""

import functools
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from comparison import Difference
from declarations import Declaration, Statement
from sites import DIRECT, Site


@dataclass(frozen=True)
class Entry:
    is_missing: bool
    advice: str
    line: int
    subject: str


def entries(review: str, file: str) -> Iterator[Entry]:
    is_missing = False
    for paragraph in filter(None, map(str.strip, review.split("\n\n"))):
        if "\n" not in paragraph:
            is_missing = paragraph.startswith("NOT CARRIED OVER")
        for line, subject in re.findall(rf"^  {re.escape(file)}:(\d+): ?(.*)", paragraph, re.MULTILINE):
            yield Entry(is_missing, paragraph.splitlines()[0], int(line), subject)


@functools.lru_cache
def matching_lines(site: Site, pattern: str) -> list[Statement]:
    return [line for line in site.statements_by_line.values() if re.search(pattern, line.text)]


@dataclass
class Claim:
    """The claim that an entry about `statement` announces `difference`."""

    site: Site
    entry: Entry
    statement: Statement
    difference: Difference

    @property
    def declaration(self) -> Declaration:
        return self.statement.declaration

    def is_about(self, *fields: int | str) -> bool:
        return self.difference.field in fields

    def is_requested(self) -> bool:
        return self.is_about(*self.difference.client.options[55])

    def is_its_client(self) -> bool:
        return self.difference.client.mac in self.declaration.macs

    def is_its_subscriber(self) -> bool:
        """True if the entry names the host that has replaced the class or tag of this client's subscriber."""
        subscriber = self.site.lines_of.get(self.difference.client.mac)
        return bool(subscriber and self.entry.subject.removesuffix("-elsewhere") == f"host {subscriber.name}")

    def is_on_link_of(self, declaration: Declaration) -> bool:
        relay = self.difference.client.relay
        subnet = relay.rpartition(".")[0] if relay else DIRECT
        return any(subnet in outer.subnets for outer in declaration.chain() if outer.kind != "group")

    def is_served_by_one(self) -> bool:
        return self.is_about("address") and None in self.difference.addresses

    def is_its_value(self) -> bool:
        return self.statement.explains(self.difference)

    def is_value_of(self, declarations: Iterable[Declaration]) -> bool:
        return any(line.explains(self.difference) for declaration in declarations for line in declaration.statements)

    def declarations(self, *kinds: str) -> list[Declaration]:
        return [declaration for kind in kinds for declaration in self.site.declarations[kind]]

    def hosts(self) -> list[Declaration]:
        """Returns all hosts for this client."""
        return [block for block in self.site.blocks_of[self.difference.client.mac] if block.kind == "host"]

    def subscriber_blocks(self) -> list[Declaration]:
        """Returns the class, subclass and pool of this client's subscriber."""
        return [block for block in self.site.blocks_of[self.difference.client.mac] if block.kind != "host"]

    def lines(self, pattern: str) -> list[Statement]:
        return matching_lines(self.site, pattern)

    def depends_on_host(self, hosts: list[Declaration]) -> bool:
        """True if the difference is in an address, a refusal or a value that one of these hosts provides."""
        if not self.is_about("address"):
            return self.is_value_of(hosts)
        text = " ".join(host.text for host in hosts)
        is_reserved = any(address in re.findall(r"[\d.]+", text) for address in self.difference.addresses)
        return is_reserved or self.is_served_by_one() and bool(re.search("deny booting|ignore", text))


Rule = Callable[[Claim], bool]
# Each rule is keyed by a part of the advice.
Rules = dict[str, Rule]


class Review:
    def __init__(self, text: str, file: str, site: Site, rules: Rules) -> None:
        self.site = site
        self.entries: list[tuple[str, Rule, Entry]] = []
        for entry in entries(text, file):
            own = [(key, rule, entry) for key, rule in rules.items() if key in entry.advice]
            self.entries += own or [(entry.advice.split(". ")[0], Claim.is_its_value, entry)] * entry.is_missing

    def announcement(self, difference: Difference) -> str | None:
        """Returns a part of the advice that announces the difference."""
        for key, rule, entry in self.entries:
            if rule(Claim(self.site, entry, self.site.statements_by_line[entry.line], difference)):
                return key
        return None
