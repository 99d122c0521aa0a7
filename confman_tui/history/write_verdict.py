"""What a verification of acknowledged writes ends as (`Verification`): plain and frozen."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum

from confman_tui.core.quorum import quorum_of


@dataclass(frozen=True, slots=True)
class UnreadNode:
    """A node whose answers did not count in a verification."""

    node: str
    why: str
    """In words, such as ``not ready for 30 s``."""


class Breach(StrEnum):
    """How the cluster broke its promise for one key."""

    LOST = "lost"
    DIVERGED = "diverged"
    PHANTOM = "phantom"
    LATE_PHANTOM = "late phantom"
    """Absent when the run was verified, but present when the refused writes were read once more."""


@dataclass(frozen=True, slots=True)
class BrokenKey:
    """A key for which the cluster broke its promise."""

    key: str
    """``namespace/key``."""
    breach: Breach
    holds: dict[str, str] = field(default_factory=dict)
    """What each configured node holds, in words, by its base URL: ``as written``, ``nothing``, ``another value``, ``a
    refused value``, ``not read``; ``(not caught up)`` where it proves nothing."""


@dataclass(frozen=True, slots=True)
class Verification:
    """The result of checking a run's writes. `confman_tui.checks.durability.rules` says what each count proves."""

    acknowledged: int = 0
    refused: int = 0
    """Certainly refused: the write can't have happened."""
    unknown: int = 0
    """No clear answer: the write may or may not have happened."""
    lost: int = 0
    """Acknowledged, but absent or different on a majority of the configured nodes."""
    stale: int = 0
    """Acknowledged, at first absent or different on a node, but correct within 5 s."""
    recovered: int = 0
    """Unknown, but present."""
    phantom: int = 0
    """Certainly refused, but present; late ones included."""
    checked: int = 0
    """Writes that were read back, whatever their outcome."""
    seconds: float = 0.0
    broken: tuple[BrokenKey, ...] = ()
    """Each lost, diverged or phantom write (the first 1,000)."""
    note: str = ""
    """Why there is no verdict, what was left unchecked, and which nodes were left out, in words."""
    without: tuple[UnreadNode, ...] = ()
    """The configured nodes that were left out of it."""
    unread: int = 0
    """Writes that should have been read back but were not, because of a stop or because no node was left to read
    from."""
    asked: bool = True
    """False: switched off (``--verify off``)."""
    by_probe: int = 0
    """Those among ``acknowledged`` that the probe wrote; the run's own figures leave them out."""
    diverged: int = 0
    """Acknowledged, but permanently absent or different on a node that has caught up, though not on a majority."""
    not_caught_up: int = 0
    """Acknowledged, but absent or different only on nodes that had not caught up, which proves nothing."""
    unproven: int = 0
    """Acknowledged and correct on each node that was read, but these were fewer than a majority."""
    late: int = 0
    """Those among ``phantom`` that only appeared after the run was verified."""
    nodes_read: int = 0
    """Number of nodes whose answers counted; of several runs, the fewest."""
    nodes: int = 0
    """Configured nodes; 0: not known (results of early versions)."""

    @property
    def lost_keys(self) -> tuple[str, ...]:
        """``namespace/key`` of each lost, diverged or phantom write (the first 1,000)."""
        return tuple(one.key for one in self.broken)

    @property
    def majority_read(self) -> bool:
        """Whether a majority of the configured nodes was read, as far as known."""
        return self.nodes_read >= quorum_of(self.nodes) or not self.nodes

    @property
    def judged(self) -> bool:
        """Whether there is a verdict: writes were acknowledged, all intended ones were read back from a majority of the
        configured nodes, and no node that differs had fallen behind."""
        open_ = self.unread + self.unproven + self.not_caught_up
        return self.checked > 0 and self.acknowledged > 0 and open_ == 0 and self.majority_read

    @property
    def missed(self) -> bool:
        """Whether a verdict is missing: it was asked for, and writes had been started."""
        started = self.acknowledged + self.refused + self.unknown > 0
        return self.asked and started and not self.judged

    @property
    def failed(self) -> bool:
        """Whether any write was lost, diverged or appeared from nowhere, however much was read."""
        return self.lost > 0 or self.diverged > 0 or self.phantom > 0

    @property
    def passed(self) -> bool:
        """True if there were writes to judge, and none was lost, diverged or appeared from nowhere."""
        return self.judged and not self.failed
