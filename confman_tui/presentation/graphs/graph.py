"""A graph as plain values: lines, marks and axes, without a size. Renderers choose ticks and points to fit."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Literal

import msgspec

from confman_tui.core.text.numbers import format_elapsed as format_elapsed  # the renderers import nothing of `core`
from confman_tui.core.text.numbers import milliseconds_label, rate_label

Point = tuple[float, float]


class AxisUnit(StrEnum):
    """The unit of an axis, which decides how generated tick labels are formatted."""

    NUMBER = ""
    PER_SECOND = "req/s"
    PER_CENT = "%"
    MILLISECONDS = "ms"
    SECONDS = "s"
    """Seconds since the run's start; graphs with this unit are zoomed together."""


@dataclass(frozen=True, slots=True)
class Axis:
    low: float
    high: float
    log: bool = False
    unit: AxisUnit = AxisUnit.NUMBER
    fixed_ticks: tuple[tuple[float, str], ...] = ()
    """(value, label) pairs; if empty, round values are chosen."""

    @classmethod
    def up_to(cls, highest: float, max_ticks: int = 4, unit: AxisUnit = AxisUnit.NUMBER) -> Axis:
        """Return a linear axis from 0 to a round value of at least ``highest``."""
        highest = highest if highest > 0 and math.isfinite(highest) else 1.0
        step = nice_step(highest, max_ticks)
        return cls(0.0, math.ceil(highest / step - 1e-9) * step, unit=unit)

    @classmethod
    def log_covering(cls, values: Sequence[float]) -> Axis:
        """Return a logarithmic ms axis with round ends, at least a decade long, that covers all positive values."""
        valid = [value for value in values if value > 0 and math.isfinite(value)] or [1.0]
        low, high = log_floor(min(valid) * 0.98), log_ceil(max(valid))
        return cls(low, high if high / low >= 10 else log_ceil(low * 10), log=True, unit=AxisUnit.MILLISECONDS)

    def position(self, value: float) -> float:
        """Return a value's relative position: 0 at ``low``, 1 at ``high``."""
        if self.log:
            place = math.log(max(value, self.low) / self.low) / math.log(self.high / self.low)
        else:
            place = (value - self.low) / (self.high - self.low)
        return min(max(place, 0.0), 1.0)

    def ticks(self, max_ticks: int, *, horizontal: bool = False) -> list[tuple[float, str]]:
        """Return (value, label) ticks: `fixed_ticks`, or else up to ``max_ticks`` + 1 round values. On a ``horizontal``
        axis, millisecond labels include their unit."""
        if self.fixed_ticks:
            return list(self.fixed_ticks)
        label = milliseconds_label if self.unit is AxisUnit.MILLISECONDS else rate_label
        if horizontal and self.unit is AxisUnit.MILLISECONDS:
            return [(value, text if value >= 1000 else f"{text}ms") for value, text in self.ticks(max_ticks)]
        if self.log:
            return [(value, label(value)) for value in log_ticks(self.low, self.high, max_ticks)]
        step = nice_step(self.high - self.low, max_ticks)
        first = math.ceil(self.low / step - 1e-9)
        places = range(first, math.floor(self.high / step + 1e-9) + 1)
        return [(place * step, label(round(place * step, 9))) for place in places]


@dataclass(frozen=True, slots=True)
class Line:
    role: str
    """The key that selects the line's colour, such as ``writes``, ``p99`` or ``run-1``."""
    name: str
    """The legend entry; empty for none."""
    points: Sequence[Point | None]
    """The points in order of x. None interrupts the line."""
    kind: Literal["line", "area", "dots", "crosses", "ranges", "bars"] = "line"
    """How the points are drawn. ``ranges`` takes pairs of points with one x, ``bars`` pairs of opposite corners."""
    floor: Sequence[Point] = ()
    """The lower edge of an area. If it is empty, the area reaches down to the x axis."""
    tooltips: Sequence[str] = ()
    """A tooltip for each point or pair of points."""
    short_name: str = ""
    """The label at the line's end in the TUI, if ``name`` is too long for that."""


class Mark(msgspec.Struct, frozen=True):
    """A labelled vertical line or, with ``end``, a shaded range. ``role`` is the key that selects its colour."""

    x: float
    text: str
    role: str
    end: float | None = None
    short_labels: tuple[str, ...] = ()
    """Labels for where ``text`` does not fit. A range shows only these, and has ``text`` as its tooltip."""


@dataclass(frozen=True, slots=True)
class Graph:
    title: str
    caption: str
    x: Axis
    y: Axis
    lines: tuple[Line, ...]
    marks: tuple[Mark, ...] = field(default=())

    @property
    def heading(self) -> str:
        """The title with the unit: ``latency by percentile · ms, log``."""
        unit = f" · {self.y.unit}{', log' if self.y.log else ''}" if self.y.unit else ""
        return f"{self.title[:1].lower()}{self.title[1:]}{unit}"


class Span(msgspec.Struct, frozen=True):
    """A time interval drawn as a coloured bar in a swimlane."""

    start_s: float
    end_s: float
    kind: str
    """The key that selects the colour: ``state-leader``, ``no-leader``, ``no-writes``."""
    label: str
    tooltip: str


class Lane(msgspec.Struct, frozen=True):
    """One swimlane: a named row of time intervals, such as the states of one node."""

    name: str
    spans: tuple[Span, ...]


class Swimlanes(msgspec.Struct, frozen=True):
    """Lanes below the event labels ``flags``, each (time, text, colour key). ``legend`` names the kinds of spans."""

    title: str
    caption: str
    rows: Sequence[Lane]
    x: Axis
    legend: Mapping[str, str]
    flags: Sequence[tuple[float, str, str]] = ()
    marks: Sequence[Mark] = ()


class TimeGraphs(msgspec.Struct, frozen=True):
    """A run's graphs and lanes on one time axis, and the values of their tooltips by field."""

    graphs: Sequence[tuple[Graph, int]]
    """Each with its height in a report."""
    lanes: Swimlanes
    tooltips: Mapping[str, object]


def nice_step(span: float, max_ticks: int) -> float:
    """Return the smallest 1, 2 or 5 times a power of ten that cuts ``span`` into at most ``max_ticks`` parts."""
    if span <= 0 or max_ticks < 1:
        return 1.0
    return log_ceil(span / max_ticks)


def log_floor(value: float) -> float:
    """Round down to 1, 2 or 5 times a power of ten."""
    power = 10.0 ** math.floor(math.log10(value) + 1e-12)
    return next((factor * power for factor in (5, 2) if value >= factor * power * (1 - 1e-9)), power)


def log_ceil(value: float) -> float:
    """Round up to 1, 2 or 5 times a power of ten."""
    power = 10.0 ** math.floor(math.log10(value) + 1e-12)
    return next((factor * power for factor in (1, 2, 5) if value <= factor * power * (1 + 1e-9)), 10 * power)


def log_ticks(low: float, high: float, max_ticks: int) -> list[float]:
    """Return ticks for a logarithmic axis at 1, 2 and 5 of each decade, thinned out to fit ``max_ticks``."""
    first, last = math.floor(math.log10(low)), math.ceil(math.log10(high))
    for factors in ((1, 2, 5), (1, 3), (1,)):
        ticks = [
            factor * 10.0**power
            for power in range(first, last + 1)
            for factor in factors
            if low * (1 - 1e-9) <= factor * 10.0**power <= high * (1 + 1e-9)
        ]
        if len(ticks) <= max(max_ticks, 2):
            return ticks
    while len(ticks) > max(max_ticks, 2):
        ticks = ticks[::2]
    return ticks
