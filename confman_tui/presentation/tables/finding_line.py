"""Formats the results of correctness checks (findings) for the log."""

from __future__ import annotations

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.results.formatting import one_line
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.wording.finding_text import finding_text

STATUS_GLYPHS = {
    FindingStatus.PASSED: "✓",
    FindingStatus.WARNING: "▲",
    FindingStatus.INCONCLUSIVE: "?",
    FindingStatus.FAILED: "✗",
}


def finding_line(finding: Finding, scenario: str = "", names: NodeNames = NO_NAMES) -> str:
    text = finding_text(finding, names)
    return one_line(f"{finding.check}{f' of {scenario}' if scenario else ''} {finding.status}: {text}", 600)
