"""Periods of time, as (start, end)."""

from bisect import bisect_left
from collections.abc import Iterable, Sequence

Period = tuple[float, float]


def covered_s(periods: Iterable[Period], start: float, end: float) -> float:
    """Return how much of the time from ``start`` to ``end`` lies in any of the periods, which may overlap."""
    seconds = 0.0
    for since, until in sorted(periods):
        seconds += max(0.0, min(until, end) - max(since, start))
        start = max(start, until)
    return seconds


def joined(periods: Iterable[Period]) -> list[Period]:
    """Return the periods in order, with those that overlap or touch as one."""
    apart: list[Period] = []
    for start, end in sorted(periods):
        if apart and start <= apart[-1][1]:
            apart[-1] = (apart[-1][0], max(end, apart[-1][1]))
        else:
            apart.append((start, end))
    return apart


def overlaps(periods: Sequence[Period], start: float, end: float) -> bool:
    """Return whether the time from ``start`` to ``end`` touches any of the ``periods``, which must be `joined`."""
    place = bisect_left(periods, start, key=lambda period: period[1])
    return place < len(periods) and periods[place][0] <= end
