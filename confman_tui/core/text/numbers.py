"""Formats durations, counts, rates, shares and times of day for people. An unknown value is shown as ``-``.

Choose a duration's format by its purpose:

    seconds               125.00 s        a measurement, such as write downtime
    format_age            0.86 ± 0.01 s   a measurement with its uncertainty
    milliseconds          3.21            a latency, in a column or sentence that names the unit; given in µs
    precise_milliseconds  3.21 ms         the same with its unit, given in ms; empty if unknown
    short_milliseconds    3.2 ms          a node's own timing, such as an fsync
    short_seconds         2 min 5 s       how long something took, from a moment to hours
    rough_seconds         250 ms          evidence in a sentence, from under 1 ms to seconds
    compact_seconds       250ms           the same where only five cells are free
    short_interval        1.5 s           a configured interval, without rounding
    estimated_time        about 7 min     a forecast
    minutes_and_seconds   02:05           a running clock
    format_elapsed        2:05            a moment within a run
    format_span           2 min           the width of a graph

What a user types, such as ``--faults``, is written back by the module that parses it, in `settings`.
"""

import math
from collections.abc import Iterable, Mapping
from datetime import datetime

UNKNOWN_TEXT = "-"


# -- plain numbers


def three_digits(value: float | None) -> str:
    """Format a number as 0.51, 3.21, 38.2 or 1,630; ``-`` for None."""
    if value is None or not math.isfinite(value):
        return UNKNOWN_TEXT
    # Limits such as 9.995 are where rounding would add a digit: to 10.00.
    if abs(value) < 9.995:
        return f"{value:,.2f}"
    if abs(value) < 99.95:
        return f"{value:,.1f}"
    return f"{value:,.0f}"


def two_decimals(value: float | None) -> str:
    return UNKNOWN_TEXT if value is None else f"{value:.2f}"


def _two_digits(value: float) -> str:
    return f"{value:.1f}" if value < 9.95 else f"{value:.0f}"


# -- counts


def count(number: int | None) -> str:
    """Format an integer with thousands separators."""
    return UNKNOWN_TEXT if number is None else f"{number:,}"


def counted(number: int, noun: str, *, plural: str = "", grouped: bool = True) -> str:
    """Return ``1 node`` or ``1,200 nodes`` (not ``grouped``: ``1200 nodes``). ``plural`` is for irregular nouns."""
    digits = f"{number:,}" if grouped else str(number)
    if number == 1:
        return f"{digits} {noun}"
    return f"{digits} {plural or noun + 's'}"


def counted_without_zeros(counts: Mapping[str, int]) -> list[str]:
    """Return ``["2 polls"]`` for ``{"poll": 2, "scrape": 0}``."""
    return [counted(number, noun) for noun, number in counts.items() if number]


def plural_s(count: float) -> str:
    """Return the ``s`` that follows a noun for any count but 1."""
    return "" if count == 1 else "s"


def name_list(names: Iterable[str]) -> str:
    """Join names as in a sentence: ``a, b and c``."""
    parts = list(names)
    if not parts:
        return ""
    all_but_last = ", ".join(parts[:-1])
    last = parts[-1]
    if all_but_last and last:
        return f"{all_but_last} and {last}"
    return all_but_last or last


# -- durations


def seconds(value: float | None) -> str:
    return UNKNOWN_TEXT if value is None else f"{value:z.2f} s"


def time_of_count(seconds: float) -> str:
    """Return how long a number of requests took, such as ``92.2 ms`` or ``4.62 s``."""
    if round(seconds, 3) < 1:
        return f"{milliseconds(seconds * 1e6)} ms"
    return f"{seconds:.2f} s"


def format_age(age_s: float | None, uncertainty_s: float) -> str:
    """Return ``0.86 ± 0.01 s``, or only the upper end, ``≤ 0.02 s``, if the lower one would be negative."""
    if age_s is None:
        return ""
    margin_s = max(0.01, uncertainty_s)
    if round(age_s, 2) < round(margin_s, 2):
        return f"≤ {math.ceil((age_s + margin_s) * 100) / 100:.2f} s"
    return f"{age_s:.2f} ± {margin_s:.2f} s"


def milliseconds(us: float | None) -> str:
    """Format microseconds as milliseconds with about three digits; ``-`` for None."""
    return UNKNOWN_TEXT if us is None else three_digits(us / 1000)


def precise_milliseconds(ms: float | None) -> str:
    return "" if ms is None else f"{three_digits(ms)} ms"


def short_milliseconds(ms: float) -> str:
    return f"{ms:.1f} ms" if ms < 10 else f"{ms:.0f} ms"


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


def rough_seconds(seconds: float) -> str:
    if seconds < 0.001:
        return "under 1 ms"
    return f"{seconds:,.1f} s" if seconds >= 1 else f"{seconds * 1000:.0f} ms"


def compact_seconds(seconds: float) -> str:
    return f"{_two_digits(seconds * 1000)}ms" if seconds < 0.9995 else f"{_two_digits(seconds)}s"


def short_interval(seconds: float) -> str:
    """Format a duration as ``250 ms`` below one second, and otherwise as ``1.5 s``."""
    return f"{seconds * 1000:g} ms" if seconds < 1 else f"{seconds:g} s"


