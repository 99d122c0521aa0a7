"""The graphs of throughput and latency over time, as specs for the renderer."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import pairwise

from confman_tui.results.graphs.model import Axis, AxisUnit, Graph, Line
from confman_tui.results.graphs.over_time import failure_lines, latency_lines, sample_points
from confman_tui.results.seconds_bucket import SecondsBucket
from confman_tui.tui.charts.axis import TimeAxis, format_clock
from confman_tui.tui.charts.marks import mark_outages, resolve_label_overlaps, term_mark
from confman_tui.tui.charts.palette import CAUSE_GLYPHS, CAUSE_ROLES, term_role
from confman_tui.tui.charts.sizing import Y_AXIS_WIDTH, LegendItem, legend_of, plot_area_columns, spec_of
from confman_tui.tui.charts.spec import GraphSpec, Layer, MarkSpec, label_start
from confman_tui.tui.charts.ticks import LinearScale, LogScale, time_step
from confman_tui.tui.history.history import WARMUP, History

MAX_POINTS = 120
"""The maximum number of points per line: more would cost time without showing more."""
_BUCKET_LENGTHS_S = (1.0, 2.0, 3.0, 5.0, 10.0, 30.0)


def seconds_per_point_for(span_s: float) -> float:
    for seconds in _BUCKET_LENGTHS_S:
        if span_s / seconds <= MAX_POINTS:
            return seconds
    return _BUCKET_LENGTHS_S[-1]


def time_ticks(axis: TimeAxis, columns: int) -> list[tuple[float, str]]:
    """Return (seconds from the axis' start, label) of each tick: time into the run, time ago, or time of day."""
    if axis.origin is not None:
        step, offset = time_step(axis.span, columns), axis.origin - axis.start
        steps = range(max(0, math.ceil(-offset / step)), math.floor((axis.span - offset) / step) + 1)
        return [(offset + step * i, _elapsed_text(step * i)) for i in steps]
    if axis.live:
        step = time_step(axis.span, columns)
        count = math.floor(axis.span / step)
        ticks = [(axis.span - step * i, _ago_text(step * i, step % 60 == 0)) for i in range(count, -1, -1)]
        return [tick for tick in ticks if tick[0] > 0]
    step = time_step(axis.span, columns, min_columns=12)
    first = math.ceil(axis.start / step) * step
    moments = [first + step * i for i in range(math.floor((axis.end - first) / step) + 1)]
    return [(at - axis.start, format_clock(at)) for at in moments]


def _elapsed_text(seconds: int) -> str:
    minutes, rest = divmod(seconds, 60)
    return (f"{minutes}m" if minutes else "") + (f"{rest}s" if rest or not minutes else "")


def _ago_text(seconds: float, in_minutes: bool) -> str:
    if seconds == 0:
        return "now"
    return f"-{seconds / 60:.0f}m" if in_minutes else f"-{seconds:.0f}s"


class TimePlot:
    """Base of the plots that build a graph's spec on the dashboard's time axis."""

    def __init__(self) -> None:
        self.legend: tuple[LegendItem, ...] = ()
        self.seconds_per_point = 1.0
        self.names: Mapping[str, str] = {}
        """The display name of each node, keyed by endpoint."""
        self._last_view_key: object = None
        self._log_scale = LogScale()

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        """Return the graph to draw, or None if this period has no data."""
        raise NotImplementedError

    def reset_scale(self) -> None:
        """Make the next graph choose the range of its vertical axis anew."""
        self._last_view_key = None

    def _view_changed(self, axis: TimeAxis) -> bool:
        """Return whether the user has zoomed or scrolled, or `reset_scale` was called, since the previous call."""
        changed, self._last_view_key = axis.view_key != self._last_view_key, axis.view_key
        return changed

    def _log_ms_spec(
        self, lines: Sequence[Line], axis: TimeAxis, history: History, width: int, height: int
    ) -> GraphSpec | None:
        """Return a graph of these lines on a logarithmic millisecond axis, or None if they are empty."""
        values = [max(point[1], 0.001) for line in lines for point in line.points if point]
        if not values:
            self.legend = ()
            return None
        if self._view_changed(axis):
            self._log_scale.reset()
        y = Axis(*self._log_scale.fit(min(values), max(values), axis.now), log=True, unit=AxisUnit.MILLISECONDS)
        return self._annotated_spec([line for line in lines if line.points], y, axis, history, (width, height))

    def _annotated_spec(
        self, lines: Sequence[Line], y: Axis, axis: TimeAxis, history: History, size: tuple[int, int]
    ) -> GraphSpec:
        """Return the lines' graph of ``size`` (width, height), with terms, downtime, warm-ups and scenarios marked."""
        graph = Graph("", "", Axis(0.0, axis.span), y, tuple(lines))
        spec, self.legend = spec_of(graph, *size), legend_of(graph)
        columns = plot_area_columns(spec)
        spec.x_ticks = time_ticks(axis, columns)
        spec.excluded_ranges = [
            (round(max(begin - axis.start, 0.0), 3), round(min(end, axis.end) - axis.start, 3))
            for begin, end in history.warmup_periods(axis.start, axis.end, axis.now)
        ]
        spec.marks += [
            term_mark(round(change.at - axis.start, 3), change.term, term_role(change.term))
            for change in history.timeline.roles.leader_changes(axis.start, axis.end)
        ]
        mark_outages(spec, axis, history, columns)
        if spec.bands:
            self.legend += (("▒", "downtime", "band"),)
        resolve_label_overlaps(spec.marks, columns, axis.span)
        self._label_scenarios(spec, axis, history, columns)
        return spec

    def _label_scenarios(self, spec: GraphSpec, axis: TimeAxis, history: History, columns: int) -> None:
        spans = history.scenarios(axis.start, axis.end)
        starts = [(label_start(mark, axis.span, columns), len(mark.label)) for mark in spec.marks if mark.label]
        taken = sorted([mark.x for mark in spec.marks] + [span.start - axis.start for span in spans])
        for span in spans:
            x = max(span.start - axis.start, 0.0)
            following = next((other for other in taken if other > x + 1e-6), axis.span)
            name = MarkSpec(round(x, 3), span.name, "dim", has_line=False)
            first = label_start(name, axis.span, columns)
            free = all(first > start + length or first + len(span.name) < start for start, length in starts)
            if free and (following - x) * columns / axis.span >= len(span.name) + 1:
                spec.marks.append(name)

    def _merged_samples(self, axis: TimeAxis, history: History) -> list[SecondsBucket]:
        self.seconds_per_point = seconds_per_point_for(axis.span)
        return history.samples(axis.start, axis.end, self.seconds_per_point)


class ThroughputPlot(TimePlot):
    """Plots requests per second: successes as an area, and failures as columns drawn with a glyph for each cause."""

    def __init__(self) -> None:
        super().__init__()
        self._scale = LinearScale()

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        buckets = self._merged_samples(axis, history)
        if not buckets:
            self.legend = ()
            return None
        rows = max(height - 2, 1)
        highest = max(max(bucket.ok_max, bucket.failed_max) for bucket in buckets)
        ticks = min(max(rows // 2, 2), 6)
        if self._view_changed(axis):
            self._scale.reset()
        y = Axis(0.0, self._scale.fit(highest, ticks, axis.now), unit=AxisUnit.PER_SECOND)
        lines = []
        for word, role, warmup in (("ok", "ok", False), ("warm-up", "dim", True)):
            some = [bucket for bucket in buckets if (bucket.scenario == WARMUP) is warmup]
            if some or not warmup:
                lines.append(
                    Line(role, word, sample_points(some, axis.start, lambda one: one.ok_rate, edges=True), "area")
                )
        if self.seconds_per_point > 1:
            best = sample_points(buckets, axis.start, lambda bucket: float(bucket.ok_max))
            lines.append(Line("peak", f"best of {self.seconds_per_point:.0f} s", best, "dots"))
        spec = self._annotated_spec(lines, y, axis, history, (width, height))
        self.legend += tuple(self._add_failure_columns(spec, axis, buckets, width, rows))
        return spec

    def _add_failure_columns(
        self, spec: GraphSpec, axis: TimeAxis, buckets: list[SecondsBucket], width: int, rows: int
    ) -> list[LegendItem]:
        """Stack failures by cause in columns, each cause at least one cell high; return their legend items."""
        columns = max(width - Y_AXIS_WIDTH, 1)
        per_cell, per_row = axis.span / columns, spec.y_high / rows
        lines = failure_lines([one for one in buckets if one.failed], axis.start, SecondsBucket.peak_failures_by_cause)
        filled: Counter[float] = Counter()
        for cause, line in lines.items():
            xs, ys = list[float](), list[float]()
            for (start, below), (end, top) in [*pairwise(filter(None, line.points))][::2]:
                base, first = filled[start], math.floor(start / per_cell + 0.5)
                filled[start] = min(base + max(round((top - below) / per_row), 1), rows)
                after = max(math.floor(end / per_cell + 0.5), first + 1) if base < rows else 0
                for column in range(max(first, 0), min(after, columns)):
                    xs += [round((column + 0.5) * per_cell, 3)] * 2
                    ys += (base + 0.5) * per_row, (filled[start] - 0.5) * per_row
            if xs:
                spec.layers.append(Layer("columns", CAUSE_ROLES[cause], [(xs, ys)], CAUSE_GLYPHS[cause]))
        return [(CAUSE_GLYPHS[cause], line.name, CAUSE_ROLES[cause]) for cause, line in lines.items()]


class LatencyPlot(TimePlot):
    """Plots successful requests' latency in ms on a log axis. A point that covers several seconds shows their max."""

    all_percentiles = False
    """Whether p95 and the maximum are drawn in addition to p50 and p99."""

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        lines = latency_lines(self._merged_samples(axis, history), axis.start)
        lines = [line for line in lines if self.all_percentiles or line.role in ("p50", "p99")]
        return self._log_ms_spec(lines, axis, history, width, height)
