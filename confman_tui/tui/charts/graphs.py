"""The graphs on the dashboard's time axis: throughput, latency, and those of watches and leases.

At each redraw, a `TimePlot` gets the `PlotView` (the visible period and its data) and returns a `Plot`: a title and
some `Series`, each with a value per column. That says what the graph shows; `stack` lays it out and has it drawn.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.clients.shown_names import NodeNames
from confman_tui.history.stream_records import StreamSample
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
    """The load's requests in each column of the grid; None where no load ran."""
    request_gaps: ColumnGaps
    """For each column without a successful request, the reason."""

    @property
    def is_without_load(self) -> bool:
        """Whether the period has no request, and the axis is not fitted to a run either."""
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
    starts_at_zero: bool = True
    """Otherwise a linear axis starts just below the lowest value of the lines."""
    headline: str = ""
    """The graph's key value with its unit, which follows the title in bold."""
    gaps: ColumnGaps = ()
    """Why columns are empty; without it, they were not observed."""
    of_requests: bool = False
    """Whether it shows the load, and so has its axes wherever one ran, even without a value."""

    @cached_property
    def legend_column(self) -> int | None:
        """In a graph of the nodes' readings, the last column with a value, which the legend shows without a cursor."""
        if self.of_requests:
            return None
        columns_with_value: list[int] = []
        for series in (*self.bars, *self.lines):
            columns_with_value += [column for column, value in enumerate(series.values) if value is not None]
        return max(columns_with_value, default=None)

    @property
    def series(self) -> list[Series]:
        """The series that have a value in the visible period."""
        all_series = (*self.bars, *self.failures, *self.lines)
        return [series for series in all_series if series.values.count(None) < len(series.values)]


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

    placeholders: Sequence[str] = ("no request counted yet",)
    rate = ""
    """The requests per second of the run in view, with their unit; empty without such a run."""

    def is_relevant(self, view: PlotView) -> bool:
        return not view.is_without_load

    def plot(self, view: PlotView) -> Plot:
        write_rates: list[float | None] = [None] * len(view.requests)
        read_rates = write_rates.copy()
        warmup_rates = write_rates.copy()
        for cell, column in enumerate(view.requests):
            if column is None:
                continue
            if column.warmup:
                warmup_rates[cell] = (column.reads + column.writes) / column.loaded_s
            else:
                write_rates[cell] = column.writes / column.loaded_s
                read_rates[cell] = column.reads / column.loaded_s
        bars = (
            Series("writes", role="writes", values=write_rates),
            Series("reads", role="reads", values=read_rates),
            Series("warm-up", role="dim", values=warmup_rates),
        )
        failures = [
            Series(CAUSE_TEXT[cause], CAUSE_ROLES[cause], values, CAUSE_GLYPHS[cause])
            for cause, values in failure_rates(view.requests).items()
        ]
        return Plot(
            "throughput" if self.rate else "throughput · requests/s",
            bars=[series for series in bars if any(series.values)],
            failures=failures,
            headline=self.rate,
            gaps=view.request_gaps,
            of_requests=True,
        )


class LatencyPlot(TimePlot):
    """Plots the percentiles of successful requests, the age of the oldest open request, and how long failed requests
    waited. A column that covers several steps shows their highest."""

    placeholders: Sequence[str] = ("no request counted yet",)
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
        latencies_by_column = [column.latencies_us if column else None for column in view.requests]

        def percentile_series(name: str) -> Series:
            """``name`` is a field of `ColumnLatencies`, and also the name of its colour."""
            values_ms = [getattr(latencies, name) / 1000 if latencies else None for latencies in latencies_by_column]
            return Series(name, role=name, values=values_ms)

        line_names = ("p95", "p99", "max") if self.all_percentiles else ("p99",)
        lines = [percentile_series(name) for name in line_names]
        lines.append(Series(OLDEST_REQUEST, role="warn", values=_oldest_request_ages_ms(view)))
        return Plot(
            "latency" if self.p99 else "latency · ms, log",
            bars=[percentile_series("p50")],
            failures=_failed_waits_ms(view),
            lines=tuple(lines),
            log_ms=True,
            headline=self.p99,
            gaps=view.request_gaps,
            of_requests=True,
        )


