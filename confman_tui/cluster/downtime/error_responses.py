"""Tells whether an unreachable leader or cluster gave no response, or responded with errors. No I/O."""

from collections import deque
from dataclasses import replace
from itertools import pairwise
from math import inf
from typing import NamedTuple

from confman_tui.cluster.downtime.parts import why_no_leader_is_seen
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimeReason, WriteWindow
from confman_tui.cluster.states import ClusterView, NodeState

_MAX_CHANGES = 256


class _ReasonSince(NamedTuple):
    at: float
    reason: DowntimeReason | None


def reason_shown_by(view: ClusterView) -> DowntimeReason | None:
    """Return why this view has no leader; None if it has one."""
    kind = why_no_leader_is_seen(view)
    if kind is None:
        return None
    if kind is DowntimeKind.LEADER_UNREACHABLE:
        followed = {node.names_leader for node in view.nodes if node.state is NodeState.FOLLOWER_OF_DEAD}
        failing = {node.node for node in view.nodes if node.state is NodeState.SERVER_ERROR}
        return DowntimeReason(kind, had_errors=bool(followed & failing))
    return DowntimeReason(kind, had_errors=view.has_only_errors)


class ErrorResponses:
    """Collects the views in their order."""

    def __init__(self) -> None:
        self._changes: deque[_ReasonSince] = deque(maxlen=_MAX_CHANGES)

    def record_view(self, view: ClusterView) -> None:
        reason = reason_shown_by(view)
        if not self._changes or self._changes[-1].reason != reason:
            self._changes.append(_ReasonSince(view.at, reason))

    def marked(self, window: WriteWindow, now: float) -> WriteWindow:
        """Return the window with ``had_errors`` set in its reason and parts, where that was so for most of the time."""
        parts = []
        start = window.likely_start
        for part in window.parts:
            parts.append(replace(part, had_errors=self._mostly_errors(part.kind, start, start + part.seconds)))
            start += part.seconds
        reason = window.reason
        if reason is not None and self._mostly_errors(reason.kind, window.start, window.end or now):
            reason = replace(reason, had_errors=True)
        return replace(window, reason=reason, parts=tuple(parts))

    def _mostly_errors(self, kind: DowntimeKind | None, start: float, end: float) -> bool:
        seconds = {True: 0.0, False: 0.0}
        for (at, reason), (until, _) in pairwise([*self._changes, _ReasonSince(inf, None)]):
            if reason is not None and reason.kind is kind:
                seconds[reason.had_errors] += max(0.0, min(until, end) - max(at, start))
        return seconds[True] > seconds[False]
