"""Draws the picture of an election as SVG: a bar of states for each lane, its marks above, and the phases below."""

from collections.abc import Iterator, Sequence
from itertools import cycle

from markupsafe import Markup

from confman_tui.presentation.graphs.election_lanes import ElectionLane, LaneState
from confman_tui.presentation.graphs.graph import Axis
from confman_tui.presentation.graphs.of_election import ElectionPhaseKind, ElectionPicture, phase_text
from confman_tui.presentation.graphs.round_bars import ElectionPhase, RoundBar, RoundBars
from confman_tui.presentation.html import shapes
from confman_tui.presentation.html.drawing import LEFT, RIGHT, WIDTH, SvgChart
from confman_tui.presentation.html.palette import GRID_COLOUR, PHASES, ink_on
from confman_tui.presentation.html.svg import colour, tag
from confman_tui.presentation.page import one_line

_ROW_HEIGHT = 38
_BAR_HEIGHT = 17
_AXIS_HEIGHT = 26
_LETTER_WIDTH = 7.0
_MARK_WIDTH = 14.0
_MAX_LABEL_LENGTH = 60
_PHASE_BAR_WIDTH = 160
_ROUND_BAR_WIDTH = 320
_MIN_PHASE_WIDTH = 1.5

_STATE_ROLES = {
    LaneState.LEADER: "state-leader",
    LaneState.FOLLOWER: "state-follower",
    LaneState.FOLLOWS_OLD_LEADER: "state-follower_of_dead",
    LaneState.NO_LEADER: "no-leader",
    LaneState.CANDIDATE: "candidate",
    LaneState.DOWN: "state-refused",
    LaneState.UNRESPONSIVE: "state-silent",
    LaneState.CUT_OFF: "cut-off",
    LaneState.WRITES: "lane-writes",
    LaneState.NO_WRITES: "no-writes",
    LaneState.STALL: "stall",
    LaneState.UNKNOWN: "state-unknown",
}
_PHASE_ROLES = dict(zip(ElectionPhaseKind, cycle(PHASES)))


def draw_election(picture: ElectionPicture) -> SvgChart:
    labels = [one_line(lane.label, _MAX_LABEL_LENGTH) for lane in picture.lanes]
    rows = [[*_state_bars(picture, lane), *_marks(picture, lane)] for lane in picture.lanes]
    if picture.phases:
        labels.append("phases")
        rows.append(list(_phase_bars(picture)))
    height = len(rows) * _ROW_HEIGHT
    elements = list(_time_axis(picture, height))
    for number, (label, row) in enumerate(zip(labels, rows, strict=True), 1):
        name = tag("text", label, x=-8, y=13, text_anchor="end")
        elements.append(tag("g", name, *row, transform=f"translate(0 {number * _ROW_HEIGHT - _BAR_HEIGHT})"))
    left = max(LEFT / 2, max(map(len, labels)) * _LETTER_WIDTH + 16)
    title = " · ".join(picture.title_parts)
    svg = tag(
        "svg",
        *elements,
        class_="graph",
        viewBox=f"{-left:g} 0 {left + WIDTH + RIGHT:g} {height + _AXIS_HEIGHT}",
        role="img",
        aria_label=title,
        font_size=12,
        font_family="sans-serif",
        text_anchor="middle",
        fill="currentColor",
    )
    legend = tuple((shapes.sample(_STATE_ROLES[state]), state.value) for state in picture.legend_states)
    return SvgChart(title, "", legend, svg)


def draw_phase_bar(picture: ElectionPicture, full_bar_s: float) -> SvgChart:
    """Draw the phases as one small bar, whose whole width stands for ``full_bar_s``."""
    bars = _phase_rectangles(picture.phases, _PHASE_BAR_WIDTH / (full_bar_s or 1.0), height=10)
    svg = tag("svg", *bars, class_="phases", width=_PHASE_BAR_WIDTH, height=10, aria_hidden="true")
    legend = tuple((shapes.sample(_PHASE_ROLES[phase.kind]), phase_text(phase)) for phase in picture.phases)
    return SvgChart("", "", legend, svg)


def draw_round_bar(bar: RoundBar, bars: RoundBars) -> SvgChart:
    """Draw one round's phases on the scale of all rounds. The legend is that of all rounds too."""
    rectangles = _phase_rectangles(bar.phases, _ROUND_BAR_WIDTH / (bars.longest_s or 1.0), _BAR_HEIGHT)
    svg = tag("svg", *rectangles, width=_ROUND_BAR_WIDTH + _MIN_PHASE_WIDTH * 2, height=_BAR_HEIGHT, aria_hidden="true")
    legend = tuple((shapes.sample(_PHASE_ROLES[kind]), kind.value) for kind in bars.kinds)
    return SvgChart("", "", legend, svg)


def _phase_rectangles(phases: Sequence[ElectionPhase], width_per_s: float, height: float) -> Iterator[Markup]:
    x = 0.0
    for phase in phases:
        if not phase.seconds:
            continue
        width = max(phase.seconds * width_per_s, _MIN_PHASE_WIDTH)
        fill = shapes.fill(_PHASE_ROLES[phase.kind])
        yield tag("rect", tag("title", phase_text(phase)), fill=fill, x=x, width=width, height=height)
        x += width


def _time_axis(picture: ElectionPicture, height: float) -> Iterator[Markup]:
    for at_s, _ in Axis(picture.start_s, picture.end_s).ticks(10):
        x = picture.share(at_s) * WIDTH
        yield tag("line", stroke=GRID_COLOUR, x1=x, x2=x, y1=4, y2=height + 6)
        yield tag("text", f"{at_s:g} s", x=x, y=height + 20)


def _state_bars(picture: ElectionPicture, lane: ElectionLane) -> Iterator[Markup]:
    for span in lane.spans:
        start = picture.share(span.start_s)
        end = picture.share(span.end_s)
        yield from _bar(start, end, span.state.value, _STATE_ROLES[span.state])


def _phase_bars(picture: ElectionPicture) -> Iterator[Markup]:
    for phase in picture.phases:
        start = picture.share(phase.start_s)
        end = picture.share(phase.end_s)
        yield from _bar(start, end, phase_text(phase), _PHASE_ROLES[phase.kind])


def _bar(start_share: float, end_share: float, label: str, role: str) -> Iterator[Markup]:
    x = start_share * WIDTH
    width = (end_share - start_share) * WIDTH
    yield tag("rect", tag("title", label), fill=shapes.fill(role), x=x, width=max(width, 0.8), height=_BAR_HEIGHT)
    if width >= len(label) * _LETTER_WIDTH:
        yield tag("text", label, x=x + width / 2, y=13, fill=ink_on(colour(role)))


def _marks(picture: ElectionPicture, lane: ElectionLane) -> Iterator[Markup]:
    """Draw the marks from the highest priority down, except for those that would overlap one that is drawn."""
    taken: list[tuple[float, float]] = []
    for mark in sorted(lane.marks, key=lambda mark: -mark.symbol.priority):
        term = "" if mark.term is None else str(mark.term)
        start = picture.share(mark.at_s) * WIDTH - _MARK_WIDTH / 2
        end = start + _MARK_WIDTH + len(term) * (_LETTER_WIDTH + 2)
        if any(start < taken_end and taken_start < end for taken_start, taken_end in taken):
            continue
        taken.append((start, end))
        row = picture.rows[mark.row]
        tooltip = tag("title", f"{row.time}: {row.node} {row.text}")
        yield tag("text", tooltip, mark.symbol.glyph + term, x=start + 1, y=-3, font_size=14, text_anchor="start")
