"""`Example`: the history of one key that shows a violation, as plain data.

A count such as "300 writes lost" does not help to find the bug. So a check that finds wrong data also picks one
affected key, and shows what happened to it. `confman_tui.checks.examples` builds the example, the check's `Finding`
holds it, and `confman_tui.wording.examples` puts it into words:

    Key ns/key
    2.00 s   put v1  acknowledged by node-1
    3.00 s   isolate node-1 (the leader)
    4.50 s   node-2 leads in term 2
    7.00 s   delete  acknowledged by node-2
    8.00 s   heal node-1
       end   node-1 returns v1
       end   node-2 and node-3 have no such key
    The key was deleted while node-1 was isolated.

Each line with a time is an `ExampleStep`. The delete is the *decisive* step: the operation that the violation is about.
The lines marked "end" are the `FinalResponse` of each node, from reading the key back after the run. Here node-1 is the
*wrong* node. The last line is the `Clue`, which suggests where to look for the cause.

Examples are saved with a run, so the values of the enums below are part of the file format.
"""

from dataclasses import dataclass, field
from enum import StrEnum


class ExampleKind(StrEnum):
    """The kind of violation that an `Example` shows. The order matters: if a check finds a lost write and a phantom,
    the headline shows the kind that is listed first."""

    LOST = "lost"
    """An acknowledged write is missing on a majority of the nodes."""
    UNREADABLE = "unreadable"
    """No node can return an acknowledged write, although all serve other keys."""
    DIVERGED = "diverged"
    """An acknowledged write is missing on a minority of the nodes, although these have caught up."""
    PHANTOM = "phantom"
    """A write that the cluster rejected is present."""
    LATE_PHANTOM = "late phantom"
    """A rejected write was absent when the run was verified, but present when it was read again later."""
    UNWRITTEN_VALUE = "unwritten value"
    """A read returned a value that nobody wrote to the key."""
    READ = "read"
    """A read that is stale, or not linearizable in another way."""
    # The last three are about a counter: a key that the load increments by compare-and-swap, or "swap".
    LOST_UPDATE = "lost update"
    """Two acknowledged swaps wrote the same count, or the final count is below an acknowledged count."""
    DOUBLED_UPDATE = "doubled update"
    """The counter reached a count that no acknowledged or indeterminate swap wrote."""
    DIVERGED_COUNTER = "diverged counter"
    """The final count is wrong on a minority of the nodes, although these have caught up."""


class ClueKind(StrEnum):
    """The circumstances that can be a `Clue`. The order matters: among wrong keys with equally few writes, the example
    prefers the key whose clue is listed first.

    A node is *cut off* while an injected fault separates it from all others without ending its process, as an isolation
    or a pause does. It is *away* while it is cut off, killed or stopped.
    """

    ACKNOWLEDGED_TWICE = "acknowledged twice"
    """Two swaps to the same count were both acknowledged."""
    UNEXPLAINED_COUNT = "unexplained count"
    """No swap to a count that the counter reached is acknowledged or indeterminate."""
    INTERRUPTED_WRITE = "interrupted write"
    """The key can't be read after an indeterminate write or delete."""
    ACKNOWLEDGED_WHILE_CUT_OFF = "acknowledged while cut off"
    """A node acknowledged the write while its Raft links were cut."""
    ACKNOWLEDGED_AFTER_RETURN = "acknowledged after return"
    """A node got the write while it was cut off, and acknowledged it after the fault was undone."""
    READ_WHILE_CUT_OFF = "read while cut off"
    """The wrong read was sent to a node that was cut off."""
    WRITTEN_WHILE_AWAY = "written while away"
    """All wrong nodes were away when another node acknowledged the write."""
    RESTARTED_LATER = "restarted later"
    """Most of the wrong nodes were restarted after the write was sent."""
    LEADER_LOST_LATER = "leader lost later"
    """Several nodes are wrong, and the cluster lost its leader after the write was sent."""


@dataclass(frozen=True, slots=True)
class Clue:
    """A circumstance of the violation that suggests where to look for its cause. It is a fact, and no diagnosis."""

    kind: ClueKind
    nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that were cut off, away or restarted."""
    fault: str = ""
    """The `FaultKind` by which the ``nodes`` were cut off or away, as text, such as ``isolate``."""
    count: int = 0
    """The count that was acknowledged twice, or that is unexplained."""


class StepKind(StrEnum):
    """What an `ExampleStep` is: an operation on the key (the first five), or an event in the cluster."""

    SEED = "seed"
    """The write that gave the key its value before the run."""
    PUT = "put"
    DELETE = "delete"
    SWAP = "swap"
    """A compare-and-swap that increments a counter."""
    READ = "read"
    FAULT = "fault"
    """An injected fault or its undo, such as a kill or a restart."""
    ELECTION = "election"
    LOG = "log"
    """A line in a node's log output."""


