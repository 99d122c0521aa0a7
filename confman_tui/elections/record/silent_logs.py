"""Finds the log commands (``--log-cmd``) that ran through an election, but printed nothing about it.

A command that follows the wrong file looks like the log of a quiet node, until an election makes the node log
something. The election then lists that log as unread, so that nothing is concluded from its missing lines.
"""

from collections.abc import Sequence
from math import inf

from confman_tui.cluster.node_logs import LogSource, LogState
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.elections.record.own_events import last_step_s

LINES_ARRIVE_WITHIN_S = 3.0
"""A command's first lines may be held back for 2.5 s, until their clock is known."""
_USUALLY_ARRIVE_WITHIN_S = 1.0
_POLLED_WITHIN_S = 0.5


class SilentLogs:
    def __init__(self) -> None:
        self._overdue_before = -inf
        self._followed_since: dict[str, float] = {}
        self._last_event_at: dict[str, float] = {}

    def set_sources(self, sources: Sequence[LogSource], at: float) -> None:
        nodes = [source.node for source in sources if source.state is LogState.COMMAND]
        self._followed_since = {node: self._followed_since.get(node, at) for node in nodes}

    def add_event(self, event: LoggedEvent) -> None:
        self._last_event_at[event.node] = max(event.at, self._overdue_before)

    def note_time(self, now: float, *, is_concluding: bool) -> None:
        """Record the present, which decides whose lines are overdue. With ``is_concluding``, a result is being drawn
        up, which can't wait for unusually late lines."""
        wait_s = _USUALLY_ARRIVE_WITHIN_S if is_concluding else LINES_ARRIVE_WITHIN_S
        self._overdue_before = max(self._overdue_before, now - wait_s)

    def during(
        self, election: Election, events: Sequence[ElectionEvent], library: RaftLibrary | None
    ) -> tuple[LogSource, ...]:
        """Return the silent logs of a finished election, or none while their lines may still arrive.

        A log is silent only if its node must have logged something, and its command was running before the election:

        - Every winner logs its win.
        - With etcd's library, every follower logs its new leader. With other libraries it may log nothing.
        - If ``library`` is None, no node has logged any Raft event. Then the followers' logs count as silent too.

        Example: b wins and logs that, and c follows b but logs nothing. c's log is silent on etcd, but not on Consul.
        """
        if election.new_leader is None or election.stalled or election.is_restart:
            return ()
        end_s = last_step_s(election)
        if election.origin + end_s > self._overdue_before:
            return ()
        expected: set[str | None] = {election.new_leader}
        if library in (None, RaftLibrary.ETCD):
            follows = (event for event in events if event.kind is ElectionEventKind.FOLLOW)
            expected |= {event.node for event in follows if 0 <= event.at_s <= end_s + _POLLED_WITHIN_S}
        return tuple(
            LogSource(node, LogState.COMMAND_SILENT)
            for node, since in self._followed_since.items()
            if node in expected and since < election.origin
            if self._last_event_at.get(node, -inf) < election.origin - LINES_ARRIVE_WITHIN_S
        )
