"""Builds per-second lines for the dashboard and reports: latencies, failures, watch events and lease renewals."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from itertools import cycle
from typing import Protocol, TypeVar

from confman_tui.history.stream_records import StreamSample
from confman_tui.load.run_model import CAUSE_TEXT, Cause
from confman_tui.results.graphs.model import Line, Point

MAX_GAP_S = 0.5
"""A line is interrupted between samples that are more than this many seconds apart."""


class TimedSample(Protocol):
    """One second of a run, or several that are merged, with ``p50_us``, ``p95_us``, ``p99_us`` and ``max_us``."""

    @property
    def start(self) -> float:
        """In seconds since the epoch."""

    @property
    def end(self) -> float:
        """In seconds since the epoch."""

    @property
    def covers_stall(self) -> bool:
        """Whether the load generator was blocked during this sample, which is therefore longer than the others."""


_S = TypeVar("_S", bound=TimedSample)


def sample_points(
    samples: Sequence[_S], origin: float, value: Callable[[_S], float | None], *, edges: bool = False
) -> list[Point | None]:
    """Return a line with a point (seconds from the epoch time ``origin``, ``value(sample)``) in each sample's middle.
    None marks a gap: at missing values, between scenarios, and around a sample in which the load generator was blocked.
    Such a sample is drawn flat, since a slope would show unmeasured values. With ``edges``, each segment extends from
    the start of its first sample to the end of its last, and a change to or from zero starts a new segment."""
    points: list[Point | None] = []
    last: _S | None = None
    for one in samples:
        y, start, end, level = value(one), one.start - origin, one.end - origin, edges or one.covers_stall
        if y is not None:
            if last is None or _needs_gap(last, one) or (edges and (value(last) == 0) is not (y == 0)):
                points += [None, (start, y)] if level else [None]
            elif edges:
                points.pop()  # it was drawn up to here before the next one came
            points += [((start + end) / 2, y), (end, y)][: 1 + level]
        last = None if y is None else one
    return points[1:]


def _needs_gap(previous: TimedSample, sample: TimedSample) -> bool:
    other = getattr(sample, "scenario", None) != getattr(previous, "scenario", None)
    return other or sample.start - previous.end > MAX_GAP_S or previous.covers_stall or sample.covers_stall


def latency_lines(samples: Sequence[TimedSample], origin: float) -> list[Line]:
    """Return lines of the percentiles and dots for the maximum, in ms; the highest come last, so peaks stay visible."""

    def line(name: str) -> Line:
        points = sample_points(samples, origin, lambda one: (us := getattr(one, f"{name}_us")) and us / 1000)
        return Line(name, name, points, "dots" if name == "max" else "line")

    return [line(name) for name in ("p50", "p95", "p99", "max")]


def failure_lines(
    samples: Sequence[_S], origin: float, rates: Callable[[_S], Mapping[Cause, float]]
) -> dict[Cause, Line]:
    """Return stacked bars of failures per second by cause; x is in seconds from the epoch time ``origin``."""
    bars: dict[Cause, list[Point]] = {cause: [] for cause in Cause}
    for one in samples:
        below, failed = 0.0, rates(one)
        for cause in filter(failed.get, bars):
            bars[cause] += (one.start - origin, below), (one.end - origin, below + failed[cause])
            below += failed[cause]
    found = ((number, cause) for number, cause in enumerate(bars, 9) if bars[cause])
    return {cause: Line(f"cause-{number}", CAUSE_TEXT[cause], bars[cause], "bars") for number, cause in found}


@dataclass(frozen=True, slots=True)
class StreamGraphDefinition:
    """Defines the graph of watch events or of lease renewals."""

    title: str
    caption: str
    latencies: Callable[[StreamSample], Mapping[str, float]]
    """Returns a sample's maximum latency in ms for each node."""
    status: Callable[[StreamSample], str]
    """Returns a short status text; empty if the sample has nothing for this graph."""

    def lines(
        self, samples: Sequence[StreamSample], origin: float, name_of: Callable[[str], str], roles: Sequence[str]
    ) -> list[Line]:
        """Return a latency line (ms) per node, with gaps where the node has no samples. x is in seconds from the epoch
        time ``origin``; ``name_of`` gives a node's display name, and ``roles`` are the lines' colour keys."""

        def line(node: str, role: str) -> Line:
            return Line(role, name_of(node), sample_points(samples, origin, lambda one: self.latencies(one).get(node)))

        return list(map(line, sorted({node for one in samples for node in self.latencies(one)}), cycle(roles)))


def _lease_status(sample: StreamSample) -> str:
    lost = ((sample.revoked, "revoked early"), (sample.expired, "expired"))
    parts = [f"{count:,} {word}" for count, word in lost if count]
    return "" if sample.alive is None else ", ".join([*parts, f"{sample.alive:,} alive"])


WATCH_GRAPH = StreamGraphDefinition(
    "write-to-event",
    "From sending a write to its watch event: the max per second on each member, in ms (logarithmic).",
    lambda sample: sample.event_ms,
    lambda sample: "" if sample.silence_s is None else f"longest silence {sample.silence_s:.2f} s",
)
LEASE_GRAPH = StreamGraphDefinition(
    "lease renewal",
    "Acknowledged renewals: the max per second through each member, in ms (logarithmic).",
    lambda sample: sample.renewal_ms,
    _lease_status,
)
