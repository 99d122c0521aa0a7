"""Divides an election into phases, from its origin to the first write."""

from enum import StrEnum

import msgspec

from confman_tui.elections.election import Election
from confman_tui.elections.record.times import times_of


class ElectionPhaseKind(StrEnum):
    DETECTION = "detection"
    """Until another node was first seen to give up the old leader."""
    VOTING = "voting"
    ELECTION = "detection and voting"
    """Both of these, if nothing shows where the one ended."""
    FIRST_WRITE = "takeover"
    """From the win to the first write."""


class ElectionPhase(msgspec.Struct, frozen=True):
    kind: ElectionPhaseKind
    start_s: float
    end_s: float

    @property
    def seconds(self) -> float:
        return round(self.end_s - self.start_s, 2)


def phases_of(election: Election) -> tuple[ElectionPhase, ...]:
    """Return the phases that have ended, without gaps. A stall, in which nobody was elected, has none, and neither has
    a restart."""
    times = times_of(election)
    phases = []
    if times.detection_s is not None:
        phases.append(ElectionPhase(ElectionPhaseKind.DETECTION, 0.0, times.detection_s))
    if times.elected_s is None:
        return tuple(phases)
    kind = ElectionPhaseKind.VOTING if phases else ElectionPhaseKind.ELECTION
    phases.append(ElectionPhase(kind, times.detection_s or 0.0, times.elected_s))
    if times.first_write_s is not None:
        phases.append(ElectionPhase(ElectionPhaseKind.FIRST_WRITE, times.elected_s, times.first_write_s))
    return tuple(phases)
