"""Random expressions in the languages of dhcpd and Kea.

Each value can also be evaluated here. That only serves to choose constants that some client matches: the real server
decides what an expression means.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from sites import Generator


@dataclass(frozen=True)
class Value:
    text: str
    of: Callable[[Any], bytes | None]
    # True if the result is always printable.
    is_text: bool = False

    def wrapped(self, text: str, function: Callable[[bytes], bytes | None], is_text: bool = False) -> "Value":
        """Returns a function of this value. `{}` in `text` stands for its argument."""

        def evaluate(client: Any) -> bytes | None:
            argument = self.of(client)
            return None if argument is None else function(argument)

        return Value(text.format(self.text), evaluate, is_text or self.is_text)


def is_plain(data: bytes) -> bool:
    return all(32 <= octet < 127 and octet not in b"\"'\\" for octet in data)


class Language:
    """`fields` are the parts of a message that expressions read, and `clients` the samples for constants."""

    EQUALS: str

    def __init__(self, site: Generator, fields: Sequence[Value], clients: Sequence[Any]) -> None:
        self.site, self.fields, self.clients = site, list(fields), clients

    def literal(self, data: bytes) -> str:
        raise NotImplementedError

    def part(self, value: Value) -> Value:
        raise NotImplementedError

    def formatted(self, value: Value) -> Value:
        raise NotImplementedError

    def either(self, first: Value, second: Value) -> Value:
        raise NotImplementedError

    def constant(self, data: bytes) -> Value:
        return Value(self.literal(data), lambda _: data, is_plain(data))

    def concat(self, *values: Value) -> Value:
        def evaluate(client: Any) -> bytes | None:
            parts = [value.of(client) for value in values]
            return None if None in parts else b"".join(parts)

        text = f"concat({', '.join(value.text for value in values)})"
        return Value(text, evaluate, all(value.is_text for value in values))

    def simple(self) -> Value:
        """Returns a field or a part of it, which may be formatted."""
        value = self.site.pick(self.fields)
        for step, probability in ((self.part, 0.6), (self.formatted, 0.4), (self.part, 0.15)):
            value = step(value) if self.site.chance(probability) else value
        return value

    def value(self) -> Value:
        if self.site.chance(0.75):
            return self.simple()
        other = self.site.pick([self.simple(), self.constant(self.site.pick([b"-", b"none"]))])
        return self.site.pick([self.concat, self.either])(self.simple(), other)

    def sample(self, value: Value) -> bytes:
        """Returns the result for one of the clients."""
        results = [result for result in map(value.of, self.clients) if result is not None]
        return self.site.pick([result for result in results if result or self.site.chance(0.05)] or [b"none"])

    def test(self) -> str:
        value = self.value()
        sides = [value.text, self.literal(self.sample(value))]
        if self.site.chance(0.15):
            sides[1] = self.site.pick([self.simple(), self.part(value)]).text
        elif self.site.chance(0.08):
            sides = [
                self.concat(self.constant(b"a"), self.constant(b"b")).text,
                self.literal(self.site.pick([b"ab", b"ba"])),
            ]
        return f" {self.EQUALS} ".join(sides[:: self.site.pick([1, 1, 1, -1])])

    def printable(self) -> Value:
        value = self.site.pick(self.fields)
        if self.site.chance(0.5) or not value.is_text:
            value = self.part(value)
        return value if value.is_text else self.formatted(value)

    def name(self, word: str) -> Value:
        """Returns a printable value that starts with `word`."""
        value = self.printable()
        if self.site.chance(0.3):
            value = self.either(value, self.site.pick([self.printable(), self.constant(b"none")]))
        return self.concat(self.constant(word.encode()), value)


class Dhcpd(Language):
    EQUALS = "="

    def literal(self, data: bytes) -> str:
        return self.string(data) if is_plain(data) or len(data) == 1 else data.hex(":")

    def string(self, data: bytes) -> str:
        return '"' + (data.decode() if is_plain(data) else "".join(f"\\{octet:03o}" for octet in data)) + '"'

    def substring(self, value: Value, start: int, length: int) -> Value:
        return value.wrapped(f"substring({{}}, {start}, {length})", lambda data: data[start : start + length])

    def suffix(self, value: Value, length: int) -> Value:
        return value.wrapped(f"suffix({{}}, {length})", lambda data: data[-length:])

    def lower(self, value: Value) -> Value:
        return value.wrapped("lcase({})", bytes.lower)

    def digits(self, value: Value, base: int, bits: int, separator: str) -> Value:
        def convert(data: bytes) -> bytes | None:
            width, code = bits // 8, {8: "o", 10: "d", 16: "x"}[base]
            numbers = (int.from_bytes(data[at : at + width]) for at in range(0, len(data), width))
            return None if len(data) % width else separator.join(f"{number:{code}}" for number in numbers).encode()

        return value.wrapped(f'binary-to-ascii({base}, {bits}, "{separator}", {{}})', convert, is_text=True)

    def part(self, value: Value) -> Value:
        pick = self.site.pick
        value = pick([
            self.substring(value, pick([0, 1, 2, 4]), pick([1, 2, 4, 6])),
            self.suffix(value, pick([1, 2, 4])),
        ])
        return pick([value] * 6 + [self.lower(value), value.wrapped("ucase({})", bytes.upper)])

    def formatted(self, value: Value) -> Value:
        pick = self.site.pick
        # dhcpd pads 32-bit decimal numbers by mistake. In a test, that could change any value of the reply.
        base, bits = pick([(8, 8), (8, 32), *[(10, 8), (16, 8)] * 3, (10, 16), (10, 16), (16, 16), (16, 32)])
        return self.digits(value, base, bits, pick(["", "", ":", "-", "/"]))

    def either(self, first: Value, second: Value) -> Value:
        def evaluate(client: Any) -> bytes | None:
            return second.of(client) if first.of(client) is None else first.of(client)

        return Value(f"pick-first-value({first.text}, {second.text})", evaluate, first.is_text and second.is_text)

    def number(self) -> tuple[str, Callable[[], int]]:
        """Returns a numeric expression, and a source of its results."""
        # dhcpd crashes if it extracts 8 bits from an empty value.
        start, width = self.site.pick([(0, 1), (0, 2), (2, 2), (4, 2)])
        value = self.substring(self.site.pick(self.fields), start, 4)
        return f"extract-int({value.text}, {8 * width})", lambda: int.from_bytes(self.sample(value)[:width])

    def switch(self) -> tuple[str, list[str]]:
        """Returns the head of a `switch` statement, and its labels."""
        count = self.site.random.randint(1, 3)
        if self.site.chance(0.3):
            text, sample = self.number()
            constants = [str(sample()) for _ in range(count)]
        else:
            value = self.value()
            text, constants = value.text, [self.string(self.sample(value) or b"none") for _ in range(count)]
        labels = [f"case {constant}:" for constant in constants]
        if self.site.chance(0.6):
            labels.insert(self.site.pick([count, count, count, 0]), "default:")
        return f"switch ({text})", labels


class Kea(Language):
    EQUALS = "=="

    def literal(self, data: bytes) -> str:
        return f"'{data.decode()}'" if is_plain(data) else f"0x{data.hex()}"

    def concat(self, *values: Value) -> Value:
        value = super().concat(*values)
        with_plus = Value(" + ".join(part.text for part in values), value.of, value.is_text)
        return with_plus if self.site.chance(0.3) else value

    def substring(self, value: Value, start: int, length: int | None) -> Value:
        def cut(data: bytes) -> bytes:
            if not -len(data) <= start < len(data):
                return b""
            at = start % len(data)
            end = len(data) if length is None else max(at + length, 0)
            return data[min(at, end) : max(at, end)]

        return value.wrapped(f"substring({{}}, {start}, {'all' if length is None else length})", cut)

    def hexadecimal(self, value: Value, separator: str) -> Value:
        def convert(data: bytes) -> bytes:
            return separator.join(f"{octet:02x}" for octet in data).encode()

        return value.wrapped(f"hexstring({{}}, '{separator}')", convert, is_text=True)

    def part(self, value: Value) -> Value:
        start = self.site.pick([0, 0, 1, 2, 4, -1, -2, -4, -6])
        return self.substring(value, start, self.site.pick([1, 2, 3, 4, 6, None, None, -2]))

    def formatted(self, value: Value) -> Value:
        return self.hexadecimal(value, self.site.pick(["", "", ":", "-"]))

    def either(self, first: Value, second: Value) -> Value:
        text = f"ifelse({first.text} == '', {second.text}, {first.text})"
        return Value(text, lambda client: first.of(client) or second.of(client), first.is_text and second.is_text)

    def flex_option(self, code: int, word: str, classes: list[str]) -> dict[str, Any]:
        """Returns a rule of the hook library `flex_option`."""
        value = self.site.pick([self.name(word), self.name(word), self.constant(word.encode())]).text
        if self.site.chance(0.5):
            value = f"ifelse({self.test()}, {value}, '')"
        action = self.site.pick(["add", "add", "supersede", "supersede", "remove"])
        guard = {"client-class": self.site.pick(classes)} if classes and self.site.chance(0.2) else {}
        return {"code": code, action: self.test() if action == "remove" else value} | guard
