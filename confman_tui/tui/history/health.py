"""The cluster's health assessments over time, for the graphs of the ``watch`` command; memory is bounded."""

from __future__ import annotations

from collections import deque
from copy import copy

from confman_tui.cluster.health.model import ClusterHealth

MAX_RECENT = 900
"""Number of recent assessments that are retained without thinning: about 15 minutes."""
MAX_OLDER, OLDER_EVERY_S = 2880, 30.0
"""Before the recent assessments, one is retained every 30 s, for a day."""


class HealthStore:
    """The cluster's health assessments, added in time order and thinned out with age."""

    def __init__(self) -> None:
        self._recent: deque[ClusterHealth] = deque()
        self._older: deque[ClusterHealth] = deque(maxlen=MAX_OLDER)

    def add(self, health: ClusterHealth) -> None:
        self._recent.append(health)
        if len(self._recent) > MAX_RECENT:
            oldest = self._recent.popleft()
            if not self._older or oldest.at - self._older[-1].at >= OLDER_EVERY_S:
                self._older.append(oldest)

    @property
    def latest(self) -> ClusterHealth | None:
        return self._recent[-1] if self._recent else None

    def between(self, start: float, end: float) -> list[ClusterHealth]:
        return [health for tier in (self._older, self._recent) for health in tier if start <= health.at <= end]

    def copy(self) -> HealthStore:
        clone = copy(self)
        clone._recent, clone._older = self._recent.copy(), self._older.copy()
        return clone
