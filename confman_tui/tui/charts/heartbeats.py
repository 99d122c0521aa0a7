"""The graph of heartbeat and WAL fsync times from the nodes' metrics: what can delay a leader's heartbeats."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.results.graphs.model import Line, Point
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.graphs import TimePlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of

_MIN_MS = 5.0
"""The upper bound of the metrics' smallest histogram bucket; shorter durations are drawn at this height."""


class HeartbeatPlot(TimePlot):
    """Plots the slowest heartbeat and WAL fsync of each metrics scrape, in ms on a logarithmic axis."""

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        found = {
            node: sorted(history.metrics.spans(node, axis.start, axis.end), key=lambda span: span.since)
            for node in history.nodes
        }
        beats = [point for spans in found.values() for point in _peak_segments(spans, "heartbeats", axis)]
        p99 = " p99" if any(span.flushes.p99_ms or span.heartbeats.p99_ms for span in chain(*found.values())) else ""
        flushes = [
            Line(member_role(place), f"fsync{p99} {name_of(node, self.names)}", _peak_segments(spans, "flushes", axis))
            for place, (node, spans) in enumerate(found.items())
        ]
        # the heartbeats last, so that no fsync line hides them
        return self._log_ms_spec([*flushes, Line("good", f"heartbeat{p99}", beats)], axis, history, width, height)


def _peak_segments(intervals: Iterable[NodeActivity], field: str, axis: TimeAxis) -> list[Point | None]:
    """Return a horizontal segment per scrape interval, at the peak in ms of ``field`` (heartbeats or WAL fsyncs)."""
    points: list[Point | None] = []
    for span in intervals:
        if (found := getattr(span, field)).count:
            height = max(found.peak_ms, _MIN_MS)
            points += [(span.since - axis.start, height), (span.until - axis.start, height), None]
    return points
