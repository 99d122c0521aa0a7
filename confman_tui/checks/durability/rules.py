"""Durability rules, without I/O: what a recorded write requires, and what the nodes' responses prove about it.

Raft acknowledges a write once it is stored on a majority of the *configured* nodes (Ongaro, Ousterhout: In Search of an
Understandable Consensus Algorithm, 5.3 and 5.4), not of the nodes that could be read. Let m be that majority, g the
nodes that have an acknowledged write's value, and b the caught-up nodes that have no value or another one.

The write is *lost* if b >= m: a majority can elect a leader without it, whatever the unread nodes have. It has
*diverged* if 0 < b < m: a node in step with the leader lacks it, so the difference is permanent, and the unread nodes
may lack it too. With b = 0, it is *not caught up* if lagging nodes lack it, which may still get it; otherwise it is
*durable* if g >= m, and *unproven* if g < m.

A node that answers the read of a key with an error, while it serves other keys, counts in neither g nor b. If all
nodes have caught up and were read, and g = 0 although b < m, such errors hide the write on the remaining nodes. It is
then *unreadable*, which counts as lost.

So lost, diverged and phantom writes count however few nodes were read, while *durable* needs a majority. On a lagging
node a missing write proves nothing, but a present write does.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

import msgspec

from confman_tui.checks.durability.evidence import Violations, write_kind_of
from confman_tui.checks.examples.of_keys import ViolatingKey
from confman_tui.core.quorum import quorum_of
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach, BrokenKey, Verification, WriteKind

ERROR_RESPONSE = -1
"""Replaces the digest of a key whose read keeps failing with a node's own error, while the node serves other keys."""
NO_USABLE_RESPONSE = -2
"""Like `ERROR_RESPONSE`, for reads that fail in a way that proves nothing, such as a timeout."""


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
    ERROR = "error"
    """The node serves other keys, but not this one."""


@dataclass(frozen=True, slots=True)
class KeyExpectation:
    """The values that a key may have, given all writes to it (usually one).

    A key written once must have the value if the write was acknowledged, may have it if the write is indeterminate, and
    must not have it if the write was refused. A key written more than once must have the value of an acknowledged write
    that no later acknowledged write (started after its end) replaced, or of an indeterminate write, which may have
    happened at any time. These are the linearizable histories of a register, except for the order of concurrent writes.
    A delete is a write of `NO_VALUE`, and seeding is an acknowledged write before all others.

    A digest is a value's hash. For a compare-and-swap counter, whose expectation `confman_tui.checks.counters` builds,
    it is the count itself.
    """

    outcome: WriteOutcome
    """How the key is counted: acknowledged if any write was, else indeterminate if any is, else refused."""
    allowed: tuple[int, ...]
    """Digests of allowed values."""
    forbidden: tuple[int, ...]
    """Digests of refused writes that differ from all other writes."""
    write: Operation = field(compare=False)
    """The write to show if the key is wrong: the last acknowledged one, or else the last one."""
    last_write: Operation | None = field(default=None, compare=False)
    """The last write, whatever its outcome."""

    @property
    def is_untouched(self) -> bool:
        """Whether the key was only seeded, and the run sent no write to it."""
        return self.last_write is not None and self.last_write.kind is Kind.SEED

    @property
    def must_exist(self) -> bool:
        return self.outcome is WriteOutcome.ACKNOWLEDGED

    def violated_by(self, digest: int) -> bool:
        """Return whether a read failed, or returned something that an acknowledged write rules out.

        Such a key is worth reading again. The phantom of a key without an acknowledged write is not: waiting can't
        excuse it.
        """
        return digest < 0 or (self.must_exist and digest not in self.allowed)

    def classify(self, digest: int | None) -> KeyState:
        """Return the state that a read shows; a ``digest`` of None or `NO_VALUE` means that the key is absent."""
        if (NO_VALUE if digest is None else digest) in self.allowed:
            return KeyState.GOOD
        if digest in (ERROR_RESPONSE, NO_USABLE_RESPONSE):
            return KeyState.ERROR
        if digest in self.forbidden:
            return KeyState.PHANTOM
        if not self.must_exist:
            return KeyState.NOTHING
        return KeyState.OTHER if digest else KeyState.ABSENT

    def fate(self, digests: Mapping[str, int], lagging_nodes: Collection[str], node_count: int) -> WriteFate:
        return write_fate(node_count, {node: self.classify(digest) for node, digest in digests.items()}, lagging_nodes)


