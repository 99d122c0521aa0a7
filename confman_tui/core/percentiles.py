"""Percentiles by the nearest-rank method, for the whole program. No I/O.

The p-th percentile of n values is the smallest value that at least p % of them do not exceed: the one at rank
``ceil(p / 100 * n)``, counted from 1. It is always a value that occurred; of fewer than 20 values the 95th is the
greatest. A *median* (of runs, of a drill's rounds) differs: for an even count, it is the mean of the middle two.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from typing import NamedTuple

_UNITS_PER_PERCENT = 10_000
"""Scales percents to integers (99.9999 is the finest), because floating point would make some ranks off by one."""


class Percentile(NamedTuple):
    """A latency percentile that results report. ``field`` is its name in the models and in JSON."""

    label: str
    percent: float
    field: str

    def is_hidden_by_max(self, count: int) -> bool:
        """Return whether this percentile, unless it is the maximum, can only equal the maximum of ``count`` values."""
        return self.percent < 100 and percentile_is_max(self.percent, count)


PERCENTILES = (
    *(Percentile(f"p{one:g}", one, f"p{one:g}_us".replace(".", "")) for one in (50.0, 90.0, 95.0, 99.0, 99.9, 99.99)),
    Percentile("max", 100.0, "max_us"),
)


def nearest_rank(percent: float, count: int) -> int:
    return max(1, -(-round(percent * _UNITS_PER_PERCENT) * count // (100 * _UNITS_PER_PERCENT)))


def percentile(values: Sequence[float], percent: float) -> float:
    """Return a percentile of unsorted values. Raises ValueError if there are none."""
    if not values:
        raise ValueError("no values have no percentiles")
    return sorted(values)[nearest_rank(percent, len(values)) - 1]


def percentile_is_max(percent: float, count: int) -> bool:
    """Return whether ``count`` values are so few that this percentile is simply their maximum."""
    return count > 0 and nearest_rank(percent, count) == count


def histogram_percentiles(counts: Mapping[int, int], percents: Iterable[float]) -> list[int]:
    """Return the percentiles of a histogram that maps values to counts. Raises ValueError if it is empty."""
    if not counts:
        raise ValueError("no values have no percentiles")
    values = sorted(counts)
    not_greater = list(accumulate(map(counts.__getitem__, values)))
    return [values[bisect_left(not_greater, nearest_rank(percent, not_greater[-1]))] for percent in percents]
