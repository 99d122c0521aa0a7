"""Tells why no write was acknowledged in a downtime: no leader, an unreachable one, refusals, or slowness. No I/O.

A downtime's *reason* describes how it ended. If a leader had led for long enough by then, the writes that failed under
it decide between refused and slow. Otherwise the polls tell why no leader was seen. `parts` gives all causes in order.
"""

from collections import deque
from dataclasses import replace
from itertools import pairwise
from math import inf

from confman_tui.cluster.downtime.error_responses import ErrorResponses
from confman_tui.cluster.downtime.part_lists import fitted
from confman_tui.cluster.downtime.parts import (
    NEW_LEADER_GRACE_S,
    POLL_LAG_S,
    DowntimeDivider,
    Failure,
    why_no_leader_is_seen,
)
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimePart, DowntimeReason, WriteWindow
from confman_tui.cluster.states import HEALTHY_STATES, REFUSAL_STATES, ClusterView
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

_MAX_FAILURES = 2000
_MAX_LEADER_CHANGES = 256
_TIMEOUT_SHARE = 0.95
"""A write that fails after this share of its timeout has timed out: timers may fire slightly early."""
_MIN_SERVER_TIMEOUT_S = 1.0
"""An error that leaves the outcome open after this long means that the server gave up waiting, not that it refused."""
_LATE_POLL_S = 1.0
"""A leader that is out of sight for less than this, and for a small part of the downtime, has only responded late."""
_LONG_DOWNTIME_S = 30.0
_DIVIDE_EVERY_S = 1.0
"""How often a long downtime in progress is divided again: the work grows with its length."""


