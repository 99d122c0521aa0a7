"""Says what was seen of single nodes in a result: that one was cold, slow or stuck, or logged errors.

None of that changes a verdict. Errors stand beneath a failure or warning that is about the same node, since that is
where the reader should look first, and a stuck node above what it explains. Otherwise each is a note.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, compress

from msgspec import structs

from confman_tui.checks.crashes import NodeCrashed
from confman_tui.checks.end_state import STUCK_NODE_ADVICE
from confman_tui.checks.node_errors import ErrorRepeated
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.logged_errors import NodeErrors
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.numbers import milliseconds, name_list
from confman_tui.faults.statements import NotRecovered
from confman_tui.findings.finding import Finding
from confman_tui.presentation.page import Remark
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.stuck_nodes import stuck_node_findings
from confman_tui.results.slow_nodes import Outlier, SlowNode, slow_nodes
from confman_tui.results.tree import runs_in
from confman_tui.results.verdict import verdict_of
from confman_tui.results.warmth import Warmth
from confman_tui.wording.finding_text import finding_text

COLD_NODES = "cold nodes"
SLOW_NODE = "slow node"
LOGGED_ERRORS = "logged errors"
_QUOTE_THE_LOG = (NodeCrashed.kind, ErrorRepeated.kind, NotRecovered.kind)


def logged_errors_of(finding: Finding, run: ScenarioResult) -> list[NodeErrors]:
    """Return what each node that the finding is about has logged."""
    return [errors for errors in _unquoted_errors(run) if errors.node in _nodes_of(finding)]


def stuck_node_notes(result: ScenarioResult, names: NodeNames) -> Iterator[Remark]:
    """Yield a note for each stuck node that explains no failure or warning."""
    for run in runs_in(result):
        for stuck in stuck_node_findings(run):
            if all(reason.cause != stuck for reason in verdict_of(run).reasons):
                text = finding_text(stuck, names)
                advice = STUCK_NODE_ADVICE
                yield Remark(advice.label, "note", text, advice.text, troubled_nodes=frozenset(stuck.nodes))


def logged_errors_notes(results: Sequence[ScenarioResult], names: NodeNames) -> Iterator[Remark]:
    """Yield one note on the errors of all runs. A few errors while a node starts are usual, and are left out."""
    totals: dict[str, NodeErrors] = {}
    for run in chain.from_iterable(map(runs_in, results)):
        for errors in _unquoted_errors(run):
            if errors.node not in _nodes_of_reasons(run) and (errors.is_serious or not errors.after_restart):
                totals[errors.node] = _sum_of(totals[errors.node], errors) if errors.node in totals else errors
    if not totals:
        return
    worst, *others = sorted(totals.values(), key=_severity, reverse=True)
    counts = "".join(f"; {names(errors.node)} logged {errors.count:,}" for errors in others)
    yield Remark(LOGGED_ERRORS, "note", f"{names(worst.node)} {worst.text}{counts}")


def _severity(errors: NodeErrors) -> tuple[bool, int]:
    return errors.level == LogLevel.FATAL.name, errors.count


def _sum_of(first: NodeErrors, second: NodeErrors) -> NodeErrors:
    worse = max(first, second, key=_severity)
    after_restart = first.after_restart and second.after_restart
    return structs.replace(worse, count=first.count + second.count, after_restart=after_restart)


def cold_nodes_notes(results: Sequence[ScenarioResult], labels: Sequence[str]) -> Iterator[Remark]:
    """Yield one note for all runs that were measured on cold nodes. ``labels`` name the results of several."""
    are_cold = [any(run.warmth is Warmth.COLD for run in runs_in(result)) for result in results]
    if not any(are_cold):
        return
    where = ""
    if len(labels) == len(results) and not all(are_cold):
        where = ", ".join(compress(labels, are_cold))
    yield Remark(COLD_NODES, "note", "measured on cold nodes, which can be five times slower", where=where)


def slow_node_notes(results: Sequence[ScenarioResult], labels: Sequence[str], names: NodeNames) -> Iterator[Remark]:
    """Yield one note, with the numbers of the run in which a node stood out the most. ``labels`` name the results if
    there are several."""
    found: list[tuple[str, list[SlowNode]]] = []
    for index, result in enumerate(results):
        label = labels[index] if len(labels) == len(results) > 1 else ""
        for number, run in enumerate(runs_in(result), 1):
            repeat = f"run {number}" if result.parts else ""
            if slow := slow_nodes(run):
                found.append((", ".join(filter(None, (label, repeat))), slow))
    if found:
        where, slow = max(found, key=lambda pair: max(map(_excess_us, pair[1])))
        others = "others" if len(slow) == 1 else "the rest"  # a slow node is not compared with another slow one
        texts = [_slow_node_text(node, names, others) for node in slow]
        yield Remark(SLOW_NODE, "note", "; ".join(texts), where=where)


def _excess_us(slow: SlowNode) -> float:
    return max(outlier.own_us - outlier.usual_us for outlier in (slow.p50, slow.fsync) if outlier is not None)


def _slow_node_text(slow: SlowNode, names: NodeNames, others: str) -> str:
    times = []
    if slow.p50 is not None:
        times.append(f"p50 {_against_others(slow.p50, others)}")
    if slow.fsync is not None:
        times.append(f"fsync {_against_others(slow.fsync, others)}")
    return f"{names.by_url.get(slow.node) or names.in_quoted_text(slow.node)} was slow: {name_list(times)}"


def _against_others(outlier: Outlier, others: str) -> str:
    return f"{milliseconds(outlier.own_us)} ms ({others} {milliseconds(outlier.usual_us)})"


def _unquoted_errors(run: ScenarioResult) -> list[NodeErrors]:
    quoted = _nodes_of_statements(run, _QUOTE_THE_LOG)
    return [errors for errors in run.logged_errors if errors.node not in quoted]


def _nodes_of_statements(run: ScenarioResult, kinds: Sequence[str]) -> set[str]:
    nodes: set[str] = set()
    for finding in run.findings:
        for statement in finding.statements:
            if statement.kind in kinds:
                nodes.update(statement.nodes)
    return nodes


def _nodes_of(finding: Finding) -> set[str]:
    """Return the nodes that the finding's statements name, or on which its example shows wrong data."""
    return {*finding.nodes, *(() if finding.example is None else finding.example.affected_nodes)}


def _nodes_of_reasons(run: ScenarioResult) -> set[str]:
    nodes: set[str] = set()
    for reason in verdict_of(run).reasons:
        nodes |= _nodes_of(reason.cause or reason.finding)  # a consequence has no remark of its own
    return nodes
