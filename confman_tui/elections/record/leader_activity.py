"""Compares what a leader was doing just before an election with what it usually did."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Mapping
from enum import Enum, auto
from itertools import islice, takewhile
from statistics import median
from typing import NamedTuple, Protocol

from confman_tui.clients.metrics.activity import Durations, NodeActivity
from confman_tui.elections.election import Election
from confman_tui.elections.events import AgainstUsual, OldLeaderActivity
from confman_tui.elections.tracking.cause import LOOK_BACK_S

USUAL_PERIOD_S = 60.0
_MIN_USUAL_READINGS = 3
_MAX_READINGS = 1_000
"""Of one quantity and node. Only an election that lasts for many minutes collects more."""


class CpuSample(Protocol):
    """What is needed of a `GeneratorSample`."""

    @property
    def at(self) -> float: ...
    @property
    def seconds(self) -> float: ...
    @property
    def machine_cpu(self) -> float | None: ...
    @property
    def node_cpu(self) -> Mapping[str, float]: ...


class _Quantity(Enum):
    CPU = auto()
    MACHINE_CPU = auto()
    FSYNC = auto()
    HEARTBEAT = auto()
    COMPACTED_BYTES = auto()


class _Reading(NamedTuple):
    since: float
    until: float
    value: float


class ActivityLog:
    """Each node's CPU use and Raft timings, in order of time."""

    def __init__(self) -> None:
        self._readings: defaultdict[tuple[str, _Quantity], list[_Reading]] = defaultdict(list)
        self._nodes_new_at = 0.0

    def add_cpu(self, sample: CpuSample) -> None:
        since = sample.at - sample.seconds
        for node, cores in sample.node_cpu.items():
            self._readings[node, _Quantity.CPU].append(_Reading(since, sample.at, cores))
            if sample.machine_cpu is not None:
                self._readings[node, _Quantity.MACHINE_CPU].append(_Reading(since, sample.at, sample.machine_cpu))

    def add_metrics(self, node: str, span: NodeActivity) -> None:
        values = {
            _Quantity.FSYNC: _slowest_ms(span.flushes),
            _Quantity.HEARTBEAT: _slowest_ms(span.heartbeats),
            _Quantity.COMPACTED_BYTES: span.deleted_bytes or None,
        }
        for quantity, value in values.items():
            if value is not None:
                self._readings[node, quantity].append(_Reading(span.since, span.until, value))

    def forget_before(self, since: float) -> None:
        for readings in self._readings.values():
            del readings[: _first_ending_after(readings, since)]
            del readings[_MAX_READINGS // 2 : -_MAX_READINGS // 2]

    def end_usual_values(self, at: float) -> None:
        """Record that the nodes are new from this time on, so that earlier readings are not usual for them."""
        self._nodes_new_at = at

    def before(self, election: Election) -> OldLeaderActivity | None:
        if election.fault is not None or election.is_restart:
            return None
        activity = OldLeaderActivity(
            cpu_cores=self._against_usual(election, _Quantity.CPU),
            fsync_ms=self._against_usual(election, _Quantity.FSYNC),
            heartbeat_ms=self._against_usual(election, _Quantity.HEARTBEAT),
            machine_cpu=self._against_usual(election, _Quantity.MACHINE_CPU),
            compacted_log=self._against_usual(election, _Quantity.COMPACTED_BYTES) is not None,
        )
        return None if activity == OldLeaderActivity() else activity

    def _against_usual(self, election: Election, quantity: _Quantity) -> AgainstUsual | None:
        """Compare the highest reading of the seconds until the leader was lost with the median of the minute before."""
        readings = self._readings.get((election.old_leader or "", quantity), [])
        since = election.origin - LOOK_BACK_S
        lost_at = election.origin + (election.lost_s or 0.0)
        first = _first_ending_after(readings, since)
        recent = list(takewhile(lambda reading: reading.since <= lost_at, islice(readings, first, None)))
        if not recent:
            return None
        highest = round(max(reading.value for reading in recent), 3)
        earlier = readings[_first_ending_after(readings, since - USUAL_PERIOD_S) : first]
        if election.origin > self._nodes_new_at:
            earlier = [reading for reading in earlier if reading.since > self._nodes_new_at]
        if len(earlier) < _MIN_USUAL_READINGS:
            return AgainstUsual(highest)
        return AgainstUsual(highest, round(median(reading.value for reading in earlier), 3))


def _first_ending_after(readings: list[_Reading], at: float) -> int:
    return bisect_left(readings, at, key=lambda reading: reading.until)


def _slowest_ms(durations: Durations) -> float | None:
    """Return how long the slowest operation took at least; None without any."""
    if durations.p99_ms is not None:
        return durations.p99_ms
    return durations.slowest_over_ms if durations.count else None
