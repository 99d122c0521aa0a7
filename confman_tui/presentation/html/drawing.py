"""Draws graphs and swimlanes as SVG. Time graphs share one axis, so that the HTML report's script can zoom them
together. To zoom, the script narrows the view box of a nested SVG that is `WIDTH` units wide, and moves each label to
the time in its ``data-t`` attribute."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf

import msgspec
from markupsafe import Markup

from confman_tui.presentation.graphs.graph import (
    Axis,
    AxisUnit,
    Graph,
    Line,
    Mark,
    Point,
    Span,
    Swimlanes,
    format_elapsed,
)
from confman_tui.presentation.html import shapes
from confman_tui.presentation.html.palette import GRID_COLOUR, ink_on
from confman_tui.presentation.html.svg import colour, format_coordinate, path_data, tag
from confman_tui.presentation.page import one_line

WIDTH = 1000
"""The width of the plot area in SVG user units."""
LEFT, RIGHT, TOP, BOTTOM = 112, 36, 8, 24
"""The margins around the plot area in SVG user units."""
_LANE_HEIGHT, _LANE_GAP = 22, 5
_EVENT_LABEL_ROW_HEIGHT, _MAX_EVENT_LABEL_ROWS = 15, 6
_LETTER_WIDTH = 6.6
_BOLD_LETTER_WIDTH = 7.2
_NAMED_MARKS = ("fault", "election")
_BAND_LABELS = {
    "gap": "write downtime (shaded)",
    "stall": "stall (shaded)",
    "no-load": "no load (shaded)",
    "not-observed": "not observed (shaded)",
}


class SvgChart(msgspec.Struct, frozen=True):
    """A rendered chart with its title, its caption (``about``) and its legend."""

    title: str
    about: str
    legend: tuple[tuple[Markup, str], ...]
    """The (sample, label) of each legend entry."""
    svg: Markup


def draw_graph(graph: Graph, height: float = 180) -> SvgChart:
    inside = [_draw_mark(mark, graph.x, height) for mark in graph.marks]
    inside += [part for line in graph.lines for part in _draw_line(line, graph, height)]
    still: list[Markup] = []
    for value, text in graph.y.ticks(round(height / 45) * (2 if graph.y.log else 1)):
        y = TOP + height * (1 - graph.y.position(value))
        still.append(tag("path", stroke=GRID_COLOUR, d=f"M{LEFT} {format_coordinate(y)}h{WIDTH}"))
        still.append(tag("text", text, x=LEFT - 8, y=y + 4, text_anchor="end"))
    if graph.x.unit is not AxisUnit.SECONDS:
        for mark in graph.marks:
            at = LEFT + graph.x.position(mark.x) * WIDTH + 4
            still.append(tag("text", mark.text, x=at, y=TOP + 10, fill=colour(mark.role)))
    bands = [mark for mark in graph.marks if mark.role in _BAND_LABELS]
    marked = {mark.role: _BAND_LABELS[mark.role] for mark in bands}
    texts = [label for mark in bands if (label := _draw_band_label(mark, graph.x, TOP + 14))]
    legend = (
        *((shapes.sample(line.role, line.kind), line.name) for line in graph.lines if line.name),
        *((shapes.sample(role, "band"), word) for role, word in marked.items()),
    )
    svg = _assemble_svg(graph.title, graph.x, height, inside, still, overlay=texts)
    return SvgChart(graph.title, graph.caption, legend, svg)


def _assemble_svg(
    aria_label: str,
    x: Axis,
    height: float,
    zoomable_elements: Sequence[Markup],
    static_elements: Sequence[Markup],
    left_margin: float = LEFT,
    overlay: Sequence[Markup] = (),
) -> Markup:
    """Assemble a chart. ``overlay`` holds the labels that are drawn on top of the plot."""
    over_time = x.unit is AxisUnit.SECONDS
    plot = tag(
        "svg",
        *zoomable_elements,
        class_="plot",
        x=left_margin,
        y=TOP,
        width=WIDTH,
        height=height,
        viewBox=f"0 0 {WIDTH} {height:g}",
        preserveAspectRatio="none",
        overflow=None if over_time else "visible",
    )
    ticks: list[Markup] = []
    free = left_margin + WIDTH + RIGHT + 1.0
    # the last label matters most: earlier ones are shown where there is room
    for value, text in reversed(x.ticks(10, horizontal=True)):
        at = left_margin + x.position(value) * WIDTH
        half = len(text) * _LETTER_WIDTH / 2
        if at + half < free:
            ticks.append(
                tag("path", class_="tick", stroke=GRID_COLOUR, d=f"M{format_coordinate(at)} {TOP + height:g}v4")
            )
            ticks.append(tag("text", text, x=at, y=TOP + height + 17, text_anchor="middle"))
            free = at - half - _LETTER_WIDTH
    cross = tag("line", class_="cross", stroke="none", x1=-9, x2=-9, y1=TOP, y2=TOP + height)
    return tag(
        "svg",
        *static_elements,
        plot,
        tag("path", stroke=GRID_COLOUR, d=f"M{left_margin} {TOP + height:g}h{WIDTH}"),
        tag("g", *ticks, class_="ticks", data_y=TOP + height),
        *([cross] if over_time else []),
        *([tag("g", *overlay, class_="labels")] if overlay else []),
        class_="graph time" if over_time else "graph",
        viewBox=f"0 0 {left_margin + WIDTH + RIGHT:g} {height + TOP + BOTTOM:g}",
        role="img",
        aria_label=aria_label,
        font_size=12,
        font_family="sans-serif",
        fill="currentColor",
    )


def _draw_mark(mark: Mark, x: Axis, height: float) -> Markup:
    start = x.position(mark.x) * WIDTH
    if mark.end is None:
        return shapes.vertical_line(mark.role, start, height)
    size = {"width": max(x.position(mark.end) * WIDTH - start, 0.8), "height": height}
    tip = tag("title", mark.text)
    return tag("rect", tip, fill=shapes.fill(mark.role), fill_opacity=shapes.BAND_OPACITY, x=start, y=0, **size)


def _draw_band_label(mark: Mark, x: Axis, y: float) -> Markup | None:
    """Draw the first label that fits into the band. A stall's is there in any case, for when the user zooms in."""
    assert mark.end is not None
    room = (x.position(mark.end) - x.position(mark.x)) * WIDTH
    text = next((text for text in mark.short_labels if len(text) * 7 + 8 <= room), None)
    if text is None and len(mark.short_labels) < 2:
        return None
    place = {"data_t": mark.x, "data_end": mark.end, "x": LEFT + x.position(mark.x) * WIDTH + 5, "y": y}
    return tag("text", text or mark.text, visibility=None if text else "hidden", **place)


