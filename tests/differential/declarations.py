"""What each line of a generated DHCPv4 configuration sets, so that a review entry can be tied to a difference."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from comparison import Difference, Field

# The generators use each of these values once, so a reply shows which line it came from.
WORD = re.compile(r'w\d+x|(?<=")\d+, a')
ADDRESS = re.compile(r"\b10(?:\.|, )00?(?:\.|, )(\d+)(?:\.|, )(\d+)")
OCTETS = re.compile(r",(0a:\w\w:0c)$")
NUMBER = re.compile(r"(?<![\w.])\d{3,}(?![\w.])|(?<=224,)\d+(?=[si]?$)")


@dataclass(eq=False)
class Declaration:
    """A block of the configuration. `macs` are the clients of a host or subscriber, and `subnets` those in it."""

    kind: str
    outer: "Declaration | None" = None
    macs: Sequence[str] = ()
    subnets: list[str] = field(default_factory=list)
    # Its own lines, and those of nested conditions.
    statements: list["Statement"] = field(default_factory=list)

    @property
    def text(self) -> str:
        return "\n".join(statement.text for statement in self.statements)

    def chain(self) -> Iterator["Declaration"]:
        """Yields this block and those around it, except the global one."""
        if self.outer:
            yield self
            yield from self.outer.chain()


@dataclass(eq=False)
class Statement:
    """A line, and the fields of a reply that it sets."""

    text: str
    fields: tuple[Field, ...]
    declaration: Declaration

    def explains(self, difference: Difference) -> bool:
        """True if one of the servers sent the value of this line."""
        return difference.field in self.fields and any(map(self.produces, (difference.old, difference.new)))

    def produces(self, sent: bytes | None) -> bool:
        parts = [word.encode() for word in WORD.findall(self.text)]
        parts += [bytes([10, 0, int(high), int(low)]) for high, low in ADDRESS.findall(self.text)]
        parts += [bytes.fromhex(text.replace(":", "")) for text in OCTETS.findall(self.text)]
        numbers = [int(number) for number in NUMBER.findall(self.text)]
        if not any(sent or b""):
            return not parts and not numbers
        return any(part in sent for part in parts) or abs(int.from_bytes(sent, signed=True)) in numbers
