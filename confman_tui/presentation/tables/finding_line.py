"""Formats the results of correctness checks (findings) for the log."""

from __future__ import annotations

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.results.formatting import one_line

STATUS_GLYPHS = {
    FindingStatus.PASSED: "✓",
    FindingStatus.WARNING: "▲",
    FindingStatus.INCONCLUSIVE: "?",
    FindingStatus.FAILED: "✗",
}


def finding_line(finding: Finding, scenario: str = "") -> str:
    return one_line(f"{finding.check}{f' of {scenario}' if scenario else ''} {finding.status}: {finding.summary}", 600)
