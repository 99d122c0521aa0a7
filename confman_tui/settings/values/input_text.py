"""Normalises typed and pasted text, and quotes it in error messages."""

import re
import unicodedata
from collections.abc import Iterable

THIN_SPACES = "\u00a0\u2007\u2009\u202f"
"""No-break and thin spaces, which act as thousands separators between digits."""
_MAX_QUOTED_CHARS = 60
_ASCII_LOOKALIKES = {
    **{code: chr(code - 0xFEE0) for code in range(0xFF01, 0xFF5F)},  # full-width letters, digits and signs
    **dict.fromkeys(map(ord, "\u2010\u2011\u2012\u2013\u2014\u2212\ufe58\ufe63"), "-"),
    **dict.fromkeys(map(ord, "\u201c\u201d\u201e\u201f\u00ab\u00bb\u2033"), '"'),
    **dict.fromkeys(map(ord, "\u2018\u2019\u201a\u201b\u2032\u00b4`"), "'"),
    **dict.fromkeys(map(ord, "\u200b\u2060\ufeff\u00ad\u200e\u200f"), None),  # invisible
    ord("\u2264"): "<=",
    ord("\u2265"): ">=",
    ord("\u2260"): "!=",
    ord("\u00b5"): "u",
    ord("\u03bc"): "u",
}


def replace_lookalikes(text: str) -> str:
    """Replace Unicode spaces, dashes, quotes and full-width letters with ASCII, and drop invisible characters."""
    return "".join(" " if letter.isspace() else letter for letter in text.translate(_ASCII_LOOKALIKES))


def normalise_input(text: str) -> str:
    """Replace look-alike characters, collapse whitespace and strip quotes. Too lossy for text such as passwords."""
    # A thin space before a group of three digits separates thousands, so it must not become an ordinary space.
    text = re.sub(rf"(?a)(?<=\d)[{THIN_SPACES}](?=\d{{3}}(?!\d))", "_", text)
    text = " ".join(replace_lookalikes(text).split())
    quoted = re.fullmatch(r"""(["'])(.*)\1""", text)
    return quoted[2].strip() if quoted else text


def quote_input(text: str) -> str:
    """Quote text for an error message, shortened and with unprintable characters escaped."""
    if len(text) > _MAX_QUOTED_CHARS:
        text = text[: _MAX_QUOTED_CHARS - 1] + "…"
    escaped = "".join(map(_escaped, text))
    return f"'{escaped}'"


def _escaped(character: str) -> str:
    return character if character.isprintable() else character.encode("unicode_escape").decode()


def describe_character(character: str) -> str:
    """Return the code point and Unicode name, such as ``U+00A0 NO-BREAK SPACE``."""
    return f"U+{ord(character):04X} {unicodedata.name(character, 'control character')}"


def closest(word: str, known: Iterable[str]) -> str | None:
    """Return the known word closest to a shortened or misspelt one, or None."""
    from difflib import get_close_matches  # imported here, since only wrong input needs it

    names = {_fold_case_and_dashes(name): name for name in known}
    word = _fold_case_and_dashes(word)
    beginning_with_word = [name for name in names if len(word) > 1 and name.startswith(word)]
    very_similar = get_close_matches(word, names, n=1, cutoff=0.85)
    containing_word = [name for name in names if len(word) > 2 and f"-{word}" in name]
    similar = get_close_matches(word, names, n=1, cutoff=0.7)
    for matches in (beginning_with_word, very_similar, containing_word, similar):
        if matches:
            return names[min(matches, key=len)]
    return None


def with_suggestion(word: str, known: Iterable[str], clause: str) -> str:
    """Return the message ``clause``, preceded by "did you mean …?" if a known word resembles ``word``."""
    close = closest(word, known)
    return f"did you mean {close}? {clause[0].upper()}{clause[1:]}" if close else clause


def _fold_case_and_dashes(word: str) -> str:
    return word.strip().lstrip("-").casefold().replace("_", "-")
