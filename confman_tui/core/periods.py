"""Periods of time, as (start, end)."""

from collections.abc import Iterable

Period = tuple[float, float]


def covered_s(periods: Iterable[Period], start: float, end: float) -> float:
    """Return how much of the time from ``start`` to ``end`` lies in any of the periods, which may overlap."""
    seconds = 0.0
    for since, until in sorted(periods):
        seconds += max(0.0, min(until, end) - max(since, start))
        start = max(start, until)
    return seconds
