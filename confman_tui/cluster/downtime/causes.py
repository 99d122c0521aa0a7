"""Tells why no write was acknowledged in a period of downtime: no leader, refusals, or slowness. No I/O."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection
from dataclasses import replace
from itertools import pairwise
from math import inf

from confman_tui.cluster.elections import DowntimeKind, DowntimeReason, WriteWindow
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.tiers import PROBE_NAMESPACE

_MAX_FAILURES, _MAX_LEADER_CHANGES = 2000, 256
_TIMEOUT_SHARE = 0.95
"""A write that fails after this share of its timeout has timed out: timers may fire slightly early."""
_NEW_LEADER_GRACE_S = 2.0
"""Writes may fail for this long after an election, while the new leader takes up its work."""
_LATE_POLL_S = 1.0
"""A leader that is out of sight for less than this, and for a small part of the downtime, has only responded late."""


class DowntimeExplainer:
    """Collects failed writes, from any thread, and leader changes. It explains each downtime from these."""

    def __init__(self, request_timeout_s: float = inf, probe_timeout_s: float = inf) -> None:
        self.request_timeout_s = request_timeout_s
        """The timeout of the load's requests."""
        self.probe_timeout_s = probe_timeout_s
        self._failures: deque[Operation] = deque(maxlen=_MAX_FAILURES)
        self.record_failed_write = self._failures.append
        self._leaders: deque[tuple[float, str | None]] = deque(maxlen=_MAX_LEADER_CHANGES)
        self._silent_at: dict[str, float] = {}
        self._last_slow_end = -inf

    def record_view(self, at: float, leader: str | None, silent_nodes: Collection[str] = ()) -> None:
        if not self._leaders or self._leaders[-1][1] != leader:
            self._leaders.append((at, leader))
        self._silent_at.update(dict.fromkeys(silent_nodes, at))

    def explain(self, window: WriteWindow, now: float) -> WriteWindow:
        """Return the window with its reason. Pass finished windows in order, so that slow ones can be joined."""
        end = window.end or now
        reason = window.reason or self._reason(window.start, end)
        if reason is not None and reason.kind is DowntimeKind.SLOW:
            continues = not reason.after_election and window.start - self._last_slow_end < end - window.start
            reason = replace(reason, continues=continues)
            self._last_slow_end = window.end or self._last_slow_end
        return replace(window, reason=reason)

    def _reason(self, start: float, end: float) -> DowntimeReason | None:
        if not self._leaders:
            return None
        led_since = self._led_since(start, end)
        after_election = led_since > start
        if after_election and end - led_since < _NEW_LEADER_GRACE_S:
            return DowntimeReason(DowntimeKind.NO_LEADER)
        failed = [one for one in self._failures.copy() if one.start >= led_since and start < one.end <= end]
        unanswered = [one for one in failed if self._timed_out(one)]
        # A node that hangs says nothing about how fast the cluster writes.
        slow = [one for one in unanswered if self._silent_at.get(one.node, -inf) < one.start]
        if len(failed) - len(unanswered) > len(slow):
            return DowntimeReason(DowntimeKind.REFUSED, after_election)
        if slow or not (unanswered or after_election):
            too_slow = any(one.end - one.start >= _TIMEOUT_SHARE * self.request_timeout_s for one in slow)
            return DowntimeReason(DowntimeKind.SLOW, after_election, self.request_timeout_s if too_slow else None)
        return DowntimeReason(DowntimeKind.NO_LEADER) if after_election else None

    def _led_since(self, start: float, end: float) -> float:
        """Return since when the leader at ``end`` had led, or ``end`` if there was none."""
        changes = [*(change for change in self._leaders if change[0] <= end), (end, None)]
        late_poll_s = min(_LATE_POLL_S, (end - start) / 4)
        spans = [(at, leader) for (at, leader), (until, _) in pairwise(changes) if leader or until - at > late_poll_s]
        since = end
        for at, leader in reversed(spans):
            if leader is None or leader != spans[-1][1]:
                break
            since = at
        return since

    def _timed_out(self, write: Operation) -> bool:
        is_probe = write.kind is Kind.PROBE or write.namespace == PROBE_NAMESPACE
        timeout_s = self.probe_timeout_s if is_probe else self.request_timeout_s
        return write.outcome is WriteOutcome.UNKNOWN and write.end - write.start >= _TIMEOUT_SHARE * timeout_s