def _draw_line(line: Line, graph: Graph, height: float) -> Iterator[Markup]:
    def place(point: Point) -> Point:
        return graph.x.position(point[0]) * WIDTH, height * (1 - graph.y.position(point[1]))

    tint = colour(line.role)
    tips = [tag("title", text) for text in line.tooltips]
    if line.kind in ("bars", "ranges"):
        corners = [place(point) for point in line.points if point is not None]
        for index, ((x, y), (end, top)) in enumerate(list(pairwise(corners))[::2]):
            if line.kind == "ranges":
                yield tag(
                    "path",
                    stroke=tint,
                    stroke_opacity=0.5,
                    d=f"M{format_coordinate(x)} {format_coordinate(y)}V{format_coordinate(top)}",
                )
                continue
            # a single slow request among thousands must be visible
            size = {"width": max(end - x - 0.6, 0.6), "height": max(y - top, 1.5)}
            yield tag("rect", *tips[index : index + 1], fill=shapes.fill(line.role), x=x, y=min(top, y - 1.5), **size)
        return
    points = [None if point is None else place(point) for point in line.points]
    if line.kind == "area":
        floor = [place(point) for point in line.floor] or [(x, height) for x, _ in filter(None, points)]
        d = path_data([*points, *reversed(floor)]).replace("h0", "") + "Z"
        yield tag("path", d=d, fill=tint, fill_opacity=0.2)
    if line.kind == "crosses":
        yield shapes.markers(line.role, list(filter(None, points)))
    elif line.kind != "dots":
        yield shapes.stroked(line.role, tag("path", class_=f"line {line.role}", d=path_data(points), fill="none"))
    elif not tips:
        yield shapes.dots(line.role, list(filter(None, points)))
    for tip, point in zip(tips, filter(None, points), strict=False):
        yield tag("circle", tip, fill=tint, cx=point[0], cy=point[1], r=4)


