"""Divides an election into phases, from its origin to the first write."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from math import inf

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.participation import non_voters_of

_SIGNS_OF_DETECTION = frozenset(
    {
        ElectionEventKind.TIMEOUT,
        ElectionEventKind.LEADER_LOST,
        ElectionEventKind.PRE_VOTE,
        ElectionEventKind.CAMPAIGN,
        ElectionEventKind.NEW_TERM,
    }
)


class ElectionPhaseKind(StrEnum):
    DETECTION = "detection"
    """Until another node was first seen to give up the old leader."""
    VOTING = "voting"
    ELECTION = "detection and voting"
    """Both of these, if nothing shows where the one ended."""
    FIRST_WRITE = "first write"


@dataclass(frozen=True, slots=True)
class ElectionPhase:
    kind: ElectionPhaseKind
    start_s: float
    end_s: float

    @property
    def seconds(self) -> float:
        return self.end_s - self.start_s


def final_win(election: Election) -> ElectionEvent | None:
    wins = (event for event in reversed(election.events) if event.kind is ElectionEventKind.WIN)
    return next((win for win in wins if election.new_leader in (None, win.node)), None)


def won_s(election: Election) -> float | None:
    """Return when the new leader had won. A poll can show that after the first write, which proves it too."""
    win = final_win(election)
    if win is None:
        return election.elected_s
    first_write_s = inf if election.first_write_s is None else election.first_write_s
    return max(0.0, min(win.at_s, first_write_s))


def first_detection(election: Election) -> ElectionEvent | None:
    """Return the first event in which a voting follower gave up the old leader. Metrics are too coarse to date that."""
    context = election.context
    not_followers = (election.old_leader, *context.absent, *context.cut_off, *non_voters_of(election))
    for event in election.events:
        if event.kind is ElectionEventKind.WIN:
            break
        is_dated = event.source is not EventSource.METRICS
        if event.kind in _SIGNS_OF_DETECTION and event.node not in not_followers and is_dated:
            return event
    return None


def phases_of(election: Election) -> tuple[ElectionPhase, ...]:
    """Return the phases that have ended, without gaps. A stall, in which nobody was elected, has none, and neither has
    a restart."""
    if election.stalled or election.is_restart:
        return ()
    won = won_s(election)
    detection = first_detection(election)
    phases = []
    if detection is not None:
        detected = max(0.0, detection.at_s if won is None else min(detection.at_s, won))
        phases.append(ElectionPhase(ElectionPhaseKind.DETECTION, 0.0, detected))
        if won is not None:
            phases.append(ElectionPhase(ElectionPhaseKind.VOTING, detected, won))
    elif won is not None:
        phases.append(ElectionPhase(ElectionPhaseKind.ELECTION, 0.0, won))
    if won is not None and election.first_write_s is not None:
        phases.append(ElectionPhase(ElectionPhaseKind.FIRST_WRITE, won, election.first_write_s))
    return tuple(phases)
