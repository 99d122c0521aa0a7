"""`Statement`: one thing that a finding says, as data. `confman_tui.wording` puts it into words."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, fields
from enum import StrEnum, auto
from typing import Any

Value = int | float | str | None


class StatementKind(StrEnum):
    """What a statement says. Saved runs store the values, so a value never changes its meaning."""

    QUOTE = auto()
    """A sentence that was recorded as ``text``, such as a health finding."""
    NOT_CHECKED_AGAIN = auto()

    # the checks of a history
    DURABILITY = auto()
    READS = auto()
    TWO_LEADERS = auto()
    UNWRITTEN_VALUES = auto()
    COUNTERS = auto()
    WATCHES = auto()
    LEASES = auto()
    LINEARIZABILITY = auto()
    HISTORY_TRUNCATED = auto()
    NOTHING_TO_CHECK = auto()
    CLAIM_LOST = auto()
    CLAIM_EXPIRED = auto()
    CLAIM_GONE = auto()
    TIER_TAKEN = auto()
    KEYS_REMOVED = auto()
    KEYS_EXPIRED = auto()
    REJECTED_WRITES_UNREAD = auto()

    # what clients saw
    DOWNTIME = auto()
    CLIENT_STALL = auto()
    FAILED_REQUESTS = auto()
    THROTTLED = auto()
    DENIED = auto()
    PLUGIN_ERROR = auto()
    LOCUSTFILE = auto()

    # faults
    FAULT_COUNTS = auto()
    FAULT_COMMAND = auto()
    FAULT_CUT_SHORT = auto()
    FAULT_WITHOUT_EFFECT = auto()
    FAULT_AFTER_LOAD = auto()
    FAULT_UNCONFIRMED = auto()
    FAULT_NOT_UNDONE = auto()
    FAULT_OVERLONG = auto()
    FAULT_UNDONE_BY_GUARD = auto()
    GRACEFUL_KILL = auto()
    RETURNED_EARLY = auto()
    NOT_RECOVERED = auto()
    RECOVERED_TOO_LATE = auto()
    RECOVERED_AFTER_LOAD = auto()
    RECOVERY_NOT_OBSERVED = auto()
    DOWN_AGAIN = auto()

    # the cluster
    CRASH = auto()
    NODE_DOWN = auto()
    NODE_LOST = auto()
    NODE_NOT_SERVING = auto()
    NODE_OUT_OF_SERVICE = auto()
    WRITES_DID_NOT_RESUME = auto()
    NOT_OBSERVED = auto()
    DATA_IN_MEMORY = auto()
    ELECTION = auto()
    OUTAGE = auto()
    RECOVERY = auto()
    MORE_INCIDENTS = auto()

    # the files of demo and launched nodes
    UNSYNCED_DATA_KEPT = auto()
    UNSYNCED_DATA_LOST = auto()
    UNSYNCED_DATA_NOT_DROPPED = auto()
    NODE_LOST_DATA = auto()
    FILE_LOST_DATA = auto()
    MORE_FILES_LOST_DATA = auto()
    NOTHING_WRITTEN = auto()
    DEMO_WITHOUT_FSYNC = auto()
    NODE_DATA_KEPT = auto()
    NODE_DATA_CHANGING = auto()
    NODE_DATA_TOO_LARGE = auto()
    NODE_DATA_NOT_KEPT = auto()

    # a run, a drill, a series or the command
    THRESHOLD = auto()
    NO_SUCCESS = auto()
    NOTHING_MEASURED = auto()
    STOPPED_EARLY = auto()
    GENERATOR_BOUND = auto()
    NOT_STEADY = auto()
    RESULTS_INVALID = auto()
    INTERRUPTED = auto()
    KEYS_LEFT_BEHIND = auto()
    DOWNTIME_WITHIN_LIMIT = auto()
    DOWNTIME_OVER_LIMIT = auto()
    DOWNTIME_OVER_LIMIT_BETWEEN_ROUNDS = auto()
    DOWNTIME_NOT_CHECKED = auto()
    ROUNDS_WITHOUT_WRITES = auto()
    ROUNDS_NOT_CHECKED = auto()
    HALTED = auto()
    SERIES_STOPPED_EARLY = auto()
    NO_TRIAL_COUNTED = "no_trial_counted"
    PATTERNS_NOT_TRIED = "patterns_not_tried"
    SEARCH_THROTTLED = auto()


@dataclass(frozen=True, slots=True)
class Statement:
    kind: str
    """A `StatementKind`, or one that a later version has saved."""
    nodes: tuple[str, ...] = ()
    """The base URLs of the nodes that it is about."""
    values: dict[str, Value] = field(default_factory=dict)
    """Integers are counts from 0 to 10^15."""
    subject: str = ""
    """What else it is about, such as a threshold, or a member's name."""

    @classmethod
    def of(cls, kind: StatementKind, *nodes: str, subject: str = "", **values: Value) -> Statement:
        return cls(kind, nodes, values, subject)

    @classmethod
    def quote(cls, text: str) -> Statement:
        return cls.of(StatementKind.QUOTE, text=text)


def scalar_fields(model: Any) -> dict[str, Value]:
    """Return those fields of a dataclass that a statement can hold, by name. Booleans become 0 and 1."""
    found = {item.name: getattr(model, item.name) for item in fields(model)}
    scalars = {name: value for name, value in found.items() if isinstance(value, Value)}
    return {name: int(value) if isinstance(value, bool) else value for name, value in scalars.items()}


def without_repetitions(statements: Iterable[Statement]) -> tuple[Statement, ...]:
    found: list[Statement] = []
    for statement in statements:
        if statement not in found:
            found.append(statement)
    return tuple(found)
