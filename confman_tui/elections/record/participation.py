"""Tells which nodes could take part in an election at each moment."""

from typing import NamedTuple

from confman_tui.core.quorum import quorum_of
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEventKind
from confman_tui.settings.faults.kinds import FaultKind

_CUTTING_OFF = frozenset(kind for kind in FaultKind if kind.removes_node and kind.affects_links)
_HALTING = frozenset({FaultKind.KILL, FaultKind.PAUSE})
_SIGNS_OF_LIFE = frozenset({ElectionEventKind.BACK, ElectionEventKind.CAMPAIGN, ElectionEventKind.VOTE})


class _Missing(NamedTuple):
    since_s: float
    halted: frozenset[str | None]
    cut_off: frozenset[str | None]


def non_voters_of(election: Election) -> frozenset[str | None]:
    """Return the nodes without a vote. A leader has one, even if the member list is older than its promotion."""
    return frozenset(election.context.non_voters) - {election.old_leader, election.new_leader}


class Participation:
    """A voter is missing while a fault halts it or cuts it off, or while it is down. Slow polls alone don't count."""

    def __init__(self, election: Election) -> None:
        self._voter_count = election.context.voters
        self._possible_voters = frozenset[str | None](election.context.nodes) - non_voters_of(election)
        """The voters that were seen. If the member list has only their number, this may include learners."""
        halted = frozenset[str | None](election.context.absent)
        cut_off = frozenset[str | None](election.context.cut_off)
        self._changes = [_Missing(0.0, halted, cut_off)]
        for event in election.events:
            fault = event.reason if event.kind is ElectionEventKind.FAULT else ""
            if event.at_s < 0 and event.kind in _SIGNS_OF_LIFE and event.node in election.context.absent:
                continue  # it has gone again since
            if fault in _HALTING or event.kind is ElectionEventKind.DOWN:
                halted |= {event.node}
            elif fault in (FaultKind.RESUME, FaultKind.RESTART) or event.kind in _SIGNS_OF_LIFE:
                halted -= {event.node}
            elif fault in _CUTTING_OFF:
                cut_off |= {event.node}
            elif fault == FaultKind.HEAL:
                cut_off -= {event.node}
            if (halted, cut_off) != self._changes[-1][1:]:
                self._changes.append(_Missing(max(0.0, event.at_s), halted, cut_off))

    def is_quorum(self, votes: int) -> bool:
        return votes >= quorum_of(self._voter_count or len(self._possible_voters))

    def is_cut_off(self, node: str | None, at_s: float) -> bool:
        return node in next(missing for missing in reversed(self._changes) if missing.since_s <= max(0.0, at_s)).cut_off

    def period_without_quorum(self, won_s: float) -> tuple[float, float] | None:
        """Return the last period before the win in which too many voters were missing, if its end was seen."""
        if not self._voter_count:
            return None
        period = None
        began_s = None
        at_most = max(self._voter_count, len(self._possible_voters))
        for missing in self._changes:
            has_quorum = self.is_quorum(at_most - len((missing.halted | missing.cut_off) & self._possible_voters))
            if not has_quorum and began_s is None:
                began_s = missing.since_s
            elif has_quorum and began_s is not None and missing.since_s <= won_s:
                period = (began_s, missing.since_s)
                began_s = None
        return period
