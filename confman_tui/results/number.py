"""A measured number with its unit and its certainty, and the one way to write it."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.core.text.numbers import rate, three_digits


class Certainty(StrEnum):
    EXACT = "exact"
    WITHIN = "±"
    AT_LEAST = "at least"
    """What was measured had not ended, or its limit was not reached."""
    NOT_MEASURED = "not measured"


@dataclass(frozen=True, slots=True)
class Number:
    value: float
    unit: str = ""
    """``s``, ``ms``, ``req/s`` or another rate; empty for a count."""
    certainty: Certainty = Certainty.EXACT
    margin: float = 0.0
    """How far the true value may be from ``value``, with `Certainty.WITHIN`."""
    counts: str = ""
    """What the value is of, such as ``of 1,332``."""


NOT_MEASURED = Number(0.0, certainty=Certainty.NOT_MEASURED)
_DIGITS_BY_UNIT: dict[str, Callable[[float], str]] = {"s": "{:.2f}".format, "ms": three_digits, "req/s": rate}


def duration(seconds: float, margin_s: float = 0.0, *, unfinished: bool = False) -> Number:
    certainty = Certainty.AT_LEAST if unfinished else Certainty.WITHIN if margin_s else Certainty.EXACT
    return Number(seconds, "s", certainty, margin_s)


def format_number(number: Number, *, with_margin: bool = True) -> str:
    """Return ``1.62 ± 0.02 s``, ``0.30 s (0 to 0.75)``, ``≥ 4.89 s``, ``none`` for no time at all, or ``not measured``.
    A narrow place may leave out the margin, but never that the value is a lower bound."""
    if number.certainty is Certainty.NOT_MEASURED:
        return number.certainty.value
    if number.unit == "s" and not number.value and number.certainty is not Certainty.AT_LEAST:
        return "none"
    digits = _DIGITS_BY_UNIT.get(number.unit, "{:,.0f}".format)
    value = digits(number.value)
    if number.certainty is Certainty.AT_LEAST:
        value = f"≥ {value}"
    elif with_margin and number.certainty is Certainty.WITHIN:
        if number.margin > number.value and digits(number.margin) != value:  # nothing that is measured is negative
            return f"{value} {number.unit}".rstrip() + f" (0 to {digits(number.value + number.margin)})"
        value += f" ± {digits(number.margin)}"
    return f"{value} {number.unit}".rstrip()
