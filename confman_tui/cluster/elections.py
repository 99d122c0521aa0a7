"""The values that an election is measured in: faults, stretches without writes, the election itself."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum

from confman_tui.cluster.fault_command import FaultCommand as FaultCommand
from confman_tui.settings.fault_kinds import FaultKind as FaultKind


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault, or its undoing, that this program caused on one node."""

    kind: FaultKind
    node: str
    at: float
    """When the signal was sent, the link cut, or the command started; in `FaultCaused`, when its effect was seen."""
    by: str = "you"
    """Who asked for it: ``you`` (a key), ``drill``, ``schedule`` (``--faults``), ``exit``."""
    amount: float | None = None
    """Seconds that messages are late (`FaultKind.SLOW`), or the share of them that is lost (`FaultKind.LOSE`)."""
    command: FaultCommand | None = field(default=None, compare=False)
    """None: this program did it itself, at once."""
    peer: str = ""
    """The other end of a partition, also on the `FaultKind.HEAL` that ends it."""

    @property
    def nodes(self) -> tuple[str, ...]:
        return (self.node, self.peer) if self.peer else (self.node,)


@dataclass(frozen=True, slots=True)
class WriteWindow:
    """A period in which no write was acknowledged."""

    start: float
    """The last acknowledgement before."""
    end: float | None
    """The first acknowledgement after; None while it lasts."""
    uncertainty_s: float
    """By how much the time without possible writes may differ from `seconds`: half of what the attempts at both edges
    leave open, plus the additional time that another client may see; see `WriteStream`."""
    intended: int = 0
    """Writes started within the window."""
    longest_wait_s: float = 0.0
    """The longest wait of a write that finally succeeded."""
    likely_s: float | None = None
    """The middle between the shortest and the longest possible time without possible writes."""
    from_poll: bool = False
    """Set if there was no attempt to write before: ``start`` is then the last poll that showed a working leader."""
    stood_still_s: float = 0.0
    """For how long this program itself did not run within it, at least: it was stopped, or had no core."""

    @property
    def seconds(self) -> float | None:
        """For how long writes were impossible, ± ``uncertainty_s``; None while it lasts. Shorter than from ``start`` to
        ``end``, which includes the time until the next attempt at both edges."""
        if self.end is None:
            return None
        return self.end - self.start if self.likely_s is None else self.likely_s


class ElectionCause(StrEnum):
    """Why a leader was replaced; `confman_tui.cluster.election_cause` judges it."""

    INJECTED = "injected"
    """An injected fault: `Election.fault`."""
    NODE_GONE = "node_gone"
    """Somebody else's doing: the old leader's process died or stopped answering, or too few nodes were left to follow
    it."""
    SPURIOUS = "spurious"
    """No fault: the old leader was alive and answering while another was elected. A heartbeat was late or lost."""
    UNKNOWN = "unknown"
    TRANSFER = "transfer"
    """The old leader handed over, because someone else asked it to or stopped it gracefully."""
    PARTITION = "partition"
    """The old leader kept responding to us, but was cut off from the other members."""

    @property
    def words(self) -> str:
        """``node gone``."""
        return self.value.replace("_", " ")


@dataclass(frozen=True, slots=True)
class Election:
    """One election, or a stall of the leader without one (`stalled`), with each step in seconds from its origin. None:
    the step was not seen."""

    origin: float
    """The injected fault's time or, without one, the last moment at which the old leader was seen to work."""
    fault: Fault | None
    old_leader: str | None
    new_leader: str | None
    term_before: int | None
    term_after: int | None
    rounds: int
    """Number of terms used: term_after minus term_before."""
    lost_s: float | None
    """Until the old leader was lost: when the first poll was sent that showed it."""
    term_s: float | None
    """Until the first higher term was seen."""
    claim_s: float | None
    """Until a node named itself or was named as the new leader."""
    serving_s: float | None
    """Until a node said that it leads."""
    agree_s: float | None
    """Until all live nodes named the new leader."""
    first_write_s: float | None
    """Until the first acknowledged write."""
    without_writes_s: float | None
    """For how long writes were impossible (`WriteWindow.seconds`); None if that was too short to count. What
    an independent client sees lies within this ± ``write_uncertainty_s``."""
    uncertainty_s: float
    """Uncertainty of the steps seen by polling, in seconds."""
    write_uncertainty_s: float
    """Uncertainty of ``without_writes_s``, in seconds: half of the interval in which it lies."""
    detected_s: float | None = None
    """Until the loss was known: the poll's answer had come, or its deadline had passed. `lost_s` says when it
    happened."""
    intended_writes: int = 0
    longest_wait_s: float = 0.0
    reads_ok: int = 0
    """Reads served between origin and the first acknowledged write."""
    reads_failed: int = 0
    recover90_s: float | None = None
    """Until throughput was back at 90 % of what it was before, in seconds from the origin."""
    writes_missed: float | None = None
    """Writes not served until then, against the rate before."""
    writes_from_poll: bool = False
    """Whether ``without_writes_s`` counts from the last poll that showed a working leader, because there was no attempt
    to write."""
    stuck_writes: int = 0
    """Writes that were without an answer for more than a second after others had passed again."""
    stuck_s: float = 0.0
    """The longest time that one of them took, whatever became of it."""
    stuck_on: str | None = None
    """The nodes that kept them, with blanks between."""
    cause: ElectionCause | None = None
    """None: nobody was elected (yet), or it was kept by a version that did not judge it."""
    evidence: str = ""
    """What speaks for the cause, in words."""
    transfer: bool = False
    """Whether the old leader handed over, whoever caused that."""
    client_stall_s: float | None = None
    stalled_users: int = 0
    """See `confman_tui.checks.client_stall`."""

    @property
    def stalled(self) -> bool:
        """Whether the old leader goes on in its term: it was lost for a while, but no other was elected."""
        if self.term_after is None:  # a client agent reports no term
            return self.new_leader is not None and self.new_leader == self.old_leader
        return self.new_leader is not None and self.term_after == self.term_before
