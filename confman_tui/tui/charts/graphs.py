"""The graphs on the dashboard's time axis. A `TimePlot` says what a graph shows; `stack` draws it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property

from confman_tui.clients.shown_names import NodeNames
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.presentation.graphs.over_time import (
    LEASE_GRAPH,
    MIN_OPEN_AGE_S,
    OLDEST_REQUEST,
    WATCH_GRAPH,
    StreamGraphDefinition,
)
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.columns import ColumnValues, Grid, RequestColumn, failure_rates
from confman_tui.tui.charts.gaps import ColumnGaps, reading_gaps
from confman_tui.tui.charts.palette import CAUSE_GLYPHS, CAUSE_ROLES, member_role
from confman_tui.tui.time_series.store import History


@dataclass(frozen=True, slots=True)
class PlotView:
    """The visible period and its data, which all graphs share."""

    axis: TimeAxis
    grid: Grid
    history: History
    names: NodeNames
    """The display name of each node, keyed by endpoint."""
    requests: Sequence[RequestColumn | None]
    request_gaps: ColumnGaps

    @property
    def is_without_load(self) -> bool:
        """Whether the period has no request, and is not that of a run either."""
        return self.axis.origin is None and not any(self.requests)


@dataclass(frozen=True, slots=True)
class Series:
    name: str
    role: str
    """The name of its colour in the palette."""
    values: ColumnValues
    glyph: str = ""
    """The character that fills the series' cells. One of `Plot.lines` that has it is drawn as separate marks."""


@dataclass(frozen=True)
class Plot:
    """The content of one graph. Its series are drawn as steps, and nothing is drawn where a value is None."""

    title: str
    bars: Sequence[Series] = ()
    """Listed from the bottom up; stacked on a linear axis, and one behind the other on a logarithmic axis."""
    failures: Sequence[Series] = ()
    """On a linear axis stacked on the bars in whole cells, so that a single failure is seen; on a logarithmic axis, a
    glyph at each value."""
    lines: Sequence[Series] = ()
    log_ms: bool = False
    """Whether the values are milliseconds, on a logarithmic axis."""
    min_top: float = 1.0
    """A linear axis reaches at least this value, so that noise stays flat."""
    headline: str = ""
    """The graph's key value with its unit, which follows the title in bold."""
    gaps: ColumnGaps = ()
    """Why columns are empty; without it, they were not observed."""
    of_requests: bool = False
    """Whether it shows the load, and so has its axes wherever one ran, even without a value."""

    @cached_property
    def legend_column(self) -> int | None:
        """In a graph of the nodes' readings, the last column with a value, which the legend shows without a cursor."""
        every = () if self.of_requests else (*self.bars, *self.lines)
        columns = (column for series in every for column, value in enumerate(series.values) if value is not None)
        return max(columns, default=None)

    @property
    def series(self) -> list[Series]:
        """The series that have a value in the visible period."""
        every = (*self.bars, *self.failures, *self.lines)
        return [series for series in every if series.values.count(None) < len(series.values)]


class TimePlot:
    """Base of the graphs on the time axis."""

    placeholders: Sequence[str] = ("no data in this period",)
    """Texts for a period without values; the first that fits is shown."""

    def is_relevant(self, view: PlotView) -> bool:
        """Return False to leave the graph's rows to the other graphs."""
        return True

    def plot(self, view: PlotView) -> Plot:
        raise NotImplementedError


class ThroughputPlot(TimePlot):
    """Plots requests per second: successful writes, the reads on top of them, and failures with a glyph per cause."""

    placeholders: Sequence[str] = ("no request yet",)
    rate = ""
    """The requests per second of the run in view, with their unit; empty without such a run."""

    def is_relevant(self, view: PlotView) -> bool:
        return not view.is_without_load

    def plot(self, view: PlotView) -> Plot:
        def rates(count: Callable[[RequestColumn], float], *, warmup: bool = False) -> ColumnValues:
            columns = (column if column and column.warmup is warmup else None for column in view.requests)
            return [count(column) / column.loaded_s if column else None for column in columns]

        bars = (
            Series("writes", "writes", rates(lambda column: column.writes)),
            Series("reads", "reads", rates(lambda column: column.reads)),
            Series("warm-up", "dim", rates(lambda column: column.reads + column.writes, warmup=True)),
        )
        failures = [
            Series(CAUSE_TEXT[cause], CAUSE_ROLES[cause], values, CAUSE_GLYPHS[cause])
            for cause, values in failure_rates(view.requests).items()
        ]
        shown = [series for series in bars if any(series.values)]
        title = "throughput" if self.rate else "throughput · requests/s"
        return Plot(title, bars=shown, failures=failures, headline=self.rate, gaps=view.request_gaps, of_requests=True)


