"""Writes a command as one line for a shell."""

import shlex
from collections.abc import Iterable


def shell_line(words: Iterable[str]) -> str:
    """Quote the words like `shlex.join`. Line breaks and control characters are escaped, as bash and zsh read them."""
    return " ".join(shlex.quote(word) if word.isprintable() else _with_escapes(word) for word in words)


def _with_escapes(word: str) -> str:
    return "$'" + "".join(map(_escaped, word)) + "'"


def _escaped(character: str) -> str:
    if character.isprintable() and character not in "'\\":
        return character
    return "".join(f"\\x{byte:02x}" for byte in character.encode(errors="replace"))
