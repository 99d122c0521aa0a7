"""Finds the symptoms of a slow disk and of overload in the readings.

A reading counts only if it is far from usual, is long enough to have had the effect, and began before the leader was
lost: an election itself makes the nodes busy. A reading that is absent rules nothing out.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import Symptom, SymptomKind
from confman_tui.elections.diagnosis.course import SAME_MOMENT_S, Course, Stretch
from confman_tui.elections.events import SNAPSHOT_BEGUN, ElectionEventKind
from confman_tui.elections.evidence.recorded import Quantity, Reading

SLOW_S = 0.25
"""A quarter of the shortest usual election timeout. An operation that is faster explains nothing."""
_HARMFUL_S = 0.9
"""An operation of this length can outlast an election timeout."""
_OVERLOADED_APPLY_S = 1.5
_FAR_FROM_USUAL = 3.0
_BUSY_CORES = 0.5
_IDLE_CORES = 0.25
_LOOK_BACK_S = 3.0
_SYMPTOM_KINDS = {Quantity.FSYNC: SymptomKind.SLOW_FSYNC, Quantity.APPLY: SymptomKind.SLOW_APPLY}


class Strain:
    def __init__(self, course: Course) -> None:
        self._course = course
        self._leader = course.leader
        loss = course.loss
        self._lost_s = loss.end_s if loss.is_downtime else min(course.deposed_s, course.until_s)
        """What began later than this is no cause."""
        self._onset_s = 0.0 if loss.is_downtime else min(course.lost_s, course.until_s)
        """Load that came later than this may be an effect."""
        if loss.writes_stopped_s is not None and loss.writes_stopped_s > self._onset_s - _LOOK_BACK_S:
            self._onset_s = min(self._onset_s, loss.writes_stopped_s)
        self._of_disk = (Quantity.FSYNC, Quantity.APPLY) if course.habits.applies_wait_for_disk else (Quantity.FSYNC,)

    def _readings(self, node: str | None, *quantities: Quantity) -> list[Reading]:
        readings = self._course.evidence.readings
        return [reading for reading in readings if reading.quantity in quantities and node in (None, reading.node)]

    def _may_have_caused(self, reading: Reading) -> bool:
        """Return whether the reading's slowest operation may have been under way as the leader was lost."""
        earliest_end_s = 0.0 if self._course.loss.is_downtime else min(0.0, self._onset_s) - LONG_SILENCE_S
        return reading.since_s - reading.at_most < self._lost_s and reading.until_s > earliest_end_s

    # -- the disk

    @cached_property
    def _slow_disk_readings(self) -> list[Reading]:
        """The slow operations that may have been the cause: the leader's first, and of each node the slowest first."""
        logged = (
            Reading(Quantity.FSYNC, event.node, event.at_s, event.at_s, event.seconds, event.seconds)
            for event in self._course.logged(None, ElectionEventKind.SLOW_FSYNC)
            if event.node and event.seconds
        )
        # A state machine that is slow on most nodes has too much to do.
        quantities = (Quantity.FSYNC,) if self._slow_applies_everywhere else self._of_disk
        slow = [
            reading
            for reading in (*self._readings(None, *quantities), *logged)
            if reading.value >= SLOW_S and self._may_have_caused(reading)
        ]
        return sorted(slow, key=lambda reading: (reading.node != self._leader, -reading.value))

    def slow_disk(self, *, of_leader: bool = True, at_least_s: float = 0.0) -> Symptom | None:
        """Return the slowest disk operation that can have outlasted both an election timeout and ``at_least_s``."""
        for reading in self._slow_disk_readings:
            is_long = reading.value >= _HARMFUL_S and reading.at_most >= at_least_s
            if is_long and (reading.node == self._leader or not of_leader):
                return Symptom(_SYMPTOM_KINDS[reading.quantity], reading.node, reading.value, self._usual(reading))
        return None

    def _usual(self, slow: Reading) -> float | None:
        return next((reading.usual for reading in self._readings(slow.node, slow.quantity)), None)

    @cached_property
    def usual_disk(self) -> Symptom | None:
        """Shows that the leader's disk was not slow: it has written again since, and no operation took long."""
        if any(reading.node == self._leader for reading in self._slow_disk_readings):
            return None
        slowest_s = 0.0
        for quantity in self._of_disk:
            readings = self._readings(self._leader, quantity)
            if not self._has_written_after(readings):
                return None
            slowest_s = max((slowest_s, *(reading.at_most for reading in readings if self._may_have_caused(reading))))
        # A p99 or a wide bucket says nothing about the slowest operation.
        return Symptom(SymptomKind.USUAL_DISK, self._leader) if slowest_s < _HARMFUL_S else None

    def _has_written_after(self, readings: list[Reading]) -> bool:
        """Return whether an operation ended after the loss, so that any that hung before it has been counted."""
        if any(reading.since_s > self._lost_s for reading in readings):
            return True
        # A scrape that lacks a hanging operation may have others, from before it.
        if not any(reading.until_s > self._course.rejoined_s for reading in readings):
            return False
        rejoined = self._course.stretch_at(self._leader, max(reading.until_s for reading in readings))
        term = self._course.loss.term
        return rejoined is not None and term is not None and (rejoined.term or 0) > term

    @property
    def has_other_slow_disk(self) -> bool:
        return any(reading.node != self._leader for reading in self._slow_disk_readings)

    # -- the process

    def cores_during(self, stretch: Stretch) -> list[float]:
        """Return the leader's CPU use in each sample that lies wholly in the stretch."""
        samples = self._readings(self._leader, Quantity.CPU)
        return [cpu.value for cpu in samples if stretch.start_s <= cpu.since_s and cpu.until_s <= stretch.end_s - 0.1]

    @cached_property
    def was_idle(self) -> bool:
        """Whether the leader was seen to have had little to do, on a machine with cores to spare."""
        limits = {Quantity.CPU: _IDLE_CORES, Quantity.MACHINE_CPU: 0.9}
        for quantity, limit in limits.items():
            around = [reading for reading in self._readings(self._leader, quantity) if reading.since_s < self._lost_s]
            if not around or around[-1].until_s < self._lost_s or any(reading.value >= limit for reading in around):
                return False
        return True

    @cached_property
    def overload(self) -> tuple[Symptom, ...]:
        """The symptoms that show overload before the leader was lost."""
        busy = self._unusual(Quantity.CPU, _BUSY_CORES, SymptomKind.BUSY_CPU, ended_by_s=self._onset_s)
        return tuple(filter(None, (self._long_snapshot(), self._slow_applies_everywhere, busy)))

    @cached_property
    def possible_overload(self) -> tuple[Symptom, ...]:
        """`overload`, or else the symptoms that other causes give too, or that can't be dated before the loss."""
        weak = (
            self._unusual(Quantity.CPU, _BUSY_CORES, SymptomKind.BUSY_CPU),
            self._unusual(Quantity.HEARTBEAT, SLOW_S, SymptomKind.SLOW_HEARTBEAT, ended_by_s=self._lost_s),
            None if self._course.habits.step_down_silence_s else self._unusual(Quantity.POLL, 0, SymptomKind.SLOW_POLL),
        )
        return self.overload or tuple(filter(None, weak))

    def _unusual(
        self, quantity: Quantity, floor: float, kind: SymptomKind, ended_by_s: float | None = None
    ) -> Symptom | None:
        """Return the leader's highest reading just before the loss, if it is far above both the floor and the usual."""
        for reading in sorted(self._readings(self._leader, quantity), key=lambda reading: -reading.value):
            is_in_time = reading.since_s < self._lost_s if ended_by_s is None else reading.until_s <= ended_by_s
            is_recent = reading.until_s > self._onset_s - LONG_SILENCE_S - SAME_MOMENT_S
            # Only slow polls are stored, so they have no usual value unless many are slow.
            usual = reading.usual if reading.usual is not None or quantity is not Quantity.POLL else 0.0
            if is_in_time and is_recent and usual is not None and reading.value >= max(floor, _FAR_FROM_USUAL * usual):
                return Symptom(kind, self._leader, reading.value, reading.usual)
        return None

    @cached_property
    def _slow_applies_everywhere(self) -> Symptom | None:
        """Applies that took seconds on a majority, and ended before a successor could make the nodes busy."""
        course = self._course
        if course.loss.writes_stopped_s is None or self.was_idle:  # an idle Confman counts the wait for an entry
            return None
        ended_by_s = min(course.successor_s, self._lost_s + LONG_SILENCE_S) + SAME_MOMENT_S
        if course.loss.is_downtime:
            ended_by_s = course.loss.end_s + LONG_SILENCE_S
        slowest_by_node: dict[str, float] = {}
        for reading in self._readings(None, Quantity.APPLY):
            if reading.value >= _OVERLOADED_APPLY_S and reading.until_s <= ended_by_s:
                slowest_by_node[reading.node] = max(reading.value, slowest_by_node.get(reading.node, 0.0))
        if len(slowest_by_node) < max(2, course.quorum):
            return None
        return Symptom(SymptomKind.SLOW_APPLIES_EVERYWHERE, value=min(slowest_by_node.values()))

    def _long_snapshot(self) -> Symptom | None:
        for begun_s, ended_s in self._snapshots():
            is_in_time = begun_s < self._onset_s + SAME_MOMENT_S or begun_s < self._lost_s - LONG_SILENCE_S
            if ended_s - begun_s >= LONG_SILENCE_S and is_in_time and ended_s > -LONG_SILENCE_S:
                return Symptom(SymptomKind.LONG_SNAPSHOT, self._leader, round(ended_s - begun_s, 3))
        return None

    def _snapshots(self) -> Iterator[tuple[float, float]]:
        """Yield when each of the leader's snapshots began and ended. One that a silence interrupts was not slow."""
        begun_s = None
        for event in self._course.logged(self._leader, ElectionEventKind.SNAPSHOT):
            if event.reason == SNAPSHOT_BEGUN:
                begun_s = event.at_s
            elif begun_s is not None:
                yield begun_s, event.at_s
                begun_s = None
