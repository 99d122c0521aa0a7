"""The lines of a run's seconds, for the screen and for reports."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Protocol, TypeVar

from confman_tui.load.run_model import CAUSE_WORDS, Cause
from confman_tui.results.graphs.model import Line, Point

MOST_APART_S = 0.5
"""Between seconds further apart than this, nothing is known, and the line has a gap."""


class Seconds(Protocol):
    """One second of a run, or several that are merged, with ``p50_us``, ``p95_us``, ``p99_us`` and ``max_us``."""

    @property
    def start(self) -> float:
        """In seconds since the epoch."""

    @property
    def end(self) -> float:
        """Likewise."""

    @property
    def stood_still(self) -> bool:
        """Whether it covers a stall of the generator, and is longer than the others for that."""


_S = TypeVar("_S", bound=Seconds)


def points_of(
    seconds: Sequence[_S], origin: float, value: Callable[[_S], float | None], *, edges: bool = False
) -> list[Point | None]:
    """A point in the middle of each second, in seconds from ``origin``; with ``edges`` a stretch fills its first and
    last second, and falls to zero and rises from it at the edge of a second.

    Nothing is drawn where there are no figures, or between two scenarios. A stall is a level stretch of its own: a ramp
    over it would show figures that nobody measured.
    """
    points: list[Point | None] = []
    last: _S | None = None
    for one in seconds:
        y, start, end, level = value(one), one.start - origin, one.end - origin, edges or one.stood_still
        if y is not None:
            if last is None or _apart(last, one) or (edges and (value(last) == 0) is not (y == 0)):
                points += [None, (start, y)] if level else [None]
            elif edges:
                points.pop()  # it was drawn up to here before the next one came
            points += [((start + end) / 2, y), (end, y)][: 1 + level]
        last = None if y is None else one
    return points[1:]


def _apart(last: Seconds, one: Seconds) -> bool:
    other = getattr(one, "scenario", None) != getattr(last, "scenario", None)
    return other or one.start - last.end > MOST_APART_S or last.stood_still or one.stood_still


def latency_lines(seconds: Sequence[Seconds], origin: float) -> list[Line]:
    """The percentiles of each second in ms, and its slowest request as a dot. The greatest come last, so that no line
    hides a peak."""

    def line(name: str) -> Line:
        points = points_of(seconds, origin, lambda one: (us := getattr(one, f"{name}_us")) and us / 1000)
        return Line(name, name, points, "dots" if name == "max" else "line")

    return [line(name) for name in ("p50", "p95", "p99", "max")]


def failure_lines(
    seconds: Sequence[_S], origin: float, rates: Callable[[_S], Mapping[Cause, float]]
) -> dict[Cause, Line]:
    """Failed requests per second as bars, stacked in the order of their causes; only causes that occurred."""
    bars: dict[Cause, list[Point]] = {cause: [] for cause in Cause}
    for one in seconds:
        below, failed = 0.0, rates(one)
        for cause in filter(failed.get, bars):
            bars[cause] += (one.start - origin, below), (one.end - origin, below + failed[cause])
            below += failed[cause]
    found = ((number, cause) for number, cause in enumerate(bars, 9) if bars[cause])
    return {cause: Line(f"cause-{number}", CAUSE_WORDS[cause], bars[cause], "bars") for number, cause in found}
