"""Draws the HTML report's graphs and swimlanes as SVG.

`confman_tui.presentation.graphs.graph` describes them as plain values. A *mark* is a vertical line at one value, such
as a fault's time or the p99, or a shaded *band* over a period. A *role* is the key that selects a colour.

A chart has three layers:

- the *static* elements: grid lines, the vertical axis and the lanes' names;
- the *plot*: a nested SVG, `WIDTH` units wide, with the lines, bars and marks. Its coordinates have no margins;
- the *labels* on top of the plot.

Time graphs share one axis, so that the HTML report's script can zoom them together. To zoom, the script narrows the
plot's view box, and moves each label to the time in its ``data-t`` attribute. Labels are outside the plot so that
zooming does not stretch their letters. Other graphs, such as latency by percentile, are never zoomed.
"""

from collections.abc import Iterator, Sequence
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
# The margins around the plot area, in SVG user units.
LEFT = 112
RIGHT = 36
TOP = 8
BOTTOM = 24

_LANE_HEIGHT = 22
_LANE_GAP = 5
_EVENT_LABEL_ROW_HEIGHT = 15
_MAX_EVENT_LABEL_ROWS = 6
_MIN_RECT_WIDTH = 0.8
_MIN_BAR_HEIGHT = 1.5
"""A single slow request among thousands must be visible."""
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
    """Draw a graph's lines in front of its marks.

    A graph that is never zoomed has each mark's text, such as ``p99``, as a static element beside the mark. On a time
    graph, static text would stay behind when zooming moves its mark. There, only bands get a text, in the layer of
    labels; faults are named above the swimlanes, which have the same axis.
    """
    plot = [_draw_mark(mark, graph.x, height) for mark in graph.marks]
    for line in graph.lines:
        plot += _draw_line(line, graph, height)

    static = _draw_y_axis(graph.y, height)
    if graph.x.unit is not AxisUnit.SECONDS:
        for mark in graph.marks:
            mark_x = LEFT + graph.x.position(mark.x) * WIDTH + 4
            static.append(tag("text", mark.text, x=mark_x, y=TOP + 10, fill=colour(mark.role)))

    bands = [mark for mark in graph.marks if mark.role in _BAND_LABELS]
    labels = []
    for band in bands:
        label = _draw_band_label(band, graph.x, TOP + 14)
        if label:
            labels.append(label)

    legend = [(shapes.sample(line.role, line.kind), line.name) for line in graph.lines if line.name]
    for role in dict.fromkeys(band.role for band in bands):
        legend.append((shapes.sample(role, "band"), _BAND_LABELS[role]))
    svg = _assemble_svg(graph.title, graph.x, height, plot, static, labels=labels)
    return SvgChart(graph.title, graph.caption, tuple(legend), svg)


def _draw_y_axis(axis: Axis, height: float) -> list[Markup]:
    """Draw a grid line and a label for each tick."""
    max_ticks = round(height / 45)
    if axis.log:
        max_ticks *= 2
    elements = []
    for value, text in axis.ticks(max_ticks):
        y = TOP + height * (1 - axis.position(value))
        elements.append(tag("path", stroke=GRID_COLOUR, d=f"M{LEFT} {format_coordinate(y)}h{WIDTH}"))
        elements.append(tag("text", text, x=LEFT - 8, y=y + 4, text_anchor="end"))
    return elements


def _draw_x_ticks(axis: Axis, left_margin: float, y: float) -> list[Markup]:
    """Draw the ticks and their labels from right to left: the last label matters most, and the earlier ones are shown
    where there is room."""
    elements = []
    free_until = left_margin + WIDTH + RIGHT + 1.0
    for value, text in reversed(axis.ticks(10, horizontal=True)):
        x = left_margin + axis.position(value) * WIDTH
        half_width = len(text) * _LETTER_WIDTH / 2
        if x + half_width < free_until:
            elements.append(tag("path", class_="tick", stroke=GRID_COLOUR, d=f"M{format_coordinate(x)} {y:g}v4"))
            elements.append(tag("text", text, x=x, y=y + 17, text_anchor="middle"))
            free_until = x - half_width - _LETTER_WIDTH
    return elements


def _assemble_svg(
    aria_label: str,
    x: Axis,
    height: float,
    plot_elements: Sequence[Markup],
    static_elements: Sequence[Markup],
    left_margin: float = LEFT,
    labels: Sequence[Markup] = (),
) -> Markup:
    """Put a chart's layers together, and add its horizontal axis.

    A time graph's plot clips its content, as a nested SVG does by default: after zooming in, the rest of the run would
    otherwise cover the margins. Any other plot may overflow, so that a dot on its edge is not cut in half.
    """
    is_over_time = x.unit is AxisUnit.SECONDS
    bottom = TOP + height
    plot = tag(
        "svg",
        *plot_elements,
        class_="plot",
        x=left_margin,
        y=TOP,
        width=WIDTH,
        height=height,
        viewBox=f"0 0 {WIDTH} {height:g}",
        preserveAspectRatio="none",
        overflow=None if is_over_time else "visible",
    )
    axis_line = tag("path", stroke=GRID_COLOUR, d=f"M{left_margin} {bottom:g}h{WIDTH}")
    ticks = tag("g", *_draw_x_ticks(x, left_margin, bottom), class_="ticks", data_y=bottom)
    elements = [*static_elements, plot, axis_line, ticks]
    if is_over_time:
        # the crosshair, which is out of sight until the script moves it to the pointer
        elements.append(tag("line", class_="cross", stroke="none", x1=-9, x2=-9, y1=TOP, y2=bottom))
    if labels:
        elements.append(tag("g", *labels, class_="labels"))
    return tag(
        "svg",
        *elements,
        class_="graph time" if is_over_time else "graph",
        viewBox=f"0 0 {left_margin + WIDTH + RIGHT:g} {height + TOP + BOTTOM:g}",
        role="img",
        aria_label=aria_label,
        font_size=12,
        font_family="sans-serif",
        fill="currentColor",
    )


