"""The latencies of one second, grouped into buckets for the live histogram."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping

_BITS = 6
"""A bucket is one of 32 equal parts of a doubling: at most 3 % wide."""


class LatencyClasses:
    """One second's latencies, bucketed on first use, because most terminals have no room for the histogram."""

    __slots__ = ("_classes", "_counted")

    def __init__(self, counted: Mapping[int, int]) -> None:
        self._counted = counted
        self._classes: Counter[int] | None = None

    @property
    def classes(self) -> Counter[int]:
        """Requests per bucket, by the bucket's lower bound in µs."""
        if self._classes is None:
            found: Counter[int] = Counter()
            held = found.get
            for value, count in self._counted.items():
                shift = max(value.bit_length() - _BITS, 0)
                slot = value >> shift << shift
                found[slot] = held(slot, 0) + count
            self._classes, self._counted = found, {}
        return self._classes


def together(seconds: Iterable[LatencyClasses]) -> list[tuple[int, int]]:
    """Return (µs, requests) of each bucket, summed over several seconds and sorted by latency."""
    whole: Counter[int] = Counter()
    for second in seconds:
        whole.update(second.classes)
    return sorted(whole.items())
