"""Copies the manual's sources into a folder for mdBook, and adds its contents and the rule map.

Usage: collect.py FOLDER, in the root of the repository.

The copy has the layout of the repository, so that the same relative links work in both.
"""

import os
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import rule_map

INDEX = Path("docs/README.md")
FRONT_PAGES = {"Overview": Path("README.md"), "Contents": INDEX}
RELATIVE_LINK = re.compile(r"\[([^\]]*)\]\(([^):#]+)(?:#[^)]*)?\)")


def links(page: Path, text: str) -> Iterator[tuple[str, Path]]:
    """Yields the label and the target of each relative link in a part of a page."""
    for label, target in RELATIVE_LINK.findall(text):
        yield label, Path(os.path.normpath(page.parent / target))


def chapter(label: str, page: Path) -> Iterator[str]:
    """Yields the entry of a page. A README is followed by the other pages of its folder."""
    yield f"- [{label}]({page})"
    if page.name == "README.md":
        for child in sorted(set(page.parent.glob("*.md")) - {page}):
            title = child.read_text("utf-8").partition("\n")[0].removeprefix("# ")
            yield f"  - [{title}]({child})"


def summary() -> Iterator[str]:
    """Yields the lines of SUMMARY.md. Each section of the index becomes a part of the book."""
    yield from (f"[{label}]({page})" for label, page in FRONT_PAGES.items())
    for line in INDEX.read_text("utf-8").splitlines():
        if line.startswith("## "):
            yield f"\n{line[1:]}\n"
        for label, target in links(INDEX, line):
            if target.suffix == ".md":
                yield from chapter(label, target)
    yield from chapter("Rule map", rule_map.PAGE)


def collect(folder: Path) -> None:
    """Fills the folder with all pages and the files that they link to."""
    contents = "\n".join(summary()) + "\n"
    for page in [*Path().glob("*.md"), *Path("docs").rglob("*.md")]:
        if f"({page})" not in contents:
            sys.exit(f"{page} is not in the manual; add it to {INDEX}")
        targets = (target for _, target in links(page, page.read_text("utf-8")))
        for file in [page, *filter(Path.is_file, targets)]:
            (folder / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, folder / file)
    (folder / rule_map.PAGE).write_text(rule_map.page(), "utf-8")
    (folder / "SUMMARY.md").write_text(contents, "utf-8")


if __name__ == "__main__":
    collect(Path(sys.argv[1]))
