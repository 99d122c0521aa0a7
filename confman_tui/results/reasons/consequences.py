"""Tells which findings of a run or drill only follow from another one, so that the cause is shown once."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.core.errors import Reason
from confman_tui.core.quorum import quorum_of
from confman_tui.history.finding import Finding
from confman_tui.history.statement import StatementKind

_OF_A_LOST_QUORUM = frozenset(
    {
        Reason.WRITES_NOT_CHECKED,
        Reason.WRITES_DID_NOT_RESUME,
        Reason.REQUESTS_FAILED,
        Reason.NO_SUCCESS,
        Reason.NO_ROUND_CHECKED,
        Reason.ROUNDS_NOT_CHECKED,
        Reason.DOWNTIME_NOT_CHECKED,
        Reason.HALTED,
        Reason.NOT_RESTARTED,
        Reason.NOT_OBSERVED,
        Reason.NOT_STEADY,
    }
)
"""What follows when most nodes are gone. A lost write or a failed threshold is never among these."""
_OF_A_LOST_NODE = frozenset(
    {
        StatementKind.NOT_RECOVERED,
        StatementKind.DOWN_AGAIN,
        StatementKind.NODE_DOWN,
        StatementKind.NODE_LOST,
        StatementKind.NODE_OUT_OF_SERVICE,
    }
)


def cause_of(finding: Finding, findings: Sequence[Finding]) -> Finding | None:
    """Return the one of ``findings`` from which this finding follows; None if it stands by itself."""
    crash = next((other for other in findings if other.kind == StatementKind.CRASH), None)
    if crash is not None and finding is not crash and _follows_from_crash(finding, crash):
        return crash
    power_cut = next((other for other in findings if other.brief == Reason.NOT_RESTARTED), None)
    return power_cut if finding is not power_cut and finding.brief in _OF_A_LOST_QUORUM else None


def _follows_from_crash(finding: Finding, crash: Finding) -> bool:
    node_count = crash.statements[0].values.get("node_count")
    is_quorum_lost = isinstance(node_count, int) and node_count - len(crash.nodes) < quorum_of(node_count)
    if is_quorum_lost and (finding.brief in _OF_A_LOST_QUORUM or finding.kind == StatementKind.NO_SUCCESS):
        return True
    return bool(finding.statements) and all(
        statement.kind in _OF_A_LOST_NODE and statement.nodes and set(statement.nodes) <= set(crash.nodes)
        for statement in finding.statements
    )
