"""What can be stated about a store's progress. Texts name nodes by their base URLs."""

from collections.abc import Sequence
from enum import StrEnum

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_UNAVAILABLE, Reason
from confman_tui.findings.advice import RUN_AGAIN, Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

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
    usual_advice = Advice(
        Reason.WRITES_DID_NOT_RESUME,
        "look at the election timer and the votes, and for a call to a peer without a timeout",
        is_general=False,
    )
    if_with_leader = usual_advice.for_cause(
        "look at how the leader advances its commit index, and whether it waits for every peer"
    )
    if_with_silent_node = usual_advice.for_cause("read the end of the silent node's log, and look for a deadlock")

    leader: str = ""
    """The leader, if it is among the ``nodes``."""
    silent: str = ""
    """Those of the ``nodes`` that do not respond."""

    def sentence(self, names: NodeNames) -> str:
        leader = names.by_url.get(self.leader, self.leader)
        state = f"{leader} was the leader" if leader else "none of them was seen to lead"
        if self.silent:
            state = f"{names.in_quoted_text(self.silent)} did not respond"
        return (
            f"{self.nodes_text(names)}, a connected majority, acknowledged no write for {self.seconds:.0f} s "
            f"{_faults_text(self.faults, names)}: {state}{_error_text(self.error, names)}"
        )

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.silent:
            return self.if_with_silent_node
        return self.if_with_leader if self.leader else self.usual_advice


class NodeStuck(NoProgress, frozen=True, kw_only=True):
    kind = "node_stuck"
    usual_advice = Advice(
        "node stuck",
        "look at the leader's next index for that node, at snapshot transfers, and at the node's apply loop",
    )
    if_silent = usual_advice.for_cause(
        "read the end of the node's log, and look for a deadlock; raise --wait for a slow start"
    )

    responds: bool
    why: str
    without_load_s: float
    last_fault: str = ""
    """The node's own latest fault, such as ``killed``; empty if it had none."""

    def sentence(self, names: NodeNames) -> str:
        failure = "catch up" if self.responds else "respond"
        time = f"for {self.seconds:.0f} s under a serving leader, the last {self.without_load_s:.0f} s without load"
        past = f"{self.last_fault} earlier" if self.last_fault else "never hit by a fault"
        return (
            f"{self.nodes_text(names)} ({past}) did not {failure} {time}, {_faults_text(self.faults, names)}: "
            f"it was still {self.why}{_error_text(self.error, names)}"
        )

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.usual_advice if self.responds else self.if_silent


class OperationFails(NoProgress, frozen=True, kw_only=True):
    """The ``subject`` is the kind of operation."""

    kind = "operation_fails"
    word = Reason("operation keeps failing")
    usual_advice = Advice(
        word,
        "look for state that this operation needs, and that a restart or a new leader does not rebuild",
    )

    retries: int

    def sentence(self, names: NodeNames) -> str:
        return (
            f"{self.subject} worked at first, but then failed all {self.retries:,} retries in {self.seconds:.0f} s "
            f"under a serving leader, {_faults_text(self.faults, names)}{_error_text(self.error, names)}"
        )


class UndecidedCause(StrEnum):
    STOPPED = "stopped"
    NEXT_FAULT = "next_fault"
    NO_EVIDENCE = "no_evidence"


_CAUSE_TEXT = {
    UndecidedCause.STOPPED: "the run was stopped",
    UndecidedCause.NEXT_FAULT: "the next fault came",
    UndecidedCause.NO_EVIDENCE: "the requests had shown neither success nor failure",
}


class ProgressUndecided(Statement, frozen=True):
    kind = "progress_undecided"
    word = Reason("progress not checked")
    usual_advice = Advice(word, "check the credentials and the rate limit for this client, and run it again")
    if_stopped = usual_advice.for_cause(RUN_AGAIN)
    if_next_fault = usual_advice.for_cause("let that fault wait for `recovery` instead of a time")

    awaited: Awaited
    seconds: float
    cause: UndecidedCause
    error: str = ""

    def sentence(self, names: NodeNames) -> str:
        wait = f"after {self.seconds:.0f} s of waiting for {_awaited_text(self, names)}"
        return f"{_CAUSE_TEXT[self.cause]} {wait}{_error_text(self.error, names)}"

    def advice_on(self, context: AdviceContext) -> Advice:
        by_cause = {UndecidedCause.STOPPED: self.if_stopped, UndecidedCause.NEXT_FAULT: self.if_next_fault}
        return by_cause.get(self.cause, self.usual_advice)


class ProgressAwaited(Statement, frozen=True):
    kind = "progress_awaited"
    usual_advice = Advice("progress")
    awaited: Awaited
    left_s: float

    def sentence(self, names: NodeNames) -> str:
        return f"waiting up to {self.left_s:.0f} s for {_awaited_text(self, names)}"


class ProgressConfirmed(Statement, frozen=True):
    kind = "progress_made"
    usual_advice = Advice("progress")
    responding: int
    operations: str

    def sentence(self, names: NodeNames) -> str:
        nodes = "1 node" if self.responding == 1 else f"{self.responding} nodes"
        operations = f"; {self.operations} worked" if self.operations else ""
        return f"at the end, writes were acknowledged and {nodes} responded{operations}"


def _faults_text(faults: str, names: NodeNames) -> str:
    return f"while {names.in_quoted_text(faults)}" if faults else "with no fault in effect"


def _error_text(error: str, names: NodeNames) -> str:
    return f" (last error: {names.in_quoted_text(error)})" if error else ""


def _awaited_text(found: ProgressAwaited | ProgressUndecided, names: NodeNames) -> str:
    if found.awaited is Awaited.NODE:
        return f"{found.nodes_text(names)} to catch up"
    return f"{found.subject or 'a write'} to succeed"


def progress_finding(violations: Sequence[NoProgress], undecided: Sequence[ProgressUndecided]) -> Finding | None:
    if violations:
        return Finding.of_check(CHECK, FindingStatus.FAILED, *violations, exit_code=EXIT_UNAVAILABLE)
    return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, *undecided) if undecided else None
