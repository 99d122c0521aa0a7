"""Parsers of durations and points in time."""

import re
import time
from collections.abc import Callable
from datetime import datetime
from decimal import Decimal
from itertools import pairwise
from typing import Literal

from confman_tui.settings.values.input_text import normalise_input, quote_input
from confman_tui.settings.values.numbers import parse_number, split_unit
from confman_tui.settings.values.strings import FALSE, TRUE

_UNITS = {
    **dict.fromkeys(("ms", "msec", "msecs", "millisecond", "milliseconds"), Decimal("0.001")),
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), Decimal(1)),
    **dict.fromkeys(("m", "min", "mins", "minute", "minutes"), Decimal(60)),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), Decimal(3600)),
    **dict.fromkeys(("d", "day", "days"), Decimal(86_400)),
    **dict.fromkeys(("w", "week", "weeks"), Decimal(604_800)),
}


def _parse_duration(text: str, default_unit: str = "") -> Decimal | None:
    """Parse ``30s``, ``1.5 min`` or ``1m30s`` into seconds, or return None if the text is not a duration.

    Each part needs a unit, and the units must get smaller, so ``1m30`` and ``30s1m`` are not durations. Only a number
    that stands alone gets the ``default_unit``.
    """
    # Splits "1m30s" into "1m" and "30s". The exponent of "1e3ms" stays with its number.
    found = re.findall(r"(?a)[^a-z]+(?:e\+?\d{1,2})?[a-z]*", text.lower())
    parts = [split_unit(part.strip()) for part in found if "".join(found) == text.lower()]
    if len(parts) == 1 and not parts[0][1]:
        parts = [(parts[0][0], default_unit)]
    factors = [_UNITS.get(unit) for _, unit in parts]
    amounts = [parse_number(amount) for amount, _ in parts]
    known = [(factor, amount) for factor, amount in zip(factors, amounts, strict=True) if factor and amount is not None]
    if not parts or len(known) < len(parts) or any(one[0] <= following[0] for one, following in pairwise(known)):
        return None
    return sum((factor * amount for factor, amount in known), Decimal(0))


def seconds(
    low: float, high: float, allowed: str, *, default_unit: Literal["s", "ms"] = "s", allow_zero: bool = False
) -> Callable[[str], float]:
    """Return a parser of durations (``30``, ``500ms``, ``1m30s``) into seconds from ``low`` to ``high``. ``allowed``
    describes the range in error messages."""

    def parse(text: str) -> float:
        found = _parse_duration(normalise_input(text), default_unit)
        if found is None:
            examples = "100, 100ms or 1s" if default_unit == "ms" else "30, 30s, 2m or 1h"
            raise ValueError(f"{quote_input(text)} must be a time such as {examples}: {allowed}")
        value = float(found)
        if value == 0 and allow_zero:
            return 0.0
        if not (value > 0 and low <= value <= high):
            raise ValueError(f"{quote_input(text)} is out of range: {allowed}")
        return value

    return parse


def probe_interval_parser(low: float, high: float, allowed: str) -> Callable[[str], float | None]:
    """Return the parser of ``--probe``, the interval of the writes that measure write downtime. It accepts ``auto``
    (None), ``off`` (0), or a duration, by default in ms."""
    parse_time = seconds(low, high, allowed, default_unit="ms", allow_zero=True)

    def parse(text: str) -> float | None:
        word = normalise_input(text).lower()
        if word == "auto" or word in TRUE[1:]:
            return None
        return 0.0 if word in FALSE else parse_time(text)

    return parse


def whole_seconds(high: float, allowed: str) -> Callable[[str], float]:
    """Return a parser for durations in whole seconds, from 0 to ``high``. A warm-up must end on a full second."""
    parse_time = seconds(0.0, high, allowed, allow_zero=True)

    def parse(text: str) -> float:
        value = parse_time(text)
        if value != int(value):
            raise ValueError(f"{quote_input(text)} must be whole seconds: {allowed}")
        return value

    return parse


def parse_past_time(value: str) -> float:
    """Parse a time ago (``2h``, ``7d``) or an ISO date or time (local by default) into seconds since the epoch."""
    written = normalise_input(value)
    try:
        if (ago := _parse_duration(written)) is not None and ago >= 0:
            return time.time() - float(ago)
        return datetime.fromisoformat(written.upper()).timestamp()
    except ValueError, OverflowError, OSError:
        allowed = "a time ago (90m, 2h, 7d, 4w), a day (2026-11-24) or a day and a time (2026-11-24T13:30)"
        raise ValueError(f"{quote_input(value)} must be {allowed}") from None
