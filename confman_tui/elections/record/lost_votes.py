"""Tells why candidates did not win, from the logs. No I/O.

A reason counts only if the candidate would have won without it. With cut or slow links, nodes campaign in the same term
too, and reject the requests that do arrive. So a rejection is evidence only if it came soon after its request.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import combinations
from math import inf

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, RaftLibrary, RejectionReason
from confman_tui.elections.record.participation import Participation, non_voters_of

_REACHED_WITHIN_S = 0.25
"""A working link delivers a request within this time, even between continents."""
_TOGETHER_WITHIN_S = 0.5
"""Lines this close may be of one exchange of requests. It is half of the shortest usual election timeout."""
_RIVALRY = ("", RejectionReason.ALREADY_VOTED)
"""The reasons for which one candidate rejects another. DotNext logs none."""


def _is_timely(rejection: ElectionEvent, request: ElectionEvent) -> bool:
    """Return whether the rejection came soon after the request. Only a line that names its candidate and its term may
    seem much earlier, as when the nodes' clocks differ."""
    took_s = rejection.at_s - request.at_s
    is_identified = rejection.peer is not None and rejection.term is not None
    is_soon = took_s <= min(_REACHED_WITHIN_S + rejection.uncertainty_s, _TOGETHER_WITHIN_S)
    return is_soon and (is_identified or took_s >= -request.uncertainty_s)


class LostVotes:
    def __init__(self, election: Election, events: Sequence[ElectionEvent], participation: Participation) -> None:
        """``events`` are those of the election's events that can be relied on."""
        self._election = election
        self._participation = participation
        self._non_voters = non_voters_of(election)
        self._by_kind: defaultdict[ElectionEventKind, list[ElectionEvent]] = defaultdict(list)
        for event in events:
            self._by_kind[event.kind].append(event)

    def _rejections_of(self, request: ElectionEvent) -> list[ElectionEvent]:
        """Return the timely rejections that can be of this campaign. HashiCorp's raft logs no term, or no candidate."""
        return [
            rejection
            for rejection in self._by_kind[ElectionEventKind.REJECTION]
            if not rejection.in_pre_vote
            and rejection.node != request.node
            and rejection.peer in (None, request.node)
            and rejection.term in (None, request.term)
            and _is_timely(rejection, request)
        ]

    # -- split votes

    def is_split(self, campaigns: Sequence[ElectionEvent]) -> bool:
        """Return whether two of a term's candidates reached each other, and lost only because both campaigned."""
        rivals = [
            campaign
            for campaign in campaigns
            if campaign.node not in self._non_voters
            and all(rejection.reason in _RIVALRY for rejection in self._rejections_of(campaign))
        ]
        return any(
            (self._was_rejected_by(first, second.node) and self._was_rejected_by(second, first.node))
            or self._crossed_on_dotnext(first, second)
            for first, second in combinations(rivals, 2)
        )

    def _was_rejected_by(self, campaign: ElectionEvent, voter: str | None) -> bool:
        return any(rejection.node == voter for rejection in self._rejections_of(campaign))

    def _crossed_on_dotnext(self, first: ElectionEvent, second: ElectionEvent) -> bool:
        """Return whether two campaigns for one term split the vote on DotNext, which logs rejections only at debug
        level.

        Two other things show that the candidates reached each other. DotNext campaigns only after a pre-vote that has
        passed, and it logs each request that times out. So both must have passed a pre-vote for this term and
        campaigned at about the same time, and no request between them may have timed out until the next term's
        campaign.

        Example: a is killed, and c and b campaign for term 3 at 1.10 s and 1.12 s. If b's request to a times out, the
        vote was still split. If its request to c does, the link may be the reason instead.
        """
        if self._election.context.library is not RaftLibrary.DOTNEXT or second.at_s - first.at_s > _TOGETHER_WITHIN_S:
            return False
        pair = {first.node, second.node}
        if not pair <= {event.node for event in self._by_kind[ElectionEventKind.PRE_VOTE] if event.term == first.term}:
            return False
        later = (event for event in self._by_kind[ElectionEventKind.CAMPAIGN] if (event.term or 0) > (first.term or 0))
        until_s = min((event.at_s for event in later), default=inf)
        return not any(
            {event.node, event.peer} == pair and first.at_s - _TOGETHER_WITHIN_S <= event.at_s <= until_s
            for event in self._by_kind[ElectionEventKind.NO_REPLY]
        )

    def proven_split_terms(self) -> tuple[int, ...]:
        """Return the terms without a win in which two candidates rejected each other. Other events may be missing."""
        won = {event.term for event in self._election.events if event.kind is ElectionEventKind.WIN}
        rejected: defaultdict[int, list[ElectionEvent]] = defaultdict(list)
        for campaign in self._by_kind[ElectionEventKind.CAMPAIGN]:
            reasons = {rejection.reason for rejection in self._rejections_of(campaign)}
            if campaign.term is not None and campaign.term not in won and RejectionReason.ALREADY_VOTED in reasons:
                rejected[campaign.term].append(campaign)
        return tuple(term for term, campaigns in rejected.items() if self.is_split(campaigns))

    # -- older logs

    def failed_for_older_log(self, campaign: ElectionEvent) -> bool:
        """Return whether the candidate would have had a quorum with the votes that its older log cost it."""
        own = [rejection for rejection in self._rejections_of(campaign) if rejection.peer == campaign.node]
        votes = self._by_kind[ElectionEventKind.VOTE]
        granted = {vote.node for vote in votes if (vote.peer, vote.term) == (campaign.node, campaign.term)}
        return self._would_have_won(campaign.node, own, granted)

    def failed_pre_vote_for_older_log(self, rejection: ElectionEvent) -> bool:
        """Return whether the event rejects a pre-vote that would have passed but for the candidate's older log.

        Granted pre-votes are not events, so the candidate and the voters that rejected it for its log must be a quorum
        by themselves. Of five voters, two such rejections are enough, and one is not. The rejections count together if
        they come within `_TOGETHER_WITHIN_S` of this one. If the candidate has logged pre-votes, this rejection must be
        a timely response to one of them.
        """
        if not rejection.in_pre_vote or rejection.reason != RejectionReason.OLDER_LOG:
            return False
        asked = [event for event in self._by_kind[ElectionEventKind.PRE_VOTE] if event.node == rejection.peer]
        if asked and not any(_is_timely(rejection, pre_vote) for pre_vote in asked):
            return False
        together = [
            other
            for other in self._by_kind[ElectionEventKind.REJECTION]
            if other.in_pre_vote
            and other.peer == rejection.peer
            and 0 <= other.at_s - rejection.at_s <= _TOGETHER_WITHIN_S
        ]
        return self._would_have_won(rejection.peer, together, set())

    def _would_have_won(
        self, candidate: str | None, rejections: Sequence[ElectionEvent], granted: set[str | None]
    ) -> bool:
        denied = {rejection.node for rejection in rejections if rejection.reason == RejectionReason.OLDER_LOG}
        if not denied or candidate in self._non_voters:
            return False
        return self._participation.is_quorum(len({candidate, *granted, *denied}))
