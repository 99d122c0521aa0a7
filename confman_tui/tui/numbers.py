"""Formats numbers and times for the TUI, without padding. `results.formatting` has the common formats."""

from __future__ import annotations

from datetime import datetime

from confman_tui.core.text.plural import plural_s
from confman_tui.results.formatting import UNKNOWN_TEXT as UNKNOWN_TEXT
from confman_tui.results.formatting import count as count
from confman_tui.results.formatting import format_target_rate as format_target_rate
from confman_tui.results.formatting import milliseconds as milliseconds
from confman_tui.results.formatting import rate as rate
from confman_tui.results.formatting import short_seconds as short_seconds
from confman_tui.settings.values import format_size

size = format_size
"""Formats a number of bytes, such as ``1.5 MB``."""


def short_interval(seconds: float) -> str:
    """Format a duration as ``250 ms`` below one second, and otherwise as ``1.5 s``."""
    return f"{seconds * 1000:g} ms" if seconds < 1 else f"{seconds:g} s"


def minutes_and_seconds(seconds: float) -> str:
    whole = max(0, int(seconds))
    hours, rest = divmod(whole, 3600)
    text = f"{rest // 60:02d}:{rest % 60:02d}"
    return f"{hours}:{text}" if hours else text


def time_of_day(at: float, decimals: int = 2) -> str:
    moment = datetime.fromtimestamp(at)
    text = moment.strftime("%H:%M:%S")
    return f"{text}.{moment.microsecond:06d}"[: 9 + decimals] if decimals else text


def log_time(at: float, now: float, decimals: int = 2) -> str:
    """Return the time of day or, on another day than ``now``, a text like ``Fri 12:04:11``."""
    moment = datetime.fromtimestamp(at)
    if moment.date() == datetime.fromtimestamp(now).date():
        return time_of_day(at, decimals)
    return moment.strftime("%a %H:%M:%S")


def counted(number: int, noun: str) -> str:
    """Return the number with its noun in singular or plural, such as ``1 node`` or ``3 nodes``."""
    return f"{number} {noun}" + plural_s(number)


def per_cent(fraction: float) -> str:
    return f"{fraction * 100:.0f} %"


def progress_bar(fraction: float, width: int) -> str:
    """Return a progress bar of heavy and light strokes, with half steps: readable without colour."""
    halves = round(max(0.0, min(1.0, fraction)) * width * 2)
    full, half = divmod(halves, 2)
    return "━" * full + ("╸" if half else "") + "─" * (width - full - half)