def _draw_mark(mark: Mark, x: Axis, height: float) -> Markup:
    """Draw a moment as a vertical line, and a period as a shaded band."""
    start = x.position(mark.x) * WIDTH
    if mark.end is None:
        return shapes.vertical_line(mark.role, start, height)
    return tag(
        "rect",
        tag("title", mark.text),
        fill=shapes.fill(mark.role),
        fill_opacity=shapes.BAND_OPACITY,
        x=start,
        y=0,
        width=max(x.position(mark.end) * WIDTH - start, _MIN_RECT_WIDTH),
        height=height,
    )


def _fits_between(text: str, start: float, end: float, x: Axis) -> bool:
    """Return whether a label has room between two values of the axis."""
    room = (x.position(end) - x.position(start)) * WIDTH
    return len(text) * 7 + 8 <= room


def _draw_band_label(mark: Mark, x: Axis, y: float) -> Markup | None:
    """Draw the first of the band's short labels that fits into it.

    If none fits, most bands get no label. A client stall, which is the only band with several short labels, gets its
    full text as a hidden label, for when the user zooms in.
    """
    assert mark.end is not None
    fitting = [text for text in mark.short_labels if _fits_between(text, mark.x, mark.end, x)]
    if not fitting and len(mark.short_labels) < 2:
        return None
    text = fitting[0] if fitting else ""
    return tag(
        "text",
        text or mark.text,
        visibility=None if text else "hidden",
        data_t=mark.x,
        data_end=mark.end,
        x=LEFT + x.position(mark.x) * WIDTH + 5,
        y=y,
    )


def _draw_line(line: Line, graph: Graph, height: float) -> Iterator[Markup]:
    """Yield the SVG elements of one line, which may also be an area, dots, crosses, ranges or bars.

    An area is a filled shape with an ordinary line on top. A tooltip needs an element of its own, so each point with a
    tooltip gets a circle. For dots with tooltips, these circles are the dots.
    """

    def in_plot(point: Point) -> Point:
        x, y = point
        return graph.x.position(x) * WIDTH, height * (1 - graph.y.position(y))

    points_and_gaps = [None if point is None else in_plot(point) for point in line.points]
    points = [point for point in points_and_gaps if point is not None]
    tooltips = [tag("title", text) for text in line.tooltips]
    if line.kind == "ranges":
        yield from _draw_ranges(line.role, points)
        return
    if line.kind == "bars":
        yield from _draw_bars(line.role, points, tooltips)
        return

    if line.kind == "area":
        floor = [in_plot(point) for point in line.floor] or [(x, height) for x, _ in points]
        # `path_data` begins with "h0", a step of length zero that makes a lone point a dot. A fill has no use for it.
        outline = path_data([*points_and_gaps, *reversed(floor)]).replace("h0", "") + "Z"
        yield tag("path", d=outline, fill=colour(line.role), fill_opacity=0.2)
    if line.kind in ("line", "area"):
        path = tag("path", class_=f"line {line.role}", d=path_data(points_and_gaps), fill="none")
        yield shapes.stroked(line.role, path)
    elif line.kind == "crosses":
        yield shapes.markers(line.role, points)
    elif not tooltips:
        yield shapes.dots(line.role, points)
    for tooltip, (x, y) in zip(tooltips, points, strict=False):
        yield tag("circle", tooltip, fill=colour(line.role), cx=x, cy=y, r=4)


def _in_pairs(points: Sequence[Point]) -> Iterator[tuple[Point, Point]]:
    return zip(points[::2], points[1::2], strict=False)


def _draw_ranges(role: str, ends: Sequence[Point]) -> Iterator[Markup]:
    for (x, bottom), (_, top) in _in_pairs(ends):
        path = f"M{format_coordinate(x)} {format_coordinate(bottom)}V{format_coordinate(top)}"
        yield tag("path", stroke=colour(role), stroke_opacity=0.5, d=path)


def _draw_bars(role: str, corners: Sequence[Point], tooltips: Sequence[Markup]) -> Iterator[Markup]:
    for index, ((left, bottom), (right, top)) in enumerate(_in_pairs(corners)):
        tooltip_if_any = tooltips[index : index + 1]
        yield tag(
            "rect",
            *tooltip_if_any,
            fill=shapes.fill(role),
            x=left,
            y=min(top, bottom - _MIN_BAR_HEIGHT),
            width=max(right - left - 0.6, 0.6),
            height=max(bottom - top, _MIN_BAR_HEIGHT),
        )


