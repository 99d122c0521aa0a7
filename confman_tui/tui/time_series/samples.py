"""Request metrics and health assessments over time, with bounded memory: old ones are merged or thinned out."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator
from copy import copy

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.load.run_model.sample import SecondSample
from confman_tui.results.seconds_bucket import SecondsBucket

MAX_RECENT_ASSESSMENTS = 900
"""Number of recent assessments that are retained without thinning: about 15 minutes."""
MAX_OLD_ASSESSMENTS, OLD_ASSESSMENT_INTERVAL_S = 2880, 30.0
"""Older assessments are thinned to one per `OLD_ASSESSMENT_INTERVAL_S`, and `MAX_OLD_ASSESSMENTS` of them (a day) are
retained."""


def merge_buckets(buckets: list[SecondsBucket], seconds: float) -> list[SecondsBucket]:
    """Merge each scenario's metrics into buckets of ``seconds``, aligned to the epoch so that scrolling is stable."""
    merged: list[SecondsBucket] = []
    slot: tuple[int, str] | None = None
    for bucket in buckets:
        own = (math.floor(bucket.start / seconds), bucket.scenario)
        if merged and own == slot:
            merged[-1] = merged[-1].merged_with(bucket)
        else:
            merged.append(bucket)
            slot = own
    return merged


def has_a_rate(sample: SecondSample) -> bool:
    """Return whether a sample is long enough to be shown per second; a run's last may last only milliseconds."""
    return sample.end - sample.start >= 0.5


class SampleStore:
    """Stores per-second request metrics: unmerged for the last 15 minutes, in coarser buckets before that."""

    MAX_ONE_SECOND_BUCKETS = 900
    TIERS = ((5.0, 1_500), (30.0, 3_000))
    """(seconds per bucket, maximum buckets) for older samples: two hours, then a day."""

    def __init__(self) -> None:
        self._recent_seconds: deque[SecondsBucket] = deque()
        self._older: list[list[SecondsBucket]] = [[] for _ in self.TIERS]
        self.dropped_until = 0.0

    def add(self, bucket: SecondsBucket) -> None:
        """Append a bucket; buckets must come in time order."""
        self._recent_seconds.append(bucket)
        if len(self._recent_seconds) > self.MAX_ONE_SECOND_BUCKETS + 60:
            chunk = [self._recent_seconds.popleft() for _ in range(60)]
            self._merge_into_tier(0, chunk)

    def _merge_into_tier(self, tier: int, chunk: list[SecondsBucket]) -> None:
        seconds, limit = self.TIERS[tier]
        retained = self._older[tier]
        joint = [retained.pop(), *chunk] if retained else chunk
        retained.extend(merge_buckets(joint, seconds))
        if len(retained) > limit + 60:
            oldest, self._older[tier] = retained[:60], retained[60:]
            if tier + 1 < len(self.TIERS):
                self._merge_into_tier(tier + 1, oldest)
            else:
                self.dropped_until = oldest[-1].end

    def bucket_s_at(self, at: float) -> float | None:
        """Return the length of the merged buckets at this time; None if its seconds are not merged."""
        tiers = zip(self.TIERS, self._older, strict=True)
        return max((seconds for (seconds, _), buckets in tiers if buckets and at < buckets[-1].end), default=None)

    def copy(self) -> SampleStore:
        retained = SampleStore()
        retained._recent_seconds = self._recent_seconds.copy()
        retained.dropped_until = self.dropped_until
        retained._older = [list(tier) for tier in self._older]
        return retained

    def __iter__(self) -> Iterator[SecondsBucket]:
        for tier in reversed(self._older):
            yield from tier
        yield from self._recent_seconds

    def __len__(self) -> int:
        return len(self._recent_seconds) + sum(map(len, self._older))

    def between(self, start: float, end: float) -> list[SecondsBucket]:
        found: list[SecondsBucket] = []
        for bucket in reversed(self._recent_seconds):
            if bucket.end <= start:
                break
            if bucket.start < end:
                found.append(bucket)
        found.reverse()
        if self._recent_seconds and self._recent_seconds[0].start > start:
            older = [bucket for tier in reversed(self._older) for bucket in tier if start < bucket.end]
            found = [bucket for bucket in older if bucket.start < end] + found
        return found


class HealthStore:
    """The cluster's health assessments, added in time order and thinned out with age."""

    def __init__(self) -> None:
        self._recent: deque[ClusterHealth] = deque()
        self._older: deque[ClusterHealth] = deque(maxlen=MAX_OLD_ASSESSMENTS)

    def add(self, health: ClusterHealth) -> None:
        self._recent.append(health)
        if len(self._recent) > MAX_RECENT_ASSESSMENTS:
            oldest = self._recent.popleft()
            if not self._older or oldest.at - self._older[-1].at >= OLD_ASSESSMENT_INTERVAL_S:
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
