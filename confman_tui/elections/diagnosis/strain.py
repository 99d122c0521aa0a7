"""Finds the symptoms of a slow disk, a defragmentation and overload in the readings and logs.

A reading counts only if it is far from usual, is long enough to have had the effect, and began before the leader was
lost: an election itself makes the nodes busy. A reading that is absent rules nothing out.
"""

from collections.abc import Iterator
from functools import cached_property
from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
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

    def suggested_causes(self) -> dict[Cause, tuple[Symptom, ...]]:
        """Return the causes for which something was measured at the right time, with those measurements."""
        found = {
            Cause.DEFRAGMENTATION: tuple(filter(None, [self.defragmentation()])),
            Cause.SLOW_DISK: tuple(filter(None, [self.slow_disk(of_leader=False)])),
            Cause.OVERLOAD: self.overload,
        }
        return {cause: symptoms for cause, symptoms in found.items() if symptoms}

    # -- the disk

    @cached_property
    def _logged_fsyncs(self) -> list[Reading]:
        logged = (
            Reading(Quantity.FSYNC, event.node, event.at_s, event.at_s, event.seconds, event.seconds)
            for event in self._course.logged(None, ElectionEventKind.SLOW_FSYNC)
            if event.node and event.seconds
        )
        return list(filter(self._may_have_caused, logged))

    @cached_property
    def _slow_disk_readings(self) -> list[Reading]:
        """The slow operations that may have been the cause: the leader's first, and of each node the slowest first."""
        # A state machine that is slow on most nodes has too much to do.
        quantities = (Quantity.FSYNC,) if self._slow_applies_everywhere else self._of_disk
        slow = [
            reading
            for reading in (*self._readings(None, *quantities), *self._logged_fsyncs)
            if reading.value >= SLOW_S and self._may_have_caused(reading)
        ]
        return sorted(slow, key=lambda reading: (reading.node != self._leader, -reading.value))

    def slow_disk(self, *, of_leader: bool = True, at_least_s: float = 0.0) -> Symptom | None:
        """Return the slowest disk operation that can have outlasted an election timeout, and also ``at_least_s``,
        by itself or with the others that its node logged."""
        for reading in self._slow_disk_readings:
            logged_s = sum(fsync.value for fsync in self._logged_fsyncs if fsync.node == reading.node)
            is_long = reading.value >= _HARMFUL_S and max(reading.at_most, logged_s) >= at_least_s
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

    def defragmentation(self, at_least_s: float = LONG_SILENCE_S) -> Symptom | None:
        """Return the leader's defragmentation that was under way as the trouble began, and for this long after that."""
        for begun_s, ended_s in self._logged_periods(ElectionEventKind.DEFRAGMENTATION):
            lasted_s = min(ended_s, self._course.until_s) - max(begun_s, self._onset_s)
            if begun_s < self._onset_s + SAME_MOMENT_S and lasted_s >= at_least_s:
                seconds = round(ended_s - begun_s, 3) if ended_s < inf else None
                return Symptom(SymptomKind.DEFRAGMENTED, self._leader, seconds)
        return None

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
        """The symptoms that suggest overload before the leader was lost. A bug or a slow disk can give them too."""
        return tuple(filter(None, (self._long_snapshot(), self._slow_applies_everywhere, self._busy_cpu())))

    def _busy_cpu(self) -> Symptom | None:
        """Return the leader's highest CPU use just before the loss, if it is high and far above the usual."""
        for cpu in sorted(self._readings(self._leader, Quantity.CPU), key=lambda reading: -reading.value):
            is_in_time = self._onset_s - LONG_SILENCE_S - SAME_MOMENT_S < cpu.until_s <= self._onset_s
            if is_in_time and cpu.usual is not None and cpu.value >= max(_BUSY_CORES, _FAR_FROM_USUAL * cpu.usual):
                return Symptom(SymptomKind.BUSY_CPU, self._leader, cpu.value, cpu.usual)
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
        for begun_s, ended_s in self._logged_periods(ElectionEventKind.SNAPSHOT):
            is_in_time = begun_s < self._onset_s + SAME_MOMENT_S or begun_s < self._lost_s - LONG_SILENCE_S
            if ended_s - begun_s >= LONG_SILENCE_S and is_in_time and -LONG_SILENCE_S < ended_s < inf:
                return Symptom(SymptomKind.LONG_SNAPSHOT, self._leader, round(ended_s - begun_s, 3))
        return None

    def _logged_periods(self, kind: ElectionEventKind) -> Iterator[tuple[float, float]]:
        """Yield when each of the leader's snapshots or defragmentations began and ended, which a new start does too."""
        begun_s = None
        for event in self._course.logged(self._leader, kind, ElectionEventKind.BACK):
            if event.reason == SNAPSHOT_BEGUN:
                begun_s = event.at_s
            elif begun_s is not None:
                yield begun_s, event.at_s
                begun_s = None
        if begun_s is not None:
            yield begun_s, inf
