"""Computes how long a gap between acknowledged writes must be to count as write downtime. No I/O."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from itertools import pairwise
from statistics import median

MIN_WINDOW_S = 0.3
"""A gap is downtime if it exceeds both this and `USUAL_GAP_FACTOR` times the usual gap."""
USUAL_GAP_FACTOR = 3.0

_MEDIAN_WINDOW_S = 10.0
_MIN_GAPS = 9
_MAX_GAPS = 255


class UsualGap:
    """The median gap between acknowledgements in the last 10 s (9 to 255 gaps). A mean would be skewed by outages."""

    def __init__(self) -> None:
        self._gaps: deque[tuple[float, float]] = deque(maxlen=_MAX_GAPS)
        """(end, length) of each gap."""
        self._cached_median: float | None = None

    def add(self, ended_at: float, gap_s: float) -> None:
        self._gaps.append((ended_at, gap_s))
        self._drop_old_gaps(ended_at)

    def add_between(self, times: Iterable[float]) -> None:
        """Add the gaps between these times, which must be increasing."""
        for earlier, later in pairwise([*times][-_MAX_GAPS - 1 :]):
            self._gaps.append((later, later - earlier))
        self._drop_old_gaps(self._gaps[-1][0])

    def _drop_old_gaps(self, at: float) -> None:
        while len(self._gaps) > _MIN_GAPS and self._gaps[0][0] < at - _MEDIAN_WINDOW_S:
            self._gaps.popleft()
        self._cached_median = None

    @property
    def downtime_threshold_s(self) -> float:
        if self._cached_median is None:
            self._cached_median = median(seconds for _, seconds in self._gaps) if self._gaps else 0.0
        return max(MIN_WINDOW_S, USUAL_GAP_FACTOR * self._cached_median)

    def exceeds_threshold(self, seconds: float) -> bool:
        # Computing the median costs far more than this comparison, and nearly every gap is short.
        return seconds > MIN_WINDOW_S and seconds > self.downtime_threshold_s
