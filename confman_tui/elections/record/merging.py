"""Keeps one event where several sources saw the same thing. A log line is the most exact, and a counter the least."""

from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import replace

from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.own_events import is_return

_SAME_EVENT_WITHIN_S = 0.2
_REJECTED_WITHIN_S = 0.5
_CANDIDACY = frozenset({ElectionEventKind.PRE_VOTE, ElectionEventKind.CAMPAIGN})
_GIVING_UP_THE_LEADER = _CANDIDACY | {ElectionEventKind.LEADER_LOST, ElectionEventKind.TIMEOUT}
_IN_ITS_TERM = frozenset(
    {
        ElectionEventKind.CAMPAIGN,
        ElectionEventKind.VOTE,
        ElectionEventKind.WIN,
        ElectionEventKind.STEP_DOWN,
        ElectionEventKind.NEW_TERM,
    }
)
"""The kinds which show that their node has reached the event's term."""


def without_duplicates(events: Sequence[ElectionEvent], without_log: Collection[str] = ()) -> list[ElectionEvent]:
    """Return the events with each occurrence once, from its most exact source.

    ``events`` and the result are in order of time. ``without_log`` are the nodes whose logs were not read.

    - A polled event is dropped if its node's log shows the same. b's logged campaign for term 3 replaces the polls'
      `LEADER_LOST` and `NEW_TERM`. If c logs only its vote, its polled `FOLLOW` stays.
    - The metrics only count pre-votes and campaigns, so their events can't be matched with lines. Once any log has a
      candidacy, they are dropped for all nodes whose logs were read.
    - An event that is only a part of another is dropped: giving up the leader at a timeout or a vote, and a polled
      `SERVING` right at the win.
    """
    logged = _logged_once(_logged_with_complete_rejections(events))
    has_logged_candidates = any(event.kind in _CANDIDACY for event in logged)
    logged_by_node: defaultdict[str | None, list[ElectionEvent]] = defaultdict(list)
    for event in logged:
        logged_by_node[event.node].append(event)
    kept = [event for event in logged if not _is_implied(event, logged_by_node[event.node])]
    for event in events:
        if event.source is EventSource.LOG:
            continue
        if event.source is EventSource.METRICS and has_logged_candidates and event.node not in without_log:
            continue
        if event.source is EventSource.POLL and any(_shows(line, event) for line in logged_by_node[event.node]):
            continue
        kept.append(event)
    wins = [event for event in kept if event.kind is ElectionEventKind.WIN]
    return sorted((event for event in kept if not _serves_at_once(event, wins)), key=lambda event: event.at_s)


def _logged_with_complete_rejections(events: Sequence[ElectionEvent]) -> list[ElectionEvent]:
    logged = [event for event in events if event.source is EventSource.LOG]
    candidacies = [event for event in logged if event.kind in _CANDIDACY]
    returns_s = [event.at_s for event in events if is_return(event)]
    # a node's return releases older requests, whose rejections would seem to belong to the latest candidacy
    undisturbed = [
        event for event in candidacies if all(abs(event.at_s - at_s) > _REJECTED_WITHIN_S for at_s in returns_s)
    ]
    return [_with_its_candidacy(event, undisturbed) for event in logged]


def _with_its_candidacy(event: ElectionEvent, candidacies: Sequence[ElectionEvent]) -> ElectionEvent:
    """Complete a rejection whose line has only the candidate or only the term, if just one candidacy fits it.

    HashiCorp's raft logs "rejecting vote request since we have a leader" without a term, and "duplicate requestVote for
    same term" without a candidate. If b campaigns for term 3 at 1.0 s and c rejects b at 1.01 s, the rejection gets
    term 3. A rejection at 1.9 s stays as it is, since it is too late to be matched with that campaign.
    """
    if event.kind is not ElectionEventKind.REJECTION or (event.term is None) == (event.peer is None):
        return event
    kind = ElectionEventKind.PRE_VOTE if event.in_pre_vote else ElectionEventKind.CAMPAIGN
    fitting = [
        candidacy
        for candidacy in candidacies
        if -candidacy.uncertainty_s <= event.at_s - candidacy.at_s <= _REJECTED_WITHIN_S
        and candidacy.kind is kind
        and candidacy.node != event.node
        and event.peer in (None, candidacy.node)
        and event.term in (None, candidacy.term)
    ]
    if len(fitting) != 1:
        return event
    return replace(event, term=fitting[0].term, peer=fitting[0].node)


def _is_implied(event: ElectionEvent, of_its_node: Sequence[ElectionEvent]) -> bool:
    """Return whether a node only gave up its leader as a part of its timeout or its vote."""
    if event.kind is not ElectionEventKind.LEADER_LOST:
        return False
    steps = (other for other in of_its_node if other.kind in (ElectionEventKind.TIMEOUT, ElectionEventKind.VOTE))
    return any(0 <= event.at_s - step.at_s <= _SAME_EVENT_WITHIN_S for step in steps)


def _logged_once(logged: Sequence[ElectionEvent]) -> list[ElectionEvent]:
    """Drop the second line about one event, as when both a voter and its candidate log a vote. Keep the reason."""
    kept: list[ElectionEvent] = []
    positions: dict[tuple[object, ...], int] = {}
    for event in logged:
        key = (event.kind, event.node, event.peer, event.term, event.in_pre_vote)
        position = positions.get(key)
        if position is None or not _is_repeat(kept[position], event):
            positions[key] = len(kept)
            kept.append(event)
        elif event.reason and not kept[position].reason:
            kept[position] = event
    return kept


def _is_repeat(first: ElectionEvent, second: ElectionEvent) -> bool:
    is_once_per_term = first.kind in _IN_ITS_TERM and first.term is not None
    return is_once_per_term or second.at_s - first.at_s <= _SAME_EVENT_WITHIN_S


def _shows(logged: ElectionEvent, polled: ElectionEvent) -> bool:
    """Return whether a node's log line already shows what a poll of that node found."""
    if logged.at_s - logged.uncertainty_s > polled.at_s + _SAME_EVENT_WITHIN_S:
        return False
    is_recent = logged.at_s >= polled.at_s - polled.uncertainty_s - _SAME_EVENT_WITHIN_S
    match polled.kind:
        case ElectionEventKind.NEW_TERM:
            return logged.kind in _IN_ITS_TERM and logged.term == polled.term
        case ElectionEventKind.LEADER_LOST:
            if logged.kind is polled.kind and logged.peer is not None and logged.peer == polled.peer:
                return True  # Vault's API names a lost leader until there is a new one
            return logged.kind in _GIVING_UP_THE_LEADER and is_recent
        case ElectionEventKind.WIN:
            return logged.kind is polled.kind and (logged.term == polled.term or None in (logged.term, polled.term))
        case ElectionEventKind.FOLLOW:
            return logged.kind is polled.kind and logged.peer == polled.peer and is_recent
        case ElectionEventKind.BACK:
            return logged.kind is polled.kind and not polled.reason
        case _:
            return logged.kind is polled.kind


def _serves_at_once(event: ElectionEvent, wins: Sequence[ElectionEvent]) -> bool:
    if event.kind is not ElectionEventKind.SERVING or event.source is not EventSource.POLL:
        return False
    return any(win.node == event.node and abs(event.at_s - win.at_s) <= _SAME_EVENT_WITHIN_S for win in wins)
