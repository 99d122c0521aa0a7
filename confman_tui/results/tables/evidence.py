"""Formats the events that support a check's result, as a text chart with a time axis or as a table."""

from __future__ import annotations

from confman_tui.history.finding import Bar, Evidence, Finding
from confman_tui.results.formatting import node_display_name, one_line
from confman_tui.results.tables.model import Table
from confman_tui.results.timeline.run_timeline import NodeNamer

_MIN_AXIS_WIDTH = 12


def lane_name(bar: Bar, name: NodeNamer = node_display_name) -> str:
    """Return the label of an event's row in the chart: the node or client that the event belongs to."""
    return one_line(name(bar.lane) if bar.lane.startswith(("http://", "https://")) else bar.lane, 24)


def evidence_chart_lines(evidence: Evidence, width: int, name: NodeNamer = node_display_name) -> list[tuple[str, bool]]:
    """Return (text, is a violation) for each event's row of the chart, followed by the row of the time axis."""
    bars = evidence.bars
    if not bars:
        return []
    lane = max(len(lane_name(bar, name)) for bar in bars)
    heads = [
        f"{'✗' if bar.violation else ' '} {lane_name(bar, name):<{lane}}  {one_line(bar.label, 40)}" for bar in bars
    ]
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
        (lane_name(bar), bar.label + " ✖" * bar.violation, *map(evidence.time_text, (bar.start, bar.end)))
        for bar in evidence.bars
    ]
    return Table(f"Evidence: {finding.check}", ("who", "what", "from", "to"), rows, evidence.notes, texts=2)
