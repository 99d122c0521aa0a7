"""Finds where an election's time went.

Each rule names a period, and needs events that show it. The periods don't overlap; time that no rule explains is left
out. Counters from metrics have neither a term nor an exact time, so no rule uses them.

Times are seconds since the election's *origin*: the injected fault or, without one, the last moment at which the old
leader was seen to work. DotNext is the Raft library of .NET. Unlike the other libraries, it waits for every member's
reply even if it has a majority, so a *silent* member, such as a paused one, costs it a request's timeout in each step.

Example: the leader is killed. Two nodes campaign for term 3 at 1.1 s and reject each other, one campaigns for term 4 at
2.9 s and wins, and the first write follows at 4.0 s. The delays are the timeout (1.1 s), a split vote (1.8 s) and a
slow leader (1.1 s). Polls alone would show that term 3 began and that no leader was seen in it, but not who campaigned.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto
from itertools import pairwise

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource, RaftLibrary
from confman_tui.elections.record.lost_votes import LostVotes
from confman_tui.elections.record.own_events import is_of_earlier_term, is_return
from confman_tui.elections.record.participation import Participation, non_voters_of
from confman_tui.elections.record.times import MAX_UNCERTAINTY_S, final_win, first_detection
from confman_tui.settings.faults.kinds import FaultKind

MIN_DELAY_S = 0.05
MIN_SLOW_START_S = 0.5
"""A new leader that takes less than this to serve is not called slow."""
_RACE_WITHIN_S = 0.15
"""A pre-vote this shortly before another node's campaign may have been overtaken, and not rejected."""
_RELEASED_WITHIN_S = 0.4
"""A step that follows this soon after a request's timeout has waited for that request."""
_SILENCING_FAULTS = frozenset({FaultKind.KILL, FaultKind.PAUSE, FaultKind.ISOLATE, FaultKind.MUTE})


class DelayKind(Enum):
    NO_QUORUM = auto()
    AFTER_QUORUM = auto()
    """From the return of enough voters to the win, which includes their start."""
    TIMEOUT = auto()
    """Waiting for election timeouts. The ``node``, if any, timed out earlier, but its pre-vote led to nothing."""
    DETECTION = auto()
    """The time until a follower gave up the leader, if it may hold more than a timeout."""
    SPLIT_VOTE = auto()
    """Two voters campaigned for one term, and rejected each other at once. On DotNext without debug lines: both passed
    a pre-vote, and no request between them timed out. Like every lost term, it lasts until the next term begins."""
    OLDER_LOG = auto()
    """Voters logged that reason at once, and with their votes the candidate would have had a quorum."""
    NO_WINNER = auto()
    NO_WINNER_SEEN = auto()
    """Polls showed no leader in these terms, but may have missed a brief one."""
    WINNER_FELL = auto()
    SILENT_NODE = auto()
    """DotNext's winner waited for a request to time out. Its pre-vote's wait is taken to be as long as its vote's."""
    VOTING = auto()
    SLOW_LEADER = auto()


@dataclass(frozen=True, slots=True)
class ElectionDelay:
    kind: DelayKind
    seconds: float
    node: str | None = None
    terms: tuple[int, ...] = ()
    """The lost terms or, of a long vote whose events were limited, those that are known to have been split."""
    count: int = 0
    """The number of waits for a silent node, or of the terms that voting took."""


@dataclass(frozen=True, slots=True)
class _SilentWaits:
    """The seconds for which the winner waited for a reply from ``peer``, in each of its steps."""

    peer: str | None = None
    pre_vote_s: float = 0.0
    vote_s: float = 0.0
    replication_s: float = 0.0


def delays_of(election: Election) -> list[ElectionDelay]:
    """Return the delays in the order in which they occurred; none for a stall, or before anybody has won."""
    win = final_win(election)
    if win is None or election.stalled:
        return []
    if election.new_leader is not None and election.serving_s is None:  # the winner's start was not observed
        return []
    return [delay for delay in _DelayFinder(election, win).delays() if delay.seconds >= MIN_DELAY_S]


