"""The wordings of the check that a store makes progress."""

from __future__ import annotations

from confman_tui.checks.progress.progress_statements import (
    Awaited,
    MajorityWithoutWrites,
    NodeStuck,
    OperationFails,
    ProgressAwaited,
    ProgressConfirmed,
    ProgressUndecided,
    UndecidedCause,
)
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.wording.base import (
    RUN_AGAIN,
    Advice,
    AdviceContext,
    NoteWording,
    Wording,
    nodes_text,
)

_CAUSE_TEXT = {
    UndecidedCause.STOPPED: "the run was stopped",
    UndecidedCause.NEXT_FAULT: "the next fault came",
    UndecidedCause.NO_EVIDENCE: "the requests had shown neither success nor failure",
}


def _faults_text(faults: str, names: NodeNames) -> str:
    return f"while {names.in_quoted_text(faults)}" if faults else "with no fault in effect"


def _error_text(error: str, names: NodeNames) -> str:
    return f" (last error: {names.in_quoted_text(error)})" if error else ""


def _awaited_text(found: ProgressAwaited | ProgressUndecided, names: NodeNames) -> str:
    if found.awaited is Awaited.NODE:
        return f"{nodes_text(found, names)} to catch up"
    return f"{found.subject or 'a write'} to succeed"


class MajorityWithoutWritesWording(Wording[MajorityWithoutWrites]):
    advice = Advice(
        Reason.WRITES_DID_NOT_RESUME,
        "look at the election timer and the votes, and for a call to a peer without a timeout",
        "a majority elected no leader",
    )
    with_leader = advice.for_cause(
        "a majority had a leader",
        "look at how the leader advances its commit index, and whether it waits for every peer",
    )
    with_silent_node = advice.for_cause(
        "a node of the majority did not respond", "read the end of the silent node's log, and look for a deadlock"
    )

    def sentence(self, found: MajorityWithoutWrites, names: NodeNames) -> str:
        leader = names.by_url.get(found.leader, found.leader)
        state = f"{leader} was the leader" if leader else "none of them was seen to lead"
        if found.silent:
            state = f"{names.in_quoted_text(found.silent)} did not respond"
        return (
            f"{nodes_text(found, names)}, a connected majority, acknowledged no write for {found.seconds:.0f} s "
            f"{_faults_text(found.faults, names)}: {state}{_error_text(found.error, names)}"
        )

    def advice_on(self, found: MajorityWithoutWrites, context: AdviceContext) -> Advice:
        if found.silent:
            return self.with_silent_node
        return self.with_leader if found.leader else self.advice


class NodeStuckWording(Wording[NodeStuck]):
    advice = Advice(
        "node stuck",
        "look at the leader's next index for that node, at snapshot transfers, and at the node's apply loop",
    )
    silent = advice.for_cause(
        "it did not respond", "read the end of the node's log, and look for a deadlock; raise --wait for a slow start"
    )

    def sentence(self, found: NodeStuck, names: NodeNames) -> str:
        failure = "catch up" if found.responds else "respond"
        time = f"for {found.seconds:.0f} s under a serving leader, the last {found.without_load_s:.0f} s without load"
        past = f"{found.last_fault} earlier" if found.last_fault else "never hit by a fault"
        return (
            f"{nodes_text(found, names)} ({past}) did not {failure} {time}, {_faults_text(found.faults, names)}: "
            f"it was still {found.why}{_error_text(found.error, names)}"
        )

    def advice_on(self, found: NodeStuck, context: AdviceContext) -> Advice:
        return self.advice if found.responds else self.silent


class OperationFailsWording(Wording[OperationFails]):
    advice = Advice(
        OperationFails.word,
        "look for state that this operation needs, and that a restart or a new leader does not rebuild",
    )

    def sentence(self, found: OperationFails, names: NodeNames) -> str:
        return (
            f"{found.subject} worked at first, but then failed all {found.retries:,} retries in {found.seconds:.0f} s "
            f"under a serving leader, {_faults_text(found.faults, names)}{_error_text(found.error, names)}"
        )


class ProgressUndecidedWording(Wording[ProgressUndecided]):
    advice = Advice(
        ProgressUndecided.word, "check the credentials and the rate limit for this client, and run it again"
    )
    stopped = advice.for_cause("the run was stopped", RUN_AGAIN)
    next_fault = advice.for_cause("the next fault came first", "let that fault wait for `recovery` instead of a time")

    def sentence(self, found: ProgressUndecided, names: NodeNames) -> str:
        wait = f"after {found.seconds:.0f} s of waiting for {_awaited_text(found, names)}"
        return f"{_CAUSE_TEXT[found.cause]} {wait}{_error_text(found.error, names)}"

    def advice_on(self, found: ProgressUndecided, context: AdviceContext) -> Advice:
        by_cause = {UndecidedCause.STOPPED: self.stopped, UndecidedCause.NEXT_FAULT: self.next_fault}
        return by_cause.get(found.cause, self.advice)


class ProgressAwaitedWording(NoteWording[ProgressAwaited]):
    label = "progress"

    def sentence(self, found: ProgressAwaited, names: NodeNames) -> str:
        return f"waiting up to {found.left_s:.0f} s for {_awaited_text(found, names)}"


class ProgressConfirmedWording(NoteWording[ProgressConfirmed]):
    label = "progress"

    def sentence(self, found: ProgressConfirmed, names: NodeNames) -> str:
        nodes = "1 node" if found.responding == 1 else f"{found.responding} nodes"
        operations = f"; {found.operations} worked" if found.operations else ""
        return f"at the end, writes were acknowledged and {nodes} responded{operations}"
