"""Builds SVG elements with escaped texts, and picks their colours. All styling is in attributes, so that graphs stay
readable where a policy forbids the page's style sheet, as Jenkins' does."""

from collections.abc import Iterable

from markupsafe import Markup, escape

from confman_tui.presentation.html.palette import COLOUR_BY_ROLE, GREY


def colour(role: str) -> str:
    """Return the colour for a colour key such as ``writes`` or ``p99``, readable on light and dark backgrounds."""
    return COLOUR_BY_ROLE.get(role, GREY)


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
