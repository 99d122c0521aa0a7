"""Percentiles by the nearest-rank method, for the whole program. No I/O.

The p-th percentile of n values is the smallest value that at least p % of them do not exceed: the one at rank
``ceil(p / 100 * n)``, counted from 1. It is always a value that occurred; of fewer than 20 values the 95th is the
greatest. A *median* (of runs, of a drill's rounds) differs: for an even count, it is the mean of the middle two.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, fields
from functools import cache, partial
from itertools import accumulate
from typing import Any, NamedTuple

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


PercentileFields = dict[str, Any]
"""Latencies in µs by field name, to pass as keywords to a class that has those percentiles."""


@dataclass(frozen=True, slots=True, kw_only=True)
class MedianAndTail:
    """The latencies of successful requests in µs; None without any. A record has percentiles by deriving from this
    class or a fuller one, so that saved runs hold them beside the record's own fields."""

    p50_us: int | None
    p99_us: int | None

    @classmethod
    @cache
    def _own_percentiles(cls) -> tuple[Percentile, ...]:
        names = {item.name for item in fields(cls)}
        return tuple(one for one in PERCENTILES if one.field in names)

    @classmethod
    def percentiles_from(cls, latencies_at: Callable[[Sequence[float]], Iterable[int | None]]) -> PercentileFields:
        """Return this class's percentiles, given a function from a list of percents to their latencies."""
        own = cls._own_percentiles()
        return {one.field: us for one, us in zip(own, latencies_at([one.percent for one in own]), strict=True)}

    @classmethod
    def percentiles_of(cls, counts: Mapping[int, int]) -> PercentileFields:
        """Return this class's percentiles of a histogram that maps latencies to counts; None if it is empty."""
        return cls.percentiles_from(partial(histogram_percentiles, counts)) if counts else cls.no_percentiles()

    @classmethod
    def no_percentiles(cls) -> PercentileFields:
        return cls.percentiles_named(lambda name: None)

    @classmethod
    def percentiles_named(cls, latency_of: Callable[[str], int | None]) -> PercentileFields:
        """Return this class's percentiles, given a function from a field's name to its latency."""
        return {one.field: latency_of(one.field) for one in cls._own_percentiles()}

    @classmethod
    def percentiles_in(cls, record: MedianAndTail) -> PercentileFields:
        """Copy this class's percentiles from a record that has at least those."""
        return cls.percentiles_named(partial(getattr, record))

    @classmethod
    def highest_percentiles(cls, records: Sequence[MedianAndTail]) -> PercentileFields:
        """Return each percentile's highest value among the records, which bounds that of their requests together."""
        return cls.percentiles_named(
            lambda name: max((us for record in records if (us := getattr(record, name)) is not None), default=None)
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class ShownPercentiles(MedianAndTail):
    """The percentiles that graphs and tables show."""

    p95_us: int | None
    max_us: int | None


@dataclass(frozen=True, slots=True, kw_only=True)
class AllPercentiles(ShownPercentiles):
    """Every one of `PERCENTILES`, for a whole run."""

    p90_us: int | None
    p999_us: int | None
    p9999_us: int | None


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