def expectation_of(writes: Iterable[Operation]) -> KeyExpectation:
    """Return what a key may hold after these writes to it, which must be at least one.

    Example: "a" is indeterminate, then "b" and "c" are acknowledged one after the other, and "d" is refused. The key
    may hold "c", or "a", which may have arrived last. "b" means that "c" was lost, and "d" is a phantom.
    """
    every = tuple(writes)
    acknowledged = [write for write in every if write.outcome is WriteOutcome.ACKNOWLEDGED]
    # A write that ended before another acknowledged one began has certainly been replaced.
    latest_start = max((write.start for write in acknowledged), default=0.0)
    allowed = {write.value for write in acknowledged if write.end >= latest_start}
    unknown = {write.value for write in every if write.outcome is WriteOutcome.UNKNOWN}
    written = {write.value for write in acknowledged} | unknown
    refused = {write.value for write in every} - {NO_VALUE}
    if acknowledged:
        outcome = WriteOutcome.ACKNOWLEDGED
    elif unknown:
        outcome = WriteOutcome.UNKNOWN
    else:
        outcome = WriteOutcome.REFUSED
    shown = (acknowledged or every)[-1]
    # tuples, because there are millions of these and nearly all have one digest
    return KeyExpectation(outcome, tuple(allowed | unknown), tuple(refused - written), shown, every[-1])


class WriteFate(Enum):
    """What the nodes' responses prove about an acknowledged write; see the module's docstring."""

    DURABLE = "kept"
    LOST = "lost"
    UNREADABLE = "unreadable"
    DIVERGED = "diverged"
    NOT_CAUGHT_UP = "not caught up"
    UNPROVEN = "unproven"


def write_fate(node_count: int, node_states: Mapping[str, KeyState], lagging_nodes: Collection[str]) -> WriteFate:
    """Classify an acknowledged write by its state on the nodes that were read, of ``node_count`` configured nodes."""
    good = list(node_states.values()).count(KeyState.GOOD)
    if good == len(node_states):  # the usual case, which must be fast for a million keys
        return WriteFate.DURABLE if good >= quorum_of(node_count) else WriteFate.UNPROVEN
    bad = [state for node, state in node_states.items() if state is not KeyState.GOOD and node not in lagging_nodes]
    wrong = len(bad) - bad.count(KeyState.ERROR)
    if wrong >= quorum_of(node_count):
        return WriteFate.LOST
    if len(bad) == node_count:  # no node has the value, and those that don't count as wrong answer with errors
        return WriteFate.UNREADABLE
    if wrong:
        return WriteFate.DIVERGED
    if good + len(bad) < len(node_states):  # the other nodes lag
        return WriteFate.NOT_CAUGHT_UP
    return WriteFate.DURABLE if good >= quorum_of(node_count) else WriteFate.UNPROVEN


MAX_LISTED_KEYS = 1000
"""At most this many violations are listed with their keys."""

_STATE_TEXT = {
    KeyState.GOOD: "as written",
    KeyState.ABSENT: "nothing",
    KeyState.NOTHING: "nothing",
    KeyState.OTHER: "another value",
    KeyState.PHANTOM: "a refused value",
    KeyState.ERROR: "an error",
}
_BREACH_BY_FATE = {
    WriteFate.LOST: Breach.LOST,
    WriteFate.UNREADABLE: Breach.UNREADABLE,
    WriteFate.DIVERGED: Breach.DIVERGED,
}


def wrong_nodes(
    breach: Breach, node_states: Mapping[str, KeyState], lagging_nodes: Collection[str] = ()
) -> tuple[str, ...]:
    """Return the nodes whose responses prove the violation."""
    if breach in (Breach.PHANTOM, Breach.LATE_PHANTOM):
        return tuple(node for node, state in node_states.items() if state is KeyState.PHANTOM)
    if breach is Breach.UNREADABLE:
        return tuple(node_states)
    no_proof = (KeyState.GOOD, KeyState.ERROR)
    return tuple(node for node, state in node_states.items() if state not in no_proof and node not in lagging_nodes)


def broken_key(
    namespace: str,
    key: str,
    breach: Breach,
    all_nodes: Iterable[str],
    node_states: Mapping[str, KeyState],
    lagging_nodes: Collection[str] = (),
    write: WriteKind = WriteKind.WRITE,
) -> BrokenKey:
    holds = {}
    for node in all_nodes:
        text = _STATE_TEXT[node_states[node]] if node in node_states else "not read"
        late = node in node_states and node in lagging_nodes and node_states[node] is not KeyState.GOOD
        holds[node] = text + (" (not caught up)" if late else "")
    return BrokenKey(f"{namespace}/{key}", breach, holds, write)


