"""What tells a report's series apart besides colour: dash patterns, markers and textures, and the legend's samples."""

from markupsafe import Markup

from confman_tui.presentation.html.palette import CAUSES, MEMBERS, PHASES, STATES, hatching_on
from confman_tui.presentation.html.svg import colour, format_coordinate, tag

BAND_OPACITY = 0.2
_SAMPLE_WIDTH = 28
_SAMPLE_HEIGHT = 14

_DASH_PATTERNS = (None, "7 5", "0.1 4", "9 4 0.1 4", "3 4", "15 5", "7 4 0.1 4 0.1 4", "0.1 4 0.1 9", "12 4 3 4")
_DASHES = {
    **dict(zip(MEMBERS, _DASH_PATTERNS, strict=True)),
    **dict(zip(("p99", "p50", "p95", "stall", "max", "asked", "fit", "uncorrected"), _DASH_PATTERNS, strict=False)),
    "reads": "7 5",
    "before": "7 5",
}
_MARK_DASHES = {"election": "1 3"}

_OPEN_MARKERS = (
    "m-3 -3l6 6m0 -6l-6 6",
    "m-4 0l8 0m-4 -4l0 8",
    "m-4 0l8 0m-6 -3.5l4 7m0 -7l-4 7",
    "m-3 -4l3 4l3 -4m-3 4l0 4",
)
_CLOSED_MARKERS = (
    "m0 -4l4 7l-8 0z",
    "m-3 -3l6 0l0 6l-6 0z",
    "m0 -4l4 4l-4 4l-4 -4z",
    "m0 4l4 -7l-8 0z",
    "m4 0l-7 4l0 -8z",
    "m-4 0l7 4l0 -8z",
)
_MARKER_SHAPES = (
    *((path, False) for path in (*_OPEN_MARKERS[:2], *_CLOSED_MARKERS, *_OPEN_MARKERS[2:])),
    *((path, True) for path in _CLOSED_MARKERS),
)
_MARKERS = dict(zip(CAUSES, _MARKER_SHAPES, strict=True))
"""The path around a point, and whether it is filled. The page's script scales the steps `m` and `l` when it zooms."""

_TILES = (
    "M0 0L8 8M8 0L0 8",
    "M0 4H8",
    "M-2 2L2 -2M0 8L8 0M6 10L10 6",
    "M-2 6L2 10M0 0L8 8M6 -2L10 2",
    "M3 4H5",
    "M4 0V8",
    "M0 4H8M4 0V8",
    "M0 6L4 2L8 6",
    "M1 2H4M4 6H7",
    "M2 2H6V6H2Z",
    "M2 1V4M6 4V7",
)
"""Paths in a square of 8 units."""
_TEXTURE_SHAPES = tuple((tile, size) for size in (7, 12) for tile in _TILES)
_TEXTURES = {
    role: shape
    for roles in (list(CAUSES)[1:], STATES, list(PHASES)[1:], ["before"], ["context"])
    for role, shape in zip(roles, _TEXTURE_SHAPES, strict=False)
}
_TEXTURES["gap"] = _TEXTURES["no-writes"]
_TEXTURES["writes"] = _TEXTURES["state-elected"]  # which no picture has beside it
_TEXTURES["lane-writes"] = _TEXTURES["writes"]


def texture_definitions() -> Markup:
    """Return the invisible element that a page needs once for its textures."""
    patterns = []
    for role, (tile, size) in _TEXTURES.items():
        shade = colour(role)
        ground = tag("rect", width=8, height=8, fill=shade)
        lines = tag("path", d=tile, fill="none", stroke=hatching_on(shade), stroke_opacity=0.4, stroke_width=1.2)
        geometry = {"viewBox": "0 0 8 8", "patternUnits": "userSpaceOnUse"}
        patterns.append(tag("pattern", ground, lines, id=f"texture-{role}", width=size, height=size, **geometry))
    return tag("svg", tag("defs", *patterns), class_="textures", width=0, height=0, aria_hidden="true")


def fill(role: str) -> str:
    """Return the paint of a role's areas: its texture, if it has one, or else its colour."""
    return f"url(#texture-{role}) {colour(role)}" if role in _TEXTURES else colour(role)


def stroked(role: str, drawn: Markup) -> Markup:
    """Give a path the colour and the dashes of a role's line."""
    joints = {"stroke_linejoin": "round", "stroke_linecap": "round"}
    return tag("g", drawn, stroke=colour(role), stroke_width=1.9, stroke_dasharray=_DASHES.get(role), **joints)


def markers(role: str, points: list[tuple[float, float]]) -> Markup:
    path, is_filled = _MARKERS.get(role, _MARKER_SHAPES[0])
    d = "".join(f"M{format_coordinate(x)} {format_coordinate(y)}{path}" for x, y in points)
    shade = colour(role)
    return tag("path", class_="markers", d=d, stroke=shade, stroke_width=1.5, fill=shade if is_filled else "none")


def dots(role: str, points: list[tuple[float, float]]) -> Markup:
    d = "".join(f"M{format_coordinate(x)} {format_coordinate(y)}h0" for x, y in points)
    return tag("path", d=d, stroke=colour(role), stroke_width=3.2, stroke_linecap="round")


def vertical_line(role: str, x: float, height: float) -> Markup:
    dashes = _MARK_DASHES.get(role, "4 3")
    width = 2 if role in _MARK_DASHES else None
    d = f"M{format_coordinate(x)} 0V{height:g}"
    return tag("path", stroke=colour(role), stroke_dasharray=dashes, stroke_width=width, d=d)


def sample(role: str, kind: str = "bars") -> Markup:
    """Draw a legend's sample. ``kind`` is that of a `Line`, or ``band`` or ``mark``."""
    middle = _SAMPLE_HEIGHT / 2
    box = {"x": 0.5, "y": 0.5, "width": _SAMPLE_WIDTH - 1, "height": _SAMPLE_HEIGHT - 1}
    match kind:
        case "line" | "area":
            drawn = stroked(role, tag("path", d=f"M1 {middle:g}H{_SAMPLE_WIDTH - 1}"))
        case "dots":
            drawn = dots(role, [(x, middle) for x in (6, 14, 22)])
        case "crosses":
            drawn = markers(role, [(_SAMPLE_WIDTH - 6, middle)])
        case "mark":
            drawn = vertical_line(role, _SAMPLE_WIDTH - 4, _SAMPLE_HEIGHT)
        case "band":
            drawn = tag("rect", fill=fill(role), fill_opacity=BAND_OPACITY, stroke=colour(role), **box)
        case _:
            drawn = tag("rect", fill=fill(role), **box)
    return tag("svg", drawn, class_=f"sample {kind}", width=_SAMPLE_WIDTH, height=_SAMPLE_HEIGHT, aria_hidden="true")
