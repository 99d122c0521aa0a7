"""The description of a graph, and the messages between the TUI and the renderer process."""

from __future__ import annotations

import math
from typing import Literal

import msgspec

BAND_LABEL_ROLE = "band bold reverse"
"""The name under which the widget looks up the style of the label on a shaded period (`Band`)."""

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


class Band(msgspec.Struct, array_like=True):
    """A shaded period without a leader or without successful writes."""

    start: float
    """An x value; may lie before the axis."""
    end: float
    label: str = ""
    """Shown in the middle of the band if it fits; must not contain a space."""


def band_cells(start: float, end: float, x_end: float, columns: int) -> tuple[int, int]:
    """Return (first, one past the last) column of a band. Its width does not change as it scrolls, to avoid flicker."""
    per_cell = x_end / columns
    first = math.floor(start / per_cell + 1e-6)
    after = first + max(round((end - start) / per_cell), 1)
    return max(first, 0), min(after, columns)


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
    bands: list[Band] = []
    excluded_ranges: list[tuple[float, float]] = []
    """(from, to) x ranges that are drawn dotted because their metrics don't count, such as a warm-up."""
    layers: list[Layer] = []
    marks: list[MarkSpec] = []

    def colour_roles(self) -> list[str]:
        names = ["axis", "text", "band", BAND_LABEL_ROLE, "dim"]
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
