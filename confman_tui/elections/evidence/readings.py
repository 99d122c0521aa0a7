"""Stores the nodes' CPU use and timings, and gives a loss its share of them, each beside its usual value."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import islice, takewhile
from math import isfinite
from statistics import median
from typing import NamedTuple

from confman_tui.clients.metrics.activity import Durations, NodeActivity
from confman_tui.elections.evidence.recorded import Loss, Quantity, Reading

USUAL_PERIOD_S = 60.0
_SLOW_ON_OTHERS_S = 0.25
"""Of other nodes than the leader, evidence has only the fsyncs and applies that took at least this long."""
_MIN_USUAL_READINGS = 2
_MAX_STORED = 400
_MAX_IN_EVIDENCE = 60
"""Both limits are for one quantity and node. Beyond them, the readings in the middle are dropped."""


class _Stored(NamedTuple):
    since: float
    until: float
    value: float
    at_most: float


class ReadingLog:
    def __init__(self) -> None:
        self._stored: defaultdict[tuple[str, Quantity], list[_Stored]] = defaultdict(list)
        self._nodes_new_at = 0.0

    def add_cpu(self, at: float, seconds: float, node_cpu: Mapping[str, float], machine_cpu: float | None) -> None:
        """Add the fields of a `GeneratorSample`, which covers the ``seconds`` before ``at``."""
        since = at - seconds
        for node, cores in node_cpu.items():
            self._stored[node, Quantity.CPU].append(_Stored(since, at, cores, cores))
            if machine_cpu is not None:
                self._stored[node, Quantity.MACHINE_CPU].append(_Stored(since, at, machine_cpu, machine_cpu))

    def add_metrics(self, node: str, span: NodeActivity) -> None:
        timings = {Quantity.FSYNC: span.flushes, Quantity.APPLY: span.applies, Quantity.HEARTBEAT: span.heartbeats}
        for quantity, durations in timings.items():
            # after a restart, the slowest operations are those of the start
            if durations.count and not span.restarts:
                self._stored[node, quantity].append(_Stored(span.since, span.until, *_slowest_s(durations)))
        if deleted := span.deleted_bytes:
            self._stored[node, Quantity.COMPACTION].append(_Stored(span.since, span.until, deleted, deleted))

    def add_scrape_in_silence(self, node: str, at: float) -> None:
        self._stored[node, Quantity.SCRAPE_IN_SILENCE].append(_Stored(at, at, 0.0, 0.0))

    def end_usual_values(self, at: float) -> None:
        """Record that the nodes are new from this time on, so that earlier readings are not usual for them."""
        self._nodes_new_at = at

    def forget_before(self, since: float) -> None:
        for stored in self._stored.values():
            del stored[: _first_ending_after(stored, since - USUAL_PERIOD_S)]
            del stored[_MAX_STORED // 2 : -_MAX_STORED // 2]

    def around(self, loss: Loss, since: float, until: float) -> Iterator[Reading]:
        """Yield the readings that ended in the period, which is in epoch seconds."""
        for (node, quantity), stored in self._stored.items():
            first = _first_ending_after(stored, since)
            within = list(takewhile(lambda reading: reading.until <= until, islice(stored, first, None)))
            if node != loss.leader and quantity is not Quantity.SCRAPE_IN_SILENCE:
                is_of_disk = quantity in (Quantity.FSYNC, Quantity.APPLY)
                within = [reading for reading in within if is_of_disk and reading.value >= _SLOW_ON_OTHERS_S]
            del within[_MAX_IN_EVIDENCE // 2 : -_MAX_IN_EVIDENCE // 2]
            usual = self._usual(stored[_first_ending_after(stored, since - USUAL_PERIOD_S) : first], loss)
            for began, ended, value, at_most in within:
                times_s = (round(began - loss.origin, 3), round(ended - loss.origin, 3))
                yield Reading(quantity, node, *times_s, round(value, 6), round(at_most, 6), usual)

    def _usual(self, earlier: list[_Stored], loss: Loss) -> float | None:
        if loss.origin > self._nodes_new_at:
            earlier = [reading for reading in earlier if reading.since > self._nodes_new_at]
        return round(median(reading.value for reading in earlier), 6) if len(earlier) >= _MIN_USUAL_READINGS else None


def _first_ending_after(stored: list[_Stored], at: float) -> int:
    return bisect_left(stored, at, key=lambda reading: reading.until)


def _slowest_s(durations: Durations) -> tuple[float, float]:
    """Return how long the slowest operation took at least, and at most.

    A p99 hides one slow operation among hundreds, but their sum does not: if 300 fsyncs with a p99 of 2 ms took 5 s,
    the slowest three took at least 4.4 s, which counts as one operation."""
    at_least_ms = durations.slowest_over_ms
    if durations.p99_ms is not None:
        at_least_ms = max(durations.p99_ms, durations.total_ms - durations.count * durations.p99_ms)
    at_most_ms = durations.slowest_at_most_ms if isfinite(durations.slowest_at_most_ms) else durations.total_ms
    return at_least_ms / 1000, max(at_least_ms, at_most_ms) / 1000
