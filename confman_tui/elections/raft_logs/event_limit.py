"""Limits how many logged events reach the session, which shares its interpreter with the load."""

from collections import Counter

from confman_tui.elections.events import ElectionEventKind, LoggedEvent

MAX_ROUTINE_EVENTS_PER_S = 5
MAX_DECISIVE_EVENTS_PER_S = 20
_ROUTINE_KINDS = (
    ElectionEventKind.NO_REPLY,
    ElectionEventKind.SNAPSHOT,
    ElectionEventKind.DISK_ERROR,
    ElectionEventKind.PRE_VOTE,
    ElectionEventKind.TIMEOUT,
)


def is_routine(event: LoggedEvent) -> bool:
    """Return whether nodes can log such events all the time, also while no term changes."""
    return event.kind in _ROUTINE_KINDS or event.in_pre_vote


class EventLimit:
    """Counts each node and kind separately, so that a flood of one kind displaces no other, such as the win."""

    def __init__(self) -> None:
        self._second = 0
        self._counts: Counter[tuple[str, ElectionEventKind, bool]] = Counter()

    def admits(self, event: LoggedEvent, now: float) -> bool:
        if int(now) != self._second:
            self._second = int(now)
            self._counts.clear()
        key = (event.node, event.kind, event.in_pre_vote)
        self._counts[key] += 1
        limit = MAX_ROUTINE_EVENTS_PER_S if is_routine(event) else MAX_DECISIVE_EVENTS_PER_S
        return self._counts[key] <= limit
