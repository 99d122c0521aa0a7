"""Turns the changes in what each node reports to the polls into election events."""

from collections.abc import Iterator
from dataclasses import replace

from confman_tui.cluster.states import NodeState, NodeView
from confman_tui.core.silence import MAX_BRIEF_SILENCE_S
from confman_tui.elections.events import BRIEF_SILENCE, ElectionEvent, ElectionEventKind, EventSource

_FAILURE_KINDS = {NodeState.REFUSED: ElectionEventKind.DOWN, NodeState.SILENT: ElectionEventKind.UNRESPONSIVE}
_LEADING_STATES = frozenset({NodeState.LEADER, NodeState.STALE_LEADER})
_WINNING_STATES = frozenset({NodeState.ELECTED, NodeState.LEADER})


class PolledNode:
    """Compares each view of one node with the last. The events' ``at_s`` is in seconds since the epoch: the arrival of
    the response, which is the latest moment at which the change can have happened."""

    def __init__(self) -> None:
        self._last_report: NodeView | None = None
        self._failure: ElectionEvent | None = None
        """Set while the node does not respond."""
        self._won_term: int | None = None

    def events_in(self, view: NodeView) -> list[ElectionEvent]:
        """Return the events that the node's latest view shows. The same view may be passed again.

        - The node is down or silent. That is one event, however many polls fail, and another if the kind of failure
          changes.
        - The view has no new report of the node, as when its polls are throttled. There is no event.
        - The node has responded. It is back if it had failed, and its report is compared with its last report, which
          may be from before the failure. The very first report has nothing to be compared with.
        """
        if view.state in _FAILURE_KINDS:
            return self._failure_events(view)
        if view is self._last_report or not view.is_evidence or view.last_answer is None:
            return []
        responded_at = view.last_answer + (view.latency_s or 0.0)
        events = []
        if self._failure is not None:
            events.append(_back_event(self._failure, responded_at))
        if self._last_report is not None and _report_of(view) != _report_of(self._last_report):
            uncertainty_s = max(0.0, responded_at - (self._last_report.last_answer or responded_at))
            for kind, peer in self._changes(self._last_report, view):
                event = ElectionEvent(responded_at, view.node, kind, EventSource.POLL, view.term, peer)
                events.append(replace(event, uncertainty_s=uncertainty_s))
        if view.state in _WINNING_STATES:
            self._won_term = view.term
        self._last_report = view
        self._failure = None
        return events

    def _failure_events(self, view: NodeView) -> list[ElectionEvent]:
        kind = _FAILURE_KINDS[view.state]
        if view.since is None or (self._failure is not None and self._failure.kind is kind):
            return []
        uncertainty_s = max(0.0, view.since - (view.last_answer or view.since))
        self._failure = ElectionEvent(view.since, view.node, kind, EventSource.POLL, uncertainty_s=uncertainty_s)
        return [self._failure]

    def _changes(self, before: NodeView, after: NodeView) -> Iterator[tuple[ElectionEventKind, str | None]]:
        """Yield the kind and the peer of each event between two reports.

        One report can show several steps, or skip some. After a's term 2, b reports no leader in term 3: that is
        `LEADER_LOST` and `NEW_TERM`. c goes straight to following b in term 3: that is `NEW_TERM` and `FOLLOW`, and no
        `LEADER_LOST`.

        A node that was down between the reports counts as restarted. A new process has no leader and no role to give
        up, so it gets neither `LEADER_LOST` nor `STEP_DOWN`.
        """
        has_restarted = self._failure is not None and self._failure.kind is ElectionEventKind.DOWN
        has_new_term = before.term is not None and after.term is not None and after.term > before.term
        followed = _followed_leader(before)
        follows = _followed_leader(after)
        if followed is not None and not (after.ready or has_restarted):
            yield ElectionEventKind.LEADER_LOST, followed
        if has_new_term:
            yield ElectionEventKind.NEW_TERM, None
        if before.state in _LEADING_STATES and after.state not in _LEADING_STATES and not has_restarted:
            yield ElectionEventKind.STEP_DOWN, None
        if self._is_new_win(before, after):
            yield ElectionEventKind.WIN, None
        if after.state is NodeState.LEADER and (has_new_term or before.state not in _LEADING_STATES):
            yield ElectionEventKind.SERVING, None
        if follows is not None and follows != followed:
            yield ElectionEventKind.FOLLOW, follows

    def _is_new_win(self, before: NodeView, after: NodeView) -> bool:
        if after.state not in _WINNING_STATES:
            return False
        if after.term is None:
            return before.state not in _WINNING_STATES | _LEADING_STATES
        return after.term != self._won_term


def _report_of(view: NodeView) -> tuple[object, ...]:
    return view.state, view.term, view.ready, view.names_leader


def _followed_leader(view: NodeView) -> str | None:
    is_follower = view.ready and view.names_leader != view.node and view.state not in _LEADING_STATES
    return view.names_leader if is_follower and not view.has_only_role else None


def _back_event(failure: ElectionEvent, at: float) -> ElectionEvent:
    back = ElectionEvent(at, failure.node, ElectionEventKind.BACK, EventSource.POLL)
    if failure.kind is ElectionEventKind.UNRESPONSIVE and at - failure.at_s < MAX_BRIEF_SILENCE_S:
        return replace(back, reason=BRIEF_SILENCE)
    return back
