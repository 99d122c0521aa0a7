"""Puts an election's events into an order that is possible.

An event's time is the latest moment at which it can have happened. If one of its effects was seen earlier, the event
moves back to that time, but never by more than its uncertainty. Events of the same time follow Raft's steps.

Example: etcd 3.4's lines have no fraction of a second, so a win and then its vote are both read at 1.30 s, up to 0.1 s
late. The first write was acknowledged at 1.26 s. The result is vote, win and first write, all at 1.26 s.

A step that cannot have happened without an earlier one of another node, as a vote without its campaign, moves that one
a little further, since two logs need not have the same clock. Last, `absences` dates when nodes were away.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby

from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.absences import without_steps_in_absences

_STEPS = (
    ElectionEventKind.FAULT,
    ElectionEventKind.DISK_ERROR,
    ElectionEventKind.DEFRAGMENTATION,
    ElectionEventKind.SHUTDOWN,
    ElectionEventKind.DOWN,
    ElectionEventKind.UNRESPONSIVE,
    ElectionEventKind.BACK,
    ElectionEventKind.SNAPSHOT,
    ElectionEventKind.SLOW_FSYNC,
    ElectionEventKind.NO_REPLY,
    ElectionEventKind.TIMEOUT,
    ElectionEventKind.PRE_VOTE,
    ElectionEventKind.CAMPAIGN,
    ElectionEventKind.LEADER_LOST,
    ElectionEventKind.NEW_TERM,
    ElectionEventKind.STEP_DOWN,
    ElectionEventKind.REJECTION,
    ElectionEventKind.VOTE,
    ElectionEventKind.WIN,
    ElectionEventKind.SERVING,
    ElectionEventKind.FOLLOW,
    ElectionEventKind.FIRST_WRITE,
)
_BALLOTS = frozenset({ElectionEventKind.VOTE, ElectionEventKind.REJECTION})
_OF_ONE_TERM = _BALLOTS | {ElectionEventKind.PRE_VOTE, ElectionEventKind.CAMPAIGN, ElectionEventKind.WIN}
_TAKING_PART = frozenset({ElectionEventKind.CAMPAIGN, ElectionEventKind.VOTE, ElectionEventKind.WIN})
_ROUNDING_S = 0.002
"""Logs give milliseconds at best."""
CLOCKS_DIFFER_S = 0.25


def in_causal_order(events: Sequence[ElectionEvent], old_leader: str | None) -> tuple[ElectionEvent, ...]:
    dated: list[ElectionEvent] = []
    for event in sorted(events, key=_step_of, reverse=True):
        dated.append(_before_its_effects(event, dated, _is_required(event, events, old_leader)))
    ordered: list[ElectionEvent] = []
    for _, simultaneous in groupby(sorted(dated, key=lambda event: event.at_s), lambda event: event.at_s):
        ordered += _by_term_and_step(list(simultaneous))
    return without_steps_in_absences(ordered)


def _step_of(event: ElectionEvent) -> float:
    if event.kind is ElectionEventKind.REJECTION and event.in_pre_vote:
        return _STEPS.index(ElectionEventKind.PRE_VOTE) + 0.5
    return _STEPS.index(event.kind)


def _by_term_and_step(simultaneous: list[ElectionEvent]) -> list[ElectionEvent]:
    terms = [event.term for event in simultaneous if event.kind in _OF_ONE_TERM and event.term is not None]

    def position(event: ElectionEvent) -> tuple[int, float]:
        step = _step_of(event)
        if event.kind in _OF_ONE_TERM and event.term is not None:
            return event.term, step
        if step >= _STEPS.index(ElectionEventKind.WIN):
            return max(terms, default=0), step
        return min(terms, default=0), step

    return sorted(simultaneous, key=position)


def _is_required(event: ElectionEvent, events: Sequence[ElectionEvent], old_leader: str | None) -> bool:
    """Return whether the effects that the event has on other nodes can have no other cause."""
    if event.kind is ElectionEventKind.VOTE:
        votes = (other for other in events if other.kind is ElectionEventKind.VOTE and other.at_s < event.at_s)
        return all((vote.peer, vote.term) != (event.peer, event.term) for vote in votes)
    if event.kind is ElectionEventKind.WIN:
        return event.node != old_leader  # whom nodes may follow in its earlier term
    return event.kind is ElectionEventKind.CAMPAIGN


def _before_its_effects(event: ElectionEvent, later_steps: Sequence[ElectionEvent], is_required: bool) -> ElectionEvent:
    earliest_s = event.at_s - event.uncertainty_s

    def is_within_reach(other: ElectionEvent) -> bool:
        is_of_other_log = other.source is EventSource.LOG and other.node != event.node and not other.in_pre_vote
        is_of_this_term = other.term is not None or other.kind is ElectionEventKind.FOLLOW
        slack_s = CLOCKS_DIFFER_S if is_required and is_of_other_log and is_of_this_term else _ROUNDING_S
        return earliest_s - slack_s <= other.at_s < event.at_s

    within_reach = filter(is_within_reach, later_steps)
    at_s = min((other.at_s for other in within_reach if _leads_to(event, other)), default=event.at_s)
    return replace(event, at_s=at_s, uncertainty_s=round(max(0.0, at_s - earliest_s), 6))


def _leads_to(cause: ElectionEvent, effect: ElectionEvent) -> bool:
    if effect.kind is ElectionEventKind.FIRST_WRITE:
        return cause.kind in (ElectionEventKind.WIN, ElectionEventKind.SERVING)
    if effect.node == cause.node:
        return _leads_to_own_step(cause, effect)
    return _may_share_term(cause, effect) and _leads_to_peers_step(cause, effect)


def _may_share_term(first: ElectionEvent, second: ElectionEvent) -> bool:
    return first.term == second.term or None in (first.term, second.term)


def _leads_to_own_step(cause: ElectionEvent, effect: ElectionEvent) -> bool:
    takes_part = effect.kind in _TAKING_PART and effect.kind is not cause.kind
    match cause.kind:
        case ElectionEventKind.TIMEOUT:
            return takes_part or effect.kind is ElectionEventKind.PRE_VOTE
        case ElectionEventKind.LEADER_LOST | ElectionEventKind.STEP_DOWN:
            return takes_part and effect.source is cause.source
        case ElectionEventKind.NEW_TERM | ElectionEventKind.PRE_VOTE | ElectionEventKind.CAMPAIGN:
            return takes_part and _may_share_term(cause, effect)
        case _:
            return False


def _leads_to_peers_step(cause: ElectionEvent, effect: ElectionEvent) -> bool:
    match cause.kind:
        case ElectionEventKind.PRE_VOTE | ElectionEventKind.CAMPAIGN:
            return effect.kind in _BALLOTS and effect.peer == cause.node and cause.source is EventSource.LOG
        case ElectionEventKind.VOTE:
            return effect.kind is ElectionEventKind.WIN and effect.node == cause.peer
        case ElectionEventKind.WIN:
            return effect.kind is ElectionEventKind.FOLLOW and effect.peer == cause.node
        case _:
            return False
