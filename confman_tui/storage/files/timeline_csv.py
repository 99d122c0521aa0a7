"""Writes ``{tier}-{scenario}_timeline.csv``: a row per second with load metrics, cluster state and marks (short texts
about incidents such as faults). Open-loop columns are empty in a closed-loop run.

A value that each node has gets a column for each, named with the node: ``state NODE``, ``cpu NODE``. A column that
was released keeps its position, so new ones come last.
"""

import contextlib
import csv
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TextIO

from confman_tui.clients.failure_causes import NOT_THE_CLUSTERS_CAUSES, Cause
from confman_tui.clients.metrics.activity import Durations, NodeActivity
from confman_tui.clients.metrics.node_metrics import NODE_METRICS, MetricSource
from confman_tui.clients.node_names import node_display_name
from confman_tui.cluster.metrics.readings import NodeReadings
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.machine.atomic_file import atomic_write
from confman_tui.measurement.generator_use import gauges_of
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorSample
from confman_tui.results.formatting import iso
from confman_tui.storage.files.output_folder import os_error_text

_COLUMNS_BEFORE_FAILURE_COUNTS = ("time", "users", "ok", "reads_ok", "writes_ok", "warmup")
_COLUMNS_AFTER_FAILURE_COUNTS = (
    "p50_us",
    "p95_us",
    "p99_us",
    "max_us",
    "leader",
    "term",
    "without_writes",
    "marks",
    "in_flight",
    "oldest_in_flight_s",
    "engine_cpu",
    "hub_lag_ms",
)
_OPEN_LOOP_COLUMNS = (
    "rate",
    "uncorrected_p50_us",
    "uncorrected_p99_us",
    "uncorrected_max_us",
    "not_started",
    "schedule_lag_ms",
)
_GENERATOR_COLUMNS = (
    "engine_wait",
    "machine_cpu",
    "program_cpu",
    "worker_cpu_max",
    "worker_wait_max",
    "conductor_lag_ms",
    "screen_lag_ms",
)
"""The load generator's CPU use and lags. A cell is empty if its value is unknown."""

_RELEASED_NODE_COLUMNS = (
    "cpu",
    "heartbeat_ms",
    "heartbeat_max_ms",
    "flush_ms",
    "flush_max_ms",
    "to_candidate",
    "to_leader",
    "to_follower",
    "pre_votes",
    "log_cut_bytes",
    "heartbeat_p99_ms",
    "flush_p99_ms",
    "memory_bytes",
    "disk_bytes",
)
"""The columns of `NODE_METRICS` that have a released position; any others come last."""
_TIMING_SUFFIXES = ("_ms", "_max_ms", "_p99_ms")
"""The mean since the previous scrape, an upper bound of the maximum, and the node's own p99. Scraped metrics are
filled in only in the second after a scrape (normally every 5 s)."""


def _columns(nodes: Sequence[str]) -> list[str]:
    columns = list(_COLUMNS_BEFORE_FAILURE_COUNTS)
    columns += [f"failed_{cause}" for cause in Cause if cause not in NOT_THE_CLUSTERS_CAUSES]
    columns += _COLUMNS_AFTER_FAILURE_COUNTS
    columns += _OPEN_LOOP_COLUMNS
    columns += _for_each_node(("state", "sent"), nodes)
    columns += _GENERATOR_COLUMNS
    columns += _for_each_node(_RELEASED_NODE_COLUMNS, nodes)
    # last, so that the columns before them keep their released positions
    columns += [f"failed_{cause}" for cause in Cause if cause in NOT_THE_CLUSTERS_CAUSES]
    newer_metrics = [name for name in _node_metric_columns() if name not in _RELEASED_NODE_COLUMNS]
    columns += _for_each_node(newer_metrics, nodes)
    return columns


def _node_metric_columns() -> Iterator[str]:
    for metric in NODE_METRICS:
        if not metric.column:
            continue
        if metric.source is MetricSource.TIMING:
            for suffix in _TIMING_SUFFIXES:
                yield metric.column + suffix
        else:
            yield metric.column


def _for_each_node(names: Sequence[str], nodes: Sequence[str]) -> Iterator[str]:
    for name in names:
        for node in nodes:
            yield _node_column(name, node)


def _node_column(name: str, node: str) -> str:
    return f"{name} {node_display_name(node)}"


