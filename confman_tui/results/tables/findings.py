"""Formats the results of correctness checks (findings) as lines and tables."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.results.findings import AnyResult, findings_of
from confman_tui.results.formatting import one_line
from confman_tui.results.model import ScenarioResult
from confman_tui.results.tables.model import Table, Tone
from confman_tui.results.task_errors import LOCUSTFILE_CHECK as LOCUSTFILE

STATUS_GLYPHS = {
    FindingStatus.PASSED: "✓",
    FindingStatus.WARNING: "▲",
    FindingStatus.INCONCLUSIVE: "?",
    FindingStatus.FAILED: "✗",
}
_MAX_EVIDENCE_LINES, _TRACEBACK_LINES = 2, 33
_TONES: dict[FindingStatus, Tone] = {FindingStatus.PASSED: "good", FindingStatus.FAILED: "bad"}


def finding_line(finding: Finding, scenario: str = "") -> str:
    return one_line(f"{finding.check}{f' of {scenario}' * bool(scenario)} {finding.status}: {finding.summary}", 600)


def finding_lines(results: Sequence[AnyResult]) -> list[str]:
    """Return a line per check, with evidence for violations. With several scenarios, failing ones are named."""
    named = [one for one in results if isinstance(one, ScenarioResult) and len(results) > 1]
    bad = [(finding, one.name) for one in named for finding in findings_of(one) if finding.exit_code]
    lines = []
    for whole in findings_of(*results):
        for finding, name in [pair for pair in bad if pair[0].check == whole.check] or [(whole, "")]:
            lines.append(f"{STATUS_GLYPHS[finding.status]} {finding_line(finding, name)}")
            if finding.status is FindingStatus.FAILED:
                shown = _TRACEBACK_LINES if finding.check == LOCUSTFILE else _MAX_EVIDENCE_LINES
                lines += [f"  {one_line(note, 600)}" for note in finding.evidence.notes[:shown]]
    return lines


def findings_table(findings: Sequence[Finding]) -> Table:
    rows = [(f"{STATUS_GLYPHS[one.status]} {one.check}", f"{one.status}: {one.summary}") for one in findings]
    return Table("Checks", (), rows, texts=2, tones=[_TONES.get(one.status, "warn") for one in findings])
