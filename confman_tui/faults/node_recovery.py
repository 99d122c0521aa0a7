"""The measurements of a node's recovery from a fault."""

from dataclasses import dataclass

from confman_tui.settings.faults.kinds import FaultKind


@dataclass(frozen=True, slots=True)
class NodeRecovery:
    """A node's recovery and its impact on the cluster. Its steps (`answers_s`, `follows_s`, `caught_up_s`) are in
    seconds after ``at``, or None if not observed."""

    node: str
    at: float
    """When the node was resumed, healed or restarted."""
    fault: FaultKind | None
    """The fault that the node recovers from; None if its process had exited by itself."""
    by: str
    """Who undid the fault: ``you``, ``drill``, ``schedule``, ``exit`` or ``someone else``."""
    away_s: float | None = None
    """How long the fault had lasted."""
    answers_s: float | None = None
    """Seconds until the node gave a valid response."""
    follows_s: float | None = None
    """Seconds until the node was ready and followed the leader in its term."""
    caught_up_s: float | None = None
    """Seconds until the node followed the leader and had what it missed; None unless it then showed a new entry."""
    uncertainty_s: float = 0.0
    """Each step may have happened this much earlier: the longest time between two observations of the node."""
    dip_s: float | None = None
    """Seconds for which write throughput was lower than before; 0 if it never was, None if the load was unsteady."""
    dip_share: float | None = None
    """The write throughput during the dip, as a fraction of the throughput before; None without a dip."""
    writes_missed: float | None = None
    """How many fewer writes were acknowledged during the dip than at the earlier rate; None without a dip."""
    writes_failed: int = 0
    """Writes sent during the recovery that failed or timed out."""
    election_s: float | None = None
    """Seconds until the leader was lost, if that was during the recovery. Only the diagnosis can tell why."""
    new_leader: str | None = None
    """The winner of that election, if known."""
    over: bool = False
    """Whether the measurement is complete, including the impact on throughput and leadership."""
    unobserved_s: float = 0.0
    """This program's own stall before the last step. The steps are then only upper bounds."""

    @property
    def total_s(self) -> float | None:
        """Seconds until the last step: `caught_up_s`, or `follows_s` if catching up was not observed."""
        return self.follows_s if self.caught_up_s is None else self.caught_up_s
