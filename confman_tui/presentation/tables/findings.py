"""Formats the results of correctness checks (findings) and their evidence as lines, text charts and tables."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.presentation.tables.model import Table, Tone
from confman_tui.results.findings import LOCUSTFILE_CHECK as LOCUSTFILE
from confman_tui.results.findings import AnyResult, findings_of
from confman_tui.results.formatting import node_display_name, one_line
from confman_tui.results.model import ScenarioResult

STATUS_GLYPHS = {
    FindingStatus.PASSED: "✓",
    FindingStatus.WARNING: "▲",
    FindingStatus.INCONCLUSIVE: "?",
    FindingStatus.FAILED: "✗",
}
_MAX_EVIDENCE_LINES, _TRACEBACK_LINES = 2, 33
_STATUS_TONES: dict[FindingStatus, Tone] = {FindingStatus.PASSED: "good", FindingStatus.FAILED: "bad"}
_MIN_AXIS_WIDTH = 12


def finding_line(finding: Finding, scenario: str = "") -> str:
    return one_line(f"{finding.check}{f' of {scenario}' if scenario else ''} {finding.status}: {finding.summary}", 600)


def finding_lines(results: Sequence[AnyResult]) -> list[str]:
    """Return a line per check, with evidence for violations. If several scenarios ran, name each failing scenario."""
    named = [one for one in results if isinstance(one, ScenarioResult) and len(results) > 1]
    bad = [(finding, one.name) for one in named for finding in findings_of(one) if finding.exit_code]
    lines = []
    for whole in findings_of(*results):
        for finding, name in [pair for pair in bad if pair[0].check == whole.check] or [(whole, "")]:
            lines.append(f"{STATUS_GLYPHS[finding.status]} {finding_line(finding, name)}")
            if finding.status is FindingStatus.FAILED:
                lines += [f"  {one_line(note, 600)}" for note in shown_evidence_notes(finding)]
    return lines


def shown_evidence_notes(finding: Finding) -> Sequence[str]:
    """Return the part of a failed check's evidence that a printed summary has room for."""
    return finding.evidence.notes[: _TRACEBACK_LINES if finding.check == LOCUSTFILE else _MAX_EVIDENCE_LINES]


def findings_table(findings: Sequence[Finding]) -> Table:
    rows = [(f"{STATUS_GLYPHS[one.status]} {one.check}", f"{one.status}: {one.summary}") for one in findings]
    return Table("Checks", (), rows, texts=2, tones=[_STATUS_TONES.get(one.status, "warn") for one in findings])


def lane_name(bar: Bar) -> str:
    """Return the label of an event's row in the evidence chart: the node or client that the event belongs to."""
    return one_line(node_display_name(bar.lane) if bar.lane.startswith(("http://", "https://")) else bar.lane, 24)


def evidence_chart_lines(evidence: Evidence, width: int) -> list[tuple[str, bool]]:
    """Return (text, is a violation) for each event's row of the chart, followed by the row of the time axis."""
    bars = evidence.bars
    if not bars:
        return []
    lane = max(len(lane_name(bar)) for bar in bars)
    heads = [f"{'✗' if bar.violation else ' '} {lane_name(bar):<{lane}}  {one_line(bar.label, 40)}" for bar in bars]
    left = min(max(map(len, heads)), width * 3 // 5)
    cells, (first, last) = max(_MIN_AXIS_WIDTH, width - left - 2), evidence.time_range
    lines = []
    for head, bar in zip(heads, bars, strict=True):
        start, end = (round((at - first) / ((last - first) or 1) * (cells - 1)) for at in (bar.start, bar.end))
        drawn = "·" * start + "━" * max(1, end - start + 1)
        lines.append((f"{head[:left]:<{left}}  {drawn:·<{cells}}", bar.violation))
    low, high = evidence.time_text(first), evidence.time_text(last)
    return [*lines, (f"{'':<{left}}  {low} {high.rjust(cells - len(low) - 1)}", False)]


def evidence_table(finding: Finding) -> Table:
    evidence = finding.evidence
    rows = [
        (lane_name(bar), bar.label + (" ✖" if bar.violation else ""), *map(evidence.time_text, (bar.start, bar.end)))
        for bar in evidence.bars
    ]
    return Table(f"Evidence: {finding.check}", ("who", "what", "from", "to"), rows, evidence.notes, texts=2)
