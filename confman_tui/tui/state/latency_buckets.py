"""The latencies of one second, grouped into buckets for the live histogram."""

from collections import Counter
from collections.abc import Iterable, Mapping

_PRECISION_BITS = 6
"""Significant bits that are retained: 32 buckets per doubling, each at most 3 % wide."""


class LatencyBuckets:
    """One second's latencies, bucketed on first use, because most terminals are too small for the histogram."""

    __slots__ = ("_buckets", "_counts_by_us")

    def __init__(self, counts_by_us: Mapping[int, int]) -> None:
        self._counts_by_us = counts_by_us
        self._buckets: Counter[int] | None = None

    @property
    def buckets(self) -> Counter[int]:
        """Requests per bucket, by the bucket's lower bound in µs."""
        if self._buckets is None:
            found: Counter[int] = Counter()
            count_of = found.get
            for value, count in self._counts_by_us.items():
                shift = max(value.bit_length() - _PRECISION_BITS, 0)
                slot = value >> shift << shift
                found[slot] = count_of(slot, 0) + count
            self._buckets, self._counts_by_us = found, {}
        return self._buckets


def sum_buckets(seconds: Iterable[LatencyBuckets]) -> list[tuple[int, int]]:
    """Return the sorted (bucket's lower bound in µs, requests) pairs of all these seconds together."""
    whole: Counter[int] = Counter()
    for second in seconds:
        whole.update(second.buckets)
    return sorted(whole.items())
