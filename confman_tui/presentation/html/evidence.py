"""Draws the evidence of a check as lanes on one time axis."""

from dataclasses import replace
from math import floor, log10

from markupsafe import Markup

from confman_tui.presentation.graphs.graph import Axis, Lane, Span, Swimlanes
from confman_tui.presentation.html.drawing import SvgChart, draw_swimlanes
from confman_tui.presentation.page import Evidence, one_line

_MAX_AXIS_TICKS = 5
_MIN_BAR_WIDTH_FRACTION = 0.004
_LEFT_MARGIN = 300
"""Room for the lanes' names, in SVG user units."""


def evidence_chart(check: str, evidence: Evidence) -> SvgChart:
    """Draw each bar of the evidence in a lane of its own. Without bars, the chart has only its title and notes."""
    title = f"Evidence: {one_line(check)}"
    about = " ".join(one_line(note, 600) for note in evidence.notes)
    if not evidence.bars:
        return SvgChart(title, about, (), Markup())
    first, last = evidence.time_range
    length = max(last - first, 0.001)
    origin = evidence.axis_origin

    lanes = []
    for bar in evidence.bars:
        label = one_line(bar.label, 28)
        end = max(bar.end, bar.start + length * _MIN_BAR_WIDTH_FRACTION)
        kind = "violation" if bar.violation else "context"
        span = Span(bar.start - origin, end - origin, kind, label="", tooltip=label)
        lanes.append(Lane(f"{one_line(bar.lane, 24)}: {label}", (span,)))
    axis = _time_axis(evidence, first - origin, length)
    legend = {"violation": "violation", "context": "context"}
    return draw_swimlanes(Swimlanes(title, about, lanes, axis, legend), left=_LEFT_MARGIN)


def _time_axis(evidence: Evidence, start: float, length: float) -> Axis:
    """Return an axis that counts from the evidence's origin, with enough decimals to tell its ticks apart."""
    axis = Axis(start, start + length * 1.02)
    decimals = max(0, -floor(log10(length / _MAX_AXIS_TICKS)))
    ticks = []
    for at, _ in axis.ticks(_MAX_AXIS_TICKS):
        if evidence.unit == "s":
            ticks.append((at, f"{at:.{decimals}f} s"))
        else:
            ticks.append((at, evidence.time_text(at + evidence.axis_origin)))
    return replace(axis, fixed_ticks=tuple(ticks))
