"""The findings on nodes that were stuck at the end of a run. They explain other findings, and change no verdict."""

from collections.abc import Iterator

from confman_tui.checks.end_state import STUCK_NODE_ADVICE, NodeNotServing
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import clock_time
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import AT_RUN_END, NodeCondition
from confman_tui.results.model import ScenarioResult


class StuckAtEnd(NodeCondition, frozen=True):
    kind = "stuck_node"
    word = Reason.NONE
    usual_advice = STUCK_NODE_ADVICE
    state: str
    """See `StuckNode.state`."""
    returned_at: float | None = None
    """When the node came back, if it was not seen to catch up since."""

    def sentence(self, names: NodeNames) -> str:
        node = names(self.nodes[0])
        state = names.in_quoted_text(self.state)
        if self.returned_at is None:
            return f"{AT_RUN_END}, {node} {state}"
        return f"{node} did not catch up after it returned at {clock_time(self.returned_at)}: it {state}"


def stuck_node_findings(run: ScenarioResult) -> Iterator[Finding]:
    """Yield a finding for each stuck node, except for those of which a warning says it."""
    statements = [statement for finding in run.findings for statement in finding.statements]
    said = {node for statement in statements if statement.kind == NodeNotServing.kind for node in statement.nodes}
    latest_returns = {recovery.node: recovery for recovery in run.returns}
    for stuck in run.stuck_nodes or ():
        if stuck.node in said:
            continue
        recovery = latest_returns.get(stuck.node)
        returned_at = None
        if recovery is not None and recovery.caught_up_s is None and recovery.answers_s is not None:
            returned_at = recovery.at + recovery.answers_s
        statement = StuckAtEnd(stuck.state, returned_at, nodes=(stuck.node,), began_at=returned_at or stuck.since)
        yield Finding.of_check("", FindingStatus.WARNING, statement)
