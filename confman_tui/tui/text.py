"""Cleans untrusted text (from nodes, files or workers) before it is shown, and fits text to a width."""

import re
import unicodedata
from collections.abc import Callable, Iterable, Sequence
from dataclasses import KW_ONLY, dataclass, replace
from enum import IntEnum
from functools import lru_cache

from rich.cells import cell_len, set_cell_size
from textual.content import Content

from confman_tui.core.secret import hide_in_output

MAX_CHARACTERS = 2_000
"""Longer texts are cut: a node that responds with 10 KB must not slow down the TUI."""

ELLIPSIS = "…"
GAP = "  "
BORDER_LABEL_MARGIN = 6
"""The cells of a border that its label can't use."""

_LINE_BREAK_POINT = re.compile(r"(?<!\bterm) (?!%|(?:s|ms|KB|MB)\b)")
"""Where a line may be broken: neither between ``term`` and its number nor between a number and its unit.
It splits ``in term 3 after 1.2 s`` into ``in``, ``term 3``, ``after`` and ``1.2 s``."""

_COMMAND_OR_WORD = re.compile(rf"(?:`[^`]*`|(?!{_LINE_BREAK_POINT.pattern}).)+")
"""The text between two break points, where a command in backticks has none.

In "run `confman-tui ab` for 30 s" it finds "run", "`confman-tui ab`", "for" and "30 s".
"""

_SPACES = {"\n", "\r", "\t", "\v", "\f", "\u2028", "\u2029", "\u0085"}


def clean(text: str, limit: int = MAX_CHARACTERS) -> str:
    """Return ``text`` as one printable line. Whitespace becomes spaces, ASCII control characters become symbols (␛),
    and other unprintable ones U+FFFD. Zero-width marks are dropped, since terminals disagree on their width."""
    return _clean_cached(hide_in_output(text[: limit * 2]), limit)


@lru_cache(maxsize=512)
def _clean_cached(text: str, limit: int) -> str:
    """Implement `clean`; cached, because the same few texts are shown each second."""
    shown: list[str] = []
    for character in unicodedata.normalize("NFC", text):
        if character.isascii() and character.isprintable():
            shown.append(character)
        elif character in _SPACES:
            shown.append(" ")
        elif character < " ":
            shown.append(chr(0x2400 + ord(character)))
        elif character == "\x7f":
            shown.append("␡")
        else:
            category = unicodedata.category(character)
            if category in ("Cc", "Cs", "Co", "Cn"):
                shown.append("\ufffd")
            elif category not in ("Cf", "Mn", "Me"):
                shown.append(character)
        if len(shown) >= limit:
            shown.append(ELLIPSIS)
            break
    return " ".join("".join(shown).split())


def fit(text: str, width: int) -> str:
    """Cut ``text`` to ``width`` cells with an ellipsis, after a whole word unless the first word is too wide."""
    if cell_len(text) <= width:
        return text
    if width <= 1:
        return ELLIPSIS[:width]
    shown = ""
    for word in _LINE_BREAK_POINT.split(text):
        candidate = f"{shown} {word}" if shown else word
        if cell_len(candidate) + 2 > width:
            break
        shown = candidate
    if shown:
        return f"{shown} {ELLIPSIS}"
    return set_cell_size(text, width - 1).rstrip() + ELLIPSIS


def keep_end(text: str, width: int) -> str:
    """Cut the start of ``text`` so that it has at most ``width`` cells; nodes' names differ most at their ends."""
    if cell_len(text) <= width:
        return text
    while text and cell_len(text) >= width:
        text = text[1:]
    return ELLIPSIS + text


def pad(text: str, width: int) -> str:
    """Fill ``text`` with blanks to at least ``width`` cells."""
    return text + " " * (width - cell_len(text))


def _unbreakable_pieces(text: str, width: int) -> list[str]:
    """Split ``text`` into words. A command in backticks is one piece if a line has room for it."""
    pieces = []
    for piece in _COMMAND_OR_WORD.findall(text):
        pieces += [piece] if cell_len(piece) <= width else _LINE_BREAK_POINT.split(piece)
    return pieces


def wrap(text: str, width: int, max_lines: int) -> list[str]:
    """Wrap ``text`` between words into at most ``max_lines`` lines, with an ellipsis where it is cut.

    A word that is wider than a line, such as a long URL, is split across lines. The last line takes all the text that
    is left, and is cut by `fit`.
    """
    if width < 2 or max_lines < 1:
        return []
    lines: list[str] = []
    line = ""
    words = _unbreakable_pieces(text, width)
    for index, word in enumerate(words):
        candidate = f"{line} {word}" if line else word
        if cell_len(candidate) <= width:
            line = candidate
            continue
        if len(lines) == max_lines - 1:
            lines.append(fit(" ".join([line, *words[index:]]).strip(), width))
            return lines
        if line:
            lines.append(line)
        line = word
        while cell_len(line) > width and len(lines) < max_lines - 1:
            head = set_cell_size(line, width).rstrip()
            lines.append(head)
            line = line[len(head) :]
        if cell_len(line) > width:
            line = fit(line, width)
    if line:
        lines.append(line)
    return lines


