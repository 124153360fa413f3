"""The intended differences from Kea and dhcpd. Each needs a row with its reason in the manual."""

from dataclasses import dataclass
from pathlib import Path

from v4.facts import Fact
from v4.steps import Kind, Target

PAGE = Path(__file__).resolve().parents[3] / "docs/reference/irregular-messages.md"
HEADING = "## Differences from Kea and ISC dhcpd in DHCPv4"
RENEWALS = {Kind.RENEW, Kind.REBIND}
REQUESTS = {Kind.SELECT, Kind.REBOOT, *RENEWALS}
ACK, NAK = {"DHCPACK"}, {"DHCPNAK"}
SAME_ADDRESS = {"DHCPOFFER", "the client's current address", "the reserved address"}
# Leasehold may ignore the release or decline.
EFFECT: set[str] = set()


@dataclass(frozen=True)
class Difference:
    # The first cell of the manual's row.
    row: str
    kinds: set[Kind]
    # Facts and names of variations. All must be true of the message.
    facts: set[str]
    # What Leasehold may fail to provide.
    lacks: set[str]


SITUATIONS = {
    "a DHCPREQUEST for a free address that was not offered": [
        (REQUESTS, {Fact.UNASSIGNED}, ACK),
        (REQUESTS, {Fact.UNASSIGNED, Fact.SHARED_SERVER_ID}, NAK),
    ],
    "the same, from a client with a reservation": [(REQUESTS, {Fact.UNASSIGNED, Fact.HAS_RESERVATION}, NAK)],
    "a client identifier in only some messages, unless it is type 1 plus the Ethernet address": [
        ({Kind.DISCOVER}, {Fact.IDENTIFIER_ADDED}, SAME_ADDRESS),
        ({Kind.DISCOVER}, {Fact.IDENTIFIER_OMITTED}, SAME_ADDRESS),
        (REQUESTS, {Fact.IDENTIFIER_ADDED}, ACK),
        (REQUESTS, {Fact.IDENTIFIER_OMITTED}, ACK),
        ({Kind.RELEASE, Kind.DECLINE}, {Fact.IDENTIFIER_ADDED}, EFFECT),
    ],
    "a DHCPREQUEST for an offer that was made to another client identifier": [
        ({Kind.SELECT}, {Target.OFFERED, Fact.IDENTIFIER_CHANGED}, ACK),
    ],
    "an INIT-REBOOT request from a client without a lease, for another client's address": [
        (REQUESTS, {Fact.REBOOTS, Fact.LEASED_TO_OTHER}, NAK),
        (REQUESTS, {Fact.REBOOTS, Fact.IDENTIFIER_CHANGED}, NAK),
    ],
    "a unicast renewal of another client's lease": [
        ({Kind.RENEW}, {Fact.UNICAST, Fact.LEASED_TO_OTHER}, NAK),
        ({Kind.RENEW}, {Fact.UNICAST, Fact.IDENTIFIER_CHANGED}, NAK),
    ],
    "a renewal with 0.0.0.0 in option 50": [(RENEWALS, {"option 50 is 0.0.0.0"}, NAK)],
    "a DHCPRELEASE or DHCPDECLINE from another line or link than the lease's": [
        ({Kind.RELEASE, Kind.DECLINE}, {Fact.MOVED}, EFFECT),
    ],
}
DIFFERENCES = [Difference(row, *situation) for row, situations in SITUATIONS.items() for situation in situations]


def applying_to(facts: set[str]) -> list[Difference]:
    return [difference for difference in DIFFERENCES if difference.kinds & facts and difference.facts <= facts]


def undocumented() -> list[str]:
    """Returns the differences for which the manual has no row with a reason."""
    lines = PAGE.read_text().partition(HEADING)[2].partition("\n## ")[0].splitlines()
    rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in lines if line.startswith("|"))
    documented = {cells[0] for cells in rows if all(cells)}
    return [row for row in SITUATIONS if row not in documented]
