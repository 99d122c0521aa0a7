"""Builds the lines over time for reports: latencies, failures, watch events and lease renewals.

Samples have epoch times. In the lines, x is in seconds from the epoch time ``origin``.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import cycle

import msgspec

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.clients.shown_names import NodeNames
from confman_tui.history.stream_records import StreamSample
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


def sample_points[S: RequestStep | SecondsBucket | StreamSample](
    samples: Sequence[S], origin: float, value: Callable[[S], float | None]
) -> list[Point | None]:
    """Return a line of steps: level at ``value(sample)`` for each sample's period, since a slope would show values that
    were not measured. None marks a gap in the samples or the values."""
    points: list[Point | None] = []
    for sample in samples:
        y = value(sample)
        start = sample.start - origin
        end = sample.end - origin
        last = points[-1] if points else None
        if y is None:
            if last is not None:
                points.append(None)
            continue
        if last is None:
            points += [(start, y), (end, y)]
            continue
        last_x, last_y = last
        if start - last_x > MAX_GAP_S:
            points += [None, (start, y), (end, y)]
        elif y == last_y:
            points[-1] = (end, y)
        else:
            points += [(last_x, y), (end, y)]
    return points


def latency_lines(steps: Sequence[RequestStep], origin: float) -> list[Line]:
    """Return lines of the percentiles and dots for the maximum, in ms; the highest come last, so peaks stay visible."""
    lines = [_percentile_line(name, steps, origin) for name in ("p50", "p95", "p99")]
    dots = []
    for step in steps:
        if step.max_us:
            middle = (step.start + step.end) / 2
            dots.append((middle - origin, step.max_us / 1000))
    lines.append(Line("max", "max", dots, "dots"))
    return lines


def _percentile_line(name: str, steps: Sequence[RequestStep], origin: float) -> Line:
    def latency_ms(step: RequestStep) -> float | None:
        us: int | None = getattr(step, f"{name}_us")
        return us / 1000 if us else us

    return Line(name, name, sample_points(steps, origin, latency_ms))


def wait_lines(waits: WaitLog, origin: float, end: float) -> Iterator[Line]:
    """Yield the age of the oldest open request and, by cause, how long failed requests waited, in ms."""
    ages = _oldest_request_ages(waits, origin, end)
    if ages:
        yield Line("stall", OLDEST_REQUEST, ages)
    failures = waits.failures_between(origin, end)
    for cause, role in _CAUSE_ROLES.items():
        dots = [(failure.at - origin, float(failure.waited_ms)) for failure in failures if failure.cause is cause]
        if dots:
            yield Line(role, f"failed: {CAUSE_TEXT[cause]}", dots, "crosses")


def _oldest_request_ages(waits: WaitLog, origin: float, end: float) -> list[Point | None]:
    """Return a rising curve for each request that was the oldest open one. It begins where the previous one ends."""
    points: list[Point | None] = []
    drawn_until = origin
    for sent, open_until in waits.open_requests:
        since = max(sent + MIN_OPEN_AGE_S, drawn_until)
        until = min(open_until, end)
        if since >= until:
            continue
        first_age_s = since - sent
        growth = (until - sent) / first_age_s
        for step in range(_POINTS_PER_AGE_LINE + 1):
            age_s = first_age_s * growth ** (step / _POINTS_PER_AGE_LINE)  # evenly spaced on the logarithmic axis
            points.append((sent + age_s - origin, age_s * 1000))
        points.append(None)
        drawn_until = until
    return points


def failure_lines[S: RequestStep | SecondsBucket | StreamSample](
    samples: Sequence[S], origin: float, rates: Callable[[S], Mapping[Cause, float]]
) -> dict[Cause, Line]:
    """Return stacked bars of failures per second, for each cause that occurred."""
    corners_by_cause: dict[Cause, list[Point]] = {cause: [] for cause in Cause}
    for sample in samples:
        rate_by_cause = rates(sample)
        bottom = 0.0
        for cause, corners in corners_by_cause.items():
            rate = rate_by_cause.get(cause)
            if rate:
                top = bottom + rate
                corners += [(sample.start - origin, bottom), (sample.end - origin, top)]
                bottom = top
    return {
        cause: Line(_CAUSE_ROLES[cause], CAUSE_TEXT[cause], corners, "bars")
        for cause, corners in corners_by_cause.items()
        if corners
    }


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
        """Return a latency line (ms) per node, with gaps where the node has no samples. ``roles`` are the lines' colour
        keys, which are used in turn."""
        nodes: set[str] = set()
        for sample in samples:
            nodes.update(self.latencies(sample))
        return [
            Line(role, name_of(node), self._points_of(node, samples, origin))
            for node, role in zip(sorted(nodes), cycle(roles))
        ]

    def _points_of(self, node: str, samples: Sequence[StreamSample], origin: float) -> list[Point | None]:
        return sample_points(samples, origin, lambda sample: self.latencies(sample).get(node))


def _lease_status(sample: StreamSample) -> str:
    if sample.alive is None:
        return ""
    parts = []
    if sample.revoked:
        parts.append(f"{sample.revoked:,} revoked early")
    if sample.expired:
        parts.append(f"{sample.expired:,} expired")
    parts.append(f"{sample.alive:,} alive")
    return ", ".join(parts)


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