class TimelineWriter:
    """Appends flushed rows to ``<name>.part``, which outlasts a kill. A write error must not fail the run: later rows
    are dropped, and `write_error` has the reason."""

    def __init__(self, path: Path, nodes: Sequence[str]) -> None:
        self.path = path
        self.write_error = ""
        self.shows_downtime = False
        self._partial_path = path.with_name(path.name + ".part")
        self._nodes = tuple(nodes)
        self._columns = _columns(nodes)
        self._first_row_start: float | None = None
        self._stream: TextIO | None = None
        try:
            self._stream = self._partial_path.open("w+", encoding="utf-8", newline="")
        except OSError as error:
            self._abort_on_error(error)
        self._write(self._columns)

    def append_row(
        self,
        sample: SecondSample,
        view: ClusterView | None = None,
        marks: Sequence[str] = (),
        has_write_downtime: bool = False,
        generator: GeneratorSample | None = None,
        metrics: Mapping[str, NodeActivity] | None = None,
        usage: Sequence[NodeUsage] = (),
    ) -> None:
        """Append one second's row, with any server ``metrics`` that were just scraped, by node."""
        self._first_row_start = self._first_row_start or sample.start
        self.shows_downtime |= has_write_downtime
        cells: dict[str, object] = {
            "time": iso(sample.start, utc_offset_at=self._first_row_start),
            "users": sample.users,
            "ok": sample.ok,
            "reads_ok": sample.reads_ok,
            "writes_ok": sample.writes_ok,
            "warmup": int(sample.warmup),
            "p50_us": sample.p50_us,
            "p95_us": sample.p95_us,
            "p99_us": sample.p99_us,
            "max_us": sample.max_us,
            "without_writes": int(has_write_downtime),
            "marks": "; ".join(marks),
            "in_flight": sample.in_flight,
            "oldest_in_flight_s": f"{sample.oldest_in_flight_s:.3f}",
            "engine_cpu": f"{sample.engine_cpu:.3f}",
            "hub_lag_ms": f"{sample.hub_lag_s * 1000:.2f}",
        }
        for cause in Cause:
            cells[f"failed_{cause}"] = sample.failed.get(cause, 0)
        cells.update(_open_loop_cells(sample))

        if view is not None:
            cells["leader"] = view.leader
            cells["term"] = view.term
            for node_view in view.nodes:
                cells[_node_column("state", node_view.node)] = _state_cell(node_view.state)

        gauges = gauges_of(sample, generator)
        for name in _GENERATOR_COLUMNS:
            cells[name] = _format_gauge(name, gauges[name])

        for node in self._nodes:
            cells[_node_column("sent", node)] = sample.per_node.get(node, 0)
            readings = NodeReadings(
                activity=metrics.get(node) if metrics else None,
                usage=next((used for used in usage if used.node == node), None),
                cpu=None if generator is None else generator.node_cpu.get(node),
            )
            for name, value in _node_cells(readings):
                cells[_node_column(name, node)] = value

        self._write([cells.get(name) for name in self._columns])

    def _write(self, row: Sequence[object]) -> None:
        if self._stream is None:
            return
        try:
            csv.writer(self._stream).writerow(row)
            self._stream.flush()
        except OSError as error:
            self._abort_on_error(error)

    def _abort_on_error(self, error: OSError) -> None:
        self._stop_on_error(error)
        self.discard()

    def _stop_on_error(self, error: OSError) -> None:
        self.write_error = f"{self.path} can't be written: {os_error_text(error)}"
        self._close_stream()

    def _close_stream(self) -> None:
        stream = self._stream
        self._stream = None
        with contextlib.suppress(OSError):
            if stream is not None:
                stream.close()

    def discard(self) -> None:
        self._close_stream()
        with contextlib.suppress(OSError):
            self._partial_path.unlink()

    def close(self) -> Path | None:
        """Write the file and return its path; None after a write error or if already closed. The rows are read from
        the open ``.part``, so it does not matter if somebody has removed that. If they can't be copied, it stays."""
        if self._stream is None:
            return None
        try:
            self._stream.seek(0)
            with atomic_write(self.path) as file:
                file.writelines(self._stream.buffer)
        except OSError as error:
            self._stop_on_error(error)
            return None
        self.discard()
        return self.path


def _node_cells(readings: NodeReadings) -> Iterator[tuple[str, object]]:
    """Yield the column (without the node's name) and the cell of each of a node's metrics that has a value."""
    for metric in NODE_METRICS:
        value = readings.of(metric) if metric.column else None
        if value is None:
            continue
        if isinstance(value, Durations):
            if value.mean_ms is not None:
                peak_suffix = "_max_ms" if value.p99_ms is None else "_p99_ms"
                yield metric.column + "_ms", f"{value.mean_ms:.2f}"
                yield metric.column + peak_suffix, f"{value.peak_ms:.2f}"
        elif metric.source is MetricSource.CPU:
            yield metric.column, f"{value:.3f}"
        else:
            yield metric.column, value


def _state_cell(state: NodeState) -> str:
    """Return the state as one of the column's released values, which don't include `NodeState.SERVER_ERROR`."""
    return NodeState.WRONG if state is NodeState.SERVER_ERROR else state


def _open_loop_cells(sample: SecondSample) -> dict[str, object]:
    if sample.rate is None:
        return {}
    return {
        "rate": f"{sample.rate:g}",
        "uncorrected_p50_us": sample.uncorrected_p50_us,
        "uncorrected_p99_us": sample.uncorrected_p99_us,
        "uncorrected_max_us": sample.uncorrected_max_us,
        "not_started": sample.not_started,
        "schedule_lag_ms": f"{sample.schedule_lag_s * 1000:.2f}",
    }


def _format_gauge(name: str, value: float | None) -> str | None:
    if value is None:
        return None
    return f"{value:.2f}" if name.endswith("_ms") else f"{value:.3f}"
