"""Formats numbers, times and names for files, tables, the log and the TUI. Unknown values are shown as ``-``."""

from __future__ import annotations

import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any

import msgspec

from confman_tui.clients.node_names import NodeNamer as NodeNamer
from confman_tui.clients.node_names import node_display_name as node_display_name
from confman_tui.core.text.cell_width import wrapped
from confman_tui.core.text.plural import counted as counted
from confman_tui.core.text.plural import name_list as name_list

UNKNOWN_TEXT = "-"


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


def milliseconds(us: float | None) -> str:
    """Format microseconds as milliseconds with about three digits; ``-`` for None."""
    return "-" if us is None else three_digits(us / 1000)


def three_digits(value: float | None) -> str:
    """Format a number as 0.51, 3.21, 38.2 or 1,630; ``-`` for None."""
    if value is None or not math.isfinite(value):
        return "-"
    digits = 2 if abs(value) < 9.995 else 1 if abs(value) < 99.95 else 0
    return f"{value:,.{digits}f}"


def seconds(value: float | None) -> str:
    """Format a duration as ``1.62 s``."""
    return "-" if value is None else f"{value:.2f} s"


def per_cent(part: int, whole: int) -> str:
    """Format a share as ``0.91 %``. Only an exact 0 % or 100 % is shown as such; no other share is rounded to them."""
    if whole <= 0 or part <= 0:
        return "0 %"
    if part >= whole:
        return "100 %"
    share = min(max(100 * part / whole, 0.01), 99.99)
    return f"{share:.1f} %" if 9.995 <= share < 99.95 else f"{share:.2f} %"


def one_line(text: str, max_chars: int = 200) -> str:
    """Make untrusted text safe for one terminal line: control characters become ``?``, and long text is cut."""
    clean = "".join(c if c.isprintable() else "?" for c in text[: max_chars + 1])
    return clean if len(clean) <= max_chars else clean[: max_chars - 1] + "…"


def wrap_for_terminal(text: str, width: int = 100) -> str:
    """Make untrusted text safe, cut it to 2,000 characters, and wrap it with a hanging indent."""
    return "\n".join(wrapped(one_line(text, 2000), width, hang="    "))


def count(number: int | None) -> str:
    """Format an integer with thousands separators."""
    return UNKNOWN_TEXT if number is None else f"{number:,}"


def counted_without_zeros(counts: Mapping[str, int]) -> list[str]:
    """Return ``["2 polls"]`` for ``{"poll": 2, "scrape": 0}``."""
    return [counted(number, noun) for noun, number in counts.items() if number]


def rate(per_second: float | None) -> str:
    """Format requests per second, with one decimal below a thousand."""
    if per_second is None:
        return UNKNOWN_TEXT
    return f"{per_second:.1f}" if per_second < 999.95 else f"{per_second:,.0f}"


def format_target_rate(per_second: float) -> str:
    """Format a requested rate with its unit and without trailing zeros: ``0.25/s``, ``12.5/s`` or ``1,200/s``."""
    text = (
        f"{per_second:,.0f}" if per_second >= 1000 else f"{per_second:.1f}" if per_second >= 10 else f"{per_second:.2f}"
    )
    return f"{text.rstrip('0').rstrip('.') if '.' in text else text}/s"


def short_seconds(seconds: float) -> str:
    """Format a duration as ``1.62 s``, ``12.3 s`` or ``2 min 5 s``."""
    if seconds < 9.995:
        return f"{max(0.0, seconds):.2f} s"
    if seconds < 60:
        return f"{seconds:.1f} s"
    minutes, rest = divmod(int(seconds), 60)
    if minutes < 60:
        return f"{minutes} min {rest} s"
    hours, minutes = divmod(minutes, 60)
    return f"{hours} h {minutes} min"


def clock_time(at: float, pattern: str = "%H:%M:%S") -> str:
    """Format a timestamp in local time; ``-`` if it is out of range."""
    try:
        return datetime.fromtimestamp(at).astimezone().strftime(pattern)
    except (OverflowError, OSError, ValueError):
        return "-"


def two_decimals(value: float | None) -> str:
    return UNKNOWN_TEXT if value is None else f"{value:.2f}"
