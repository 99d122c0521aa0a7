"""The size of Confman's audit trail, which the log line of each snapshot tells."""

from collections.abc import Iterable

import msgspec

from confman_tui.elections.events import ElectionEventKind, LoggedEvent


class TrailSize(msgspec.Struct, frozen=True, order=True):
    events: int
    snapshot_bytes: int
    """The size of the snapshot that held them, with the keys."""


class TrailSizes:
    """Follows the nodes' snapshots, also between runs: those of the warm-up tell with what a run begins."""

    def __init__(self) -> None:
        self._by_node: dict[str, TrailSize] = {}
        self.at_start_of_run: TrailSize | None = None
        """That of the latest snapshot before the run or, if none was seen, of the first one in it."""

    @property
    def latest(self) -> TrailSize | None:
        return max(self._by_node.values(), default=None)

    def begin_run(self) -> None:
        self.at_start_of_run = self.latest

    def add_logged(self, events: Iterable[LoggedEvent]) -> None:
        for event in events:
            if event.kind is ElectionEventKind.BACK:  # its data may have been wiped
                self._by_node.pop(event.node, None)
            elif event.audit_events is not None and event.size_bytes is not None:
                size = TrailSize(event.audit_events, event.size_bytes)
                self._by_node[event.node] = size
                self.at_start_of_run = self.at_start_of_run or size
