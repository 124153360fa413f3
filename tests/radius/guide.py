"""The snippets of the guide, from which every case starts."""

import re
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/operate/radius.md"


def blocks(label):
    """Returns the code blocks whose opening fence has this label."""
    found = re.findall(r"^```([^\n]*)\n(.*?)^```$", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    texts = [text for fence, text in found if fence == label]
    assert texts, f"{PAGE.name} has no block `{label}`"
    return texts


def snippet(label):
    return "\n".join(blocks(label))


def commands(program):
    """Returns the shell commands that run a program."""
    return [line for line in snippet("sh").splitlines() if re.search(rf"(^|\| ){program} ", line)]


SECRET = re.search(r'^secret = "(.*)"', snippet("toml network"), re.MULTILINE)[1]
