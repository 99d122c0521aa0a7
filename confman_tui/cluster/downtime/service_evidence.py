"""Collects polls and failed writes as evidence of when a node accepted no writes. Does no I/O and reads no clock.

The node of a failed write matters: users that keep trying a dead leader prove nothing about the next leader.
"""

from __future__ import annotations

from collections import deque
from itertools import pairwise

_MAX_EVENTS_PER_NODE = 512
_MIN_FAILURE_SPACING_S = 0.002
"""Failed writes closer together than this are stored once, so that the buffer covers at least a second."""
_MAX_RESPONSE_S = 0.1
"""A slower poll response is no evidence of leadership at its send time: a paused node responds on resuming."""
_MAX_POLL_INTERVAL_S = 0.5
"""The longest assumed time between two polls of a node; queries widen their period by this margin."""
_MAX_FAILURES = 50_000


class ServiceEvidence:
    """Records polls and failed writes from any thread, and is queried on one thread."""

    def __init__(self) -> None:
        self._report_queue: deque[tuple[float, str, bool, bool]] = deque()
        self._report = self._report_queue.append
        self._failed_writes_by_node: dict[str, deque[float]] = {}
        self._polls_by_node: dict[str, deque[tuple[float, bool]]] = {}
        self._failed_write_times: deque[float] = deque(maxlen=_MAX_FAILURES)
        self.poll_refused_at = float("-inf")
        """When a poll was last throttled or denied. Polls are then too rare to show when a node began to lead."""

    def record_failed_write(self, started: float, node: str) -> None:
        """Record that a write sent to ``node`` at time ``started`` was not acknowledged."""
        self._report((started, node, False, False))

    def record_poll(self, sent: float, received: float, node: str, leads: bool) -> None:
        """Record a poll's result; ``leads`` is false if there was no response."""
        if not leads or received - sent <= _MAX_RESPONSE_S:
            self._report((sent, node, True, leads))

    def process_reports(self) -> None:
        """Sort the queued reports by node. Call before any query."""
        take = self._report_queue.popleft
        for _ in range(len(self._report_queue)):
            at, node, poll, leads = take()
            if poll:
                self._polls_by_node.setdefault(node, deque(maxlen=_MAX_EVENTS_PER_NODE)).append((at, leads))
            else:
                self._failed_write_times.append(at)
                starts = self._failed_writes_by_node.setdefault(node, deque(maxlen=_MAX_EVENTS_PER_NODE))
                if not starts or abs(at - starts[-1]) >= _MIN_FAILURE_SPACING_S:
                    starts.append(at)

    def failures_between(self, since: float, until: float) -> int:
        return sum(since <= at < until for at in self._failed_write_times)

    def last_unwritable_at(self, node: str, since: float, until: float) -> float | None:
        """Return the last time in [since, until] at which the node is known to have accepted no writes."""
        found = [at for at in self._failed_writes_by_node.get(node, ()) if since <= at <= until]
        # Followers of etcd and Consul forward writes, so not leading means nothing while another node leads.
        if not self._had_stable_leader(since - _MAX_POLL_INTERVAL_S, until + _MAX_POLL_INTERVAL_S):
            found += [at for at, leads in self._polls_by_node.get(node, ()) if not leads and since <= at <= until]
        return max(found, default=None)

    def leader_lost_at(self, since: float, until: float) -> float | None:
        """Return when polls first showed a leader loss that lasted to ``until``. A single late poll is no loss."""
        found = []
        for polls in self._polls_by_node.values():
            led = max((at for at, leads in polls if leads and at <= until), default=until)
            after = [at for at, _ in polls if led < at <= until]
            if len(after) > 1 and after[0] >= since - _MAX_POLL_INTERVAL_S and until - after[0] > _MAX_RESPONSE_S:
                found.append(after[0])
        return min(found, default=None)

    def leader_changed_during(self, since: float, until: float) -> bool:
        """Return whether this period overlaps the time between one leader's last poll and the next leader's first."""
        leaders = sorted((at, node) for node, polls in self._polls_by_node.items() for at, leads in polls if leads)
        return any(old != new and last <= until and since <= first for (last, old), (first, new) in pairwise(leaders))

    def trouble_since(self, since: float) -> bool:
        """Return whether a write has failed or a leader was lost since about the time ``since``."""
        failed = any(starts[-1] >= since for starts in self._failed_writes_by_node.values())
        return failed or self.lost_leader_last_seen_at(since - _MAX_POLL_INTERVAL_S, float("inf")) is not None

    def _had_stable_leader(self, since: float, until: float) -> bool:
        """Return whether one node led at each of its polls in this period, and no other node at any."""
        roles = [{leads for at, leads in polls if since <= at <= until} for polls in self._polls_by_node.values()]
        return [role for role in roles if True in role] == [{True}]

    def lost_leader_last_seen_at(self, since: float, until: float) -> float | None:
        """Return the last poll time in [since, until] of a leader that no longer led at its next poll. A node that
        still claims to lead is ignored: it may have been cut off from the others."""
        found = [
            at
            for polls in self._polls_by_node.values()
            for (at, leads), (_, still) in pairwise(polls)
            if leads and not still and since <= at <= until
        ]
        return max(found, default=None)
