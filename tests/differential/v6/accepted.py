"""The intended differences from Kea and dhcpd. Each needs a row with its reason in the manual."""

from dataclasses import dataclass
from pathlib import Path

from v6.exchanges import Exchange

PAGE = Path(__file__).resolve().parents[3] / "docs/reference/irregular-messages.md"
HEADING = "## Differences from Kea and ISC dhcpd in DHCPv6"


@dataclass(frozen=True)
class Difference:
    row: str
    # Each is the name of a variation, or several names joined by " + ".
    causes: set[str]
    direct_only: bool = False
    # Leasehold must still answer, but may grant fewer leases.
    is_answered: bool = False

    def applies(self, exchange: Exchange, step: int) -> bool:
        names = {variation.name for variation in exchange.active(step)}
        has_cause = any(names.issuperset(cause.split(" + ")) for cause in self.causes)
        return has_cause and not (self.direct_only and exchange.is_relayed)

    def allows(self, missing: set[str]) -> bool:
        return not self.is_answered or all(service.startswith(("address", "prefix")) for service in missing)


DIFFERENCES = [
    Difference("a client message sent to a unicast address", {"unicast"}, direct_only=True),
    Difference("a Relay-forward from a link-local address", {"link-local relay agent"}),
    Difference(
        "a unicast Relay-forward with only zero or link-local link-addresses",
        {"relay: zero link-address", "relay: link-local link-address"},
    ),
    Difference("a message from a link that has no subnet", {"relay: unknown link"}),
    Difference("a Renew or Rebind with only an IA_TA", {"IA_TA + no IA"}),
    Difference("more than 9 levels of relay encapsulation", {"12 relay agents"}),
    Difference("more than 4,096 octets", {"option of 9,000 octets", "relay: option of 9,000 octets"}),
    Difference("more than 1,000 octets of relay headers and identifiers", {"relay: Interface-Id of 1,100 octets"}),
    Difference("more IAs than the limit", {"20 IA_NAs", "8 IA_PDs + additional IA_PD"}, is_answered=True),
    Difference("many clients with the same Remote-ID and Interface-Id", {"relay: shared Remote-ID"}, is_answered=True),
]


def accepted(exchange: Exchange, step: int) -> list[Difference]:
    """Returns the differences that apply to one message."""
    return [difference for difference in DIFFERENCES if difference.applies(exchange, step)]


def undocumented() -> list[str]:
    """Returns the differences for which the manual has no row with a reason."""
    lines = PAGE.read_text().partition(HEADING)[2].splitlines()
    reasons = dict(map(str.strip, line.split("|")[1:3]) for line in lines if line.startswith("|"))
    return [difference.row for difference in DIFFERENCES if not reasons.get(difference.row)]
