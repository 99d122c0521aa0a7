"""Estimates the cluster's normal write latency from recent writes. No I/O."""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from collections.abc import Sequence
from statistics import median

_MAX_LATENCIES, _MAX_SAMPLES = 32, 15
_SAMPLE_EVERY_S = 0.1
_MIN_SAMPLES = 4
_OUTLIER_S, _OUTLIER_MEDIAN_FACTOR = 0.5, 4.0
"""A latency is ignored as an outlier if it exceeds both this many seconds and this multiple of the median."""


class UsualWait:
    """The latencies of the last acknowledged writes."""

    def __init__(self) -> None:
        self._waits: deque[float] = deque(maxlen=_MAX_LATENCIES)
        self._samples: deque[float] = deque(maxlen=_MAX_SAMPLES)
        """One latency per 100 ms, so that a burst of delayed writes counts only once."""
        self._sampled_at = 0.0

    def add(self, acks: Sequence[tuple[float, float]]) -> None:
        """Add acknowledged writes as (time, latency), in order."""
        self._waits.extend([wait for _, wait in acks[-_MAX_LATENCIES:]])
        while (index := bisect_left(acks, (self._sampled_at + _SAMPLE_EVERY_S,))) < len(acks):
            self._sampled_at, wait = acks[index]
            self._samples.append(wait)

    @property
    def known(self) -> bool:
        """Whether enough writes were seen to know the usual latency."""
        return len(self._samples) >= _MIN_SAMPLES

    @property
    def longest_s(self) -> float:
        """The longest recent latency, without outliers."""
        typical = median(self._samples) if self._samples else 0.0
        limit = max(_OUTLIER_S, _OUTLIER_MEDIAN_FACTOR * typical)
        return max([typical, *(wait for wait in self._waits if wait <= limit)])
