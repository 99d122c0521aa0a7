"""Gives each of a trial's violations its own proof: the example of its kind, or else what the nodes have logged."""

from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from confman_tui.checks.durability.finding import WritesReadBack, violations_text
from confman_tui.checks.examples.surroundings import log_step, telling_lines
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.features.hunt.model import Happening, ViolationKind
from confman_tui.findings.example import ExampleKind
from confman_tui.findings.finding import Evidence, Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.wording.examples import event_text
from confman_tui.wording.kinds import read_statement

_EXAMPLE_KINDS = {
    ViolationKind.DIVERGED: (ExampleKind.DIVERGED, ExampleKind.DIVERGED_COUNTER),
    ViolationKind.PHANTOM: (ExampleKind.PHANTOM, ExampleKind.LATE_PHANTOM),
}


def narrowed_to(kind: ViolationKind, finding: Finding, names: NodeNames) -> Finding | None:
    """Return the finding without the violations that come before this kind; None if it begins with this kind."""
    examples = [example for example in finding.examples if example.kind in _EXAMPLE_KINDS.get(kind, ())]
    if not examples or examples[0] is finding.example:
        return None
    statement = read_statement(finding.statements[0])
    if isinstance(statement, WritesReadBack):
        counts = replace(statement.verification, lost=0, unreadable=0)
        statement = WritesReadBack(counts if kind is ViolationKind.DIVERGED else replace(counts, diverged=0))
        text = violations_text(statement.verification, names)
    elif isinstance(statement, SwapsCounted):
        statement = structs.replace(statement, lost=0, doubled=0)
        text = statement.sentence(names)
    else:
        return None
    narrowed = replace(
        finding, summary=text, brief=statement.word, statements=(statement.saved(),), evidence=Evidence()
    )
    return narrowed.with_examples(examples)


def logged_lines(
    finding: Finding, lines: Sequence[NodeLogLine], run: ScenarioResult, names: NodeNames
) -> tuple[Happening, ...]:
    """Return the first error and marked line of the run, unless the finding has an example with its own."""
    if finding.example is not None:
        return ()
    started = first_request_at(run)
    faults = [Fault(fault.kind, fault.node, started + fault.offset_s) for fault in run.faults if not fault.not_done]
    steps = (log_step(line, faults) for line in telling_lines(lines, started, suspects=finding.nodes))
    return tuple(Happening(step.at - started, event_text(step, names)) for step in steps)