def draw_swimlanes(lanes: Swimlanes, left: float = LEFT) -> SvgChart:
    """``left`` is the left margin in SVG user units."""
    x = lanes.x
    texts, above = _draw_event_labels(lanes.flags, x, left)
    height = above + len(lanes.rows) * (_LANE_HEIGHT + _LANE_GAP)
    inside = [_draw_mark(mark, x, height) for mark in lanes.marks]
    around: list[Markup] = []
    for index, lane in enumerate(lanes.rows):
        y = above + index * (_LANE_HEIGHT + _LANE_GAP) + _LANE_GAP
        around.append(tag("text", lane.name, x=left - 8, y=TOP + y + 15, text_anchor="end"))
        around.append(
            tag("rect", fill=GRID_COLOUR, fill_opacity=0.5, x=left, y=TOP + y, width=WIDTH, height=_LANE_HEIGHT)
        )
        following = [*(span.start_s for span in lane.spans[1:]), x.high]
        for span, next_s in zip(lane.spans, following, strict=False):
            inside.append(_span_rect(span, x, y))
            if span.label:
                texts.append(_draw_span_label(span, next_s, x, left, TOP + y + 15))
    svg = _assemble_svg(lanes.title, x, height, inside, around, left, texts)
    kinds = {span.kind for lane in lanes.rows for span in lane.spans}
    entries = [(shapes.sample(kind), word) for kind, word in lanes.legend.items() if kind in kinds]
    roles = {mark.role for mark in lanes.marks}
    entries += [(shapes.sample(role, "mark"), role) for role in _NAMED_MARKS if role in roles]
    return SvgChart(lanes.title, lanes.caption, tuple(entries), svg)


def _span_rect(span: Span, x: Axis, y: float) -> Markup:
    start = x.position(span.start_s) * WIDTH
    size = {"width": max(x.position(span.end_s) * WIDTH - start, 0.8), "height": _LANE_HEIGHT}
    tip = tag(
        "title", f"{span.tooltip}: {format_elapsed(round(span.start_s, 3))} to {format_elapsed(round(span.end_s, 3))}"
    )
    return tag("rect", tip, class_="span", fill=shapes.fill(span.kind), x=start, y=y, **size)


def _draw_span_label(span: Span, next_start_s: float, x: Axis, left_margin: float, y: float) -> Markup:
    """Draw a label inside its span or, for write downtime, beside it. A label is hidden until zooming makes it fit."""
    beside = span.kind == "no-writes"
    start, end = (span.end_s, next_start_s) if beside else (span.start_s, span.end_s)
    fits = (x.position(end) - x.position(start)) * WIDTH >= len(span.label) * 7 + 8
    fill = ink_on(colour(span.kind))
    if beside:
        fill = colour(span.kind)
    place = {"data_t": start, "data_end": end, "x": left_margin + x.position(start) * WIDTH + 5, "y": y}
    return tag("text", span.label, fill=fill, visibility=None if fits else "hidden", **place)


def _draw_event_labels(flags: Sequence[tuple[float, str, str]], x: Axis, left: float) -> tuple[list[Markup], int]:
    """Draw the (time, text, colour key) labels ``flags`` in rows; return the elements and their total height. A label
    that fits in no row is hidden until the user zooms in."""
    ends = [-inf] * _MAX_EVENT_LABEL_ROWS
    texts = []
    for at_s, label, role in sorted(flags):
        at = x.position(at_s) * WIDTH
        text = f"⚑ {one_line(label, 70)}"
        length = (len(text) + 2) * _BOLD_LETTER_WIDTH
        turned = at + length > WIDTH + RIGHT
        start = at - length if turned else at
        row = next((row for row, end in enumerate(ends) if end <= start), None)
        if row is not None:
            ends[row] = start + length
        place = {
            "data_t": at_s,
            "x": left + at + (-3 if turned else 3),
            "y": TOP + (row or 0) * _EVENT_LABEL_ROW_HEIGHT + 11,
        }
        look = {"font_weight": "bold" if role == "fault" else None, "visibility": "hidden" if row is None else None}
        texts.append(tag("text", text, class_="flag", text_anchor="end" if turned else None, **place, **look))
    return texts, (_MAX_EVENT_LABEL_ROWS - ends.count(-inf)) * _EVENT_LABEL_ROW_HEIGHT
