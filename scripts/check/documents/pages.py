"""Reads the code blocks of a page, each with the output that the page shows for it."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

BLOCK = re.compile(r"^ *```(\w+)\n(.*?)^ *```\n", re.MULTILINE | re.DOTALL)
OUTPUT = re.compile(r"\s*```(json|text)\n(.*?)^ *```\n", re.MULTILINE | re.DOTALL)


class Mismatch(Exception):
    """A page differs from what its commands do."""


@dataclass(frozen=True)
class Block:
    place: str
    code: str
    output_language: str | None = None
    output: str | None = None
    # Where the page has the output, or would have it.
    output_span: tuple[int, int] = (0, 0)

    def difference(self, printed: str, matches: Callable[[str, str], bool]) -> str | None:
        if self.output is None or matches(self.output, printed):
            return None
        return f"the block prints\n{printed}but the page shows\n{self.output}"


def blocks(page: Path, language: str | None = None) -> Iterator[Block]:
    text = page.read_text("utf-8")
    for found in BLOCK.finditer(text):
        if language in (None, found[1]):
            line = text.count("\n", 0, found.start(2)) + 1
            after = OUTPUT.match(text, found.end())
            kind, output = (after[1], after[2]) if after else (None, None)
            span = (found.end(), (after or found).end())
            yield Block(f"{page}:{line}", found[2], kind, output, span)
