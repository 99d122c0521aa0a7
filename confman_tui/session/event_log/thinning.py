"""Thins out a run's events for its overview (`confman_tui.storage.runs.event_overview`).

Most events are *readings*, which come every second or more often. Those of one kind are merged: counts add up, peaks
stay, and of a state the latest is left. Any other event is *news*, and is kept as it is, after the readings that it
builds on. So elections, faults and downtime are the same in the overview as in the log.
"""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from math import floor
from operator import add
from typing import Any

from msgspec import structs

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.node_logs import most_important
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.measurement.failure_groups import FailureTally
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.timeline.cluster_events import ClusterEvent
from confman_tui.results.timeline.waits import is_unobserved
from confman_tui.session.events import (
    ClusterChanged,
    CpuUseSampled,
    ElectionAdvanced,
    ElectionMeasured,
    Event,
    HealthChanged,
    MetricsScraped,
    NodesSampled,
    PollingModeChanged,
    ProgressMade,
    RegistersRead,
    SampleRecorded,
    StreamsSampled,
    WritesAcknowledged,
)

MERGED_S = 10.0
"""The load's samples are merged to this length; other readings at most to the end of the log's part."""
_MAX_LOG_CHARS = 8 * 1024
"""How much of the nodes' logs is left in a merged reading."""
_SAME_TIME_S = 0.1

_READINGS_OF_THE_CLUSTER = (ClusterChanged, HealthChanged, WritesAcknowledged)

TimedEvent = tuple[float, Event]


class Thinner:
    def __init__(self) -> None:
        self._kept: list[TimedEvent] = []
        self._readings: dict[str, TimedEvent] = {}
        """By kind, the reading that later ones may still be merged into."""
        self._downtime_start: float | None = None
        self._longest_failures_ms: dict[Cause, int] = {}

    def add(self, at: float, event: Event) -> None:
        if self._is_news(event):
            self._keep_readings(_readings_before(event))
            self._kept.append((at, event))
            return
        kind = event.scrape.node if isinstance(event, MetricsScraped) else type(event).__name__
        if (earlier := self._readings.pop(kind, None)) is not None:
            merged = _merged(earlier[1], event)
            if merged is None:
                self._kept.append(earlier)
            else:
                event = merged
        self._readings[kind] = (at, event)

    def take_part(self) -> list[TimedEvent]:
        """Return what is left of the events since the last call."""
        self._keep_readings((object,))
        self._longest_failures_ms = {}
        kept = self._kept
        self._kept = []
        return _without_election_stages(kept)

    def _keep_readings(self, classes: tuple[type, ...]) -> None:
        for kind, (_, reading) in list(self._readings.items()):
            if isinstance(reading, classes):
                self._kept.append(self._readings.pop(kind))

    def _is_news(self, event: Event) -> bool:
        match event:
            case ClusterChanged() | HealthChanged():
                return event.news
            case WritesAcknowledged():
                return self._begins_or_ends_downtime(event)
            case SampleRecorded(sample=sample):
                return self._has_longest_failure(sample)
            case RegistersRead():
                return event.first is not None
        return not isinstance(event, NodesSampled | CpuUseSampled | MetricsScraped | StreamsSampled | ProgressMade)

    def _begins_or_ends_downtime(self, event: WritesAcknowledged) -> bool:
        start_before = self._downtime_start
        self._downtime_start = None if event.open_window is None else event.open_window.start
        return self._downtime_start != start_before

    def _has_longest_failure(self, sample: SecondSample) -> bool:
        """Return whether a request failed after a longer wait than any before it in this part, with that cause. Only a
        sample that is not merged says when its requests failed, and after how long."""
        longest_before = dict(self._longest_failures_ms)
        for part in sample.slices:
            for cause, waited_ms in part.failed_after_ms.items():
                self._longest_failures_ms[cause] = max(waited_ms, self._longest_failures_ms.get(cause, 0))
        return self._longest_failures_ms != longest_before


def _readings_before(news: Event) -> tuple[type, ...]:
    """Return the readings that must not be merged across this news. An election alone is some forty events."""
    if isinstance(news, SampleRecorded | RegistersRead):
        return (type(news),)
    if isinstance(news, ClusterEvent | PollingModeChanged):
        return _READINGS_OF_THE_CLUSTER
    return (object,)


def _without_election_stages(events: list[TimedEvent]) -> list[TimedEvent]:
    """Leave out the reports of an election in progress that are neither its first nor its last."""
    places_by_origin: dict[float, list[int]] = {}
    for place, (_, event) in enumerate(events):
        if isinstance(event, ElectionAdvanced | ElectionMeasured):
            places_by_origin.setdefault(event.election.origin, []).append(place)
    between = {place for places in places_by_origin.values() for place in places[1:-1]}
    stages = {place for place in between if isinstance(events[place][1], ElectionAdvanced)}
    return [timed for place, timed in enumerate(events) if place not in stages]


