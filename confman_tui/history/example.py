"""`Example`: the history of one key that shows a violation, as plain data. `checks/examples/` builds it."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum


class ExampleKind(StrEnum):
    """Within one check, in the order in which a headline prefers them."""

    LOST = "lost"
    UNREADABLE = "unreadable"
    DIVERGED = "diverged"
    PHANTOM = "phantom"
    LATE_PHANTOM = "late phantom"
    UNWRITTEN_VALUE = "unwritten value"
    READ = "read"
    """A read that is stale, or not linearizable in another way."""
    LOST_UPDATE = "lost update"
    DOUBLED_UPDATE = "doubled update"
    DIVERGED_COUNTER = "diverged counter"


class ClueKind(StrEnum):
    """A circumstance of the violation that suggests where its cause is, the most telling first."""

    ACKNOWLEDGED_TWICE = "acknowledged twice"
    UNEXPLAINED_COUNT = "unexplained count"
    INTERRUPTED_WRITE = "interrupted write"
    ACKNOWLEDGED_WHILE_CUT_OFF = "acknowledged while cut off"
    ACKNOWLEDGED_AFTER_RETURN = "acknowledged after return"
    READ_WHILE_CUT_OFF = "read while cut off"
    WRITTEN_WHILE_AWAY = "written while away"
    RESTARTED_LATER = "restarted later"
    LEADER_LOST_LATER = "leader lost later"


@dataclass(frozen=True, slots=True)
class Clue:
    kind: ClueKind
    nodes: tuple[str, ...] = ()
    fault: str = ""
    """The value of the `FaultKind` that these nodes had."""
    count: int = 0
    """The value of a counter that it is about."""


class StepKind(StrEnum):
    SEED = "seed"
    PUT = "put"
    DELETE = "delete"
    SWAP = "swap"
    READ = "read"
    FAULT = "fault"
    """A fault, or what undid it."""
    ELECTION = "election"
    LOG = "log"


class StepOutcome(StrEnum):
    ACKNOWLEDGED = "acknowledged"
    REJECTED = "rejected"
    INDETERMINATE = "indeterminate"
    CONFLICT = "conflict"
    NO_EFFECT = "no effect"
    """The delete of a missing key, or a request that this machine could not send."""


@dataclass(frozen=True, slots=True)
class ExampleStep:
    """An operation on the key, or something that happened to the cluster. Times are seconds since the epoch."""

    at: float
    kind: StepKind
    nodes: tuple[str, ...] = ()
    value: str | None = None
    """A number, or a name such as ``v1`` for a payload; empty for a value of no shown write, and None for no value."""
    outcome: StepOutcome | None = None
    sent_at: float | None = None
    ended_at: float | None = None
    """An operation is placed at one of these two times."""
    is_decisive: bool = False
    """Whether the violation is about this operation."""
    fault: str = ""
    amount: float | None = None
    peer: str = ""
    """As in `Fault`."""
    was_leader: bool = False
    term: int | None = None
    text: str = ""
    """The logged line."""
    may_be_earlier: bool = False
    """Whether the line states no time, so that ``at`` is when it was read."""


class FinalState(StrEnum):
    VALUE = "value"
    MISSING = "missing"
    ERROR = "error"
    NOT_READ = "not read"


@dataclass(frozen=True, slots=True)
class FinalResponse:
    """What a node returned when the key was last read back."""

    node: str
    state: FinalState
    value: str = ""
    """As `ExampleStep.value`, or the text of the error."""
    was_behind: bool = False


@dataclass(frozen=True, slots=True)
class Example:
    kind: ExampleKind
    key: str
    """``namespace/key``."""
    wrong_nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that returned something wrong for this key."""
    affected_nodes: tuple[str, ...] = ()
    """The same for all of the finding's violations of this kind."""
    steps: tuple[ExampleStep, ...] = ()
    responses: tuple[FinalResponse, ...] = ()
    """Empty if the violation is among the steps."""
    clue: Clue | None = None
    omitted_operations: int = 0
    omitted_events: int = 0
    """How many of the key's writes, and of the faults and elections between the steps, are not shown."""
    origin: float = 0.0
    """The time of the run's first request."""
    node_names: dict[str, str] = field(default_factory=dict)
    """By base URL. A hunt or an experiment shows the example without its run."""

    @property
    def rank(self) -> int:
        return list(ExampleKind).index(self.kind)

    @property
    def decisive_step(self) -> ExampleStep | None:
        return next((step for step in self.steps if step.is_decisive), None)
