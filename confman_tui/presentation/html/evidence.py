"""Draws the evidence of a check as lanes on one time axis."""

from __future__ import annotations

from dataclasses import replace
from math import floor, log10

from markupsafe import Markup

from confman_tui.presentation.graphs.graph import Axis, Lane, Span, Swimlanes
from confman_tui.presentation.html.drawing import SvgChart, draw_swimlanes
from confman_tui.presentation.page import Evidence, one_line

_MAX_AXIS_TICKS = 5
_MIN_BAR_WIDTH_FRACTION = 0.004


def evidence_chart(check: str, evidence: Evidence) -> SvgChart:
    title = f"Evidence: {one_line(check)}"
    about = " ".join(one_line(note, 600) for note in evidence.notes)
    if not evidence.bars:
        return SvgChart(title, about, (), Markup())
    (first, last), zero = evidence.time_range, evidence.axis_origin
    length = max(last - first, 0.001)
    rows = []
    for bar in evidence.bars:
        label, end = one_line(bar.label, 28), max(bar.end, bar.start + length * _MIN_BAR_WIDTH_FRACTION)
        span = Span(bar.start - zero, end - zero, "violation" if bar.violation else "context", "", label)
        rows.append(Lane(f"{one_line(bar.lane, 24)}: {label}", (span,)))
    axis = Axis(first - zero, first - zero + length * 1.02)
    digits = max(0, -floor(log10(length / _MAX_AXIS_TICKS)))
    ticks = [at for at, _ in axis.ticks(_MAX_AXIS_TICKS)]
    named = [(at, f"{at:.{digits}f} s" if evidence.unit == "s" else evidence.time_text(at + zero)) for at in ticks]
    axis = replace(axis, fixed_ticks=tuple(named))
    return draw_swimlanes(
        Swimlanes(title, about, rows, axis, {"violation": "violation", "context": "context"}), left=300
    )
