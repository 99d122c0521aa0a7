"""Collects polls and failed writes as evidence of when a node accepted no writes. Does no I/O and reads no clock.

The node of a failed write matters: users that keep trying a dead leader prove nothing about the next leader.
"""

from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby, pairwise
from math import inf
from operator import itemgetter

from confman_tui.cluster.downtime.slots import AttemptSummary, Slots

_MAX_RESPONSE_S = 0.1
"""A slower poll response is no evidence of leadership at its send time: a paused node responds on resuming."""
_MAX_POLL_INTERVAL_S = 0.5
"""The longest assumed time between two polls of a node; queries widen their period by this margin."""
_Poll = tuple[float, bool]
"""(sent at, whether the node led)."""


class ServiceEvidence:
    """Polls and failed writes, which may be recorded in any order. Used on one thread."""

    def __init__(self) -> None:
        self._failed_writes: defaultdict[str, Slots[AttemptSummary]] = defaultdict(Slots)
        self._polls: defaultdict[str, list[_Poll]] = defaultdict(list)
        self._leaders: list[tuple[float, str]] = []
        """(sent at, node) of each poll to which the node responded as the leader, however late."""
        self._changed_since = inf

    def record_failed_write(self, started: float, node: str, ended: float) -> None:
        """Record that a write sent to ``node`` at time ``started`` was not acknowledged."""
        self._failed_writes[node].add(AttemptSummary.of_write(started, ended))
        self._changed_since = min(self._changed_since, started)

    def record_poll(self, sent: float, received: float, node: str, leads: bool) -> None:
        """Record a poll's result; ``leads`` is false if there was no response."""
        if not leads or received - sent <= _MAX_RESPONSE_S:
            insort(self._polls[node], (sent, leads))
        self._changed_since = min(self._changed_since, sent)
        if leads:
            position = bisect_left(self._leaders, (sent, node))
            self._leaders.insert(position, (sent, node))
            # a change of leader may have happened at any time since the previous leader's last poll
            self._changed_since = min(self._changed_since, self._leaders[max(position - 1, 0)][0])

    def take_changed_since(self) -> float:
        """Return the earliest time about which something was recorded since the last call; infinite if nothing was."""
        since = self._changed_since
        self._changed_since = inf
        return since

    def forget_before(self, at: float) -> None:
        for failures in self._failed_writes.values():
            failures.forget_before(at)
        for polls in self._polls.values():
            del polls[: bisect_left(polls, (at,))]
        del self._leaders[: max(bisect_left(self._leaders, (at,)) - 1, 0)]

    def thin_out_between(self, since: float, until: float) -> None:
        """Free memory in the middle of a long gap: keep only when each node's behaviour changed."""
        for failures in self._failed_writes.values():
            failures.join_between(since, until, inf)
        for polls in self._polls.values():
            _keep_only_changes(polls, since, until)
        _keep_only_changes(self._leaders, since, until)

    def failures_between(self, since: float, until: float) -> int:
        """Count the failed writes that were sent in this period, to within a slot."""
        return sum(slot.writes for failures in self._failed_writes.values() for slot in failures.between(since, until))

    def last_unwritable_at(self, node: str, since: float, until: float) -> float | None:
        """Return the last time in [since, until] at which the node is known to have accepted no writes."""
        sent = (at for slot in self._failed_writes[node].between(since, until) for at in (slot.first_at, slot.last_at))
        found = [at for at in sent if since <= at <= until]
        # Followers of etcd and Consul forward writes, so not leading means nothing while another node leads.
        if not self._had_stable_leader(since - _MAX_POLL_INTERVAL_S, until + _MAX_POLL_INTERVAL_S):
            leaderless_until = self._last_poll_before_takeover(node, since, until)
            polls = _polls_between(self._polls[node], since, until)
            found += [min(at, leaderless_until) for at, leads in polls if not leads]
        return max(found, default=None)

    def _last_poll_before_takeover(self, node: str, since: float, until: float) -> float:
        """Return when the next leader was last seen not to lead yet; ``until`` if it is ``node``, or is not known."""
        last_led = {leader: at for at, leader in self._leaders_between(since, until + _MAX_POLL_INTERVAL_S)}
        takeovers = {}
        for leader, led_at in last_led.items():
            not_led = [at for at, leads in _polls_between(self._polls[leader], since, until) if not leads]
            if not_led and not_led[-1] < led_at:
                takeovers[leader] = not_led[-1]
        return until if node in takeovers else min(takeovers.values(), default=until)

    def last_poll_before_election(self, since: float, until: float) -> float:
        """Return when a node that was elected in about this period was last seen not to lead yet. Infinite if none
        was, or if its polls are too far apart to tell when."""
        if not self.leader_changed_during(since - _MAX_POLL_INTERVAL_S, until):
            return inf
        found = []
        for polls in self._polls.values():
            around = _polls_between(polls, since, until, before=1, after=1)
            for (at, led), (next_at, leads) in pairwise(around):
                if leads and not led and next_at - at <= _MAX_POLL_INTERVAL_S:
                    found.append(at)
        return min(found, default=inf)

    def _leaders_between(self, since: float, until: float) -> list[tuple[float, str]]:
        first = bisect_left(self._leaders, (since,))
        return self._leaders[first : bisect_right(self._leaders, until, key=itemgetter(0))]

    def longest_failure_s(self, node: str, since: float, until: float) -> float:
        """Return how long a write that was sent to the node in this period waited at most before it failed."""
        return max(
            (slot.ended_at - slot.last_at for slot in self._failed_writes[node].between(since, until)), default=0
        )

    def leader_lost_at(self, since: float, until: float) -> float | None:
        """Return when polls first showed a leader loss that lasted to ``until``. A single late poll is no loss."""
        found = []
        for polls in self._polls.values():
            around = _polls_between(polls, since - _MAX_POLL_INTERVAL_S, until, before=1)
            last_led_at = max((at for at, leads in around if leads), default=until)
            later_polls = [at for at, _ in around if at > last_led_at]
            if len(later_polls) > 1 and until - later_polls[0] > _MAX_RESPONSE_S:
                found.append(later_polls[0])
        return min(found, default=None)

    def leader_changed_during(self, since: float, until: float) -> bool:
        """Return whether this period overlaps the time between one leader's last poll and the next leader's first."""
        first = max(bisect_left(self._leaders, (since,)) - 1, 0)
        end = bisect_right(self._leaders, until, key=itemgetter(0)) + 1
        return len({node for _, node in self._leaders[first:end]}) > 1

    def has_trouble(self, since: float, until: float) -> bool:
        """Return whether a write has failed or a leader was lost in about this period."""
        is_leader_lost = self.lost_leader_last_seen_at(since - _MAX_POLL_INTERVAL_S, until) is not None
        return is_leader_lost or self.failures_between(since, until) > 0

    def _had_stable_leader(self, since: float, until: float) -> bool:
        """Return whether one node led at each of its polls in this period, and no other node at any."""
        leaders = 0
        for polls in self._polls.values():
            led = [leads for _, leads in _polls_between(polls, since, until)]
            if not any(led):
                continue
            if not all(led):
                return False
            leaders += 1
        return leaders == 1

    def lost_leader_last_seen_at(self, since: float, until: float) -> float | None:
        """Return the last poll time in [since, until] of a leader that no longer led at its next poll. A node that
        still claims to lead is ignored: it may have been cut off from the others."""
        return max(self._last_polls_of_lost_leaders(since, until), default=None)

    def was_leader_lost_unseen(self, since: float, until: float) -> bool:
        """Return whether a node led at its last poll before this period, but no node did at any poll in it."""
        if self._leaders_between(since, until):
            return False
        for polls in self._polls.values():
            around = _polls_between(polls, since, until, before=1)
            if len(around) > 1 and around[0][1]:
                return True
        return False

    def _last_polls_of_lost_leaders(self, since: float, until: float) -> Iterator[float]:
        for polls in self._polls.values():
            for (at, leads), (_, still_leads) in pairwise(_polls_between(polls, since, until, after=1)):
                if leads and not still_leads:
                    yield at


def _keep_only_changes[Result](polls: list[tuple[float, Result]], since: float, until: float) -> None:
    """Keep only the first and the last of the polls in this period that follow each other with the same result."""
    inside = slice(bisect_left(polls, (since,)), bisect_left(polls, (until,)))
    alike = [list(run) for _, run in groupby(polls[inside], key=itemgetter(1))]
    polls[inside] = [poll for run in alike for poll in dict.fromkeys((run[0], run[-1]))]


def _polls_between(polls: list[_Poll], since: float, until: float, *, before: int = 0, after: int = 0) -> list[_Poll]:
    """Return the polls that were sent in the period, with this many ``before`` and ``after`` it."""
    first = max(bisect_left(polls, (since,)) - before, 0)
    return polls[first : bisect_right(polls, (until, True)) + after]
