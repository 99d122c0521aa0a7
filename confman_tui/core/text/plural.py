"""Words counts and lists of things in messages."""

from __future__ import annotations

from collections.abc import Iterable


def plural_s(count: float) -> str:
    """Return the ``s`` that follows a noun for any count but 1."""
    return "" if count == 1 else "s"


def counted(number: int, noun: str) -> str:
    """Return the number with its noun in singular or plural, such as ``1 node`` or ``3 nodes``."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def name_list(names: Iterable[str]) -> str:
    """Join names as in a sentence: ``a, b and c``."""
    parts = list(names)
    return " and ".join(filter(None, (", ".join(parts[:-1]), *parts[-1:])))
