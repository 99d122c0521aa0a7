"""The rules of verification: what a recorded write requires, and what the nodes' answers prove about it. Pure.

Raft commits and acknowledges a write once it is stored on a majority of the *configured* nodes (Ongaro,
Ousterhout: In Search of an Understandable Consensus Algorithm, 5.3 and 5.4): so a majority refers to those, not to the
nodes that could be read. With n configured nodes and a majority of m = n // 2 + 1 of them, let g nodes have the value
of an acknowledged write, and let b nodes that have caught up lack it (no value, or another one). The write is

- lost when b >= m: a majority lacks it, whatever the unread nodes have, and can elect a leader without it.
- diverged when 0 < b < m: a node that is in step with the leader still lacks it, so the difference is permanent. It may
  still be lost, because the unread nodes may lack it, too.
- not caught up when b = 0 and only nodes that are behind lack it: they may still get it.
- kept when b = 0 and g >= m: a majority has it.
- unproven when b = 0 and g < m: the unread nodes decide.

This also holds if only few nodes were read, so lost, diverged and phantom writes always count, while *kept* needs a
majority. For a node that is behind, a missing write proves nothing, but a present one does.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from confman_tui.checks.durability.evidence import Violations
from confman_tui.core.quorum import quorum_of
from confman_tui.history.operation import NO_VALUE, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach, BrokenKey, Verification


class KeyState(Enum):
    """The state of a key on one node, compared with what was written."""

    GOOD = "good"
    """An allowed value."""
    ABSENT = "absent"
    """No value, though an acknowledged write must be there."""
    OTHER = "other"
    """Another value, though an acknowledged write must be there."""
    NOTHING = "nothing"
    """No value, and none is required."""
    PHANTOM = "phantom"
    """The value of a certainly refused write."""


@dataclass(frozen=True, slots=True)
class Demand:
    """All writes of one key, usually just one.

    A key that was written once must have the value if the write was acknowledged, may have it if the outcome is
    unknown, and must not have it if the write was certainly refused. A key that was written more than once must have
    the value of an acknowledged write that no later acknowledged one (started after its end) replaced, or that of a
    write with unknown outcome, which may have happened at any time. These are the linearizable histories of a register,
    except for the order of concurrent writes. A delete is a write of `NO_VALUE`.
    """

    outcome: WriteOutcome
    """The outcome under which the key is counted: acknowledged if any write was, else unknown if any is, else
    refused."""
    allowed: tuple[int, ...]
    """Digests of allowed values."""
    forbidden: tuple[int, ...]
    """Digests of refused writes that differ from all other writes."""
    write: Operation = field(compare=False)
    """The last acknowledged write or, without one, the last: the evidence of a violation."""

    @property
    def must_exist(self) -> bool:
        """Whether a value is required."""
        return self.outcome is WriteOutcome.ACKNOWLEDGED

    def violated_by(self, digest: int) -> bool:
        """Whether the value is missing or wrong. Reading again may show the right one, since a follower may lag."""
        return self.must_exist and digest not in self.allowed

    def see(self, digest: int | None) -> KeyState:
        """The state shown by a read; ``digest`` None or `NO_VALUE`: the key does not exist."""
        if (NO_VALUE if digest is None else digest) in self.allowed:
            return KeyState.GOOD
        if digest in self.forbidden:
            return KeyState.PHANTOM
        if not self.must_exist:
            return KeyState.NOTHING
        return KeyState.OTHER if digest else KeyState.ABSENT


def demand(writes: Iterable[Operation]) -> Demand:
    """Combine the requirements of all writes of one key."""
    every = tuple(writes)
    acknowledged = [write for write in every if write.outcome is WriteOutcome.ACKNOWLEDGED]
    latest_start = max((write.start for write in acknowledged), default=0.0)
    allowed = {write.value for write in acknowledged if write.end >= latest_start}
    unknown = {write.value for write in every if write.outcome is WriteOutcome.UNKNOWN}
    written = {write.value for write in acknowledged} | unknown
    refused = {write.value for write in every} - {NO_VALUE}
    kind = WriteOutcome.ACKNOWLEDGED if acknowledged else WriteOutcome.UNKNOWN if unknown else WriteOutcome.REFUSED
    # tuples, because there are millions of these and nearly all have one digest
    return Demand(kind, tuple(allowed | unknown), tuple(refused - written), (acknowledged or every)[-1])


class Fate(Enum):
    """What the nodes' answers prove about an acknowledged write; see above."""

    KEPT = "kept"
    LOST = "lost"
    DIVERGED = "diverged"
    NOT_CAUGHT_UP = "not caught up"
    UNPROVEN = "unproven"


