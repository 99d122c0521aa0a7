"""The snapshots that nodes logged during a run, and the tail latency with and without the leader's."""

from bisect import bisect_right
from collections.abc import Iterable
from dataclasses import dataclass, replace
from itertools import accumulate
from statistics import median
from typing import NamedTuple

import msgspec

from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.elections.events import SNAPSHOT_BEGUN, ElectionEventKind, LoggedEvent
from confman_tui.history.log import OperationLog
from confman_tui.measurement.sample import SecondSample

MAX_SAVED_SNAPSHOTS = 2_000


@dataclass(frozen=True, slots=True)
class NodeSnapshot:
    node: str
    after_s: float
    """When it began, in seconds into the run; or when it ended, if the node logs only that."""
    seconds: float | None
    """None unless both its beginning and its end were logged."""
    by_leader: bool
    entries: int | None = None
    size_bytes: int | None = None
    """Both are None unless the node logs them."""
    longest_write_s: float | None = None
    """The longest of the load's writes, failed or not, that overlapped a leader's snapshot of known length."""
    audit_events: int | None = None
    """None unless the node logs how many it held."""


class RunSnapshots(msgspec.Struct, frozen=True):
    count: int
    times: tuple[NodeSnapshot, ...]
    """The first `MAX_SAVED_SNAPSHOTS`."""
    seconds_with: int
    seconds_without: int
    """How many of the seconds with a successful request overlap a snapshot of the leader, and how many don't."""
    p99_with_us: int | None
    p99_without_us: int | None
    """The median of those seconds' p99."""


class _SecondTail(NamedTuple):
    start: float
    end: float
    p99_us: int


class SnapshotLog:
    """Collects a run's snapshots and seconds. They are matched only at the end, since a log's lines can come late."""

    def __init__(self) -> None:
        self._snapshots: list[NodeSnapshot] = []
        """With ``after_s`` since the epoch."""
        self._unfinished_by_node: dict[str, int] = {}
        self._seconds: list[_SecondTail] = []
        self._longest_write_s: dict[NodeSnapshot, float] = {}

    def add_logged(self, events: Iterable[LoggedEvent], leader: str | None) -> None:
        for event in events:
            if event.kind is not ElectionEventKind.SNAPSHOT:
                continue
            index = self._unfinished_by_node.pop(event.node, None)
            if event.reason == SNAPSHOT_BEGUN:
                self._unfinished_by_node[event.node] = len(self._snapshots)
            elif index is not None:
                begun = self._snapshots[index]
                seconds = round(max(0.0, event.at - begun.after_s), 3)
                self._snapshots[index] = _with_content(replace(begun, seconds=seconds), event)
                continue
            self._snapshots.append(_with_content(NodeSnapshot(event.node, event.at, None, event.node == leader), event))

    def add_second(self, sample: SecondSample) -> None:
        if not sample.warmup and sample.p99_us is not None:
            self._seconds.append(_SecondTail(sample.start, sample.end, sample.p99_us))

    def add_writes(self, log: OperationLog) -> None:
        """Find the longest write that overlapped each of the leader's snapshots. If there is one, this reads
        the whole log."""
        timed = sorted(
            (snapshot for snapshot in tuple(self._snapshots) if snapshot.by_leader and snapshot.seconds is not None),
            key=_end_of,
        )
        if not timed:
            return
        ends = [_end_of(snapshot) for snapshot in timed]
        # An old leader's snapshot can overlap a new one's, so their beginnings need not be in order.
        earliest_starts = list(accumulate((snapshot.after_s for snapshot in reversed(timed)), min))[::-1]
        longest_s = [0.0] * len(timed)
        for start, end in log.write_periods(PROBE_NAMESPACE):
            index = bisect_right(ends, start)
            while index < len(timed) and earliest_starts[index] < end:
                if timed[index].after_s < end and end - start > longest_s[index]:
                    longest_s[index] = end - start
                index += 1
        self._longest_write_s = {
            snapshot: round(seconds, 6) for snapshot, seconds in zip(timed, longest_s, strict=True) if seconds
        }

    def between(self, started: float, ended: float) -> RunSnapshots | None:
        """Return None if no snapshot was seen, which does not show that there was none."""
        seen = [snapshot for snapshot in self._snapshots if snapshot.after_s < ended and _end_of(snapshot) >= started]
        if not seen:
            return None
        seen.sort(key=lambda snapshot: snapshot.after_s)
        overlapping = {second for snapshot in seen if snapshot.by_leader for second in self._seconds_of(snapshot)}
        others = set(self._seconds) - overlapping
        times = [
            replace(
                snapshot,
                after_s=round(snapshot.after_s - started, 3),
                longest_write_s=self._longest_write_s.get(snapshot),
            )
            for snapshot in seen
        ]
        return RunSnapshots(
            count=len(seen),
            times=tuple(times[:MAX_SAVED_SNAPSHOTS]),
            seconds_with=len(overlapping),
            seconds_without=len(others),
            p99_with_us=_median_p99_us(overlapping),
            p99_without_us=_median_p99_us(others),
        )

    def _seconds_of(self, snapshot: NodeSnapshot) -> list[_SecondTail]:
        first = bisect_right(self._seconds, snapshot.after_s, key=lambda second: second.end)
        after_last = bisect_right(self._seconds, _end_of(snapshot), key=lambda second: second.start)
        return self._seconds[first:after_last]


def _with_content(snapshot: NodeSnapshot, event: LoggedEvent) -> NodeSnapshot:
    return replace(snapshot, entries=event.entries, size_bytes=event.size_bytes, audit_events=event.audit_events)


def _end_of(snapshot: NodeSnapshot) -> float:
    return snapshot.after_s + (snapshot.seconds or 0.0)


def _median_p99_us(seconds: set[_SecondTail]) -> int | None:
    return round(median(second.p99_us for second in seconds)) if seconds else None
