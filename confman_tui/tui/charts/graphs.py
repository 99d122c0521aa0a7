"""The graphs on the dashboard's time axis. A `TimePlot` says what a graph shows; `stack` draws it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.load.run_model import CAUSE_TEXT
from confman_tui.presentation.graphs.over_time import LEASE_GRAPH, WATCH_GRAPH, StreamGraphDefinition
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.columns import ColumnValues, Grid, RequestColumn, failure_rates
from confman_tui.tui.charts.palette import CAUSE_GLYPHS, CAUSE_ROLES, member_role
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of

MAX_NODE_LINES = 5
"""The maximum number of nodes in one graph; more lines would be unreadable."""


@dataclass(frozen=True, slots=True)
class PlotView:
    """The visible period and its data, which all graphs share."""

    axis: TimeAxis
    grid: Grid
    history: History
    names: Mapping[str, str]
    """The display name of each node, keyed by endpoint."""
    requests: Sequence[RequestColumn | None]


@dataclass(frozen=True, slots=True)
class Series:
    name: str
    role: str
    """The name of its colour in the palette."""
    values: ColumnValues
    glyph: str = ""
    """The character that fills the series' bars; only for `Plot.failures`."""


@dataclass(frozen=True, slots=True)
class Plot:
    """The content of one graph. Its series are drawn as steps, and nothing is drawn where a value is None."""

    title: str
    bars: Sequence[Series] = ()
    """Listed from the bottom up; stacked on a linear axis, and one behind the other on a logarithmic axis."""
    failures: Sequence[Series] = ()
    """Stacked on the bars in whole cells, so that a single failure is seen."""
    lines: Sequence[Series] = ()
    log_ms: bool = False
    """Whether the values are milliseconds, on a logarithmic axis."""
    min_top: float = 1.0
    """A linear axis reaches at least this value, so that noise stays flat."""
    hint: str = ""
    """The end of the legend, if there is room."""

    @property
    def series(self) -> list[Series]:
        """The series that have a value in the visible period."""
        every = (*self.bars, *self.failures, *self.lines)
        return [one for one in every if one.values.count(None) < len(one.values)]


class TimePlot:
    """Base of the graphs on the time axis."""

    placeholders: Sequence[str] = ("no data in this period",)
    """Texts for a period without values; the first that fits is shown."""
    weight = 1.0
    """The graph's share of the rows, relative to the other graphs."""

    def plot(self, view: PlotView) -> Plot:
        """Return the graph's title and its series for the visible period."""
        raise NotImplementedError

    def placeholders_for(self, view: PlotView) -> Sequence[str]:
        """Return the texts to choose from if the plot has no values."""
        return self.placeholders


class ThroughputPlot(TimePlot):
    """Plots requests per second: successful writes, the reads on top of them, and failures with a glyph per cause."""

    placeholders: Sequence[str] = ("no request yet",)
    weight = 1.3

    def plot(self, view: PlotView) -> Plot:
        def rates(count: Callable[[RequestColumn], float], *, warmup: bool = False) -> ColumnValues:
            return [count(one) / one.loaded_s if one and one.warmup is warmup else None for one in view.requests]

        bars = (
            Series("writes", "writes", rates(lambda column: column.writes)),
            Series("reads", "reads", rates(lambda column: column.reads)),
            Series("warm-up", "dim", rates(lambda column: column.reads + column.writes, warmup=True)),
        )
        failures = [
            Series(CAUSE_TEXT[cause], CAUSE_ROLES[cause], values, CAUSE_GLYPHS[cause])
            for cause, values in failure_rates(view.requests).items()
        ]
        return Plot("throughput · requests/s", [one for one in bars if any(one.values)], failures)

    def placeholders_for(self, view: PlotView) -> Sequence[str]:
        """Return `placeholders`, which may be a menu, only while the axis shows no run, so that they can't flash up."""
        return self.placeholders if view.axis.origin is None else ThroughputPlot.placeholders


class LatencyPlot(TimePlot):
    """Plots the percentiles of successful requests. A column that covers several steps shows their highest."""

    placeholders: Sequence[str] = ("no request yet",)
    all_percentiles = False
    """Whether p95 and the maximum are drawn in addition to p50 and p99."""
    percentiles_key = ""
    """The key that toggles `all_percentiles`, for the legend; empty for no hint."""

    def __init__(self, idle_plot: TimePlot | None = None) -> None:
        """``idle_plot`` is shown instead in a period without requests."""
        self._idle_plot = idle_plot

    def plot(self, view: PlotView) -> Plot:
        if self._idle_plot is not None and view.axis.origin is None and not any(view.requests):
            return self._idle_plot.plot(view)
        latencies = [column and column.latencies_us for column in view.requests]
        p50, *others = (
            Series(name, name, [found[place] / 1000 if found else None for found in latencies])
            for place, name in enumerate(("p50", "p95", "p99", "max"))
            if self.all_percentiles or name in ("p50", "p99")
        )
        hint = f"{self.percentiles_key} adds p95, max" if self.percentiles_key and not self.all_percentiles else ""
        return Plot("latency · ms, log", [p50], lines=others, log_ms=True, hint=hint)


class StreamPlot(TimePlot):
    """Plots each member's slowest watch event or lease renewal per second, with the streams' status in the title."""

    def __init__(self, definition: StreamGraphDefinition) -> None:
        self._definition = definition

    def plot(self, view: PlotView) -> Plot:
        latencies, axis = self._definition.latencies, view.axis
        samples = [one for one in view.history.timeline.streams if axis.start <= (one.start + one.end) / 2 <= axis.end]
        lines = [
            Series(
                name_of(node, view.names),
                member_role(place),
                view.grid.peaks((one.start, one.end, latencies(one).get(node)) for one in samples),
            )
            for place, node in enumerate(sorted({node for one in samples for node in latencies(one)}))
        ]
        status = next(filter(None, map(self._definition.status, reversed(samples))), "")
        title = " · ".join(filter(None, (f"{self._definition.title} (max, ms)", status)))
        return Plot(title, lines=lines, log_ms=True)


def stream_plots() -> tuple[TimePlot, TimePlot]:
    """Return the plots of watch events and of lease renewals, in the order of `History.has_watchers_and_leases`."""
    return StreamPlot(WATCH_GRAPH), StreamPlot(LEASE_GRAPH)
