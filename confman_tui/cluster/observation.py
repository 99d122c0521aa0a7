"""Tells "we did not see" from "we saw that it is not so", from the polls alone and for every system. No I/O.

A failed poll says something about its node only if another member responded at about the same time. Otherwise the path
from here may have failed, and nothing is known of the cluster: this program is *blind*.

The cluster monitor passes each poll to `Observation`, which records the times without evidence. It then passes the
poll's facts through `LeaderLossFilter`, so that a failed path is not reported as an election.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from math import inf

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.missed_terms import MissedTerms
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import REFUSAL_STATES, ClusterView, Fact, FactKind, Poll
from confman_tui.cluster.unobserved import Blindness, FailedProcess, Unobserved, UnobservedTime
from confman_tui.core.errors import Bottleneck
from confman_tui.core.silence import MIN_UNOBSERVED_S

_SAME_MOMENT_S = 0.1
"""Paths that fail or return within this time of each other do so together."""
_OF_ENDPOINTS = (
    FactKind.NODE_DOWN,
    FactKind.NOT_ANSWERING,
    FactKind.NODE_WRONG,
    FactKind.SERVER_ERROR,
    FactKind.NODE_BACK,
)
_OF_THE_SAME_LOSS = (FactKind.LOSS_CONFIRMED, FactKind.FOLLOWS_DEAD_LEADER)


class Observation:
    """Follows the polls, and finds the intervals without evidence."""

    def __init__(
        self,
        intervals: MonitoringIntervals,
        explain_stall: Callable[[float], Bottleneck] = lambda seconds: Bottleneck.NOT_RECORDED,
    ) -> None:
        """``explain_stall`` returns the `Unobserved.stalled_by` of so many seconds without polls, which end now."""
        self._explain_stall = explain_stall
        self.unobserved = UnobservedTime()
        self.missed_terms = MissedTerms()
        self._poll_s, self._timeout_s = intervals.poll_s, intervals.poll_timeout_s
        self._polled_until: float | None = None
        self._suspended_s: float | None = None
        self._member_responded_at = -inf
        """When the latest poll was sent to which a member responded."""
        self._missed_since: float | None = None
        """When the first poll was sent in the present streak of polls that have reached no member; None without one."""
        self._blind = self._is_powered_off = False
        self._regained_at = -inf
        self._failed_polls: dict[str, tuple[float, float]] = {}
        """For each failing node, when its first and its latest failed poll were sent."""
        self._outdated_nodes: set[str] = set()
        self._lasting: dict[str, Unobserved] = {}
        """The intervals that have not ended, by node. The key "" stands for the whole cluster."""
        self._has_observer_ended = False
        self._relay_ran_at: float | None = None
        self._is_relay_stopped = False

    @property
    def is_in_doubt(self) -> bool:
        """Whether the view can't be trusted yet: some node's state is from before a time without polls, or a node fails
        its polls and it is too early to say whether the other nodes respond."""
        unconfirmed = any(
            self._member_responded_at < first + _SAME_MOMENT_S or latest < self._regained_at + _SAME_MOMENT_S
            for first, latest in self._failed_polls.values()
        )
        return bool(self._outdated_nodes) or (unconfirmed and not (self._blind or self._is_powered_off))

    def record_poll(self, poll: Poll, view: ClusterView, suspended_s: float = 0.0) -> list[Unobserved]:
        """Return the intervals that this poll begins or ends. ``view`` includes the poll; ``suspended_s`` is how long
        the machine has slept in total."""
        # The response to a poll may have waited while this program did not run.
        waited = poll.kind is PollKind.ANSWER and poll.answered - poll.sent > self._timeout_s * poll.requests + 1.0
        found = [*self._unpolled_until(poll.answered if waited else poll.sent), *self._slept(view.at, suspended_s)]
        self._has_observer_ended = False
        self._polled_until = max(self._polled_until or -inf, poll.answered + poll.pause_s)
        self._outdated_nodes.update(node.node for node in view.nodes if found and node.state not in REFUSAL_STATES)
        self._outdated_nodes.discard(poll.node)
        self._record_response(poll, view)
        found += self._cluster_changes(poll, view)
        found += self._node_changes(poll, view)
        for interval in found:
            self.unobserved.add(interval)
            self.missed_terms.record_unobserved(interval)
        if not self._outdated_nodes:
            self.missed_terms.record_poll(poll, view)
        return found

    def record_observer_end(self) -> None:
        """Record that the process which polls the nodes has ended. The time until the next poll counts as unobserved,
        however short it is: the last reports of that process are lost."""
        self._has_observer_ended = True

    def record_relay(self, now: float, *, is_stopped: bool) -> list[Unobserved]:
        """Return the time for which the relay was suspended, once it runs again."""
        found = [] if is_stopped else self._relay_stop_until(now)
        self._is_relay_stopped = is_stopped
        if not is_stopped:
            self._relay_ran_at = now
        return found

    def _relay_stop_until(self, now: float) -> list[Unobserved]:
        if not self._is_relay_stopped or self._relay_ran_at is None:
            return []
        interval = Unobserved(self._relay_ran_at, now, Blindness.NOT_POLLED, failed_process=FailedProcess.RELAY)
        self._relay_ran_at = now
        self.unobserved.add(interval)
        return [interval]

    def conclude(self, now: float, suspended_s: float = 0.0) -> list[Unobserved]:
        """Return the time since the last poll, if that is too long. Call before a result is drawn."""
        found = [*self._unpolled_until(now, self._timeout_s), *self._slept(now, suspended_s)]
        for interval in found:
            self.unobserved.add(interval)
            self.missed_terms.record_unobserved(interval)
        return found + self._relay_stop_until(now)

    def end_lasting(self, now: float) -> list[Unobserved]:
        return [interval for node in tuple(self._lasting) for interval in self._end(node, now)]

    def _unpolled_until(self, at: float, in_flight_s: float = 0.0) -> Iterator[Unobserved]:
        since = self._polled_until
        tolerated_s = 0.0 if self._has_observer_ended else self._poll_s + in_flight_s + MIN_UNOBSERVED_S
        if since is None or at - since <= tolerated_s:
            return
        self._polled_until = at
        if "" in self._lasting:
            return
        self._missed_since = None
        if self._has_observer_ended:
            yield Unobserved(since, at, Blindness.NOT_POLLED, failed_process=FailedProcess.OBSERVER)
        else:
            yield Unobserved(since, at, Blindness.NOT_POLLED, stalled_by=self._explain_stall(at - since))

    def _slept(self, at: float, suspended_s: float) -> Iterator[Unobserved]:
        before, self._suspended_s = self._suspended_s, suspended_s
        if before is not None and suspended_s - before > MIN_UNOBSERVED_S:
            yield Unobserved(at, at, Blindness.NOT_POLLED, asleep_s=suspended_s - before)

    def _record_response(self, poll: Poll, view: ClusterView) -> None:
        if poll.reached_member:
            self._member_responded_at, self._missed_since = max(self._member_responded_at, poll.sent), None
        elif self._missed_since is None:
            self._missed_since = max(poll.sent, self._member_responded_at)
        if poll.reached_member or poll.kind.is_refusal:
            self._failed_polls.pop(poll.node, None)
        else:
            self._failed_polls[poll.node] = self._failed_polls.get(poll.node, (poll.sent,))[0], poll.sent
        self._is_powered_off = view.is_powered_off
        was_blind, self._blind = self._blind, view.blindness is not None
        if was_blind and not self._blind:
            self._regained_at = poll.sent

    def _cluster_changes(self, poll: Poll, view: ClusterView) -> Iterator[Unobserved]:
        if (cause := view.blindness) is None:
            yield from self._end("", poll.answered)
        elif self._missed_since is not None and poll.answered - self._missed_since >= MIN_UNOBSERVED_S:
            yield from self._begin(Unobserved(self._missed_since, None, cause, had_errors=view.has_only_errors))

    def _node_changes(self, poll: Poll, view: ClusterView) -> Iterator[Unobserved]:
        for node in view.nodes:
            if node.state not in REFUSAL_STATES:
                yield from self._end(node.node, poll.answered)
            elif not self._blind:
                yield from self._begin(Unobserved(node.since or poll.sent, None, Blindness.REFUSED, node.node))

    def _begin(self, interval: Unobserved) -> Iterator[Unobserved]:
        if self._lasting.setdefault(interval.node, interval) is interval:
            yield interval

    def _end(self, node: str, at: float) -> Iterator[Unobserved]:
        if (interval := self._lasting.pop(node, None)) is not None:
            yield replace(interval, end=max(at, interval.start))


class LeaderLossFilter:
    """Holds back the loss of a leader whose polls fail, until other members are known to respond. If none did, the loss
    counts only once a member confirms it, and is dropped if that leader turns out to lead its term as before."""

    def __init__(self) -> None:
        self._held: list[Fact] = []
        self._was_blind = False

    def filter(self, facts: Sequence[Fact], poll: Poll, view: ClusterView, *, in_doubt: bool) -> list[Fact]:
        """Return the facts to report now, from those of this poll and those held back.

        When A is lost by a poll that reached no member, the LEADER_LOST is held back with the facts that follow it.
        Only facts about single endpoints, such as NODE_DOWN, pass at once. What happens next decides:

        - A was killed. B and C go on responding, so ``in_doubt`` (`Observation.is_in_doubt`) ends, and the held facts
          are reported.
        - The tunnel to all nodes closed, and afterwards A leads the same term. The cluster never lost its leader, so
          the held facts are dropped.
        - The tunnel closed, and afterwards a member has no leader, or there is other news, such as a higher term. The
          held facts are reported then.
        """
        if not self._held:
            if poll.reached_member or all(fact.kind is not FactKind.LEADER_LOST for fact in facts):
                return list(facts)
            self._was_blind = False
        self._was_blind |= view.blindness is not None
        passed = [fact for fact in facts if fact.kind in _OF_ENDPOINTS]
        self._held += [fact for fact in facts if fact.kind not in _OF_ENDPOINTS]
        lost, *later = self._held
        news = [(fact.kind, fact.node, fact.term) for fact in later if fact.kind not in _OF_THE_SAME_LOSS]
        if self._was_blind and news[:1] == [(FactKind.LEADER_SERVING, lost.node, lost.term)]:
            self._held = []
        elif news or view.member_lacks_leader or not (self._was_blind or in_doubt):
            passed, self._held = passed + self._held, []
        return passed