class _DelayFinder:
    def __init__(self, election: Election, win: ElectionEvent) -> None:
        self._election = election
        self._win = win
        participation = Participation(election)
        self._without_quorum = participation.period_without_quorum(win.at_s)
        self._since_s = 0.0 if self._without_quorum is None else self._without_quorum[1]
        """Nobody could have won before this."""
        non_voters = non_voters_of(election)
        self._events = [
            event
            for event in election.events[: election.events.index(win) + 1]
            if event.source is not EventSource.METRICS
            and event.uncertainty_s <= MAX_UNCERTAINTY_S
            and not is_of_earlier_term(election, event)
            and not participation.is_cut_off(event.node, event.at_s)
            and (event.node not in non_voters or event.kind is ElectionEventKind.CAMPAIGN)
        ]
        """The dated events up to the win, of the voters that could reach the others. Any campaign begins a term."""
        self._lost_votes = LostVotes(election, self._events, participation)
        self._campaigns = self._of_kind(ElectionEventKind.CAMPAIGN)

    def _of_kind(self, *kinds: ElectionEventKind) -> list[ElectionEvent]:
        return [event for event in self._events if event.kind in kinds]

    def delays(self) -> Iterator[ElectionDelay]:
        context = self._election.context
        if context.events_left_out or context.has_only_some_logs:  # the other rules also rest on what did not happen
            yield from self._detection()
            yield from (replace(voting, terms=self._lost_votes.proven_split_terms()) for voting in self._voting())
            yield from self._slow_leader()
            return
        silent = self._silent_waits()
        if self._without_quorum is not None:
            first = [ElectionDelay(DelayKind.NO_QUORUM, self._since_s - self._without_quorum[0])]
        else:
            first = list(self._before_first_campaign(silent))
        lost_terms = self._lost_terms(max(self._since_s, sum(delay.seconds for delay in first)))
        yield from (*first, *lost_terms)
        # after a lost term, the winner's pre-vote is part of that term's cost
        waits = list(filter(None, (0.0 if lost_terms else silent.pre_vote_s, silent.vote_s, silent.replication_s)))
        if waits:
            yield ElectionDelay(DelayKind.SILENT_NODE, sum(waits), silent.peer, count=len(waits))
        elif not lost_terms:
            yield from self._voting()
        if not silent.replication_s:
            yield from self._slow_leader()

    # -- until the first campaign

    def _before_first_campaign(self, silent: _SilentWaits) -> Iterator[ElectionDelay]:
        if self._election.may_be_transfer:
            return
        if not (self._campaigns and self._was_leader_silent()):
            yield from self._detection()
            return
        campaign = self._campaigns[0]
        earlier = [event for event in self._events if event.at_s <= campaign.at_s]
        # a pre-vote succeeds only once the voters have timed out too, so the last timeout counts
        timeouts_s = (event.at_s for event in earlier if event.kind is ElectionEventKind.TIMEOUT)
        timed_out_s = max(timeouts_s, default=campaign.at_s - silent.pre_vote_s)
        for event in earlier:
            if event.peer != campaign.node and self._lost_votes.failed_pre_vote_for_older_log(event):
                yield ElectionDelay(DelayKind.TIMEOUT, event.at_s)
                yield ElectionDelay(DelayKind.OLDER_LOG, timed_out_s - event.at_s, event.peer)
                return
        candidates = {event.node for event in self._campaigns if event.term == campaign.term}
        pre_votes = self._of_kind(ElectionEventKind.PRE_VOTE)
        first = next((event.node for event in pre_votes if event.at_s < campaign.at_s - _RACE_WITHIN_S), None)
        yield ElectionDelay(DelayKind.TIMEOUT, timed_out_s, None if first in candidates else first)

    def _was_leader_silent(self) -> bool:
        """Return whether the followers heard nothing of the old leader from the origin until they campaigned."""
        election = self._election
        own = {event.kind for event in self._events if event.node == election.old_leader}
        if ElectionEventKind.BACK in own:
            return False
        if election.fault is None:
            return ElectionEventKind.DOWN in own
        return election.fault.node == election.old_leader and election.fault.kind in _SILENCING_FAULTS

    def _detection(self) -> Iterator[ElectionDelay]:
        """Yield the time from the origin until a follower was first seen to give up the old leader.

        This is the fallback where events are missing, no campaign is known, or the old leader was not silent.

        - The old leader was killed, and polls first show a new term at 1.2 s. Its followers heard nothing, and no
          pre-vote waited for it, so the 1.2 s are the election timeout.
        - The old leader was only slowed, and a follower campaigns at 9 s. Heartbeats may have arrived meanwhile, so the
          9 s are called detection, and not a timeout.
        - Without an injected fault, the moment of the failure is not known. Detection is then named only if it came
          more than `MIN_SLOW_START_S` after polls had shown the leader to be lost (``lost_s``).

        A leadership transfer waits for no timeout, and has no such delay.
        """
        election = self._election
        detection = first_detection(election)
        if detection is None or detection not in self._events or election.may_be_transfer:
            return
        has_exited = any(event.node == election.old_leader for event in self._of_kind(ElectionEventKind.DOWN))
        if has_exited and self._was_leader_silent():  # no pre-vote waits for a node that refuses connections
            yield ElectionDelay(DelayKind.TIMEOUT, detection.at_s)
        elif detection.at_s > (election.lost_s or 0.0) + MIN_SLOW_START_S or election.fault is not None:
            yield ElectionDelay(DelayKind.DETECTION, detection.at_s)

    # -- terms that led to nothing

    def _lost_terms(self, since_s: float) -> list[ElectionDelay]:
        """Return a delay for each reason for which terms were lost. A term costs the time until the next one begins."""
        began_s: dict[int, float] = {}
        for event in self._of_kind(ElectionEventKind.CAMPAIGN, ElectionEventKind.NEW_TERM, ElectionEventKind.WIN):
            if event.term is not None and self._win.term is not None and event.term <= self._win.term:
                began_s.setdefault(event.term, max(event.at_s, since_s))
        by_reason: dict[tuple[DelayKind, str | None], ElectionDelay] = {}
        for term, next_term in pairwise(sorted(began_s)):
            seconds = began_s[next_term] - began_s[term]
            if seconds > 0:
                kind, node = self._why_lost(term)
                total = by_reason.get((kind, node), ElectionDelay(kind, 0.0, node))
                by_reason[kind, node] = replace(total, seconds=total.seconds + seconds, terms=(*total.terms, term))
        return list(by_reason.values())

    def _why_lost(self, term: int) -> tuple[DelayKind, str | None]:
        """Return why a term before the winner's gave no lasting leader, and the node that this reason is about.

        A reason is named only if events prove it. Suppose that b wins term 4, and term 3 was lost:

        - c won term 3: the winner fell.
        - No campaign for term 3 is known, as without logs: no winner was *seen*, but polls can miss a brief leader.
        - b and c both campaigned, and rejected each other at once: a split vote.
        - c campaigned first, and its older log cost it the quorum.
        - Otherwise the term just had no winner. That includes a campaign that began while too few voters were there,
          since it could not have won anyway.
        """
        if wins := [event for event in self._of_kind(ElectionEventKind.WIN) if event.term == term]:
            return DelayKind.WINNER_FELL, wins[0].node
        campaigns = [event for event in self._campaigns if event.term == term]
        if not campaigns:
            return DelayKind.NO_WINNER_SEEN, None
        if campaigns[0].at_s >= self._since_s or self._without_quorum is None:
            if self._lost_votes.is_split(campaigns):
                return DelayKind.SPLIT_VOTE, None
            if self._lost_votes.failed_for_older_log(campaigns[0]):
                return DelayKind.OLDER_LOG, campaigns[0].node
        return DelayKind.NO_WINNER, None

    # -- the winner's term

    def _silent_waits(self) -> _SilentWaits:
        """Time the winner's waits for a silent member. Only DotNext waits for replies once it has a majority.

        The winner can wait three times. Each wait ends with a request's timeout, and the next step follows at once.
        Suppose that a is paused at 0 s, and that b's requests to a time out after 1.5 s:

            wait           timeout    next step
            pre-vote       3.30 s     b campaigns at 3.31 s
            vote           4.81 s     b wins at 4.82 s
            replication    6.32 s     the first write at 6.35 s

        The vote is timed first, since its start (the campaign) and its end are both logged. Its length, 1.5 s, is taken
        as the request timeout, against which the other two waits are checked.
        """
        win = self._win
        own = [event for event in self._events if event.node == win.node and event.term == win.term]
        campaign = next((event for event in own if event.kind is ElectionEventKind.CAMPAIGN), None)
        if campaign is None or self._election.context.library is not RaftLibrary.DOTNEXT:
            return _SilentWaits()
        in_vote = self._timeout_that_released(win.at_s, campaign.at_s)
        if in_vote is None:
            return _SilentWaits()
        waits = _SilentWaits(in_vote.peer, vote_s=in_vote.at_s - campaign.at_s)
        # A pre-vote that began after `_since_s` can't time out before `_since_s + vote_s`. The call adds half of
        # `_RELEASED_WITHIN_S` back, so the timeout may be 0.2 s earlier than that.
        if self._timeout_that_released(campaign.at_s, self._since_s + waits.vote_s - _RELEASED_WITHIN_S):
            waits = replace(waits, pre_vote_s=waits.vote_s)  # a pre-vote logs no start, but has the same timeout
        in_replication = self._timeout_that_released(self._served_s(), win.at_s)
        # A request that was sent at the win times out about `vote_s` later. A later timeout is another request's.
        if in_replication is not None and in_replication.at_s - win.at_s < waits.vote_s + _RELEASED_WITHIN_S:
            waits = replace(waits, replication_s=in_replication.at_s - win.at_s)
        return waits

    def _timeout_that_released(self, step_s: float, began_s: float) -> ElectionEvent | None:
        """Return the timeout of a winner's request that held up the step at ``step_s``; None if there is none.

        The timeout must lie between 0.4 s before the step and 0.05 s after it. With a win at 4.82 s, a timeout at
        4.81 s has released the win, while a timeout at 4.0 s has not. It must also come at least 0.2 s after
        ``began_s``, the start of the wait: a request that times out sooner was sent before this wait.
        """
        earliest_s = max(step_s - _RELEASED_WITHIN_S, began_s + _RELEASED_WITHIN_S / 2)
        for event in self._election.events:
            is_own = event.kind is ElectionEventKind.NO_REPLY and event.node == self._win.node
            if is_own and earliest_s <= event.at_s <= step_s + MIN_DELAY_S:
                return event
        return None

    def _voting(self) -> Iterator[ElectionDelay]:
        """Yield the time of a long vote for which no reason was observed."""
        election = self._election
        began = first_detection(election)
        if self._campaigns and self._was_leader_silent():
            began = self._campaigns[0]
        if self._without_quorum is not None:
            yield ElectionDelay(DelayKind.AFTER_QUORUM, self._win.at_s - self._since_s)
        elif began is not None and began in self._events and self._win in self._events:
            seconds = self._win.at_s - max(0.0, began.at_s)
            if seconds >= MIN_SLOW_START_S:
                # etcd 3.4 reports a term only once it has a leader, so only their number is known
                is_counted = election.fault is not None and not election.context.cut_off
                yield ElectionDelay(DelayKind.VOTING, seconds, count=election.rounds if is_counted else 0)

    def _served_s(self) -> float:
        """Return until when the winner is known not to have served.

        Suppose that b wins at 1.0 s, and the first write is acknowledged at 3.0 s. That write may only have been sent
        late. So it counts only if a write downtime was measured, and precisely enough:

        - With a downtime known to within 0.02 s, writes were impossible until about 3.0 s, which is the result.
        - With a downtime known only to within 1.0 s, or with none, b may have served much sooner. The result is the
          time at which b was seen to serve, or else its win, but no later than the first write.
        """
        election = self._election
        servings = (event for event in election.events if event.kind is ElectionEventKind.SERVING)
        dated = (event for event in servings if event.uncertainty_s <= MAX_UNCERTAINTY_S)
        served_s = max((event.at_s for event in dated if event.node == self._win.node), default=self._win.at_s)
        if election.first_write_s is None:
            return served_s
        # The downtime's margin of error must be less than a quarter of the time that is blamed on the winner.
        is_proven = (
            election.without_writes_s is not None
            and 4 * election.write_uncertainty_s < election.first_write_s - self._win.at_s
        )
        return election.first_write_s if is_proven else min(served_s, election.first_write_s)

    def _slow_leader(self) -> Iterator[ElectionDelay]:
        seconds = self._served_s() - self._win.at_s
        later = (event for event in self._election.events if 0 < event.at_s - self._win.at_s < seconds)
        had_new_fault = any(event.kind is ElectionEventKind.FAULT and not is_return(event) for event in later)
        if seconds >= MIN_SLOW_START_S and not had_new_fault:
            yield ElectionDelay(DelayKind.SLOW_LEADER, seconds, self._win.node)
