"""What a run's checks say about each node's own copy of the data. The health monitor is told after each run."""

from collections.abc import Iterable

from confman_tui.checks.claim import ClaimDiverged
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import Verification


def nodes_found_to_differ(verification: Verification | None, findings: Iterable[Finding]) -> set[str]:
    nodes = set(() if verification is None else verification.diverged_nodes)
    for finding in findings:
        for statement in finding.statements:
            if statement.kind in (ClaimDiverged.kind, SwapsCounted.kind):
                nodes.update(statement.nodes)
    return nodes


def nodes_found_right(verification: Verification | None, nodes: Iterable[str]) -> set[str]:
    """Return the ``nodes`` that a passed durability check has read; none if it is known not to have read own copies."""
    if verification is None or not verification.passed or verification.own_copies is False:
        return set()
    return set(nodes).difference(unread.node for unread in verification.without)