class DowntimeExplainer:
    """Collects failed writes, from any thread, and leader changes. It explains each downtime from these."""

    def __init__(self, request_timeout_s: float = inf, probe_timeout_s: float = inf) -> None:
        self.request_timeout_s = request_timeout_s
        """The timeout of the load's requests."""
        self.probe_timeout_s = probe_timeout_s
        self._failures: deque[Operation] = deque(maxlen=_MAX_FAILURES)
        self._failures_on_unable_nodes: deque[Operation] = deque(maxlen=_MAX_FAILURES)
        """Kept apart, because the quick refusals of one such node would displace all others."""
        self._leaders: deque[tuple[float, str | None]] = deque(maxlen=_MAX_LEADER_CHANGES)
        self._leaderless: deque[tuple[float, DowntimeKind | None]] = deque(maxlen=_MAX_LEADER_CHANGES)
        self._unable_nodes: frozenset[str] = frozenset()
        """The nodes that neither lead nor follow the leader, and so can't serve however well the cluster works."""
        self._unable_at: dict[str, float] = {}
        self._slow_ends: deque[float] = deque(maxlen=_MAX_LEADER_CHANGES)
        self.divider = DowntimeDivider()
        self._error_responses = ErrorResponses()
        self._divided_at = -inf
        self._ongoing_parts: tuple[DowntimePart, ...] = ()

    def record_failed_write(self, write: Operation) -> None:
        if write.node in self._unable_nodes:
            self._failures_on_unable_nodes.append(write)
        else:
            self._failures.append(write)
        self.divider.record_failure(write.start, self._failure_of(write))

    def _failure_of(self, write: Operation) -> Failure:
        could_have_served = self._could_have_served(write)
        has_waited = write.outcome is WriteOutcome.UNKNOWN and write.end - write.start >= _MIN_SERVER_TIMEOUT_S
        if not (has_waited or self._timed_out(write)):
            return Failure(DowntimeKind.REFUSED, could_have_served=could_have_served)
        if not could_have_served:
            return Failure(None, could_have_served=False)
        return Failure(DowntimeKind.SLOW, self._request_timeout_within(write.end - write.start))

    def _request_timeout_within(self, waited_s: float) -> float | None:
        return self.request_timeout_s if waited_s >= _TIMEOUT_SHARE * self.request_timeout_s else None

    def record_view(self, view: ClusterView) -> None:
        self.divider.record_view(view)
        self._error_responses.record_view(view)
        if not self._leaders or self._leaders[-1][1] != view.leader:
            self._leaders.append((view.at, view.leader))
        why = why_no_leader_is_seen(view)
        if not self._leaderless or self._leaderless[-1][1] is not why:
            self._leaderless.append((view.at, why))
        if view.leader is not None:
            able = HEALTHY_STATES | REFUSAL_STATES
            self._unable_nodes = frozenset(node.node for node in view.nodes if node.state not in able) - {view.leader}
            self._unable_at.update(dict.fromkeys(self._unable_nodes, view.at))

    def explain(self, window: WriteWindow, now: float) -> WriteWindow:
        """Return the window with its reason and parts. Pass finished windows in order, so that slow ones are joined."""
        end = window.end or now
        reason = window.reason or self._reason(window.start, self._new_leader_seen_soon_after(end) or end)
        if reason is not None and reason.kind is DowntimeKind.SLOW:
            previous_end = max((at for at in self._slow_ends if at < end), default=-inf)
            # A slow downtime continues the previous one if it lasts longer than the time between them.
            continues = not reason.after_election and window.start - previous_end < end - window.start
            reason = replace(reason, continues=continues)
            if window.end is not None:
                self._slow_ends.append(window.end)
        window = replace(window, reason=reason)
        window = replace(window, parts=self._parts_of(window, now))
        return self._error_responses.marked(window, now)

    def _parts_of(self, window: WriteWindow, now: float) -> tuple[DowntimePart, ...]:
        is_ongoing = window.end is None and window.end_bounds is None
        if not is_ongoing or now - window.start < _LONG_DOWNTIME_S:
            return self.divider.divide(window, now)
        if now - self._divided_at >= _DIVIDE_EVERY_S:
            self._divided_at = now
            self._ongoing_parts = self.divider.divide(window, now)
        return fitted(self._ongoing_parts, now - window.start)

    def _new_leader_seen_soon_after(self, end: float) -> float | None:
        """Return when a poll showed a new leader that may have acknowledged the write at ``end``; None if none did."""
        known_leader = self._last_leader_by(end)
        for at, leader in self._leaders:
            if leader and leader != known_leader and end < at <= end + POLL_LAG_S:
                return at
        return None

    def _last_leader_by(self, until: float) -> str | None:
        return next((leader for at, leader in reversed(self._leaders) if leader and at <= until), None)

    def _reason(self, start: float, end: float) -> DowntimeReason | None:
        if not self._leaders:
            return None
        led_since = self._led_since(start, end)
        if led_since <= start:
            failed = self._failed_writes(start, end, led_since)
            if not failed:
                return DowntimeReason(DowntimeKind.SLOW)
            return self._reason_of_failures(failed, after_election=False)
        leaderless = DowntimeReason(self._leaderless_kind(start, end, led_since))
        after_election = leaderless.kind is DowntimeKind.NO_LEADER
        led_s = end - led_since
        if led_s < NEW_LEADER_GRACE_S:
            return leaderless
        # Only "no leader" can be told as the first of two reasons; otherwise the longer one counts.
        if not after_election and led_s < led_since - start:
            return leaderless
        failed = self._failed_writes(start, end, led_since)
        return self._reason_of_failures(failed, after_election=after_election) or leaderless

    def _failed_writes(self, start: float, end: float, led_since: float) -> list[Operation]:
        """Return the writes that were sent under the leader at ``end``, and failed between ``start`` and ``end``."""
        failures = (*self._failures.copy(), *self._failures_on_unable_nodes.copy())
        return [write for write in failures if write.start >= led_since and start < write.end <= end]

    def _reason_of_failures(self, failed: list[Operation], *, after_election: bool) -> DowntimeReason | None:
        """Return whether the writes were mostly refused or too slow; None if they show neither."""
        # A node that hangs or is cut off says nothing about how the cluster writes.
        on_able_nodes = [write for write in failed if self._could_have_served(write)]
        timed_out = [write for write in on_able_nodes if self._timed_out(write)]
        refused = [write for write in on_able_nodes or failed if not self._timed_out(write)]
        if len(refused) > len(timed_out):
            return DowntimeReason(DowntimeKind.REFUSED, after_election)
        if not timed_out:
            return None
        longest_s = max(write.end - write.start for write in timed_out)
        return DowntimeReason(DowntimeKind.SLOW, after_election, self._request_timeout_within(longest_s))

    def _could_have_served(self, write: Operation) -> bool:
        return write.node not in self._unable_nodes and self._unable_at.get(write.node, -inf) < write.start

    def _leaderless_kind(self, start: float, end: float, led_since: float) -> DowntimeKind:
        """Return why no leader was seen from ``start`` until ``led_since``.

        To see no leader does not show that the cluster had none. The first case that applies is taken:

        - No member responded for more than half of that time, as behind a closed tunnel: UNREACHABLE.
        - A member said that it had no leader, or the leader changed, which takes an election: NO_LEADER.
        - Nothing shows an election. It is UNREACHABLE if at some time no member responded. Otherwise only the leader
          did not respond, and the others went on following it: LEADER_UNREACHABLE.
        """
        seconds: dict[DowntimeKind | None, float] = {}
        for (at, why), (until, _) in pairwise([*self._leaderless, (inf, None)]):
            if at <= end and until > start:
                seconds[why] = seconds.get(why, 0.0) + min(until, end) - max(at, start)
        if seconds.get(DowntimeKind.UNREACHABLE, 0.0) > (led_since - start) / 2:
            return DowntimeKind.UNREACHABLE
        leaders = {leader for at, leader in self._leaders if leader and start < at <= end}
        if leader_before := self._last_leader_by(start):
            leaders.add(leader_before)
        if DowntimeKind.NO_LEADER in seconds or len(leaders) > 1:
            return DowntimeKind.NO_LEADER
        return DowntimeKind.UNREACHABLE if DowntimeKind.UNREACHABLE in seconds else DowntimeKind.LEADER_UNREACHABLE

    def _led_since(self, start: float, end: float) -> float:
        """Return since when the leader at ``end`` had led, or ``end`` if there was none."""
        changes = [*(change for change in self._leaders if change[0] <= end), (end, None)]
        late_poll_s = min(_LATE_POLL_S, (end - start) / 4)
        # A short time without a leader was only a late poll, and does not interrupt a leader's time.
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
