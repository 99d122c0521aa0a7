"""Generated blocks in a page: each follows a marker such as ``<!-- fields: election -->`` up to the next blank line."""

import re
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

MANUAL = Path(__file__).parents[3] / "confman_tui/docs"


def _pattern(kind: str) -> re.Pattern[str]:
    return re.compile(rf"^(<!-- {kind}: (.+) -->\n)((?:.+\n)*)", re.MULTILINE)


def blocks_of(text: str, kind: str) -> dict[str, str]:
    """The blocks of one kind, by name."""
    return {name: body for _, name, body in _pattern(kind).findall(text)}


def replace_blocks(text: str, kind: str, render: Callable[[str, str], str]) -> str:
    """Replace each block of one kind with ``render(name, old block)``."""
    return _pattern(kind).sub(lambda found: found[1] + render(found[2], found[3]), text)


def table(heading: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |\n" for row in (heading, *rows)]
    return "".join([lines[0], "|" + "---|" * len(heading) + "\n", *lines[1:]])


def rows_of(block: str) -> list[list[str]]:
    """The cells of a table, without its heading."""
    split = (re.split(r"(?<!\\)\|", line)[1:-1] for line in block.splitlines()[2:])
    return [[cell.strip().replace(r"\|", "|") for cell in row] for row in split]
