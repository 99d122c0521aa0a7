"""Draws the bars of a comparison as SVG, one picture for each row of its table. Places are per cent of the width."""

from markupsafe import Markup

from confman_tui.presentation.graphs.change_bars import AXIS_TITLES, ChangeAxis, ChangeBar
from confman_tui.presentation.html.palette import GREY, GRID_COLOUR
from confman_tui.presentation.html.svg import colour, format_coordinate, tag

_ROW_HEIGHT = 28
_BAND_HEIGHT = 22
_BAR_HEIGHT = 12
_TEXT_HEIGHT = 16
_ARM_PERCENT = 46
"""From the centre to each end. The rest is for the outermost labels, and for the tip of a bar that is cut off."""
_TICK_DISTANCE = 0.28


def draw_bar(bar: ChangeBar, axis: ChangeAxis) -> Markup:
    parts = [_vertical_line(place, GRID_COLOUR) for place, _ in axis.ticks(_TICK_DISTANCE)]
    if bar.band is not None:
        low, high = bar.band
        parts.append(_rectangle(axis.place(low), axis.place(high), _BAND_HEIGHT, colour("noise")))
    if bar.speedup is not None:
        end = axis.place(bar.speedup)
        fill = colour(f"change-{bar.tone}")
        parts.append(_rectangle(min(end, 0.0), max(end, 0.0), _BAR_HEIGHT, fill))
        if axis.cuts_off(bar.speedup):
            parts.append(_tip(end, fill))
    parts.append(_vertical_line(0.0, GREY))
    return tag("svg", *parts, width="100%", height=_ROW_HEIGHT, role="img", aria_label=bar.explanation)


def draw_axis_titles() -> Markup:
    slower, centre, faster = AXIS_TITLES
    return _text_row(_text(slower, -1.0, "start"), _text(centre, 0.0), _text(faster, 1.0, "end"))


def draw_scale(axis: ChangeAxis) -> Markup:
    return _text_row(*(_text(label, place) for place, label in axis.ticks(_TICK_DISTANCE)))


def draw_band_sample() -> Markup:
    return tag("svg", tag("rect", width=22, height=12, fill=colour("noise")), width=22, height=12)


def _x(place: float) -> str:
    return f"{format_coordinate(50 + place * _ARM_PERCENT)}%"


def _rectangle(left: float, right: float, height: int, fill: str) -> Markup:
    width = f"{format_coordinate((right - left) * _ARM_PERCENT)}%"
    return tag("rect", x=_x(left), y=(_ROW_HEIGHT - height) / 2, width=width, height=height, fill=fill)


def _tip(end: float, fill: str) -> Markup:
    """A path takes no percentages, so it is drawn in a picture of its own at that place."""
    outline = f"M0 {-_BAND_HEIGHT / 2}L{end * _BAR_HEIGHT} 0L0 {_BAND_HEIGHT / 2}z"
    return tag("svg", tag("path", d=outline, fill=fill), x=_x(end), y=_ROW_HEIGHT / 2, overflow="visible")


def _vertical_line(place: float, stroke: str) -> Markup:
    return tag("line", x1=_x(place), x2=_x(place), y1=0, y2=_ROW_HEIGHT, stroke=stroke)


def _text(text: str, place: float, anchor: str = "middle") -> Markup:
    return tag("text", text, x=_x(place), y=_TEXT_HEIGHT - 3, text_anchor=anchor)


def _text_row(*texts: Markup) -> Markup:
    return tag("svg", *texts, width="100%", height=_TEXT_HEIGHT, fill="currentColor")
