"""Finds what many elections have in common, to point at the reason why a cluster keeps electing.

A "trait" is one fact about an election, such as its cause, its old leader, or the follower that gave up first. Only
elections that nobody asked for count (`unplanned`).
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum

import msgspec

from confman_tui.elections.diagnosis.causes import DiagnosedCause
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import ElectionEventKind, EventSource

MANY_ELECTIONS = 3
_GIVING_UP = (
    ElectionEventKind.TIMEOUT,
    ElectionEventKind.LEADER_LOST,
    ElectionEventKind.PRE_VOTE,
    ElectionEventKind.CAMPAIGN,
)


class TraitKind(StrEnum):
    """The most telling first."""

    CAUSE_ON_NODE = "cause_on_node"
    CAUSE = "cause"
    FIRST_WITHOUT_LEADER = "first_without_leader"
    OLD_LEADER = "old_leader"
    LEADER_FAILED_POLLS = "leader_failed_polls"
    LEADER_RESPONDED = "leader_responded"


class ElectionTrait(msgspec.Struct, frozen=True):
    kind: TraitKind
    node: str | None = None
    cause: DiagnosedCause | None = None


def unplanned(elections: Iterable[Election]) -> list[Election]:
    """Leave out stalls, restarts, what our faults may have caused, and what may have been a transfer."""
    return [election for election in elections if not (election.stalled or _may_be_planned(election))]


def _may_be_planned(election: Election) -> bool:
    """Return whether this program or an operator may have brought the election about.

    An election has two accounts of its cause: `Election.cause`, mainly from the timing of the polls, and the diagnosis,
    which also uses the logs. A transfer in either counts. But by timing alone, a quick election looks like a transfer
    too, so the diagnosis overrules that if it has evidence against a transfer, such as a follower's logged timeout.
    """
    diagnosis = election.diagnosis
    if election.fault is not None or election.is_restart or (diagnosis and DiagnosedCause.FAULT in diagnosis.causes):
        return True
    if diagnosis is not None and diagnosis.only_cause is DiagnosedCause.TRANSFER:
        return True
    return election.cause is ElectionCause.TRANSFER and not (diagnosis and diagnosis.rules_out_transfer)


def shared_trait(elections: Sequence[Election]) -> tuple[ElectionTrait, int] | None:
    """Return the most telling trait that three quarters of many elections have, and how many have it."""
    counts = Counter(trait for election in elections for trait in _traits_of(election))
    common = [trait for trait, count in counts.items() if count >= max(MANY_ELECTIONS, 0.75 * len(elections))]
    best = min(common, key=lambda trait: list(TraitKind).index(trait.kind), default=None)
    return None if best is None else (best, counts[best])


def _traits_of(election: Election) -> Iterator[ElectionTrait]:
    diagnosis = election.diagnosis
    if diagnosis is not None and diagnosis.only_cause and not diagnosis.is_unknown:
        yield ElectionTrait(TraitKind.CAUSE, cause=diagnosis.only_cause)
        if diagnosis.node is not None:
            yield ElectionTrait(TraitKind.CAUSE_ON_NODE, diagnosis.node, diagnosis.only_cause)
    if election.old_leader is not None:
        yield ElectionTrait(TraitKind.OLD_LEADER, election.old_leader)
    own = {event.kind for event in election.events if event.node == election.old_leader}
    if own & {ElectionEventKind.DOWN, ElectionEventKind.UNRESPONSIVE}:
        yield ElectionTrait(TraitKind.LEADER_FAILED_POLLS)
        return  # then it is chance which follower notices first
    if diagnosis is not None and not diagnosis.is_unknown and not election.context.events_left_out:
        yield ElectionTrait(TraitKind.LEADER_RESPONDED)
    if (first := _first_without_leader(election)) is not None:
        yield ElectionTrait(TraitKind.FIRST_WITHOUT_LEADER, first)


def _first_without_leader(election: Election) -> str | None:
    """Return the follower that certainly gave up the leader before any other did."""
    events = [
        event
        for event in election.events
        if event.kind in _GIVING_UP and event.node != election.old_leader and event.source is not EventSource.METRICS
    ]
    if not events:
        return None
    first = min(events, key=lambda event: event.at_s)
    is_certain = all(event.node == first.node or event.at_s - event.uncertainty_s > first.at_s for event in events)
    return first.node if is_certain else None
