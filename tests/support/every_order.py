"""Whether a history is linearizable, by trying every order that is true to its times: the definition, and slow."""

from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from confman_tui.history.linearizability import Apply, Interval

Ending = tuple[Any, frozenset[int]]
"""The object's state, and the operations of unknown outcome that have not taken effect, by their numbers."""


def fits_in_some_order(history: Sequence[Interval[Any]], initial: Any, apply: Apply[Any, Any]) -> bool:
    """Whether it is linearizable.

    It is cut into windows at each moment at which no operation with a known outcome is under way. What one may leave,
    the next may begin with.
    """
    operations = sorted(history, key=lambda one: one.start)
    endings: set[Ending] = {(initial, frozenset())}
    for window in _windows(operations):
        endings = {
            ending for state, unknown in endings for ending in _endings(operations, state, unknown | window, apply)
        }
    return bool(endings)


def _windows(operations: Sequence[Interval[Any]]) -> Iterator[frozenset[int]]:
    window: set[int] = set()
    until = float("-inf")
    for number, one in enumerate(operations):
        if one.start > until and window:
            yield frozenset(window)
            window.clear()
        window.add(number)
        until = max(until, one.start if one.end == inf else one.end)
    yield frozenset(window)


def _endings(
    operations: Sequence[Interval[Any]],
    state: Any,
    left: frozenset[int],
    apply: Apply[Any, Any],
) -> Iterator[Ending]:
    """What each order of those that are left ends with."""
    first_end = min((operations[number].end for number in left), default=inf)
    if first_end == inf:
        yield state, left
        return
    for number in left:
        # one that had ended before this began comes first
        if operations[number].start <= first_end:
            fits, after = apply(state, operations[number].operation)
            if fits:
                yield from _endings(operations, after, left - {number}, apply)