def _merged(earlier: Any, later: Event) -> Event | None:
    """Return one reading that stands for two of the same kind; None if both are needed."""
    match later:
        case SampleRecorded() if earlier.scenario == later.scenario and _goes_on(earlier.sample, later.sample):
            return replace(later, sample=_merged_samples(earlier.sample, later.sample), generator=None)
        case WritesAcknowledged():
            nodes = tuple(dict.fromkeys((*earlier.nodes, *later.nodes)))
            return structs.replace(later, counts=_counts_by_second((*earlier.counts, *later.counts)), nodes=nodes)
        case RegistersRead():
            stale_reads = filter(None, (earlier.oldest, later.oldest))
            oldest = max(stale_reads, key=lambda read: read.age_s or 0.0, default=None)
            return structs.replace(later, counts=_counts_by_second((*earlier.counts, *later.counts)), oldest=oldest)
        case StreamsSampled(sample) if earlier.sample.end - earlier.sample.start < MERGED_S - _SAME_TIME_S:
            silence_s = max(earlier.sample.silence_s or 0.0, sample.silence_s or 0.0) or sample.silence_s
            return StreamsSampled(replace(earlier.sample.merged(sample), silence_s=silence_s))
        case MetricsScraped():
            return _merged_scrapes(earlier, later)
        case NodesSampled():
            return _merged_node_readings(earlier, later)
        case CpuUseSampled():
            return max(later, earlier, key=lambda reading: reading.sample.machine_cpu or 0.0)
        case ClusterChanged() | HealthChanged() | ProgressMade():
            return later
    return None


def _goes_on(earlier: SecondSample, later: SecondSample) -> bool:
    """Return whether the later sample only continues the earlier one: both are calm, or the same stall goes on."""
    is_alike = (
        earlier.end - earlier.start < MERGED_S - 0.5
        and abs(later.start - earlier.end) < _SAME_TIME_S
        and (earlier.warmup, earlier.rate, earlier.ok > 0) == (later.warmup, later.rate, later.ok > 0)
        and not (is_unobserved(earlier) or is_unobserved(later))
    )
    stall_before_s = earlier.client_stall_s or 0.0
    stall_s = later.client_stall_s or 0.0
    is_calm = max(stall_before_s, stall_s, earlier.oldest_in_flight_s, later.oldest_in_flight_s) < STALL_THRESHOLD_S
    has_stall_grown = stall_s - stall_before_s > later.end - later.start - _SAME_TIME_S
    return is_alike and (is_calm or (stall_before_s >= STALL_THRESHOLD_S and has_stall_grown))


def _merged_samples(earlier: SecondSample, later: SecondSample) -> SecondSample:
    """Keep only what the graphs and a run's totals need."""
    failures = FailureTally().with_sample(earlier).with_sample(later)
    return SecondSample(
        start=earlier.start,
        end=later.end,
        users=later.users,
        reads_ok=earlier.reads_ok + later.reads_ok,
        writes_ok=earlier.writes_ok + later.writes_ok,
        failed=failures.by_cause,
        server_replies=failures.server_replies,
        client_errors=failures.client_errors,
        in_flight=later.in_flight,
        oldest_in_flight_s=later.oldest_in_flight_s,
        per_node=Counter(earlier.per_node) + Counter(later.per_node),
        per_member=Counter(earlier.per_member) + Counter(later.per_member),
        engine_cpu=max(earlier.engine_cpu, later.engine_cpu),
        hub_lag_s=max(earlier.hub_lag_s, later.hub_lag_s),
        worker_cpu=later.worker_cpu,
        warmup=later.warmup,
        rate=later.rate,
        client_stall_s=max(earlier.client_stall_s or 0.0, later.client_stall_s or 0.0),
        still_stalled=later.still_stalled,
        stalled_count=max(earlier.stalled_count, later.stalled_count),
        counted=later.counted,
        **SecondSample.highest_percentiles((earlier, later)),
    )


def _counts_by_second(slots: Iterable[tuple[Any, ...]]) -> tuple[Any, ...]:
    """Add up slots of (time, count, ...). Each second's sum gets the time of its last slot."""
    sums: dict[int, tuple[Any, ...]] = {}
    for slot in slots:
        at = slot[0]
        before = sums.get(floor(at))
        sums[floor(at)] = slot if before is None else (max(at, before[0]), *map(add, before[1:], slot[1:], strict=True))
    return tuple(sums.values())


def _merged_scrapes(earlier: MetricsScraped, later: MetricsScraped) -> MetricsScraped | None:
    before = earlier.scrape.activity
    since = later.scrape.activity
    if before is None and since is None:
        return later
    if before is None or since is None or before.restarts or since.restarts:
        return None
    return MetricsScraped(replace(later.scrape, activity=before.merged(since)))


def _merged_node_readings(earlier: NodesSampled, later: NodesSampled) -> NodesSampled | None:
    """Keep each node's reading with the most memory, and the most important lines of the logs."""
    if [(usage.node, usage.pid) for usage in earlier.usage] != [(usage.node, usage.pid) for usage in later.usage]:
        return None
    all_lines = (*earlier.lines, *later.lines)
    lines = most_important(all_lines, _MAX_LOG_CHARS) if later.lines else earlier.lines
    return NodesSampled(
        later.at,
        usage=tuple(max(pair, key=_memory_bytes) for pair in zip(later.usage, earlier.usage, strict=True)),
        lines=lines,
        skipped_lines=earlier.skipped_lines + later.skipped_lines + len(all_lines) - len(lines),
        snapshots=(*earlier.snapshots, *later.snapshots),
    )


def _memory_bytes(usage: NodeUsage) -> int:
    return usage.memory_bytes or 0
