"""The description of a graph, and the messages between the TUI and the renderer process."""

from typing import Literal

import msgspec

Point = tuple[float, float]


class Layer(msgspec.Struct, array_like=True):
    """One series of a graph, and how it is drawn."""

    kind: Literal["bars", "steps", "line", "points"]
    """``bars`` and ``steps`` have a point for each column with a value; ``line`` joins its points directly."""
    role: str
    """The name under which the widget looks up the series' colour, such as ``p99``."""
    points: list[Point | None]
    """In cells from the lower left corner of the series' graph. None interrupts a line."""
    glyph: str = ""
    """A character or a marker of plotext for lines and points; if empty, Braille dots."""
    left: int = 0
    bottom: int = 0
    """The position of that corner in the picture, which may hold several graphs."""


class GraphSpec(msgspec.Struct):
    """The series to draw on a canvas of ``width`` times ``height`` cells."""

    width: int
    height: int
    layers: list[Layer] = []


Rows = list[list[tuple[str, str]]]
"""A drawn canvas: from the top down, each row's pieces of text with their colour roles."""


class DrawGraph(msgspec.Struct, frozen=True):
    id: int
    graph: msgspec.Raw
    """A `GraphSpec`, encoded separately, so that an unreadable spec gets a `GraphNotDrawn` response."""


class GraphDrawn(msgspec.Struct, frozen=True, tag=True):
    id: int
    rows: Rows


class GraphNotDrawn(msgspec.Struct, frozen=True, tag=True):
    id: int
    error: str
