"""What can be stated about a store's progress. Texts name nodes by their base URLs."""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum

from confman_tui.core.errors import EXIT_UNAVAILABLE, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Note, Statement

CHECK = "progress"


class Awaited(StrEnum):
    WRITE = "write"
    NODE = "node"
    OPERATION = "operation"


class NoProgress(Statement, frozen=True, kw_only=True):
    seconds: float
    faults: str = ""
    """The faults in effect."""
    error: str = ""
    """The last error."""


class MajorityWithoutWrites(NoProgress, frozen=True, kw_only=True):
    kind = "majority_without_writes"
    word = Reason.WRITES_DID_NOT_RESUME
    leader: str = ""
    """The leader, if it is among the ``nodes``."""
    silent: str = ""
    """Those of the ``nodes`` that do not respond."""


class NodeStuck(NoProgress, frozen=True, kw_only=True):
    kind = "node_stuck"
    responds: bool
    why: str
    without_load_s: float
    last_fault: str = ""
    """The node's own latest fault, such as ``killed``; empty if it had none."""


class OperationFails(NoProgress, frozen=True, kw_only=True):
    """The ``subject`` is the kind of operation."""

    kind = "operation_fails"
    word = Reason("operation keeps failing")
    retries: int


class UndecidedCause(StrEnum):
    STOPPED = "stopped"
    NEXT_FAULT = "next_fault"
    NO_EVIDENCE = "no_evidence"


class ProgressUndecided(Statement, frozen=True):
    kind = "progress_undecided"
    word = Reason("progress not checked")
    awaited: Awaited
    seconds: float
    cause: UndecidedCause
    error: str = ""


class ProgressAwaited(Note, frozen=True):
    kind = "progress_awaited"
    awaited: Awaited
    left_s: float


class ProgressConfirmed(Note, frozen=True):
    kind = "progress_made"
    responding: int
    operations: str


def progress_finding(violations: Sequence[NoProgress], undecided: Sequence[ProgressUndecided]) -> Finding | None:
    if violations:
        return Finding.of_check(CHECK, FindingStatus.FAILED, *violations, exit_code=EXIT_UNAVAILABLE)
    return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, *undecided) if undecided else None
