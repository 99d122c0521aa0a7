"""Pairs the lines in which a node logs the start and the end of a snapshot."""

from confman_tui.cluster.node_usage import LoggedSnapshot
from confman_tui.core.text.log_lines import time_of
from confman_tui.elections.events import SNAPSHOT_BEGUN, ElectionEventKind, LoggedEvent

MAX_SNAPSHOTS_PER_READING = 200
_MAX_CLOCK_STEP_S = 1.0


class SnapshotTimer:
    """Gets all events, before `EventLimit` drops any: else one snapshot's start could meet a later one's end."""

    def __init__(self) -> None:
        self._starts: dict[str, LoggedEvent] = {}
        self._ended: list[LoggedSnapshot] = []
        self._timeouts_ms: dict[str, int | None] = {}
        """The election timeout that each node logged at its latest start."""

    def add(self, event: LoggedEvent) -> None:
        if event.kind is ElectionEventKind.BACK:
            self.forget_start(event.node)
            self._timeouts_ms[event.node] = event.election_timeout_ms
        elif event.kind is ElectionEventKind.SNAPSHOT and event.reason == SNAPSHOT_BEGUN:
            self._starts[event.node] = event
        elif event.kind is ElectionEventKind.SNAPSHOT:
            self._add_end(event)

    def forget_start(self, node: str) -> None:
        self._starts.pop(node, None)

    def take(self) -> tuple[LoggedSnapshot, ...]:
        """Return the snapshots that have ended since the last call."""
        ended = tuple(self._ended)
        self._ended.clear()
        return ended

    def _add_end(self, end: LoggedEvent) -> None:
        start = self._starts.pop(end.node, None)
        seconds = None if start is None else _seconds_between(start, end)
        if len(self._ended) < MAX_SNAPSHOTS_PER_READING:
            self._ended.append(LoggedSnapshot(end.node, end.at, seconds, end.size_bytes, self._common_timeout_ms()))

    def _common_timeout_ms(self) -> int | None:
        timeouts_ms = set(self._timeouts_ms.values())
        return timeouts_ms.pop() if len(timeouts_ms) == 1 else None


def _seconds_between(start: LoggedEvent, end: LoggedEvent) -> float | None:
    """Subtract the lines' own times, since a buffered log is read late. Return None if a line has no time, or if the
    node's clock was set between them."""
    started_at = time_of(start.line)
    ended_at = time_of(end.line)
    if started_at is None or ended_at is None:
        return None
    seconds = ended_at - started_at
    tolerance_s = start.uncertainty_s + end.uncertainty_s + _MAX_CLOCK_STEP_S
    if seconds < 0 or abs(seconds - (end.at - start.at)) > tolerance_s:
        return None
    return round(seconds, 6)
