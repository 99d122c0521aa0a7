"""The description of a graph, and the messages between the TUI and the renderer process."""

from __future__ import annotations

import math
from typing import Literal

import msgspec

LayerKind = Literal["area", "line", "points", "columns"]


class Layer(msgspec.Struct, array_like=True):
    """One series of a graph's points, and how it is drawn."""

    kind: LayerKind
    """``area``: filled; ``line``: connected; ``points``: a glyph each; ``columns``: a bar per pair of points."""
    role: str
    """The name under which the widget looks up the series' colour, such as ``p99``."""
    segments: list[tuple[list[float], list[float]]]
    """The (xs, ys) of each unbroken part of the series; x runs from 0 to `GraphSpec.x_end`, y is in the axis' unit."""
    glyph: str = ""
    """The character of each point; if empty, Braille dots or, for areas and heavy lines, half blocks."""
    heavy: bool = False
    """Whether to draw with thick half blocks instead of Braille dots."""


class MarkSpec(msgspec.Struct, array_like=True):
    """A vertical line on a graph with a label at its top, or the label alone. ``role`` selects the colour."""

    x: float
    label: str
    role: str
    has_line: bool = True
    short_labels: tuple[str, ...] = ()
    """Labels to use where ``label`` does not fit, the preferred one first."""


def label_start(mark: MarkSpec, x_end: float, columns: int) -> int:
    """Return the first column of a mark's label: to the right of the line or, if it does not fit, to the left."""
    start = math.floor((mark.x + (x_end / columns if mark.has_line else 0)) * columns / x_end + 1e-6)
    return start if start + len(mark.label) <= columns else max(start - 1 - len(mark.label), 0)


class GraphSpec(msgspec.Struct):
    """One graph to draw; x runs from 0 to ``x_end``. The widget chooses the colours of the roles named here."""

    width: int
    height: int
    """In cells, including axes and labels."""
    x_end: float
    y_low: float
    y_high: float
    log: bool = False
    """Whether y is logarithmic; ``y_low`` is then above zero."""
    x_ticks: list[tuple[float, str]] = []
    y_ticks: list[tuple[float, str]] = []
    right_labels: list[tuple[float, str, str]] = []
    """The (y, text, colour role) of each label at the right edge."""
    layers: list[Layer] = []
    marks: list[MarkSpec] = []

    def colour_roles(self) -> list[str]:
        names = ["axis", "text", "dim"]
        names += [layer.role for layer in self.layers]
        names += [role for _, _, role in self.right_labels]
        names += [mark.role for mark in self.marks]
        return list(dict.fromkeys(names))


Rows = list[list[str | int]]
"""A drawn graph: each row alternates between a piece of text and its index in `GraphSpec.colour_roles`."""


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
