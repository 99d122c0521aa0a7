"""Request metrics and health assessments over time, with bounded memory: old ones are merged or thinned out."""

import math
from collections import deque
from copy import copy
from typing import NamedTuple

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.measurement.sample import MIN_RATE_SAMPLE_S, SecondSample
from confman_tui.results.seconds_bucket import SecondsBucket

MAX_RECENT_ASSESSMENTS = 900
"""Number of recent assessments that are retained without thinning: about 15 minutes."""
OLD_ASSESSMENT_INTERVAL_S = 30.0
MAX_OLD_ASSESSMENTS = 2880
"""Older assessments are thinned to one per `OLD_ASSESSMENT_INTERVAL_S`, and this many are retained: a day."""
_MERGE_CHUNK = 60
"""How many buckets move on to the next tier at once."""


class _Tier(NamedTuple):
    bucket_s: float
    max_buckets: int


def merge_buckets(buckets: list[SecondsBucket], seconds: float) -> list[SecondsBucket]:
    """Merge each scenario's metrics into buckets of ``seconds``, aligned to the epoch so that scrolling is stable."""
    merged: list[SecondsBucket] = []
    slot: tuple[int, str] | None = None
    for bucket in buckets:
        bucket_slot = (math.floor(bucket.start / seconds), bucket.scenario)
        if merged and bucket_slot == slot:
            merged[-1] = merged[-1].merged_with(bucket)
        else:
            merged.append(bucket)
            slot = bucket_slot
    return merged


def has_a_rate(sample: SecondSample) -> bool:
    """Return whether a sample is long enough to be shown per second; a run's last may last only milliseconds."""
    return sample.end - sample.start >= MIN_RATE_SAMPLE_S


class SampleStore:
    """Stores per-second request metrics: unmerged for the last 15 minutes, in coarser buckets before that."""

    MAX_ONE_SECOND_BUCKETS = 900
    TIERS = (_Tier(bucket_s=5.0, max_buckets=1_500), _Tier(bucket_s=30.0, max_buckets=3_000))
    """Where older samples go: two hours, then a day."""

    def __init__(self) -> None:
        self._recent_seconds: deque[SecondsBucket] = deque()
        self._older: list[list[SecondsBucket]] = [[] for _ in self.TIERS]
        self.dropped_until = 0.0

    def add(self, bucket: SecondsBucket) -> None:
        """Append a bucket; buckets must come in time order."""
        self._recent_seconds.append(bucket)
        if len(self._recent_seconds) > self.MAX_ONE_SECOND_BUCKETS + _MERGE_CHUNK:
            chunk = [self._recent_seconds.popleft() for _ in range(_MERGE_CHUNK)]
            self._merge_into_tier(0, chunk)

    def _merge_into_tier(self, tier: int, chunk: list[SecondsBucket]) -> None:
        retained = self._older[tier]
        joint = [retained.pop(), *chunk] if retained else chunk
        retained.extend(merge_buckets(joint, self.TIERS[tier].bucket_s))
        if len(retained) > self.TIERS[tier].max_buckets + _MERGE_CHUNK:
            oldest = retained[:_MERGE_CHUNK]
            del retained[:_MERGE_CHUNK]
            if tier + 1 < len(self.TIERS):
                self._merge_into_tier(tier + 1, oldest)
            else:
                self.dropped_until = oldest[-1].end

    def bucket_s_at(self, at: float) -> float | None:
        """Return the length of the merged buckets at this time; None if its seconds are not merged."""
        tiers = zip(self.TIERS, self._older, strict=True)
        return max((tier.bucket_s for tier, buckets in tiers if buckets and at < buckets[-1].end), default=None)

    def copy(self) -> SampleStore:
        retained = SampleStore()
        retained._recent_seconds = self._recent_seconds.copy()
        retained.dropped_until = self.dropped_until
        retained._older = [list(tier) for tier in self._older]
        return retained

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
        clone._recent = self._recent.copy()
        clone._older = self._older.copy()
        return clone
