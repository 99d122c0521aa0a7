"""Checks whether a history of concurrent operations on one object is linearizable. No I/O.

A history is linearizable if each operation can be assigned a moment between its start and its end so that the
operations, in the order of those moments, are what the object would have done sequentially (Herlihy, Wing:
Linearizability: A Correctness Condition for Concurrent Objects, 1990). An operation whose outcome is unknown has no
end: it may have taken effect at any moment after its start, or never, which is the same as after all others.

The search is Wing's and Gong's (Testing and Verifying Concurrent Objects, 1993) with Lowe's memoisation (Testing for
Linearizability, 2017): each combination of a set of placed operations and the object's state is tried only once.
"""

from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

import msgspec

MAX_STEPS = 2_000_000
"""The search gives up after this many steps, which take some seconds."""
_TRIES_PER_STEP = 16
"""This many attempts to place an operation count as one step of `MAX_STEPS`, as does each newly memoised state. Large
`_PlacedOperations` masks cost extra, so that the step limit bounds both time and memory."""


type Apply[State: Hashable, Op] = Callable[[State, Op], tuple[bool, State]]
"""The sequential model: (state, operation) -> (whether the operation's result is possible, next state)."""


class Interval[Op](msgspec.Struct, frozen=True):
    operation: Op
    start: float
    end: float
    """Infinite for an indeterminate operation, which the model must then allow in any state."""


class Search[Op, State: Hashable]:
    """Searches for a linearization by placing operations in an order one at a time, with backtracking. The start and
    end events form a linked list in time order, from which those of placed operations are removed."""

    def __init__(self, history: Sequence[Interval[Op]], initial: State, apply: Apply[State, Op]) -> None:
        """``history`` may be in any order. At equal times, starts come before ends."""
        self.steps = 0
        self._furthest_end_position = 0
        self._operations = sorted(history, key=lambda one: one.start)
        self._apply = apply
        self._state = initial
        events = [(one.start, 0, number) for number, one in enumerate(self._operations)]
        events += [(one.end, 1, number) for number, one in enumerate(self._operations)]
        events.sort()
        # Place 0 is before the first event.
        self._operation_at_position = [-1, *(number for _, _, number in events)]
        self._is_end = [False, *(kind == 1 for _, kind, _ in events)]
        self._next_position = [*range(1, len(events) + 1), 0]
        self._previous_position = [0, *range(len(events))]
        self._end_position_of = {number: place for place, (_, kind, number) in enumerate(events, 1) if kind == 1}
        self._unplaced_count = len(self._end_position_of)

    @property
    def culprit(self) -> Op:
        """The first operation that no valid order can explain. Available once `run` has returned False."""
        return self._operations[self._operation_at_position[self._furthest_end_position]].operation

    def run(self, max_steps: int = MAX_STEPS) -> bool | None:
        """Return whether the history is linearizable, or None if that is undecided after ``max_steps``.

        The search walks along the events of the operations that are not placed yet. At a start, it places that
        operation next, if the model allows it and the result was not tried before, and walks again from the first
        event. An end means that its operation can't be put off any longer, but could not be placed. So the latest
        placement is taken back, and the walk goes on behind that operation's start.

        Example: a write of 1 lasts from 0 s to 3 s, and a read from 1 s to 2 s returns the initial value. The write is
        placed first. Then the read does not fit, and its end is reached, so the write is taken back. The read is
        placed instead, and then the write.
        """
        placed = _PlacedOperations(0, 0)
        tried: set[tuple[int, int, State]] = set()
        path: list[tuple[int, _PlacedOperations, State]] = []
        place, work = self._next_position[0], 0
        while self._unplaced_count:
            work += 1
            self.steps = work // _TRIES_PER_STEP
            if self.steps > max_steps:
                return None
            if self._is_end[place]:
                self._furthest_end_position = max(self._furthest_end_position, place)
                if not path:
                    return False
                place, placed, self._state = path.pop()
                self._unplace_operation(place)
            else:
                fits, state = self._apply(self._state, self._operations[self._operation_at_position[place]].operation)
                if fits and (*(after := placed.with_operation(self._operation_at_position[place])), state) not in tried:
                    tried.add((*after, state))
                    work += _TRIES_PER_STEP + after.later_mask.bit_length() // 64
                    path.append((place, placed, self._state))
                    placed, self._state = after, state
                    self._place_operation(place)
                    place = 0
            place = self._next_position[place]
        return True

    def _place_operation(self, start_position: int) -> None:
        self._unlink_event(start_position)
        self._unlink_event(self._end_position_of[self._operation_at_position[start_position]])
        self._unplaced_count -= 1

    def _unplace_operation(self, start_position: int) -> None:
        self._relink_event(self._end_position_of[self._operation_at_position[start_position]])
        self._relink_event(start_position)
        self._unplaced_count += 1

    def _unlink_event(self, position: int) -> None:
        before, after = self._previous_position[position], self._next_position[position]
        self._next_position[before] = after
        if after:
            self._previous_position[after] = before

    def _relink_event(self, position: int) -> None:
        before, after = self._previous_position[position], self._next_position[position]
        self._next_position[before] = position
        if after:
            self._previous_position[after] = position


class _PlacedOperations(NamedTuple):
    """The set of operations already placed in the linearization; it stays small however long the history is."""

    first_unplaced: int
    """The number of the first operation that is not placed; all lower ones are."""
    later_mask: int
    """A bit mask in which bit i is set if operation ``first_unplaced + i`` is placed."""

    def with_operation(self, number: int) -> _PlacedOperations:
        bits = self.later_mask | 1 << (number - self.first_unplaced)
        full = (bits ^ (bits + 1)).bit_length() - 1
        return _PlacedOperations(self.first_unplaced + full, bits >> full)
