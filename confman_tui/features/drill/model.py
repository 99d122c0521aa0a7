"""`DrillRound`: what one round of a drill has shown."""

from dataclasses import dataclass, replace

from confman_tui.checks.client_stall import ClientStall, worst_stall
from confman_tui.cluster.injected_fault import Fault
from confman_tui.elections.election import Election
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.results.parent import SavedEvidence


@dataclass(frozen=True, slots=True)
class DrillRound:
    """Round ``number`` of a drill's planned ``total``: a fault on one node, any election, and the node's recovery."""

    number: int
    total: int
    fault: Fault | None
    judged: bool
    """Whether the round could be checked. If not, it is inconclusive, and ``reason`` (otherwise empty) says why."""
    reason: str
    election: Election | None
    ok_per_tenth: tuple[tuple[float, int], ...] = ()
    """(seconds since the fault, acknowledged writes) for each 100 ms, to draw the round's throughput graph."""
    return_s: float | None = None
    """Recovery time: seconds from the end of the fault until the node had caught up or, if nothing could show that,
    followed the leader; None if not seen."""
    no_return: str = ""
    """Why the node did not recover in time; empty if it did or was not waited for."""
    back: NodeRecovery | None = None
    """The phases of the node's recovery and their effect on writes; None if not recorded."""
    began: float | None = None
    ended: float | None = None
    """``began`` is when the fault was requested, ``ended`` is after the node's recovery; both are epoch seconds."""
    was_leader: bool = True
    votes_s: float | None = None
    """Seconds from the end of the fault until the node was a voter again; None for a learner."""
    rolling: bool = False
    """Whether the round is part of a rolling restart."""
    downtime: tuple[float, float] | None = None
    """The round's write downtime and its uncertainty in seconds, where that is not the election's: the total in a
    rolling restart, or else a longer outage."""
    client_stall_s: float | None = None
    """The longest time that a user went without a successful request."""
    stalled_users: int = 0
    """How many users had a failed request or waited for at least a second."""
    stall_unfinished: bool = False
    """Whether ``client_stall_s`` is a lower bound, because the stall's end was not seen."""

    @property
    def has_caught_up(self) -> bool:
        return self.back is not None and self.back.caught_up_s is not None

    @property
    def is_last(self) -> bool:
        """Whether no round can follow. A drill touches no further node while one is missing."""
        return self.number >= self.total or bool(self.no_return)

    @property
    def stall(self) -> ClientStall | None:
        return worst_stall([self], is_lower_bound=self.stall_unfinished)

    def completed(self, evidence: SavedEvidence) -> DrillRound:
        return replace(self, election=self.election and evidence.with_events(self.election))
