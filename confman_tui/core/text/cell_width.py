"""Measures, pads and wraps text by terminal cells, of which a CJK character takes two."""

import re
import unicodedata
from collections.abc import Iterable
from functools import lru_cache

COMMAND = r"`[^`]+`|\(confman-tui [^)]+\)"
"""The pattern of a command within a sentence."""
_UNBREAKABLE = re.compile(rf"(?:{COMMAND}|(?<=\d) %|\S)+")


def cell_width(text: str) -> int:
    return len(text) if text.isascii() else sum(map(_cells_of, text))


@lru_cache(maxsize=4096)
def _cells_of(character: str) -> int:
    if unicodedata.category(character) in ("Mn", "Me", "Cf"):
        return 0
    return 2 if unicodedata.east_asian_width(character) in ("W", "F") else 1


def padded(text: str, width: int, *, align_right: bool = False) -> str:
    gap = " " * (width - cell_width(text))
    return gap + text if align_right else text + gap


def packed(parts: Iterable[str], width: int, separator: str = " ", first: str = "", hang: str = "") -> list[str]:
    """Join the parts into lines, of which the first starts with ``first`` and the others with ``hang``. A part is
    never broken: if it is too long for any line, it has one of its own."""
    lines: list[str] = []
    for part in parts:
        if not lines:
            lines.append(first + part)
        elif cell_width(lines[-1] + separator + part) <= width:
            lines[-1] += separator + part
        else:
            lines.append(hang + part)
    return lines


def wrapped(text: str, width: int, first: str = "", hang: str = "") -> list[str]:
    """Break a text between its words, but not within a command or before a per cent sign."""
    if text.strip() and cell_width(first + text) <= width:
        return [first + text.rstrip()]
    return packed(_UNBREAKABLE.findall(text), width, " ", first, hang)


def one_line(text: str, max_chars: int = 200) -> str:
    """Make untrusted text safe for one terminal line: control characters become ``?``, and long text is cut."""
    clean = "".join(c if c.isprintable() else "?" for c in text[: max_chars + 1])
    return clean if len(clean) <= max_chars else clean[: max_chars - 1] + "…"
