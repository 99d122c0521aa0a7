"""The lines of a violation's example, and the advice that follows from its clue."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted, name_list, seconds
from confman_tui.findings.example import (
    Clue,
    ClueKind,
    Example,
    ExampleKind,
    ExampleStep,
    FinalResponse,
    FinalState,
    StepKind,
    StepOutcome,
)
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind, format_fault

_LONG_REQUEST_S = 0.25
_FAULT_KINDS = {kind.value: kind for kind in FaultKind}
_OUTCOME_TEXTS = {
    StepOutcome.ACKNOWLEDGED: "acknowledged by {}",
    StepOutcome.REJECTED: "sent to {}, rejected",
    StepOutcome.INDETERMINATE: "sent to {}, outcome unknown",
    StepOutcome.CONFLICT: "conflict on {}",
    StepOutcome.NO_EFFECT: "sent to {}, no effect",
}
_CLUE_TEXTS = {
    ClueKind.ACKNOWLEDGED_TWICE: "Only one swap to {count} may succeed.",
    ClueKind.UNEXPLAINED_COUNT: "The counter reached {count}, but no swap to it is acknowledged or indeterminate.",
    ClueKind.INTERRUPTED_WRITE: "The key can't be read after a {operation} whose outcome is unknown.",
    ClueKind.ACKNOWLEDGED_WHILE_CUT_OFF: "{nodes} acknowledged the {operation} while it {had_fault}.",
    ClueKind.ACKNOWLEDGED_AFTER_RETURN: "{nodes} got the {operation} while it {had_fault}, and acknowledged it later.",
    ClueKind.READ_WHILE_CUT_OFF: "{nodes} served a read that was sent while it {had_fault}.",
    ClueKind.WRITTEN_WHILE_AWAY: "The key was {written} while {nodes} {had_fault}.",
    ClueKind.RESTARTED_LATER: "{nodes} restarted after the key was {written}.",
    ClueKind.LEADER_LOST_LATER: "The cluster lost its leader after the key was {written}.",
}
WHERE_TO_LOOK = {
    ClueKind.ACKNOWLEDGED_TWICE: (
        "whether a swap is compared when its entry is applied, and whether an acknowledged entry can vanish"
    ),
    ClueKind.UNEXPLAINED_COUNT: (
        "whether a forwarded or repeated request can be applied twice, or fail although it was applied"
    ),
    ClueKind.INTERRUPTED_WRITE: (
        "whether a write or delete takes several steps, and what is left if it stops between them"
    ),
    ClueKind.ACKNOWLEDGED_WHILE_CUT_OFF: "whether a leader responds before a majority has the entry",
    ClueKind.ACKNOWLEDGED_AFTER_RETURN: (
        "whether a deposed leader drops its uncommitted entries, and fails the requests that wait for them"
    ),
    ClueKind.READ_WHILE_CUT_OFF: (
        "whether a node confirms the leadership with a majority before it serves a read (ReadIndex, lease)"
    ),
    ClueKind.WRITTEN_WHILE_AWAY: (
        "how a node catches up: it must drop conflicting entries, and a snapshot must replace all its data"
    ),
    ClueKind.RESTARTED_LATER: (
        "what a node has on disk when it responds, and how it loads its snapshot and log at a restart"
    ),
    ClueKind.LEADER_LOST_LATER: (
        "when an entry counts as committed, and whether a node with an older log can be elected"
    ),
}


class ExampleLine(NamedTuple):
    time: str
    text: str
    is_wrong: bool = False


def example_lines(example: Example) -> Iterator[ExampleLine]:
    names = NodeNames(example.node_names)
    width = max((len(_request_text(step)) for step in example.steps if step.outcome is not None), default=0)
    for step in example.steps:
        time = seconds(step.at - example.origin)
        if step.kind is StepKind.SEED:
            yield ExampleLine("before", f"{_request_text(step):<{width}}  acknowledged during seeding")
        elif step.outcome is None:
            yield ExampleLine(f"≤{time}" if step.may_be_earlier else time, event_text(step, names))
        else:
            text = f"{_request_text(step):<{width}}  {_result_text(step, names)}{_other_time_text(step, example)}"
            yield ExampleLine(time, text, step.is_decisive and step.kind is StepKind.READ)
    yield from _response_lines(example, names)


def example_notes(example: Example) -> Iterator[str]:
    omitted = []
    if example.omitted_operations:
        omitted.append(f"{counted(example.omitted_operations, 'other write')} to this key")
    if example.omitted_events:
        omitted.append(f"{example.omitted_events:,} of the faults and elections")
    if omitted:
        yield f"Not shown: {name_list(omitted)}."
    if example.clue is not None:
        yield _clue_text(example.clue, example)


def event_text(step: ExampleStep, names: NodeNames) -> str:
    """Describe a fault, an election or a logged line."""
    nodes = _nodes_text(step.nodes, names)
    if step.kind is StepKind.LOG:
        return f"{nodes} logs: {step.text}"
    if step.kind is StepKind.ELECTION:
        return f"{nodes} leads" + ("" if step.term is None else f" in term {step.term}")
    if step.was_leader:
        nodes += " (the leader)"
    if step.fault not in _FAULT_KINDS:  # a later version has saved it
        return f"{step.fault} {nodes}"
    return format_fault(_FAULT_KINDS[step.fault], nodes, step.amount, step.peer and names(step.peer))


def _nodes_text(nodes: Iterable[str], names: NodeNames) -> str:
    return name_list(sorted(map(names, nodes)))


def _request_text(step: ExampleStep) -> str:
    if step.kind in (StepKind.PUT, StepKind.SEED):
        return f"put {step.value}"
    return f"swap to {step.value}" if step.kind is StepKind.SWAP else step.kind.value


def _result_text(step: ExampleStep, names: NodeNames) -> str:
    node = _nodes_text(step.nodes, names) or "a node"
    if step.kind is not StepKind.READ and step.outcome is not None:
        return _OUTCOME_TEXTS[step.outcome].format(node)
    if step.value is None:
        return f"{node} has no such key"
    return f"{node} returns {step.value or 'a value that nobody wrote to this key'}"


def _other_time_text(step: ExampleStep, example: Example) -> str:
    """Give the other end of a request that took long, or during which something else in the example happened."""
    if step.sent_at is None or step.ended_at is None or step.outcome is StepOutcome.INDETERMINATE:
        return ""
    sent = seconds(step.sent_at - example.origin)
    ended = seconds(step.ended_at - example.origin)
    overlaps = any(step.sent_at < other.at < step.ended_at for other in example.steps)
    if sent == ended or not (overlaps or step.ended_at - step.sent_at > _LONG_REQUEST_S):
        return ""
    return f" (response read at {ended})" if step.at < step.ended_at else f" (sent at {sent})"


def _response_lines(example: Example, names: NodeNames) -> Iterator[ExampleLine]:
    """Yield a line for each group of nodes that returned the same, the wrong ones first."""
    groups: dict[tuple[bool, FinalState, str, bool], list[FinalResponse]] = {}
    for response in sorted(example.responses, key=lambda response: response.node not in example.wrong_nodes):
        is_wrong = response.node in example.wrong_nodes
        groups.setdefault((is_wrong, response.state, response.value, response.was_behind), []).append(response)
    time = "later" if example.kind is ExampleKind.LATE_PHANTOM else "end"
    for (is_wrong, *_), alike in groups.items():
        nodes = _nodes_text((response.node for response in alike), names)
        text = f"{nodes} {_response_text(alike[0], is_plural=len(alike) > 1)}"
        yield ExampleLine(time, text + (" (not caught up)" if alike[0].was_behind else ""), is_wrong)


def _response_text(response: FinalResponse, *, is_plural: bool) -> str:
    returns = "return" if is_plural else "returns"
    match response.state:
        case FinalState.VALUE:
            return f"{returns} {response.value or 'another value'}"
        case FinalState.MISSING:
            return f"{'have' if is_plural else 'has'} no such key"
        case FinalState.ERROR:
            return ": ".join(filter(None, (f"{returns} an error", response.value)))
        case FinalState.NOT_READ:
            return "could not be read"


def _clue_text(clue: Clue, example: Example) -> str:
    step = example.decisive_step
    operation = StepKind.PUT if step is None or step.kind is StepKind.SEED else step.kind
    kind = _FAULT_KINDS.get(clue.fault)
    state = "down" if kind is None or kind.ends_process else PAST_TENSE[kind]
    return _CLUE_TEXTS[clue.kind].format(
        nodes=_nodes_text(clue.nodes, NodeNames(example.node_names)),
        had_fault=f"{'were' if len(clue.nodes) > 1 else 'was'} {state}",
        count=clue.count,
        operation=operation.value,
        written="deleted" if operation is StepKind.DELETE else "written",
    )
