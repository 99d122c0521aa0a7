"""The metrics that thresholds can be set on, with their aggregations, units and descriptions."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from enum import Enum, StrEnum

import msgspec

from confman_tui.elections.election import ElectionCause
from confman_tui.results.metrics import METRICS as RUN_METRICS
from confman_tui.results.metrics import ROUND_METRICS, RunMetric
from confman_tui.results.model import Unit
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

PERCENTILE = "p"
"""The name of the percentile aggregation, as in ``p(99)``."""
ELECTION_CAUSES = tuple(cause.value for cause in ElectionCause)
"""The aggregations that count the elections of one cause."""
_DISTRIBUTION_AGGREGATIONS = ("avg", "min", "med", "max", PERCENTILE)


class RequestGroup(StrEnum):
    """The requests that a metric covers. If a run sends none of them, the metric has no value."""

    READS = "reads"
    WRITES = "writes"
    ALL = "all"


class NamedRequests(msgspec.Struct, frozen=True):
    """A locustfile's requests of one name, as in ``requests{name:login}``."""

    name: str
    """The name with the request type (``GET login``), or without a type to match all types."""

    def __str__(self) -> str:
        return f"'{self.name}'"

    def matching_rows[Row](self, rows: Mapping[str, Row]) -> list[Row]:
        """Return the matching values of statistics that are keyed by request type and name."""
        return [row for label, row in rows.items() if self.name in (label, label.partition(" ")[2])]


Selection = RequestGroup | OperationKind | NamedRequests


def operation_kinds_of(selection: Selection) -> frozenset[OperationKind]:
    if isinstance(selection, OperationKind):
        return frozenset((selection,))
    if isinstance(selection, NamedRequests):
        return frozenset()
    return {
        RequestGroup.READS: READ_KINDS,
        RequestGroup.WRITES: WRITE_KINDS,
        RequestGroup.ALL: frozenset(OperationKind),
    }[selection]


class MetricFamily(Enum):
    """The source of a metric's values."""

    LATENCY = "latency"
    FAILURES = "failures"
    WRITE_DOWNTIME = "outages"
    CLIENT_STALL = "stall"
    """The longest time that one user went without a successful request."""
    ELECTIONS = "elections"
    WRITE_VERIFICATION = "verdict"
    """The read-back of acknowledged writes; known only after the run."""
    STALE_READS = "stale reads"
    """The check of reads (``--check-reads``); known after the run."""
    SCHEDULE = "schedule"
    """How well the load generator kept to a fixed request rate."""
    RESULT = "result"
    """A row of `confman_tui.results.metrics`, which is read from the result; known after the run."""


@dataclass(frozen=True, slots=True)
class Metric:
    name: str
    description: str
    family: MetricFamily
    units: Mapping[str, Unit]
    """The unit of each aggregation that the metric supports."""
    field: str = ""
    """The field of `Election` or `Verification` that holds the values, or the `RunMetric`'s name; may be empty."""
    selection: Selection = RequestGroup.ALL
    """The requests that the metric covers."""

    @property
    def supports_windows(self) -> bool:
        """Whether a threshold on this metric can apply to a sliding time window instead of the whole run."""
        return self.family in (MetricFamily.LATENCY, MetricFamily.FAILURES)

    @property
    def aggregation_labels(self) -> tuple[str, ...]:
        """The supported aggregations as they are written in a threshold, such as ``avg`` and ``p(N)``."""
        return tuple("p(N)" if word == PERCENTILE else word for word in self.units)


def _units_by_aggregation(unit: Unit, **extra_aggregations: Unit) -> dict[str, Unit]:
    return {**dict.fromkeys(_DISTRIBUTION_AGGREGATIONS, unit), **extra_aggregations}


def _latency_metric(name: str, selection: RequestGroup | OperationKind, description: str) -> Metric:
    units = _units_by_aggregation(Unit.MICROSECONDS, rps=Unit.PER_SECOND, count=Unit.COUNT)
    description += ": latency, rate (rps) and count"
    return Metric(name, description, MetricFamily.LATENCY, units, selection=selection)