def fate_of(nodes: int, shown: Mapping[str, KeyState], behind: Collection[str] = ()) -> Fate:
    """Judge an acknowledged write.

    Args:
        nodes: how many are configured.
        shown: its state on each node that was read.
        behind: the nodes among them that have not caught up.
    """
    good = list(shown.values()).count(KeyState.GOOD)
    if good == len(shown):  # the usual case, which must be fast for a million keys
        return Fate.KEPT if good >= quorum_of(nodes) else Fate.UNPROVEN
    wrong = sum(state is not KeyState.GOOD and node not in behind for node, state in shown.items())
    if wrong >= quorum_of(nodes):
        return Fate.LOST
    return Fate.DIVERGED if wrong else Fate.NOT_CAUGHT_UP


BROKEN_KEPT = 1000
"""Most broken promises that are kept with their keys."""

_WORDS = {
    KeyState.GOOD: "as written",
    KeyState.ABSENT: "nothing",
    KeyState.NOTHING: "nothing",
    KeyState.OTHER: "another value",
    KeyState.PHANTOM: "a refused value",
}
_BREACHES = {Fate.LOST: Breach.LOST, Fate.DIVERGED: Breach.DIVERGED}


def broken_key(
    namespace: str,
    key: str,
    breach: Breach,
    configured: Iterable[str],
    shown: Mapping[str, KeyState],
    behind: Collection[str] = (),
) -> BrokenKey:
    """A broken promise, with the key's state on each configured node in words."""
    holds = {}
    for node in configured:
        words = _WORDS[shown[node]] if node in shown else "not read"
        late = node in shown and node in behind and shown[node] is not KeyState.GOOD
        holds[node] = words + " (not caught up)" * late
    return BrokenKey(f"{namespace}/{key}", breach, holds)


@dataclass(slots=True)
class VerificationCounts:
    """The results so far."""

    configured: Sequence[str]
    """Base URLs of all nodes that the cluster has."""
    checked: int = 0
    lost: int = 0
    diverged: int = 0
    stale: int = 0
    not_caught_up: int = 0
    unproven: int = 0
    recovered: int = 0
    phantom: int = 0
    broken: list[BrokenKey] = field(default_factory=list)
    phantoms: set[str] = field(default_factory=set)
    """``namespace/key`` of each phantom."""
    violations: Violations = field(default_factory=Violations)

    def filled_in(self, verification: Verification, outcomes: tuple[int, int, int]) -> Verification:
        """A result with these counts. ``outcomes``: the numbers of acknowledged, failed and indeterminate writes."""
        names = ("checked", "lost", "diverged", "stale", "not_caught_up", "unproven", "recovered", "phantom")
        counts = {name: getattr(self, name) for name in names}
        counts.update(zip(("acknowledged", "refused", "unknown"), outcomes, strict=True))
        return replace(verification, broken=tuple(self.broken), **counts)

    def count(
        self,
        namespace: str,
        key: str,
        wanted: Demand,
        shown: Mapping[str, KeyState],
        behind: Collection[str] = (),
        *,
        healed: bool = False,
    ) -> Fate | None:
        """Take one key's state on the nodes that could be read, at least one. Returns the verdict if a write to it was
        acknowledged.

        Args:
            namespace: the key's namespace.
            key: the key.
            wanted: the requirements of its writes.
            shown: its last state on each node.
            behind: nodes that have not caught up.
            healed: whether it was missing or wrong on a node at first.
        """
        self.checked += 1
        states = shown.values()
        fate = fate_of(len(self.configured), shown, behind) if wanted.must_exist else None
        breach = _BREACHES.get(fate) if fate is not None else None
        if KeyState.PHANTOM in states:
            self.phantom += 1
            self.phantoms.add(f"{namespace}/{key}")
            breach = breach or Breach.PHANTOM
        self.lost += fate is Fate.LOST
        self.diverged += fate is Fate.DIVERGED
        self.not_caught_up += fate is Fate.NOT_CAUGHT_UP
        self.unproven += fate is Fate.UNPROVEN
        self.stale += healed and fate in (Fate.KEPT, Fate.UNPROVEN)
        if wanted.outcome is WriteOutcome.UNKNOWN and KeyState.GOOD in states:
            self.recovered += 1
        if breach is not None:
            self.violations.add(breach, wanted.write)
        if breach is not None and len(self.broken) < BROKEN_KEPT:
            self.broken.append(broken_key(namespace, key, breach, self.configured, shown, behind))
        return fate