def fill_rows[T](items: Iterable[T], width: int, width_of: Callable[[T], int]) -> list[list[T]]:
    """Arrange the items in order, `GAP` apart, in rows of ``width`` cells; a wider item gets a row of its own."""
    rows: list[list[T]] = []
    used = 0
    for item in items:
        if not rows or used + width_of(item) > width:
            rows.append([])
            used = 0
        rows[-1].append(item)
        used += width_of(item) + len(GAP)
    return rows


def wrap_pieces(pieces: Iterable[Content], width: int) -> list[Content]:
    """Join the pieces into lines of ``width`` cells, without breaking a piece."""
    return [Content(GAP).join(row) for row in fill_rows(pieces, width, lambda piece: piece.cell_length)]


class PartRank(IntEnum):
    """How well a line can do without a `Part`. A narrow line gives up its parts from the end of this list, and within
    one rank from right to left. The examples are from the header."""

    ESSENTIAL = 0  # whether writes succeed
    PRIMARY = 1  # the leader, the running scenario
    SECONDARY = 2  # the failed nodes
    SUPPORTING = 3  # the elapsed time
    CONTEXT = 4  # the target rate, the next scenario
    EXTRA = 5  # the progress bar
    DETAIL = 6  # the time that is left
    FINE_DETAIL = 7  # the election timeout
    HINT = 8  # the key that stops a run
    DIAGNOSTIC = 9  # the event-loop lag
    FINE_DIAGNOSTIC = 10  # the requests in flight
    FILLER = 11  # the normal polling interval


@dataclass(frozen=True, slots=True)
class Part:
    """A piece of a line, shown as a whole or not at all. While its line is too narrow, `fit_line` shortens it in steps,
    such as ``p99 12.3 ms`` (``text``), ``p99 12ms`` (``short``), ``12ms`` (``terse``), and finally drops it."""

    text: str
    style: str = ""
    _: KW_ONLY
    rank: int = PartRank.ESSENTIAL
    """When the piece is dropped: a `PartRank` or, in a verdict, a `HeadlineTopic`. The highest goes first."""
    short: str | None = None
    """A shorter text that is tried before the piece is dropped."""
    short_rank: int | None = None
    """The rank at which ``short`` is used; by default ``rank``."""
    terse: tuple[str, ...] = ()
    """Still shorter texts, which are tried in turn just before the pieces of ``terse_rank`` are dropped."""
    terse_rank: int | None = None
    """By default ``rank``."""

    @property
    def next_rank(self) -> float:
        """The rank at which this piece is next shortened or dropped."""
        if self.short:
            return self.rank if self.short_rank is None else self.short_rank
        if self.terse:
            return (self.rank if self.terse_rank is None else self.terse_rank) + 0.5
        return self.rank

    def shortened(self) -> Part:
        """Return the piece with its next shorter text, which is empty if there is none."""
        if self.short:
            return replace(self, text=self.short, short=None)
        return replace(self, text=next(iter(self.terse), ""), terse=self.terse[1:])


def fit_line(width: int, left: Sequence[Part], right: Sequence[Part] = (), gap: str = GAP) -> Content:
    """Lay out ``left`` and ``right`` in one line, shortening and then dropping the highest ranks until it fits."""
    return _fitted_line(width, tuple(left), tuple(right), gap)


@lru_cache(maxsize=64)  # most lines stay the same from second to second
def _fitted_line(width: int, left: tuple[Part, ...], right: tuple[Part, ...], gap: str) -> Content:
    parts = [*left, *right]
    while cell_len(gap.join(part.text for part in parts if part.text)) > max(width, 0):
        _, index = max((part.next_rank, index) for index, part in enumerate(parts) if part.text)
        parts[index] = parts[index].shortened()
    start = _joined(parts[: len(left)], gap)
    end = _joined(parts[len(left) :], gap)
    if not end:
        return start
    return Content.assemble(start, " " * (width - start.cell_length - end.cell_length), end)


def _joined(parts: Sequence[Part], gap: str) -> Content:
    spans: list[str | tuple[str, str]] = []
    for part in parts:
        if part.text:
            spans += gap, (part.text, part.style)
    return Content.assemble(*spans[1:])
