"""Merges the per-second counts of several workers into a run's samples. A one-second interval is complete once every
expected worker has reported it, or `LATE_WORKER_WAIT_S` after its end. Later reports count for the next interval, so
nothing is dropped and the samples add up to the total."""

from collections.abc import Callable, Iterable
from math import inf

from confman_tui.core.clock import now
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.load.metrics.cpu_wait import ThreadMoment
from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.measurement.sample import SecondSample

LATE_WORKER_WAIT_S = 0.5
"""How long after its end a second waits for a worker that is late."""
_WAIT_AFTER_STANDSTILL_S = 2.0
"""How long the master may take to read the reports that came while it stood still."""
_MIN_SAMPLE_S = 0.001
_GAUGES = ("users", "in_flight", "oldest_in_flight_s", "not_started", "rate", "still_stalled")
"""Fields that describe the end of a second instead of being counted over it."""


class SecondsMerger:
    """Merges the workers' one-second intervals ("seconds", numbered from 1), in order and without a gap."""

    def __init__(self, started: float) -> None:
        self.started = started
        self.ended = started
        """The end of the last merged second, and so the start of the next."""
        self._next_number = 1
        self._last_number_by_worker: dict[str, float] = {}
        self._unmerged: list[tuple[int, str, SecondCounts]] = []
        self._workers_without_users: set[str] = set()
        self._first_lost_number = inf
        """The first second that a lost worker will never report."""

    def join(self, worker: str) -> None:
        """Expect a report from this worker for every second."""
        self._last_number_by_worker.setdefault(worker, 0)

    def leave(self, worker: str) -> None:
        """Expect no more seconds from this worker. Any that still arrive are counted."""
        if worker in self._last_number_by_worker:
            self._last_number_by_worker[worker] = inf

    def lose(self, worker: str) -> None:
        """Like `leave`, for a worker whose part of the load is missing from now on."""
        if worker not in self._workers_without_users:
            self._first_lost_number = min(self._first_lost_number, self._last_number_by_worker.get(worker, inf) + 1)
        self.leave(worker)

    def add(self, worker: str, number: int, second: SecondCounts, *, last: bool = False) -> None:
        """Add a worker's counts since its previous report as second ``number``; ``last`` marks its final report."""
        self._unmerged.append((number, worker, second))
        if second.users:
            self._workers_without_users.discard(worker)
        else:
            self._workers_without_users.add(worker)
        if worker in self._last_number_by_worker:
            self._last_number_by_worker[worker] = inf if last else max(self._last_number_by_worker[worker], number)

    def pop_complete(self, at: float) -> list[SecondCounts]:
        """Merge, remove and return the seconds that are complete at the time ``at``."""
        merged = []
        while self._next_is_complete() or (
            self._has_active_workers() and at >= self.started + self._next_number + LATE_WORKER_WAIT_S
        ):
            merged.append(self._merge_next())
        return merged

    def pop_remaining(self) -> list[SecondCounts]:
        merged = []
        while self._unmerged:
            merged.append(self._merge_next())
        return merged

    def _has_active_workers(self) -> bool:
        return any(reached != inf for reached in self._last_number_by_worker.values())

    def _next_is_complete(self) -> bool:
        return self._has_active_workers() and all(
            reached >= self._next_number for reached in self._last_number_by_worker.values()
        )

    def _lacks_worker(self, number: int) -> bool:
        late_workers = {worker for worker, reached in self._last_number_by_worker.items() if reached < number}
        if number >= self._first_lost_number or late_workers - self._workers_without_users:
            return True
        # a worker that stood still skips the seconds until it ran again
        later_standstills = (standstill for _, _, second in self._unmerged for standstill in second.standstills)
        return any(start < self.started + number for start, _ in later_standstills)

    def _merge_next(self) -> SecondCounts:
        number = self._next_number
        self._next_number += 1
        parts = [part for part in self._unmerged if part[0] <= number]
        self._unmerged = [part for part in self._unmerged if part[0] > number]
        _keep_latest_gauges(parts)
        seconds = [second for _number, _worker, second in parts]
        merged = SecondCounts.merged(seconds) if seconds else SecondCounts(self.ended, self.ended)
        ends = [second.end for reported, _worker, second in parts if reported == number]
        merged.lacks_worker = self._lacks_worker(number)
        merged.move_start(self.ended)
        merged.end = self.ended = max(self.ended + _MIN_SAMPLE_S, *(ends or [self.started + number]))
        return merged


class SampleEmitter(SecondsMerger):
    """Adds each merged second to `totals` and passes its sample to ``on_sample``. Used on the engine's thread."""

    def __init__(
        self,
        started: float,
        warmup_s: float,
        on_sample: Callable[[SecondSample], None],
        on_error: Callable[[BaseException], None],
        *,
        has_count: bool = False,
    ) -> None:
        """``on_error`` receives the errors raised by ``on_sample`` or while adding up."""
        super().__init__(started)
        self.totals = RunTotals(started, warmup_s, has_count=has_count)
        self._on_sample = on_sample
        self._on_error = on_error
        self._last_emitted = ThreadMoment.now()
        self._checked_at = started
        self._resumed_at = -inf

    def emit_complete(self) -> None:
        """Call this many times a second. After this process has stood still, the reports that wait are read first."""
        at = now()
        if at - self._checked_at >= MIN_UNOBSERVED_S:
            self._resumed_at = at
        self._checked_at = at
        waits_for_all_workers = at < self._resumed_at + _WAIT_AFTER_STANDSTILL_S
        self._emit(self.pop_complete(-inf if waits_for_all_workers else at))

    def emit_remaining(self) -> None:
        self._emit(self.pop_remaining())

    def _emit(self, seconds: Iterable[SecondCounts]) -> None:
        for second in seconds:
            # the CPU is this thread's, but the lag is only the workers': a late hub there delays requests, while a late
            # master only delays the samples
            moment = ThreadMoment.now()
            moment.measure(second, since=self._last_emitted)
            self._last_emitted = moment
            try:
                self._on_sample(self.totals.add(second))
            except BaseException as error:
                self._on_error(error)


def _keep_latest_gauges(reports: list[tuple[int, str, SecondCounts]]) -> None:
    """Zero the `_GAUGES` in all but each worker's latest report, so that merging does not add them twice. ``reports``
    are (second's number, worker name, counts)."""
    latest: dict[str, int] = {}
    for number, worker, _second in reports:
        latest[worker] = max(latest.get(worker, 0), number)
    for number, worker, second in reports:
        if number < latest[worker]:
            second.waiting_by_node = {}
            for gauge in _GAUGES:
                setattr(second, gauge, 0)
