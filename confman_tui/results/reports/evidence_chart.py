"""Draws the events that support a check's result as SVG bars on a time axis."""

from __future__ import annotations

from dataclasses import replace
from math import floor, log10

from markupsafe import Markup

from confman_tui.history.finding import Finding
from confman_tui.results.formatting import one_line
from confman_tui.results.graphs.model import Axis
from confman_tui.results.reports.chart_data import Lane, Span
from confman_tui.results.reports.drawing import SvgChart, draw_lanes
from confman_tui.results.tables.evidence import lane_name

_MAX_AXIS_TICKS = 5
_MIN_BAR_WIDTH_FRACTION = 0.004


def evidence_chart(finding: Finding) -> SvgChart | None:
    evidence, title = finding.evidence, f"Evidence: {one_line(finding.check)}"
    about = " ".join(one_line(note, 600) for note in evidence.notes)
    if not evidence.bars:
        return SvgChart(title, about, (), Markup()) if about else None
    (first, last), zero = evidence.time_range, evidence.axis_origin
    length = max(last - first, 0.001)
    rows = []
    for bar in evidence.bars:
        label, end = one_line(bar.label, 28), max(bar.end, bar.start + length * _MIN_BAR_WIDTH_FRACTION)
        span = Span(bar.start - zero, end - zero, "fault" if bar.violation else "ok", "", label)
        rows.append(Lane(f"{lane_name(bar)}: {label}", (span,)))
    axis = Axis(first - zero, first - zero + length * 1.02)
    digits = max(0, -floor(log10(length / _MAX_AXIS_TICKS)))
    ticks = [at for at, _ in axis.ticks(_MAX_AXIS_TICKS)]
    named = [(at, f"{at:.{digits}f} s" if evidence.unit == "s" else evidence.time_text(at + zero)) for at in ticks]
    axis = replace(axis, fixed_ticks=tuple(named))
    return draw_lanes(title, about, rows, axis, {"fault": "violation", "ok": "context"}, left=300)