class VerificationCounts(msgspec.Struct):
    """The running key counts of a verification, mostly by `WriteFate`. ``stale`` counts keys that were correct only
    when read again, and ``recovered`` counts indeterminate writes that were applied. ``checked`` includes the
    ``untouched`` keys, which were only seeded."""

    configured_nodes: Sequence[str]
    checked: int = 0
    lost: int = 0
    unreadable: int = 0
    diverged: int = 0
    stale: int = 0
    not_caught_up: int = 0
    unproven: int = 0
    recovered: int = 0
    phantom: int = 0
    untouched: int = 0
    seeded: int = 0
    lost_seeded: int = 0
    lost_deletes: int = 0
    lost_interrupted: int = 0
    broken_keys: list[BrokenKey] = msgspec.field(default_factory=list)
    phantoms: set[str] = msgspec.field(default_factory=set)
    """The keys that have the value of a refused write, as ``namespace/key``."""
    violations: Violations = msgspec.field(default_factory=Violations)

    def apply_to(self, verification: Verification, outcomes: tuple[int, int, int]) -> Verification:
        """Return ``verification`` with these counts and the (acknowledged, refused, indeterminate) ``outcomes``."""
        acknowledged, refused, unknown = outcomes
        return replace(
            verification,
            acknowledged=acknowledged,
            refused=refused,
            unknown=unknown,
            checked=self.checked - self.untouched,
            lost=self.lost,
            diverged=self.diverged,
            stale=self.stale,
            not_caught_up=self.not_caught_up,
            unproven=self.unproven,
            recovered=self.recovered,
            phantom=self.phantom,
            unreadable=self.unreadable,
            seeded=self.seeded,
            lost_seeded=self.lost_seeded,
            lost_deletes=self.lost_deletes,
            lost_interrupted=self.lost_interrupted,
            diverged_nodes=self.violations.wrong_nodes(Breach.DIVERGED),
            broken=tuple(self.broken_keys),
        )

    def count_key(
        self,
        namespace: str,
        key: str,
        expected: KeyExpectation,
        node_states: Mapping[str, KeyState],
        behind: Collection[str] = (),
        *,
        healed: bool = False,
        digests: Mapping[str, int] | None = None,
        errors: Mapping[str, str] | None = None,
    ) -> WriteFate | None:
        """Count one key by its last state on each node that was read. ``behind`` are the lagging nodes.

        ``healed``: the key was wrong on a node at first. ``digests`` and ``errors`` are the nodes' last responses, for
        the example of a violation. Returns the fate of the key's acknowledged write, or None if it has none.

        A key can break two rules at once. If "a" is refused, "b" is acknowledged and every node has "a", the key counts
        as both lost and a phantom, and is listed as lost. A seeded key with a refused value counts only as a phantom,
        and has no fate: the refused write explains why the seeded value is gone.
        """
        self.checked += 1
        self.untouched += expected.is_untouched
        self.seeded += expected.write.kind is Kind.SEED
        states = node_states.values()
        shown = expected.write
        fate = write_fate(len(self.configured_nodes), node_states, behind) if expected.must_exist else None
        if shown.kind is Kind.SEED and KeyState.PHANTOM in states:  # a refused write has replaced the seeded value
            shown = expected.last_write or shown
            fate = None
        breach = _BREACH_BY_FATE.get(fate) if fate is not None else None
        if KeyState.PHANTOM in states:
            self.phantom += 1
            self.phantoms.add(f"{namespace}/{key}")
            breach = breach or Breach.PHANTOM
        self.lost += fate in (WriteFate.LOST, WriteFate.UNREADABLE)
        self.unreadable += fate is WriteFate.UNREADABLE
        self.diverged += fate is WriteFate.DIVERGED
        self.not_caught_up += fate is WriteFate.NOT_CAUGHT_UP
        self.unproven += fate is WriteFate.UNPROVEN
        self.stale += healed and fate in (WriteFate.DURABLE, WriteFate.UNPROVEN)
        if expected.outcome is WriteOutcome.UNKNOWN and KeyState.GOOD in states:
            self.recovered += 1
        if breach is not None:
            write = write_kind_of(breach, shown)
            broken = broken_key(namespace, key, breach, self.configured_nodes, node_states, behind, write)
            # A seeded key has a second allowed value only if a later write or delete is indeterminate.
            self._count_violation(broken, shown, was_interrupted=write is WriteKind.SEED and len(expected.allowed) > 1)
            wrong = wrong_nodes(breach, node_states, behind)
            nodes = self.configured_nodes
            self.violations.add_key(
                ViolatingKey(breach, shown, expected.allowed, nodes, wrong, behind, digests or {}, errors or {})
            )
        return fate

    def _count_violation(self, broken: BrokenKey, write: Operation, *, was_interrupted: bool) -> None:
        self.violations.add(broken.breach, write, was_interrupted=was_interrupted)
        if broken.breach in (Breach.LOST, Breach.UNREADABLE):
            self.lost_seeded += broken.write is WriteKind.SEED
            self.lost_interrupted += was_interrupted
        if broken.breach is Breach.LOST:
            self.lost_deletes += broken.write is WriteKind.DELETE
        if len(self.broken_keys) < MAX_LISTED_KEYS:
            self.broken_keys.append(broken)