def _failure_metric(name: str, selection: RequestGroup | OperationKind, description: str) -> Metric:
    units = {"rate": Unit.SHARE, "count": Unit.COUNT}
    return Metric(name, description, MetricFamily.FAILURES, units, selection=selection)


def _metric_of(row: RunMetric) -> Metric:
    if row.election_field:
        units = _units_by_aggregation(row.unit)
        return Metric(row.threshold, row.description, MetricFamily.ELECTIONS, units, row.election_field)
    name, _, aggregation = row.threshold.rpartition(".")
    return Metric(name, row.description, MetricFamily.RESULT, {aggregation: row.unit}, row.name)


def _write_verification_metric(name: str, field: str, description: str) -> Metric:
    return Metric(name, description, MetricFamily.WRITE_VERIFICATION, {"count": Unit.COUNT}, field, RequestGroup.WRITES)


METRICS: tuple[Metric, ...] = (
    _latency_metric("read", RequestGroup.READS, "successful reads"),
    _latency_metric("write", RequestGroup.WRITES, "successful writes"),
    _latency_metric("requests", RequestGroup.ALL, "successful reads and writes"),
    _failure_metric("failures", RequestGroup.ALL, "failed requests: share of all requests (rate) and count"),
    _failure_metric("read.failures", RequestGroup.READS, "failed reads"),
    _failure_metric("write.failures", RequestGroup.WRITES, "failed writes"),
    Metric(
        "downtime",
        "write downtime: periods with no acknowledged write (0 s if none); also spelled unavailable",
        MetricFamily.WRITE_DOWNTIME,
        _units_by_aggregation(Unit.SECONDS, total=Unit.SECONDS, count=Unit.COUNT),
    ),
    Metric(
        "stall",
        "client stall: the longest that one user went without a success",
        MetricFamily.CLIENT_STALL,
        {"max": Unit.SECONDS},
    ),
    Metric(
        "elections",
        "number of elections, in total and by cause",
        MetricFamily.ELECTIONS,
        dict.fromkeys(("count", *ELECTION_CAUSES), Unit.COUNT),
    ),
    *(_metric_of(row) for row in ROUND_METRICS if row.threshold),
    _write_verification_metric("lost", "lost", "acknowledged writes that are missing or differ on a majority"),
    _write_verification_metric("diverged", "diverged", "acknowledged writes that permanently differ on a node"),
    _write_verification_metric("phantom", "phantom", "rejected writes that were applied"),
    _write_verification_metric("writes.stale", "stale", "acknowledged writes that a node showed only when read again"),
    _write_verification_metric("writes.unknown", "unknown", "indeterminate writes"),
    _write_verification_metric("writes.acknowledged", "acknowledged", "acknowledged writes, including the probe's"),
    Metric(
        "reads.stale",
        "stale reads found by --check-reads: age of the oldest (max; 0 s if none) and count",
        MetricFamily.STALE_READS,
        {"max": Unit.SECONDS, "count": Unit.COUNT},
    ),
    Metric(
        "not_started", "requests of an open loop that were never sent", MetricFamily.SCHEDULE, {"count": Unit.COUNT}
    ),
    Metric("late", "how far an open loop fell behind its schedule", MetricFamily.SCHEDULE, {"max": Unit.SECONDS}),
    *(_metric_of(row) for row in RUN_METRICS if row.threshold and row.read is not None),
    *(_latency_metric(kind.value, kind, f"successful {kind} requests") for kind in OperationKind),
    *(_failure_metric(f"{kind}.failures", kind, f"failed {kind} requests") for kind in OperationKind),
)
METRICS_BY_NAME: dict[str, Metric] = {metric.name: metric for metric in METRICS}
METRICS_BY_NAME["unavailable"] = replace(METRICS_BY_NAME["downtime"], name="unavailable")
ALWAYS_KNOWN_COUNTS = frozenset({"unknown", "acknowledged"})
"""Verification fields that are known even if the check was inconclusive."""