class StepOutcome(StrEnum):
    """How an operation ended, as its client saw it."""

    ACKNOWLEDGED = "acknowledged"
    REJECTED = "rejected"
    INDETERMINATE = "indeterminate"
    """The operation may or may not have been applied, as after a timeout."""
    CONFLICT = "conflict"
    """A swap found another value than it expected."""
    NO_EFFECT = "no effect"
    """The delete of a missing key, or a request that this machine could not send."""


@dataclass(frozen=True, slots=True)
class ExampleStep:
    """One line of an example: an operation on the key, or an event in the cluster. Each kind of step sets only its own
    group of fields. Times are seconds since the epoch."""

    at: float
    """The step's place in time. It may be moved a little from the observed time, so that the order of the steps is
    possible; `confman_tui.checks.examples.surroundings` has the rules."""
    kind: StepKind
    nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that got the request or the fault, became the leader, or logged the line."""

    # An operation
    value: str | None = None
    """What was written or read: a number, or a name such as ``v1`` that stands for a payload. Empty if a read returned
    a value that none of the shown writes wrote. None for a delete, and for a read that found no key."""
    outcome: StepOutcome | None = None
    sent_at: float | None = None
    ended_at: float | None = None
    """When the response was read, or the request failed. ``at`` is this time, or ``sent_at`` if the operation is
    indeterminate or its node was killed or paused meanwhile."""
    is_decisive: bool = False
    """Whether the violation is about this operation."""

    # A fault or its undo
    fault: str = ""
    """The `FaultKind` as text, such as ``kill`` or ``restart``."""
    amount: float | None = None
    """The delay of a ``slow`` fault in seconds, or the fraction of messages that a ``lose`` fault drops."""
    peer: str = ""
    """The base URL of the other end of a partition."""
    was_leader: bool = False
    """Whether the fault hit the leader and caused an election."""

    # An election
    term: int | None = None
    """The new leader's term, if known."""

    # A logged line
    text: str = ""
    may_be_earlier: bool = False
    """Whether the line has no timestamp, so that ``at`` is only when this program read the line."""


class FinalState(StrEnum):
    """The kind of a `FinalResponse`: a value, "no such key", an error, or none because the node was not read."""

    VALUE = "value"
    MISSING = "missing"
    ERROR = "error"
    NOT_READ = "not read"


@dataclass(frozen=True, slots=True)
class FinalResponse:
    """What a node returned when the key was last read back."""

    node: str
    """The node's base URL."""
    state: FinalState
    value: str = ""
    """The returned value, named as in `ExampleStep.value`, or the text of the error."""
    was_behind: bool = False
    """Whether the node had not caught up, so that an old value on it proves nothing."""


@dataclass(frozen=True, slots=True)
class Example:
    """The history of one key, which stands for all of a finding's violations of one kind."""

    kind: ExampleKind
    key: str
    """``namespace/key``."""
    wrong_nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that returned something wrong for this key. Empty if two swaps to the same count
    were acknowledged, but no node's final count is too low."""
    affected_nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that were wrong for any key with this kind of violation. The headline names them."""
    steps: tuple[ExampleStep, ...] = ()
    """In order of time."""
    responses: tuple[FinalResponse, ...] = ()
    """What each node returned after the run. Empty if the steps alone show the violation, as for a stale read."""
    clue: Clue | None = None
    omitted_operations: int = 0
    """How many of the key's writes are not shown."""
    omitted_events: int = 0
    """How many of the faults and elections between the steps are not shown."""
    origin: float = 0.0
    """When the run's first request was sent, in seconds since the epoch. The shown times count from here."""
    node_names: dict[str, str] = field(default_factory=dict)
    """Each node's name, by base URL. The example carries the names because ``hunt`` and ``ab`` show it without the
    rest of its run's result."""

    @property
    def rank(self) -> int:
        """The place of ``kind`` in `ExampleKind`. The example with the lowest rank is shown in the headline."""
        return list(ExampleKind).index(self.kind)

    @property
    def decisive_step(self) -> ExampleStep | None:
        return next((step for step in self.steps if step.is_decisive), None)
