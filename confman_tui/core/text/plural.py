"""The plural ending of English nouns in messages."""

from __future__ import annotations


def plural_s(count: float) -> str:
    """Return the ``s`` that follows a noun for any count but 1."""
    return "" if count == 1 else "s"
