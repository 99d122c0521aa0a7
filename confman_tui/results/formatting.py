"""Formats values for JSON and files, and untrusted text for a terminal. `core.text.numbers` formats numbers."""

import math
from datetime import datetime
from typing import Any

import msgspec

from confman_tui.core.text.cell_width import one_line, wrapped


def iso(at: float, timespec: str = "milliseconds", utc_offset_at: float | None = None) -> str:
    """Format epoch seconds as local ISO 8601. If ``utc_offset_at`` (epoch seconds) is given, the UTC offset of that
    moment is used, so that all times in a column have the same offset across a daylight saving change."""
    zone = datetime.fromtimestamp(at if utc_offset_at is None else utc_offset_at).astimezone().tzinfo
    return datetime.fromtimestamp(at, zone).isoformat(timespec=timespec)


def from_iso(text: str) -> float:
    """Parse ISO 8601 to epoch seconds. Raises ValueError without a zone or outside the years 1971 to 2999."""
    moment = datetime.fromisoformat(text)
    if moment.tzinfo is None or not 1970 < moment.year < 3000:
        raise ValueError("no moment that this program could have written")
    return moment.timestamp()


def rounded(value: float | None, digits: int = 6) -> float | None:
    """Round a number for JSON; None if it is not finite."""
    return round(value, digits) if value is not None and math.isfinite(value) else None


def to_json(value: object, digits: int = 6) -> Any:
    """Convert a model value to JSON types, with floats rounded and non-finite ones as None."""
    return round_floats(msgspec.to_builtins(value), digits)


def round_floats(value: Any, digits: int | None) -> Any:
    if isinstance(value, float) and digits is not None:
        return rounded(value, digits)
    if isinstance(value, dict):
        return {key: round_floats(item, digits) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [round_floats(item, digits) for item in value]
    return value


def wrap_for_terminal(text: str, width: int = 100) -> str:
    """Make untrusted text safe, cut it to 2,000 characters, and wrap it with a hanging indent."""
    return "\n".join(wrapped(one_line(text, 2000), width, hang="    "))
