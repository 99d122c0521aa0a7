"""Builds SVG elements with escaped texts, and picks their colours. All styling is in attributes, so that graphs stay
readable where a policy forbids the page's style sheet, as Jenkins' does."""

from __future__ import annotations

from collections.abc import Iterable

from markupsafe import Markup, escape

from confman_tui.presentation.graphs.graph import format_elapsed as format_elapsed

GRID_COLOUR = "#7f8a9938"
RED, GREY = "#d2463c", "#7b8694"
_ROLE_NAMES_BY_COLOUR = {
    "#2b7fc3": "writes ok all after",
    "#12917a": "reads p95",
    "#c07516": "uncorrected knee election stall",
    "#6a7380": "asked not-observed",
    "#7fa8c9": "no-load",
    "#8d97a5": "before",
    "#3d8fd6": "p50",
    "#c2571a": "p99",
    "#8f5cc4": "p99.9",
    RED: "fault gap no-writes state-refused",
    "#cf7d75": "no-leader",
    "#00795c": "state-leader",
    "#0b6cb0": "state-elected",
    "#8a5a12": "state-former_leader state-stale_leader",
    GRID_COLOUR: "state-follower state-unknown state-learner state-proxy state-removed",
    "#b06a00": "state-not_ready",
    "#86438a": "state-follower_of_dead",
    "#6a3d9a": "state-silent",
    "#7d1d1d": "state-not_confman state-wrong",
    "#5b6675": "term-0",
    "#7a8595": "term-1",
}
_COLOUR_BY_ROLE = {role: colour for colour, roles in _ROLE_NAMES_BY_COLOUR.items() for role in roles.split()}
_NUMBERED_ROLE_PALETTE = (
    *("#0b6cb0", "#a8650f", "#007a68", "#86438a", "#55752a", "#4f5fb3", "#9a4a37", "#35717c", "#75527a"),
    *("#d2463c", "#6f7b2c", "#5b6675", "#b0447c"),
)
_LEADER_PALETTE = ("#00795c", "#0e7490", "#3b7d23", "#14532d", "#155e63", "#5c7a12", "#2a8a8a", "#2f8a4c", "#35594f")
"""The colours of leaders. They are all green or teal, because warm colours and violet indicate problems."""


def colour(role: str) -> str:
    """Return the colour for a colour key such as ``writes`` or ``node-1``, readable on light and dark backgrounds."""
    kind, _, number = role.rpartition("-")
    palette = _LEADER_PALETTE if kind == "node" else _NUMBERED_ROLE_PALETTE
    return _COLOUR_BY_ROLE.get(role) or (palette[int(number) % len(palette)] if number.isdecimal() else GREY)


def tag(name: str, *children: str, **attributes: str | float | None) -> Markup:
    """Build an element, escaping text that is not Markup and omitting None attributes. In attribute names, a trailing
    underscore is dropped and others become hyphens."""
    written = "".join(
        f' {key.removesuffix("_").replace("_", "-")}="{escape(text)}"'
        for key, value in attributes.items()
        if value is not None
        for text in [value if isinstance(value, str) else format_coordinate(value)]
    )
    # `escape` leaves Markup as it is
    inside = "".join(escape(child) for child in children)
    return Markup(f"<{name}{written}>{inside}</{name}>" if children else f"<{name}{written}/>")


def format_coordinate(value: float) -> str:
    """Format a coordinate with at most two decimals, since a unit is about a pixel."""
    text = f"{value:.2f}".rstrip("0").rstrip(".")
    return "0" if text in ("", "-0") else text


def path_data(points: Iterable[tuple[float, float] | None]) -> str:
    """Return path data through the points, interrupted at None; a single point becomes a dot."""
    parts: list[str] = []
    before = None
    for point in points:
        if point is not None:
            x, y = map(format_coordinate, point)
            parts.append(f"L{x} {y}" if before else f"M{x} {y}h0")
        before = point
    return "".join(parts)
