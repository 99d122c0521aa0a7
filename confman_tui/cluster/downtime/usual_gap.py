"""Decides how long a period without acknowledgements must be to count, by comparison with the usual gaps. Pure."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from itertools import pairwise
from statistics import median

LEAST_WINDOW_S = 0.3
"""A period without acknowledgements counts if it is longer than this …"""
USUAL_GAPS = 3.0
"""… and longer than this many usual gaps."""

_SPAN_S = 10.0
_LEAST = 9
_MOST = 255


class UsualGap:
    """The median of the gaps between acknowledgements in the last 10 s (at least the last 9, at most the last 255), so
    that one long outage does not make the next one look usual."""

    def __init__(self) -> None:
        self._gaps: deque[tuple[float, float]] = deque(maxlen=_MOST)
        """(end, length) of each."""
        self._median: float | None = None
        """None: must be computed again."""

    def add(self, end: float, seconds: float) -> None:
        """Take a gap that has ended."""
        self._gaps.append((end, seconds))
        self._forget(end)

    def add_between(self, times: Iterable[float]) -> None:
        """Take the gaps between these times, which must be increasing."""
        for earlier, later in pairwise([*times][-_MOST - 1 :]):
            self._gaps.append((later, later - earlier))
        self._forget(self._gaps[-1][0])

    def _forget(self, at: float) -> None:
        while len(self._gaps) > _LEAST and self._gaps[0][0] < at - _SPAN_S:
            self._gaps.popleft()
        self._median = None

    @property
    def threshold_s(self) -> float:
        """How long a period without acknowledgements must be to count now, in seconds."""
        if self._median is None:
            self._median = median(seconds for _, seconds in self._gaps) if self._gaps else 0.0
        return max(LEAST_WINDOW_S, USUAL_GAPS * self._median)

    def is_exceeded_by(self, seconds: float) -> bool:
        """Whether a period of this length counts."""
        # Computing the median costs far more than this comparison, and nearly every gap is short.
        return seconds > LEAST_WINDOW_S and seconds > self.threshold_s
