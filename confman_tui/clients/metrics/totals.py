"""A node's counters and histograms at one moment, and the difference between two moments. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from math import inf

from confman_tui.clients.metrics.activity import NO_DURATIONS, Durations, NodeActivity


@dataclass(frozen=True, slots=True)
class Histogram:
    """Durations since the node was started, in ms."""

    count: int = 0
    total_ms: float = 0.0
    buckets: Mapping[float, int] = field(default_factory=dict)
    """By upper bound in ms: how many took at most this long."""

    def since(self, before: Histogram) -> Durations:
        """What was added since ``before``, which must be from the same process of the node."""
        count = self.count - before.count
        if count <= 0:
            return NO_DURATIONS
        total = max(0.0, self.total_ms - before.total_ms)
        over, at_most = 0.0, inf
        for bound, held in sorted(self.buckets.items()):
            if held - before.buckets.get(bound, 0) >= count:
                at_most = bound
                break
            over = bound
        # none is longer than all together, and the slowest is no shorter than the mean
        return Durations(count, total, max(over, min(total / count, at_most)), max(over, min(at_most, total)))


@dataclass(frozen=True, slots=True)
class NodeTotals:
    """A node's metrics, cumulative since its start. Fields as in `NodeActivity`."""

    to_candidate: int = 0
    to_leader: int = 0
    to_follower: int = 0
    pre_votes: int = 0
    heartbeats: Histogram = Histogram()
    appends: Histogram = Histogram()
    applies: Histogram = Histogram()
    flushes: Histogram = Histogram()
    deleted_bytes: int = 0
    slow_applies: int = 0
    pending: int = 0
    """At this moment, unlike the others."""

    def since(self, before: NodeTotals, began: float, ended: float) -> NodeActivity:
        """What the node did between two scrapes.

        A counter that is lower than before shows that the node was restarted in between; all its counts are then newer
        than the restart. (A restart is not noticed if the node does more in the seconds after it than ever before.)

        Args:
            before: the earlier scrape's totals.
            began: when the earlier scrape was sent, in seconds.
            ended: when this one was answered, in seconds.
        """
        restarted = self._counts_below(before)
        if restarted:
            before = NodeTotals()
        return NodeActivity(
            began,
            ended,
            to_candidate=self.to_candidate - before.to_candidate,
            to_leader=self.to_leader - before.to_leader,
            to_follower=self.to_follower - before.to_follower,
            pre_votes=self.pre_votes - before.pre_votes,
            heartbeats=self.heartbeats.since(before.heartbeats),
            appends=self.appends.since(before.appends),
            applies=self.applies.since(before.applies),
            flushes=self.flushes.since(before.flushes),
            deleted_bytes=self.deleted_bytes - before.deleted_bytes,
            slow_applies=self.slow_applies - before.slow_applies,
            pending=self.pending,
            restarts=int(restarted),
        )

    def _counts_below(self, before: NodeTotals) -> bool:
        counted = [item.name for item in fields(self) if item.name != "pending"]
        pairs = ((getattr(self, name), getattr(before, name)) for name in counted)
        return any(now.count < then.count if isinstance(now, Histogram) else now < then for now, then in pairs)
