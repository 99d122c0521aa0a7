"""The graphs of the node view. One for which the node has reported nothing is left out."""

from collections.abc import Iterator, Sequence

from confman_tui.clients.metrics.activity import Durations
from confman_tui.core.sizes import MB
from confman_tui.core.text.numbers import time_of_day
from confman_tui.tui.charts.columns import ColumnValues
from confman_tui.tui.charts.graphs import Plot, PlotView, Series, TimePlot
from confman_tui.tui.charts.health import gaps_while_idle
from confman_tui.tui.charts.inside_nodes import LOG_MARK
from confman_tui.tui.layout import READABLE_GRAPH_ROWS
from confman_tui.tui.nodes.snapshots import shortest_election_timeout_ms
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.time_series.store import ActivityPeriod

_MIN_CPU_TOP_PER_CENT = 10
_MAX_READING_AGE_S = 3.0
_MIN_SNAPSHOT_MS = 1.0
"""Most logs have no finer times, and a logarithmic axis has no zero."""
_TIMING_NAMES = {"applies": "apply", "flushes": "fsync"}
"""By field of `NodeActivity`."""


class _NodePlot(TimePlot):
    def __init__(self, node: str) -> None:
        self._node = node


def _usage_name(view: PlotView, values: ColumnValues) -> str:
    """Name a line in the legend, which adds its last value. That is old if the process has ended."""
    first_recent = max(view.grid.cell_at(view.axis.now - _MAX_READING_AGE_S) - 1, 0)
    return "in use" if any(value is not None for value in values[first_recent:]) else "last seen"


class NodeMemoryPlot(_NodePlot):
    """Plots the resident memory, and what the same process used before the load: does it come back?"""

    def plot(self, view: PlotView) -> Plot:
        store = view.history.inside_nodes
        readings = list(store.usage(self._node, view.grid.start, view.grid.end))
        used = view.grid.peaks(
            (start, end, usage.memory_bytes / MB) for start, end, usage in readings if usage.memory_bytes
        )
        lines = [Series(_usage_name(view, used), "p99", used)]
        headline = ""
        growth_bytes = store.memory_growth_bytes(self._node)
        if growth_bytes is not None:
            baseline = store.memory_baselines[self._node]
            # The level ends with the readings, since the legend shows the values of the last column that has any.
            level = view.grid.peaks(
                (start, end, baseline.memory_bytes / MB) for start, end, _ in readings if end > baseline.at
            )
            lines.insert(0, Series("", "before", level))
            growth = f"{growth_bytes / MB:+z,.1f} since {time_of_day(baseline.at, decimals=0)} (before load)"
            headline = f"{growth}, peak {baseline.peak_bytes / MB:,.0f}"
        return Plot("memory · MB", lines=lines, headline=headline, starts_at_zero=False)


class NodeCpuPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        readings = view.history.inside_nodes.cpu(self._node, view.grid.start, view.grid.end)
        per_cent = view.grid.peaks((start, end, round(cores * 100, 1)) for start, end, cores in readings)
        line = Series(_usage_name(view, per_cent), "ok", per_cent)
        return Plot("CPU · % of a core", lines=[line], min_top=_MIN_CPU_TOP_PER_CENT)


class NodeTimingPlot(_NodePlot):
    """Plots the mean and the peak of one of the node's timings or, of two, the means."""

    def __init__(self, node: str, fields: Sequence[str]) -> None:
        super().__init__(node)
        self._fields = fields
        self._names = [_TIMING_NAMES[field] for field in fields]
        self.placeholders = (f"no {' or '.join(self._names)} in this period",)

    def plot(self, view: PlotView) -> Plot:
        periods = view.history.activity_periods(self._node, view.grid.start, view.grid.end)
        if len(self._fields) == 1:
            title = f"{self._names[0]} time · ms, log"
            lines = _mean_and_peak(view, periods, self._fields[0])
        else:
            title = f"mean {' and '.join(self._names)} time · ms, log"
            lines = [
                Series(name, role, _means(view, periods, field))
                for name, role, field in zip(self._names, ("p50", "max"), self._fields, strict=True)
            ]
        gaps = gaps_while_idle(view, lines, ((since, until) for since, until, _ in periods))
        return Plot(title, lines=lines, log_ms=True, gaps=gaps)


