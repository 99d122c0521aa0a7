"""Builds the lines over time for reports: latencies, failures, watch events and lease renewals."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import cycle
from typing import TypeVar

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.history.stream_records import StreamSample
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.presentation.graphs.graph import Line, Point
from confman_tui.results.seconds_bucket import RequestStep, SecondsBucket
from confman_tui.results.timeline.waits import WaitLog

MAX_GAP_S = 0.5
"""A line is interrupted between samples that are more than this many seconds apart."""
OLDEST_REQUEST = "oldest open request"
MIN_OPEN_AGE_S = 0.1
"""The line of the oldest open request begins at this age."""
_POINTS_PER_AGE_LINE = 16
_CAUSE_ROLES = {cause: f"cause-{cause.name.lower()}" for cause in Cause}


_S = TypeVar("_S", bound=RequestStep | SecondsBucket | StreamSample)


def sample_points(samples: Sequence[_S], origin: float, value: Callable[[_S], float | None]) -> list[Point | None]:
    """Return a line of steps: level at ``value(sample)`` for each sample's period, since a slope would show values that
    were not measured. x is in seconds from the epoch time ``origin``. None marks a gap in the samples or the values."""
    points: list[Point | None] = []
    for one in samples:
        y, start, end = value(one), one.start - origin, one.end - origin
        last = points[-1] if points else None
        if last is not None and (y is None or start - last[0] > MAX_GAP_S):
            points.append(last := None)
        if y is not None and last is not None and last[1] == y:
            points[-1] = end, y
        elif y is not None:
            points += (start if last is None else last[0], y), (end, y)
    return points


def latency_lines(steps: Sequence[RequestStep], origin: float) -> list[Line]:
    """Return lines of the percentiles and dots for the maximum, in ms; the highest come last, so peaks stay visible."""

    def line(name: str) -> Line:
        return Line(
            name, name, sample_points(steps, origin, lambda one: (us := getattr(one, f"{name}_us")) and us / 1000)
        )

    dots = [((one.start + one.end) / 2 - origin, one.max_us / 1000) for one in steps if one.max_us]
    return [*map(line, ("p50", "p95", "p99")), Line("max", "max", dots, "dots")]


def wait_lines(waits: WaitLog, origin: float, end: float) -> Iterator[Line]:
    """Yield the age of the oldest open request and, by cause, how long failed requests waited, in ms."""
    ages: list[Point | None] = []
    drawn_until = origin
    for sent, until in waits.open_requests:
        since, until = max(sent + MIN_OPEN_AGE_S, drawn_until), min(until, end)
        if since < until:
            # evenly spaced on the logarithmic axis
            first, factor = since - sent, (until - sent) / (since - sent)
            spaced = (first * factor ** (step / _POINTS_PER_AGE_LINE) for step in range(_POINTS_PER_AGE_LINE + 1))
            ages += (*((sent + age_s - origin, age_s * 1000) for age_s in spaced), None)
            drawn_until = until
    if ages:
        yield Line("stall", OLDEST_REQUEST, ages)
    failures = waits.failures_between(origin, end)
    for cause, role in _CAUSE_ROLES.items():
        if dots := [(one.at - origin, float(one.waited_ms)) for one in failures if one.cause is cause]:
            yield Line(role, f"failed: {CAUSE_TEXT[cause]}", dots, "crosses")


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
    return {cause: Line(_CAUSE_ROLES[cause], CAUSE_TEXT[cause], bars[cause], "bars") for cause in bars if bars[cause]}


class StreamGraphDefinition(msgspec.Struct, frozen=True):
    """Defines the graph of watch events or of lease renewals."""

    title: str
    caption: str
    latencies: Callable[[StreamSample], Mapping[str, float]]
    """Returns a sample's maximum latency in ms for each node."""
    status: Callable[[StreamSample], str]
    """Returns a short status text; empty if the sample has nothing for this graph."""

    def lines(
        self, samples: Sequence[StreamSample], origin: float, name_of: NodeNames, roles: Sequence[str]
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
