"""Formats the results of correctness checks (findings) for the log."""

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.text.cell_width import one_line
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.wording.check_prefix import with_check_prefix
from confman_tui.wording.finding_text import finding_text

STATUS_GLYPHS = {
    FindingStatus.PASSED: "✓",
    FindingStatus.WARNING: "▲",
    FindingStatus.INCONCLUSIVE: "?",
    FindingStatus.FAILED: "✗",
}


def finding_line(finding: Finding, names: NodeNames = NO_NAMES) -> str:
    text = finding_text(finding, names)
    return one_line(with_check_prefix(text, finding.check, finding.status), 600)
