"""Replaces glyphs that a terminal can't show with distinguishable ones, one for one so that columns stay aligned."""

import os
import unicodedata
from typing import TextIO

LIMITED_TERMINALS = frozenset({"linux", "vt100", "vt102", "vt220"})
"""Values of TERM for consoles whose fonts have little more than code page 437."""

_ASCII_SUBSTITUTES = {
    "#": "█■▮⚑▇▉▊▋▛▜▙▟",
    "*": "★●•▆",
    "+": "☆╍✓✔▒▅╭╮╰╯┌┐└┘├┤┬┴┼",
    "=": "━═▄",
    "-": "─–—−¬▃╸╺▔",
    "_": "▁▂",
    "|": "│╵┆┃║‖▌▍▎▏▐▕",
    ":": "·▚▞",
    ".": "…░▖▗",
    "'": "▀▘▝",
    "%": "◒◐┅▓⇅",
    "@": "◔↻╌◆",
    "o": "○◦",
    ",": "◌┄",
    "~": "◇≈±",
    "^": "▲↑⚠" + "".join(map(chr, range(0x2400, 0x2427))),
    "v": "▼▾↓↘",
    ">": "→▸▶↗›≥",
    "<": "←◀≤",
    "x": "✗✕×✖",
    "X": "╳",
    "/": "≠",
    "&": "⚐",
    "0": "⌀",
    "A": "⌂",
    "$": "§",
    "u": "µ",
    " ": "\u00a0\u2009\u202f",
}
_CONSOLE_SUBSTITUTES = {
    "┌": "╭",
    "┐": "╮",
    "└": "╰",
    "┘": "╯",
    "═": "━",
    "│": "┃",
    "•": "●",
    "√": "✓✔",
    "►": "▸▶",
    "◄": "◀",
}
_CONSOLE_SUBSTITUTES |= {"▀": "▘▝", "▄": "▖▗▃", "█": "▚▞▛▜▙▟▅▆▇"}
_CONSOLE_GLYPHS = frozenset(bytes(range(128, 256)).decode("cp437") + "•○◄►▲▼↑↓→←↔↕§¶⌂")


def _braille_substitutes(top: str, bottom: str, both: str) -> dict[int, str]:
    """Map each Braille code point to the character given for dots in its top half, bottom half or both halves."""
    halves = {(True, False): top, (False, True): bottom, (True, True): both, (False, False): " "}
    return {0x2800 + dots: halves[bool(dots & 0b11011), bool(dots & 0b11100100)] for dots in range(256)}


def _translation_table(glyphs_by_substitute: dict[str, str]) -> dict[int, str]:
    return {ord(glyph): substitute for substitute, glyphs in glyphs_by_substitute.items() for glyph in glyphs}


ASCII_TABLE = _translation_table(_ASCII_SUBSTITUTES) | _braille_substitutes("'", ".", ":")
"""A `str.translate` table from the program's glyphs to ASCII."""
CONSOLE_TABLE = {code: substitute for code, substitute in ASCII_TABLE.items() if chr(code) not in _CONSOLE_GLYPHS}
CONSOLE_TABLE |= _translation_table(_CONSOLE_SUBSTITUTES) | _braille_substitutes("▀", "▄", "█")
"""A `str.translate` table for the glyphs that a console's font lacks."""


def drawable(text: str, stream: TextIO) -> str:
    """Replace the glyphs that the font lacks if the stream is a console. Without UTF-8, `to_ascii` does that."""
    is_console = os.environ.get("TERM") in LIMITED_TERMINALS and stream.isatty() and stream.encoding.lower() == "utf-8"
    return text.translate(CONSOLE_TABLE) if is_console else text


def to_ascii(text: str) -> str:
    """Convert text to ASCII: accents are dropped, and a character without a substitute becomes ``?``."""
    bare = (unicodedata.normalize("NFKD", letter)[0] for letter in text.translate(ASCII_TABLE))
    return "".join(letter if letter.isascii() else "?" for letter in bare)