class LatencyPlot(TimePlot):
    """Plots the percentiles of successful requests, the age of the oldest open request, and how long failed requests
    waited. A column that covers several steps shows their highest."""

    placeholders: Sequence[str] = ("no request yet",)
    all_percentiles = False
    """Whether p95 and the maximum are drawn in addition to p50 and p99."""
    p99 = ""
    """The p99 of the run in view, with its name and unit; empty without such a run."""

    def __init__(self, idle_plot: TimePlot | None = None) -> None:
        """``idle_plot`` is shown instead in a period without requests."""
        self._idle_plot = idle_plot

    def plot(self, view: PlotView) -> Plot:
        if self._idle_plot is not None and view.is_without_load:
            return self._idle_plot.plot(view)
        latencies = [column and column.latencies_us for column in view.requests]

        def series(name: str) -> Series:
            return Series(name, role=name, values=[getattr(us, name) / 1000 if us else None for us in latencies])

        percentiles = ("p95", "p99", "max") if self.all_percentiles else ("p99",)
        return Plot(
            "latency" if self.p99 else "latency · ms, log",
            bars=[series("p50")],
            failures=_failed_waits_ms(view),
            lines=(*map(series, percentiles), Series(OLDEST_REQUEST, "warn", _oldest_request_ages_ms(view))),
            log_ms=True,
            headline=self.p99,
            gaps=view.request_gaps,
            of_requests=True,
        )


def _oldest_request_ages_ms(view: PlotView) -> ColumnValues:
    grid = view.grid
    ages = list[float | None]([None] * view.grid.cells)
    for sent, until in view.history.timeline.waits.open_requests:
        if until > grid.start and sent < min(grid.end, view.axis.now):
            for cell in grid.cells_of(sent + MIN_OPEN_AGE_S, min(until, view.axis.now)):
                age_s = min(grid.start + (cell + 1) * grid.cell_s, until) - sent
                ages[cell] = max(age_s * 1000, ages[cell] or 0.0)
    return ages


def _failed_waits_ms(view: PlotView) -> list[Series]:
    """Return a series per cause. They have no names, since the legend of the throughput has them."""
    grid = view.grid
    waits = dict[Cause, list[float | None]]()
    for at, cause, waited_ms in view.history.timeline.waits.failures_between(grid.start, min(grid.end, view.axis.now)):
        values = waits.get(cause) or waits.setdefault(cause, [None] * grid.cells)
        cell = min(grid.cell_at(at), grid.cells - 1)
        values[cell] = max(waited_ms, values[cell] or 0.0)
    return [Series("", CAUSE_ROLES[cause], values, CAUSE_GLYPHS[cause]) for cause, values in waits.items()]


class StreamPlot(TimePlot):
    """Plots each member's slowest watch event or lease renewal per second, with the streams' status in the title."""

    def __init__(self, definition: StreamGraphDefinition) -> None:
        self._definition = definition

    def plot(self, view: PlotView) -> Plot:
        latencies = self._definition.latencies
        axis = view.axis
        samples = [
            sample
            for sample in view.history.timeline.streams
            if axis.start <= (sample.start + sample.end) / 2 <= axis.end
        ]
        lines = [
            Series(
                view.names(node),
                member_role(place),
                view.grid.peaks((sample.start, sample.end, latencies(sample).get(node)) for sample in samples),
            )
            for place, node in enumerate(sorted({node for sample in samples for node in latencies(sample)}))
        ]
        status = next(filter(None, map(self._definition.status, reversed(samples))), "")
        title = " · ".join(filter(None, (f"{self._definition.title} (max, ms)", status)))
        # each write should have an event, whereas leases are renewed only now and then
        sampled = view.grid.peaks(
            (sample.start, sample.end, 1.0) for sample in samples if self._definition is WATCH_GRAPH
        )
        known = [
            gap or (None if column is None else GapReason.STALL if is_sampled and column.writes else GapReason.NO_LOAD)
            for gap, column, is_sampled in zip(view.request_gaps, view.requests, sampled, strict=True)
        ]
        gaps = reading_gaps(view.grid, [line.values for line in lines], axis.now, known)
        return Plot(title, lines=lines, log_ms=True, gaps=gaps)


def stream_plots() -> dict[StreamGraphDefinition, TimePlot]:
    """Return a new plot for each graph that `History.stream_graphs` can name."""
    return {definition: StreamPlot(definition) for definition in (WATCH_GRAPH, LEASE_GRAPH)}