def estimated_time(seconds: float) -> str:
    """Format an estimated time, such as ``about 7 min``."""
    minutes = round(seconds / 60)
    if seconds < 90:
        return f"about {max(5, round(seconds / 5) * 5)} s"
    return f"about {minutes} min" if minutes < 120 else f"about {minutes / 60:.1f} h"


def minutes_and_seconds(seconds: float, *, with_hours: bool = True) -> str:
    """Format a duration as ``02:05`` or ``1:02:05``; without hours, the latter is ``62:05``."""
    minutes, rest = divmod(max(0, int(seconds)), 60)
    if with_hours and minutes >= 60:
        return f"{minutes // 60}:{minutes % 60:02d}:{rest:02d}"
    return f"{minutes:02d}:{rest:02d}"


def format_elapsed(seconds: float) -> str:
    """Format a time within a run as ``12 s``, ``2:05`` or ``1:02:05``."""
    sign = ""
    if seconds < 0:
        sign = "−"
        seconds = -seconds
    if seconds < 60:
        return f"{sign}{round(seconds, 2):g} s"
    minutes, rest = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{sign}{hours}:{minutes:02d}:{rest:02d}" if hours else f"{sign}{minutes}:{rest:02d}"


def format_span(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"


# -- rates and shares


def rate(per_second: float | None) -> str:
    """Format requests per second, with one decimal below a thousand."""
    if per_second is None:
        return UNKNOWN_TEXT
    return f"{per_second:.1f}" if per_second < 999.95 else f"{per_second:,.0f}"


def compact_rate(per_s: float) -> str:
    """Format a rate as ``850/s`` or ``1.2k/s``."""
    return f"{per_s:.0f}/s" if per_s < 999.5 else f"{_two_digits(per_s / 1000)}k/s"


def format_target_rate(per_second: float) -> str:
    """Format a requested rate with its unit and without trailing zeros: ``0.25/s``, ``12.5/s`` or ``1,200/s``."""
    if per_second >= 1000:
        return f"{per_second:,.0f}/s"
    text = f"{per_second:.1f}" if per_second >= 10 else f"{per_second:.2f}"
    return text.rstrip("0").rstrip(".") + "/s"


def per_cent(fraction: float) -> str:
    """Format a fraction as ``42 %``."""
    return f"{fraction * 100:.0f} %"


def exact_per_cent(part: int, whole: int) -> str:
    """Format a share as ``0.91 %``. Only an exact 0 % or 100 % is shown as such; no other share is rounded to them."""
    if whole <= 0 or part <= 0:
        return "0 %"
    if part >= whole:
        return "100 %"
    share = min(max(100 * part / whole, 0.01), 99.99)
    return f"{share:.1f} %" if 9.995 <= share < 99.95 else f"{share:.2f} %"


def progress_bar(fraction: float, width: int) -> str:
    """Return a progress bar of heavy and light strokes, with half steps: readable without colour."""
    halves = round(max(0.0, min(1.0, fraction)) * width * 2)
    full, half = divmod(halves, 2)
    return "━" * full + ("╸" if half else "") + "─" * (width - full - half)


# -- the ticks of a graph's axis


def rate_label(value: float) -> str:
    """Return ``250`` or ``1.5k``."""
    return f"{value / 1000:g}k" if value >= 1000 else f"{value:g}"


def milliseconds_label(value: float) -> str:
    """Return ``20``, or from a second on ``2s``."""
    return f"{value / 1000:g}s" if value >= 1000 else f"{value:g}"


def elapsed_label(seconds: int) -> str:
    """Return ``30s``, ``2m``, ``2m30s`` or ``1h30m``."""
    amounts = {"h": seconds // 3600, "m": seconds // 60 % 60, "s": seconds % 60}
    return "".join(f"{amount}{unit}" for unit, amount in amounts.items() if amount) or "0s"


def ago_label(seconds: float, in_minutes: bool) -> str:
    """Return ``now``, ``-30s`` or ``-2m``."""
    if seconds == 0:
        return "now"
    return f"-{seconds / 60:.0f}m" if in_minutes else f"-{seconds:.0f}s"


# -- times of day


def clock_time(at: float, pattern: str = "%H:%M:%S") -> str:
    """Format a timestamp in local time; ``-`` if it is out of range."""
    try:
        return datetime.fromtimestamp(at).astimezone().strftime(pattern)
    except OverflowError, OSError, ValueError:
        return UNKNOWN_TEXT


def time_of_day(at: float, decimals: int = 2) -> str:
    """Format a timestamp in local time, as ``12:04:11.25``."""
    moment = datetime.fromtimestamp(at)
    text = moment.strftime("%H:%M:%S")
    if not decimals:
        return text
    fraction = f"{moment.microsecond:06d}"
    return f"{text}.{fraction[:decimals]}"


def log_time(at: float, now: float, decimals: int = 2) -> str:
    """Return the time of day or, on another day than ``now``, a text like ``Fri 12:04:11``."""
    moment = datetime.fromtimestamp(at)
    if moment.date() == datetime.fromtimestamp(now).date():
        return time_of_day(at, decimals)
    return moment.strftime("%a %H:%M:%S")


def in_brackets(text: object) -> str:
    """Return the text in brackets after a space, or "" if there is none."""
    return f" ({text})" if text else ""
