"""The table of a node's metrics. CONTRIBUTING has the recipe for a new one.

A metric is a field of its source's record. `NodeReadings.of` (``cluster/metrics/readings.py``) reads it from there, and
the node view's grid, the graphs and ``timeline.csv`` show each row of `NODE_METRICS` as the row says. A scraped metric
is also parsed, subtracted and summed by its row, and is in a run's ``node_metrics``.
"""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from enum import Enum, auto
from typing import Any, Final

from confman_tui.core.sizes import MB, format_size
from confman_tui.core.text import numbers


class MetricSource(Enum):
    """Where a metric is read. The records are stored in saved runs, so a released metric keeps its source."""

    COUNTER = auto()
    """A Prometheus counter, in `NodeActivity`. A period's value is its increase."""
    GAUGE = auto()
    """A Prometheus gauge, in `NodeActivity`. A period's value is the highest at any scrape."""
    TIMING = auto()
    """A Prometheus histogram or summary, in `NodeActivity`. A period's value is its `Durations`."""
    HEALTH = auto()
    """What the health rules check, in `MemberHealth`."""
    PROCESS = auto()
    """Measured on this machine, in `NodeUsage`."""
    CPU = auto()
    """Measured on this machine together with the load generator's CPU use, in `GeneratorSample`."""


class GridGroup(Enum):
    HEALTH = auto()
    RAFT = auto()
    RESOURCES = auto()


@dataclass(frozen=True, slots=True)
class MetricGraph:
    """A graph with a line per node. It appears once a node has a value; a counter is drawn per second."""

    title: str
    """Ends in the unit."""
    _: KW_ONLY
    divisor: float = 1.0
    """Converts a value to the title's unit."""
    min_top: float = 1.0
    """The axis reaches at least this value, so that noise stays flat."""
    empty_text: str = "no data in this period"
    counted_by: str = ""
    """The record's field that counts what is timed. If that is above zero, a missing value means an idle node."""
    followers_only: bool = False
    precedes_ping: bool = False
    """Whether ``watch`` shows it above the graph of the health checks."""


@dataclass(frozen=True, slots=True)
class NodeMetric:
    name: str
    """The field in the source's record. For a scraped metric, also its key in JSON and in a system's `Metrics`."""
    source: MetricSource
    _: KW_ONLY
    label: str = ""
    """The name in the node view's grid; empty to leave it out."""
    group: GridGroup = GridGroup.RAFT
    format: Callable[[Any], str] = numbers.count
    """Formats a value with its unit. Timings are always shown as their mean and their peak."""
    is_trouble: bool = False
    """Whether a counter's events are rare and bad. They are then marked, and counted for the whole session."""
    column: str = ""
    """The column in ``timeline.csv``, or the prefix of a timing's columns; empty to leave it out."""
    graph: MetricGraph | None = None

    @property
    def is_scraped(self) -> bool:
        return self.source in (MetricSource.COUNTER, MetricSource.GAUGE, MetricSource.TIMING)


def _in_a_minute(events: int) -> str:
    return f"{events} in 1 min"


NODE_METRICS: Final = (
    NodeMetric(
        "lag_entries",
        MetricSource.HEALTH,
        label="lag",
        group=GridGroup.HEALTH,
        graph=MetricGraph(
            "replication lag per follower · entries", min_top=20, followers_only=True, precedes_ping=True
        ),
    ),
    NodeMetric("heartbeats", MetricSource.TIMING, label="heartbeat", column="heartbeat"),
    NodeMetric("appends", MetricSource.TIMING),
    NodeMetric("applies", MetricSource.TIMING, label="apply"),
    NodeMetric("flushes", MetricSource.TIMING, label="fsync", column="flush"),
    NodeMetric("fsync_p99_ms", MetricSource.HEALTH, label="fsync p99", format=numbers.precise_milliseconds),
    NodeMetric(
        "latest_fsync_p99_ms",
        MetricSource.HEALTH,
        graph=MetricGraph("WAL fsync p99 · ms", empty_text="no fsync in this period", counted_by="fsyncs"),
    ),
    NodeMetric("pending", MetricSource.GAUGE, label="pending"),
    NodeMetric("to_candidate", MetricSource.COUNTER, label="campaigns", format=_in_a_minute, column="to_candidate"),
    NodeMetric("to_leader", MetricSource.COUNTER, column="to_leader"),
    NodeMetric("to_follower", MetricSource.COUNTER, column="to_follower"),
    NodeMetric("pre_votes", MetricSource.COUNTER, label="pre-votes", format=_in_a_minute, column="pre_votes"),
    NodeMetric(
        "deleted_bytes", MetricSource.COUNTER, label="compaction", format=lambda _: "in 1 min", column="log_cut_bytes"
    ),
    NodeMetric("slow_applies", MetricSource.COUNTER, label="slow applies", is_trouble=True),
    NodeMetric("cpu", MetricSource.CPU, label="cpu", group=GridGroup.RESOURCES, format=numbers.per_cent, column="cpu"),
    NodeMetric(
        "memory_bytes",
        MetricSource.PROCESS,
        label="memory",
        group=GridGroup.RESOURCES,
        format=format_size,
        column="memory_bytes",
        graph=MetricGraph("node memory · MB", divisor=MB),
    ),
    NodeMetric(
        "disk_bytes",
        MetricSource.PROCESS,
        label="disk",
        group=GridGroup.RESOURCES,
        format=format_size,
        column="disk_bytes",
        graph=MetricGraph("node disk space · MB", divisor=MB),
    ),
    NodeMetric(
        "db_bytes",
        MetricSource.HEALTH,
        label="database",
        group=GridGroup.RESOURCES,
        format=format_size,
        graph=MetricGraph("database size · MB", divisor=MB),
    ),
)
"""In the order of the grid and of the graphs."""

SCRAPED_METRICS: Final = {metric.name: metric for metric in NODE_METRICS if metric.is_scraped}