def _oldest_request_ages_ms(view: PlotView) -> ColumnValues:
    """Return the age that the oldest open request reached in each column, once it is `MIN_OPEN_AGE_S` old."""
    grid = view.grid
    now = view.axis.now
    ages_ms: list[float | None] = [None] * grid.cells
    for sent, open_until in view.history.timeline.waits.open_requests:
        if open_until > grid.start and sent < min(grid.end, now):
            for cell in grid.cells_of(sent + MIN_OPEN_AGE_S, min(open_until, now)):
                cell_end = grid.start + (cell + 1) * grid.cell_s
                age_s = min(cell_end, open_until) - sent
                ages_ms[cell] = max(age_s * 1000, ages_ms[cell] or 0.0)
    return ages_ms


def _failed_waits_ms(view: PlotView) -> list[Series]:
    """Return a series per cause, with the longest wait of a failed request in each column. The series have no names,
    since the throughput's legend already explains their glyphs."""
    grid = view.grid
    waits_by_cause: dict[Cause, list[float | None]] = {}
    for at, cause, waited_ms in view.history.timeline.waits.failures_between(grid.start, min(grid.end, view.axis.now)):
        if cause not in waits_by_cause:
            waits_by_cause[cause] = [None] * grid.cells
        waits_ms = waits_by_cause[cause]
        cell = min(grid.cell_at(at), grid.cells - 1)
        waits_ms[cell] = max(waited_ms, waits_ms[cell] or 0.0)
    return [Series("", CAUSE_ROLES[cause], waits_ms, CAUSE_GLYPHS[cause]) for cause, waits_ms in waits_by_cause.items()]


class StreamPlot(TimePlot):
    """Plots each member's slowest watch event or lease renewal per second, with the streams' status in the title."""

    def __init__(self, definition: StreamGraphDefinition) -> None:
        self._definition = definition

    def plot(self, view: PlotView) -> Plot:
        axis = view.axis
        all_samples = view.history.timeline.streams
        samples = [sample for sample in all_samples if axis.start <= (sample.start + sample.end) / 2 <= axis.end]
        lines = self._line_per_node(view, samples)
        gaps = reading_gaps(view.grid, [line.values for line in lines], axis.now, self._gap_reasons(view, samples))
        return Plot(self._title(samples), lines=lines, log_ms=True, gaps=gaps)

    def _line_per_node(self, view: PlotView, samples: Sequence[StreamSample]) -> list[Series]:
        latency_by_node_in = self._definition.latencies
        nodes: set[str] = set()
        for sample in samples:
            nodes.update(latency_by_node_in(sample))
        lines = []
        for place, node in enumerate(sorted(nodes)):
            periods = ((sample.start, sample.end, latency_by_node_in(sample).get(node)) for sample in samples)
            lines.append(Series(view.names(node), member_role(place), view.grid.peaks(periods)))
        return lines

    def _title(self, samples: Sequence[StreamSample]) -> str:
        """Return the graph's name, with the latest status that a sample has."""
        title = f"{self._definition.title} (max, ms)"
        for sample in reversed(samples):
            status = self._definition.status(sample)
            if status:
                return f"{title} · {status}"
        return title

    def _gap_reasons(self, view: PlotView, samples: Sequence[StreamSample]) -> ColumnGaps:
        """Return for each column why it would be empty, if the load's requests tell."""
        # Each write should have a watch event, so a missing one is a stall. Leases are renewed only now and then.
        watch_samples = samples if self._definition is WATCH_GRAPH else ()
        has_watchers_by_column = view.grid.peaks((sample.start, sample.end, 1.0) for sample in watch_samples)
        reasons: list[GapReason | None] = []
        for gap, column, has_watchers in zip(view.request_gaps, view.requests, has_watchers_by_column, strict=True):
            if gap is not None or column is None:
                reasons.append(gap)
            elif has_watchers and column.writes:
                reasons.append(GapReason.STALL)
            else:
                reasons.append(GapReason.NO_LOAD)
        return reasons


def stream_plots() -> dict[StreamGraphDefinition, TimePlot]:
    """Return a new plot for each graph that `History.stream_graphs` can name."""
    return {definition: StreamPlot(definition) for definition in (WATCH_GRAPH, LEASE_GRAPH)}
