"""Whether a history of concurrent operations on one object is linearizable. Pure.

A history is linearizable if each operation can be assigned a moment between its start and its end so that the
operations, in the order of those moments, are what the object would have done sequentially (Herlihy, Wing:
Linearizability: A Correctness Condition for Concurrent Objects, 1990). An operation whose outcome is unknown has no
end: it may have taken effect at any moment after its start, or never, which is the same as after all others.

The search is Wing's and Gong's (Testing and Verifying Concurrent Objects, 1993) with Lowe's memoisation (Testing for
Linearizability, 2017): each combination of a set of placed operations and the object's state is tried only once.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar

MOST_STEPS = 2_000_000
"""Most steps of the search, which take some seconds."""

Op = TypeVar("Op")
State = TypeVar("State", bound=Hashable)

Apply = Callable[[State, Op], tuple[bool, State]]
"""The object's sequential behaviour: whether the operation could have had its outcome in this state, and the next
state."""


@dataclass(frozen=True, slots=True)
class Interval(Generic[Op]):
    """One operation, and when it happened."""

    operation: Op
    start: float
    end: float
    """Infinite: its outcome is unknown. It must be one that the object allows in any state."""


def linearizable(
    history: Sequence[Interval[Op]], initial: State, apply: Apply[State, Op], most_steps: int = MOST_STEPS
) -> bool | None:
    """Whether the history of one object is linearizable; None where the search gave up undecided.

    Args:
        history: in any order. Of equal times, starts count as before ends, so that those operations are concurrent.
        initial: the object's state before the first of them.
        apply: what the object alone does.
        most_steps: see `MOST_STEPS`.
    """
    search = _Search(history, initial, apply)
    return search.run(most_steps)


class _Search(Generic[Op, State]):
    """Starts and ends in the order of time, as a doubly linked list from which placed operations are removed."""

    def __init__(self, history: Sequence[Interval[Op]], initial: State, apply: Apply[State, Op]) -> None:
        self._operations = sorted(history, key=lambda one: one.start)
        self._apply = apply
        self._state = initial
        events = [(one.start, 0, number) for number, one in enumerate(self._operations)]
        events += [(one.end, 1, number) for number, one in enumerate(self._operations)]
        events.sort()
        # Place 0 is before the first event.
        self._number = [-1, *(number for _, _, number in events)]
        self._is_end = [False, *(kind == 1 for _, kind, _ in events)]
        self._next = [*range(1, len(events) + 1), 0]
        self._before = [0, *range(len(events))]
        self._end_of = {number: place for place, (_, kind, number) in enumerate(events, 1) if kind == 1}
        self._left = len(self._end_of)
        """Operations that have not been placed yet."""

    def run(self, most_steps: int) -> bool | None:
        """See `linearizable`."""
        placed = 0  # a bit for each operation that has its place
        tried: set[tuple[int, int, State]] = set()
        path: list[tuple[int, State]] = []
        place, steps = self._next[0], 0
        while self._left:
            if not self._is_end[place]:
                number = self._number[place]
                fits, state = self._apply(self._state, self._operations[number].operation)
                if fits:
                    after = placed | 1 << number
                    seen = (*_compact(after), state)
                    if seen not in tried:
                        tried.add(seen)
                        path.append((place, self._state))
                        placed = after
                        self._state = state
                        self._take(place)
                        place = self._next[0]
                        steps += 1
                        if steps > most_steps:
                            return None
                        continue
                place = self._next[place]
                continue
            if not path:
                return False
            place, self._state = path.pop()
            placed &= ~(1 << self._number[place])
            self._put_back(place)
            place = self._next[place]
        return True

    def _take(self, start: int) -> None:
        self._unlink(start)
        self._unlink(self._end_of[self._number[start]])
        self._left -= 1

    def _put_back(self, start: int) -> None:
        self._link(self._end_of[self._number[start]])
        self._link(start)
        self._left += 1

    def _unlink(self, place: int) -> None:
        before, after = self._before[place], self._next[place]
        self._next[before] = after
        if after:
            self._before[after] = before

    def _link(self, place: int) -> None:
        before, after = self._before[place], self._next[place]
        self._next[before] = place
        if after:
            self._before[after] = place


def _compact(bits: int) -> tuple[int, int]:
    """The same set in less memory: usually, all operations up to some number have been placed."""
    rest = ~bits
    lowest = (rest & -rest).bit_length() - 1
    return lowest, bits >> lowest
