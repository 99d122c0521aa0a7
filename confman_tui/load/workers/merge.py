"""Merges the per-second counts of several workers. Reads no clock: times are arguments.

A second is complete once every expected worker has reported it, or a moment after its end. Later reports count for the
next second: nothing is dropped, and the sum of the samples is the total.
"""

from __future__ import annotations

from math import inf

from confman_tui.load.second import SecondCounts

WAIT_S = 0.5
"""How long after its end a second waits for a worker that is late."""
_SHORTEST_S = 0.001
_GAUGES = ("users", "in_flight", "oldest_in_flight_s", "not_started", "rate", "still_stalled")
"""Fields that describe the end of a second instead of being counted over it."""


class SecondsMerger:
    """Merges the workers' numbered seconds (from 1) into complete seconds, in order and without a gap."""

    def __init__(self, started: float) -> None:
        self.started = started
        self.ended = started
        """The end of the last merged second, and so the start of the next."""
        self._next = 1
        self._reached: dict[str, float] = {}
        self._held: list[tuple[int, str, SecondCounts]] = []

    def join(self, worker: str) -> None:
        self._reached.setdefault(worker, 0)

    def leave(self, worker: str) -> None:
        """Expect no more seconds from this worker. Any that still arrive are counted."""
        if worker in self._reached:
            self._reached[worker] = inf

    def add(self, worker: str, number: int, second: SecondCounts, *, last: bool = False) -> None:
        """Add a worker's counts since its last report; a worker may skip a number."""
        self._held.append((number, worker, second))
        if worker in self._reached:
            self._reached[worker] = inf if last else max(self._reached[worker], number)

    @property
    def pending(self) -> int:
        return sum(second.requests for _number, _worker, second in self._held)

    def due(self, at: float) -> list[SecondCounts]:
        whole = []
        while self._complete() or (self._waiting() and at >= self.started + self._next + WAIT_S):
            whole.append(self._merged())
        return whole

    def rest(self) -> list[SecondCounts]:
        whole = []
        while self._held:
            whole.append(self._merged())
        return whole

    def _waiting(self) -> bool:
        return any(reached != inf for reached in self._reached.values())

    def _complete(self) -> bool:
        """Return whether all expected workers have reported the next second; False if none is expected."""
        return self._waiting() and all(reached >= self._next for reached in self._reached.values())

    def _merged(self) -> SecondCounts:
        number = self._next
        self._next += 1
        parts = [held for held in self._held if held[0] <= number]
        self._held = [held for held in self._held if held[0] > number]
        _keep_latest_gauges(parts)
        seconds = [second for _number, _worker, second in parts]
        whole = SecondCounts.merged(seconds) if seconds else SecondCounts(self.ended, self.ended)
        ends = [second.end for reported, _worker, second in parts if reported == number]
        whole.begin_at(self.ended)
        whole.end = self.ended = max(self.ended + _SHORTEST_S, *(ends or [self.started + number]))
        return whole


def _keep_latest_gauges(parts: list[tuple[int, str, SecondCounts]]) -> None:
    """Zero the gauges in all but each worker's latest part, so that merging does not add them twice."""
    latest: dict[str, int] = {}
    for number, worker, _second in parts:
        latest[worker] = max(latest.get(worker, 0), number)
    for number, worker, second in parts:
        if number < latest[worker]:
            for gauge in _GAUGES:
                if hasattr(second, gauge):
                    setattr(second, gauge, 0)