def draw_swimlanes(lanes: Swimlanes, left: float = LEFT) -> SvgChart:
    """Draw the lanes below the labels of their events. ``left`` is the left margin in SVG user units."""
    x = lanes.x
    labels, event_labels_height = _draw_event_labels(lanes.flags, x, left)
    height = event_labels_height + len(lanes.rows) * (_LANE_HEIGHT + _LANE_GAP)
    plot = [_draw_mark(mark, x, height) for mark in lanes.marks]
    static: list[Markup] = []
    for index, lane in enumerate(lanes.rows):
        y = event_labels_height + index * (_LANE_HEIGHT + _LANE_GAP) + _LANE_GAP
        text_y = TOP + y + 15
        static.append(tag("text", lane.name, x=left - 8, y=text_y, text_anchor="end"))
        static.append(
            tag("rect", fill=GRID_COLOUR, fill_opacity=0.5, x=left, y=TOP + y, width=WIDTH, height=_LANE_HEIGHT)
        )
        next_starts_s = [span.start_s for span in lane.spans[1:]] + [x.high]
        for span, next_start_s in zip(lane.spans, next_starts_s, strict=False):
            plot.append(_span_rect(span, x, y))
            if span.label:
                labels.append(_draw_span_label(span, next_start_s, x, left, text_y))
    svg = _assemble_svg(lanes.title, x, height, plot, static, left, labels)
    return SvgChart(lanes.title, lanes.caption, _swimlane_legend(lanes), svg)


def _swimlane_legend(lanes: Swimlanes) -> tuple[tuple[Markup, str], ...]:
    """Return an entry for each kind of span and mark that occurs."""
    kinds: set[str] = set()
    for lane in lanes.rows:
        kinds.update(span.kind for span in lane.spans)
    entries = [(shapes.sample(kind), word) for kind, word in lanes.legend.items() if kind in kinds]
    roles = {mark.role for mark in lanes.marks}
    entries += [(shapes.sample(role, "mark"), role) for role in _NAMED_MARKS if role in roles]
    return tuple(entries)


def _span_rect(span: Span, x: Axis, y: float) -> Markup:
    start = x.position(span.start_s) * WIDTH
    width = max(x.position(span.end_s) * WIDTH - start, _MIN_RECT_WIDTH)
    period = f"{format_elapsed(round(span.start_s, 3))} to {format_elapsed(round(span.end_s, 3))}"
    tooltip = tag("title", f"{span.tooltip}: {period}")
    return tag(
        "rect", tooltip, class_="span", fill=shapes.fill(span.kind), x=start, y=y, width=width, height=_LANE_HEIGHT
    )


def _draw_span_label(span: Span, next_start_s: float, x: Axis, left_margin: float, y: float) -> Markup:
    """Draw a label inside its span or, for write downtime, beside it. A label is hidden until zooming makes it fit."""
    fill: str | None
    if span.kind == "no-writes":
        start = span.end_s
        end = next_start_s
        fill = colour(span.kind)
    else:
        start = span.start_s
        end = span.end_s
        fill = ink_on(colour(span.kind))
    return tag(
        "text",
        span.label,
        fill=fill,
        visibility=None if _fits_between(span.label, start, end, x) else "hidden",
        data_t=start,
        data_end=end,
        x=left_margin + x.position(start) * WIDTH + 5,
        y=y,
    )


def _draw_event_labels(flags: Sequence[tuple[float, str, str]], x: Axis, left: float) -> tuple[list[Markup], int]:
    """Draw the (time, text, colour key) labels ``flags`` in rows; return the elements and their total height.

    From left to right, each label takes the first row in which it overlaps no earlier one. A label that fits in no row
    is hidden until the user zooms in.
    """
    row_ends = [-inf] * _MAX_EVENT_LABEL_ROWS
    labels = []
    for at_s, label, role in sorted(flags):
        event_x = x.position(at_s) * WIDTH
        text = f"⚑ {one_line(label, 70)}"
        width = (len(text) + 2) * _BOLD_LETTER_WIDTH
        is_left_of_event = event_x + width > WIDTH + RIGHT
        start = event_x - width if is_left_of_event else event_x
        row = next((row for row, end in enumerate(row_ends) if end <= start), None)
        if row is not None:
            row_ends[row] = start + width
        padding = -3 if is_left_of_event else 3
        labels.append(
            tag(
                "text",
                text,
                class_="flag",
                text_anchor="end" if is_left_of_event else None,
                data_t=at_s,
                x=left + event_x + padding,
                y=TOP + (row or 0) * _EVENT_LABEL_ROW_HEIGHT + 11,
                font_weight="bold" if role == "fault" else None,
                visibility="hidden" if row is None else None,
            )
        )
    used_rows = _MAX_EVENT_LABEL_ROWS - row_ends.count(-inf)
    return labels, used_rows * _EVENT_LABEL_ROW_HEIGHT
