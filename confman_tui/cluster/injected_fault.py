"""The record of a fault that this program caused."""

from dataclasses import dataclass, field

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind

SAME_ONSET_S = 1.0
"""An outage that begins within this time of a fault begins with it: requests may be in flight or late."""
BY_USER = "you"
"""The value of `Fault.by` (who caused the fault) for faults injected with a key press."""
BY_OTHERS = "someone else"
"""The value of `Fault.by` when a supervisor such as systemd, or an operator, undid the fault. It is not shown, since
that operator may be the user."""
BY_EXIT = "exit"


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault, or its undoing, that this program caused on one node."""

    kind: FaultKind
    node: str
    at: float
    """When the fault was injected. In a `FaultCaused` event, it is when the fault's effect was seen."""
    by: str = BY_USER
    """Who requested the fault: ``you`` (the TUI's user), ``drill``, ``schedule`` (``--faults``) or ``exit``."""
    amount: float | None = None
    """The message delay in seconds (`FaultKind.SLOW`), or the fraction of messages lost (`FaultKind.LOSE`)."""
    command: FaultCommand | None = field(default=None, compare=False)
    """None if this program caused the fault directly, without a user's command."""
    peer: str = ""
    """The other end of a partition, also on the `FaultKind.HEAL` that ends it."""
    power_cut: bool = False
    """Whether all nodes got this fault at once."""

    @property
    def name(self) -> str:
        """The fault as ``--fault`` names it."""
        return POWER_CUT if self.power_cut and self.kind is FaultKind.KILL else str(self.kind)

    @property
    def nodes(self) -> tuple[str, ...]:
        """The faulted node and, for a partition, its ``peer``."""
        return (self.node, self.peer) if self.peer else (self.node,)