def _timings(periods: Sequence[ActivityPeriod], field: str) -> Iterator[tuple[float, float, Durations]]:
    for since, until, activity in periods:
        durations: Durations = getattr(activity, field)
        if durations.count:
            yield since, until, durations


def _means(view: PlotView, periods: Sequence[ActivityPeriod], field: str) -> ColumnValues:
    return view.grid.peaks((start, end, durations.mean_ms) for start, end, durations in _timings(periods, field))


def _mean_and_peak(view: PlotView, periods: Sequence[ActivityPeriod], field: str) -> list[Series]:
    timings = list(_timings(periods, field))
    has_p99 = any(durations.p99_ms is not None for _, _, durations in timings)
    peaks = view.grid.peaks((start, end, durations.peak_ms) for start, end, durations in timings)
    return [Series("mean", "p50", _means(view, periods, field)), Series("p99" if has_p99 else "max ≤", "max", peaks)]


class NodeSnapshotPlot(_NodePlot):
    """Marks each snapshot from its start to its end, at the height of its duration."""

    placeholders = ("no snapshot in this period",)
    election_timeout_ms: int | None = None

    def plot(self, view: PlotView) -> Plot:
        grid = view.grid
        durations = grid.peaks(
            (snapshot.began_at, snapshot.ended_at, max(snapshot.seconds * 1000, _MIN_SNAPSHOT_MS))
            for snapshot in view.history.inside_nodes.snapshots.between(self._node, grid.start, grid.end)
            if snapshot.seconds is not None
        )
        marks = Series("", "strong", durations, LOG_MARK)
        timeout = Series("election timeout", "warn", [self.election_timeout_ms] * grid.cells)
        no_gaps = [None] * grid.cells
        return Plot("snapshot time · ms, log", lines=[timeout, marks], log_ms=True, gaps=no_gaps)


class NodePingPlot(_NodePlot):
    def plot(self, view: PlotView) -> Plot:
        polls = view.history.slowest_polls(self._node, view.grid.start, view.grid.end)
        values = view.grid.peaks((start, end, seconds * 1000) for start, end, seconds in polls)
        return Plot(
            "ping: health check latency · ms, log", lines=[Series("max per second", "p50", values)], log_ms=True
        )


class NodePlots:
    """Holds one node's graphs between redraws, since each has a scale of its own."""

    def __init__(self, node: str) -> None:
        self._node = node
        self._memory = NodeMemoryPlot(node)
        self._cpu = NodeCpuPlot(node)
        self._timings = {field: NodeTimingPlot(node, [field]) for field in _TIMING_NAMES}
        self._both_timings = NodeTimingPlot(node, list(_TIMING_NAMES))
        self._snapshots = NodeSnapshotPlot(node)
        self._ping = NodePingPlot(node)

    def _reported_timings(self, frame: Frame) -> list[str]:
        totals = frame.history.metrics.totals.get(self._node)
        if totals is None:
            return []
        return [field for field in _TIMING_NAMES if getattr(totals, field).count]

    def graphed_metrics(self, frame: Frame) -> list[str]:
        """Return the names of the `NODE_METRICS` whose latest value is in a graph's legend."""
        store = frame.history.inside_nodes
        names = self._reported_timings(frame)
        if self._node in store.nodes_with_memory:
            names.append("memory_bytes")
        if self._node in store.nodes_with_cpu:
            names.append("cpu")
        return names

    def shown(self, frame: Frame, rows: int) -> list[TimePlot]:
        """Return the graphs that have had a value. Apply and fsync share one if ``rows`` are few."""
        store = frame.history.inside_nodes
        of_process: list[TimePlot] = []
        if self._node in store.nodes_with_memory:
            of_process.append(self._memory)
        if self._node in store.nodes_with_cpu:
            of_process.append(self._cpu)

        of_log: list[TimePlot] = []
        if self._node in store.snapshots.longest:
            self._snapshots.election_timeout_ms = shortest_election_timeout_ms(frame, self._node)
            of_log.append(self._snapshots)

        of_metrics: list[TimePlot] = [self._timings[field] for field in self._reported_timings(frame)]
        count = len(of_process) + len(of_metrics) + len(of_log)
        if len(of_metrics) > 1 and rows < count * READABLE_GRAPH_ROWS:
            of_metrics = [self._both_timings]

        plots = [*of_process, *of_metrics, *of_log]
        return plots if len(plots) > 1 else [*plots, self._ping]
