"""Makes another program's text fit to be shown."""

from collections.abc import Callable

from confman_tui.core.secret import hide

_MAX_LINE_CHARS = 120


def printable_line(text: str, limit: int = _MAX_LINE_CHARS, hide_known: Callable[[str], str] = hide) -> str:
    """Shorten untrusted text to one line without secrets or control characters."""
    head = hide_known(text[: 4 * limit])
    clean = " ".join("".join(char if char.isprintable() else " " for char in head).split())
    return clean if len(clean) <= limit and len(text) <= 4 * limit else clean[: limit - 1] + "…"
