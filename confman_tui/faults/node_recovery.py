"""The measurements of a node's recovery from a fault."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.settings.fault_kinds import FaultKind


@dataclass(frozen=True, slots=True)
class NodeRecovery:
    """One node's recovery, and its impact on the cluster. Steps are in seconds from ``at``; None: not seen."""

    node: str
    at: float
    """When the node was resumed, healed or restarted."""
    fault: FaultKind | None
    """The fault that it recovers from; None: its process had ended by itself."""
    by: str
    """Who undid the fault: ``you``, ``drill``, ``schedule``, ``exit`` or ``someone else``."""
    away_s: float | None = None
    """How long the fault had lasted."""
    answers_s: float | None = None
    """Seconds until the node gave a valid response."""
    follows_s: float | None = None
    """Seconds until the node was ready and followed the leader in its term."""
    caught_up_s: float | None = None
    """Seconds until the node followed the leader and served a read that was not stale."""
    uncertainty_s: float = 0.0
    """Each step may have happened this much earlier: the longest time between two observations of the node."""
    dip_s: float | None = None
    """How long write throughput was lower than before; 0: never. None: the load was not steady."""
    dip_share: float | None = None
    """The rate of acknowledged writes in that time, as a share of the rate before; None if there was no dip."""
    writes_missed: float | None = None
    """Writes missing in that time compared with the rate before; None if there was no dip."""
    writes_failed: int = 0
    """Writes sent during the recovery that failed or timed out."""
    election_s: float | None = None
    """Seconds until the recovery caused the loss of the leader; None if it did not."""
    new_leader: str | None = None
    """The leader after that, if known."""
    over: bool = False
    """Whether the measurement is complete, including the impact on throughput and leadership."""

    @property
    def total_s(self) -> float | None:
        """Seconds until the last step: `caught_up_s`, or `follows_s` if nothing was read."""
        return self.follows_s if self.caught_up_s is None else self.caught_up_s

    @property
    def had_impact(self) -> bool:
        return bool(self.dip_s or self.writes_failed or self.election_s is not None)
