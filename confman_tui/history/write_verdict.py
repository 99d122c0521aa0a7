"""`Verification`: the result of reading a run's writes back, as frozen data.

After a run, the durability check reads the written keys from each node. It may also read *seeded* keys, which were
written before the run. A verification has *failed* if it found wrong data, and has *passed* only if it also read enough
to be `Verification.conclusive`. For example, if only one node of three could be read, it is inconclusive although that
node has every write.
"""

from dataclasses import dataclass
from enum import StrEnum

import msgspec

from confman_tui.core.quorum import quorum_of


class UnreadNode(msgspec.Struct, frozen=True):
    """A node that was left out of a verification, with a reason such as ``not ready for 30 s``."""

    node: str
    why: str


class StopCause(StrEnum):
    """Why this program ended a check before it was complete."""

    SKIPPED = "skipped"
    """The user pressed the stop key."""
    INTERRUPTED = "interrupted"
    """The program had to end at once, as after a signal."""
    STALLED = "stalled"
    """The user had quit, and the check made no progress."""

    @property
    def text(self) -> str:
        return {
            StopCause.SKIPPED: "the check was skipped",
            StopCause.INTERRUPTED: "the program was interrupted",
            StopCause.STALLED: "the check stalled while quitting",
        }[self]


class Breach(StrEnum):
    """The kind of durability violation. An acknowledged write is `LOST` if a majority of the nodes lacks it, and
    `DIVERGED` if a caught-up minority does. A `PHANTOM` is a refused write that is present."""

    LOST = "lost"
    UNREADABLE = "unreadable"
    """An acknowledged write that no node can return, although all serve other keys."""
    DIVERGED = "diverged"
    PHANTOM = "phantom"
    LATE_PHANTOM = "late phantom"
    """A refused write that was absent when the run was verified, but present when it was read again later."""


class WriteKind(StrEnum):
    """The kind of the write that a key with a violation should reflect, but does not."""

    WRITE = "write"
    DELETE = "delete"
    SEED = "seed"


class BrokenKey(msgspec.Struct, frozen=True):
    """A key with a durability violation."""

    key: str
    """``namespace/key``."""
    breach: Breach
    holds: dict[str, str] = msgspec.field(default_factory=dict)
    """The key's state on each configured node, by base URL: ``as written``, ``nothing``, ``another value``, ``a refused
    value``, ``an error`` or ``not read``, followed by ``(not caught up)`` where the state proves nothing."""
    write: WriteKind | None = None
    """The kind of the key's last acknowledged write; None if not recorded."""


@dataclass(frozen=True, slots=True)
class Verification:
    """The result of reading a run's writes back from the nodes. Integer fields count writes unless noted otherwise."""

    acknowledged: int = 0
    refused: int = 0
    """Certainly refused: the write can't have happened."""
    unknown: int = 0
    """Indeterminate: the write may or may not have happened."""
    lost: int = 0
    """Acknowledged, but absent or different on a majority of the configured nodes. Includes ``unreadable``."""
    stale: int = 0
    """Acknowledged, at first absent or different on a node, but correct when read again."""
    recovered: int = 0
    """Indeterminate, but applied."""
    phantom: int = 0
    """Certainly refused, but present on a node. Includes those counted in ``late``."""
    checked: int = 0
    """Writes of the run that were read back, whatever their outcome."""
    seconds: float = 0.0
    """How long the verification took."""
    broken: tuple[BrokenKey, ...] = ()
    """Each lost, diverged or phantom write (the first 1,000)."""
    note: str = ""
    """Text on why the check is inconclusive, what was left unchecked, and which nodes were left out."""
    without: tuple[UnreadNode, ...] = ()
    """The configured nodes that were left out."""
    unread: int = 0
    """Writes that were not read back, because of a stop or because no node was left to read from."""
    asked: bool = True
    """Whether verification was requested; False with ``--verify off``."""
    by_probe: int = 0
    """Acknowledged background writes that probe availability. They are not load, so the run's metrics exclude them."""
    diverged: int = 0
    """Acknowledged, but permanently absent or different on a node that has caught up, though not on a majority."""
    not_caught_up: int = 0
    """Acknowledged, but absent or different only on nodes that had not caught up, which proves nothing."""
    unproven: int = 0
    """Acknowledged and correct on each node that was read, but these were fewer than a majority."""
    late: int = 0
    """How many of the phantom writes appeared only after the run was verified."""
    nodes_read: int = 0
    """The number of nodes that were read; over several runs, the minimum."""
    nodes: int = 0
    """The number of configured nodes; 0 if not recorded."""
    unreadable: int = 0
    """How many of the lost writes no node can return, although all serve other keys."""
    read_errors: int = 0
    """Keys whose reads keep failing on at least one node that serves other keys."""
    seeded: int = 0
    """Keys that were read back against their seeded value. They are not among the ``acknowledged`` writes."""
    lost_seeded: int = 0
    """How many of the lost writes are seeded keys."""
    lost_deletes: int = 0
    """How many of the lost writes are deletes, whose keys came back."""
    own_copies: bool | None = None
    """Whether each node that was read served its own copy; if not, the replicas were not compared. None: not known."""
    stop_cause: StopCause | None = None
    """Why this program left the ``unread`` writes unread; None if it did not stop the read-back."""
    lost_interrupted: int = 0
    """How many of the ``lost_seeded`` keys had a later write or delete that is indeterminate."""
    diverged_nodes: tuple[str, ...] = ()
    """The base URLs of the nodes on which the ``diverged`` keys are wrong."""

    @property
    def lost_keys(self) -> tuple[str, ...]:
        """``namespace/key`` of each lost, diverged or phantom write (the first 1,000)."""
        return tuple(one.key for one in self.broken)

    @property
    def majority_read(self) -> bool:
        """Whether a majority of the configured nodes was read, as far as known."""
        return self.nodes_read >= quorum_of(self.nodes) or not self.nodes

    @property
    def conclusive(self) -> bool:
        """Whether the check proves something: some writes were acknowledged, every write selected for checking was read
        from a majority, and none differed only on nodes that had not caught up. In a run that sent no write, seeded
        keys take the place of acknowledged writes."""
        open_ = self.unread + self.unproven + self.not_caught_up
        has_proof = self.checked > 0 and self.acknowledged > 0 if self.has_writes else self.seeded > 0
        return has_proof and open_ == 0 and self.majority_read

    @property
    def has_writes(self) -> bool:
        """Whether the run sent any write."""
        return self.acknowledged + self.refused + self.unknown > 0

    @property
    def inconclusive(self) -> bool:
        """Whether verification was requested and there was something to read back, but the result is not conclusive."""
        started = self.has_writes or self.seeded + self.unread > 0
        return self.asked and started and not self.conclusive

    @property
    def failed(self) -> bool:
        """Whether any write was lost, diverged or a phantom, however little was read."""
        return self.lost > 0 or self.diverged > 0 or self.phantom > 0

    @property
    def passed(self) -> bool:
        return self.conclusive and not self.failed
