"""The table of a run's metrics. Comparisons, thresholds, repeats, JSON, reports and the run history read its rows."""

from collections.abc import Callable, Iterator
from dataclasses import KW_ONLY, dataclass
from functools import partial
from operator import attrgetter

from confman_tui.core.percentiles import PERCENTILES, Percentile, histogram_percentiles
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import milliseconds, rate, seconds, three_digits
from confman_tui.results import lower_bounds
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import ScenarioResult, Unit

MIN_CHANGE = 0.01
"""Throughput or median latency must change by at least this fraction to be reported as better or worse."""
MIN_TAIL_CHANGE = 0.05
"""Like `MIN_CHANGE`, for capacity, tail latencies and the durations of an election's phases."""
MIN_FAILURE_CHANGE = 0.001
"""Like `MIN_CHANGE`, for the failure rate, as a share of all requests."""

PHASE_NAMES = {
    "lost_s": "leader lost",
    "detected_s": "detected",
    "claim_s": "leader named",
    "serving_s": "serving",
    "agree_s": "agreed",
    "first_write_s": "first write",
    "recover90_s": "throughput back",
}
"""The display name of each election phase, keyed by the `Election` field that has its time."""

_FORMATS: dict[Unit, Callable[[float], str]] = {
    Unit.MICROSECONDS: lambda value: f"{milliseconds(value)} ms",
    Unit.SECONDS: seconds,
    Unit.SHARE: lambda value: f"{three_digits(value * 100)} %",
    Unit.PER_SECOND: lambda value: f"{rate(value)} req/s",
    Unit.COUNT: lambda value: f"{value:,.0f}",
    Unit.BYTES: format_size,
    Unit.RATIO: three_digits,
}


@dataclass(frozen=True, slots=True)
class RunMetric:
    """One number that describes a run or a drill's round, and where it is used."""

    name: str
    """The key in JSON, which ends in the unit."""
    label: str
    unit: Unit
    read: Callable[[ScenarioResult], float | None] | None = None
    """Returns the value in a result's latest run, or None if unknown. Metrics of elections and series have none."""
    _: KW_ONLY
    why_lower_bound: Callable[[ScenarioResult], str] = lambda result: ""
    """Returns why the true value may be higher than what ``read`` returns; empty if the value is exact."""
    more_is_better: bool = False
    min_change: float | None = None
    """The smallest change that counts in a comparison: a fraction of the old value or, for a share, a difference.
    None: the metric is not compared."""
    floor: float = 0.0
    """No change counts while both values are below this one."""
    compares_means: bool = False
    """Whether two sides are compared by their means instead of their medians."""
    is_secondary: bool = False
    """Whether the metric weighs less in the test over all metrics, so that it doesn't mask the main ones."""
    percentile: Percentile | None = None
    """Set for a percentile of all requests, which is not compared if too few requests make it their maximum."""
    election_field: str = ""
    """The field of `Election` that holds the value."""
    per_repeat: bool = False
    """Whether `Repetition` has a field of this name, so that the spread over ``--repeat`` is reported."""
    listed_as: str = ""
    """The field of `ManifestMetrics` under which the run history lists the value."""
    threshold: str = ""
    """The name in thresholds: ``elections.agree``, or with its aggregation ``memory.max``. Thresholds on requests and
    others that are checked during the run are in `confman_tui.results.thresholds.metrics`."""
    description: str = ""
    """The text in ``--help-thresholds``."""
    is_further: bool = False
    """Whether the metric has no column or tile of its own, so that summaries, reports and JSON list it afterwards."""

    def format(self, value: float) -> str:
        """Return the value with its unit, such as ``3.21 ms``."""
        return _FORMATS[self.unit](value)


def _latency_of(kind: str, percentile: Percentile, result: ScenarioResult) -> float | None:
    """Return a percentile of a mixed run's ``reads`` or ``writes``; None if too few requests make it their maximum."""
    outcome = result.outcome
    # unless the run has both reads and writes, one of these is empty
    buckets = {
        "reads": Latencies.decode(outcome.read_histogram).buckets if outcome.reads_ok and outcome.writes_ok else {},
        "writes": Latencies.decode(outcome.write_histogram).buckets,
    }
    if not all(buckets.values()) or percentile.is_hidden_by_max(sum(buckets[kind].values())):
        return None
    return histogram_percentiles(buckets[kind], [percentile.percent])[0]


def _latency_metrics(kind: str = "") -> tuple[RunMetric, ...]:
    """Return the percentiles of all requests, or of the ``reads`` or ``writes`` of a mixed run."""
    metrics = []
    for percentile in PERCENTILES:
        if percentile.label == "p99.99":
            continue
        is_main = percentile.label in ("p50", "p99")
        min_change = MIN_CHANGE if percentile.label == "p50" else MIN_TAIL_CHANGE
        if kind:
            metric = RunMetric(
                f"{kind}_{percentile.field}",
                f"{kind} {percentile.label}",
                Unit.MICROSECONDS,
                partial(_latency_of, kind, percentile),
                min_change=min_change,
                is_secondary=not is_main,
            )
        else:
            metric = RunMetric(
                percentile.field,
                percentile.label,
                Unit.MICROSECONDS,
                attrgetter(f"outcome.{percentile.field}"),
                min_change=min_change,
                is_secondary=not is_main,
                percentile=percentile,
                per_repeat=percentile.label in ("p50", "p95", "p99", "max"),
                listed_as=percentile.field if is_main else "",
            )
        metrics.append(metric)
    return tuple(metrics)


def _election_phase(name: str, field: str, threshold: str = "", description: str = "") -> RunMetric:
    """Define the metric ``name``, which is read from this ``field`` of `Election`."""
    return RunMetric(
        name,
        PHASE_NAMES[field],
        Unit.SECONDS,
        min_change=MIN_TAIL_CHANGE,
        is_secondary=field != "serving_s",
        election_field=field,
        threshold=threshold and f"elections.{threshold}",
        description=description,
    )


def _failed_share(result: ScenarioResult) -> float | None:
    return result.outcome.failures / result.outcome.requests if result.outcome.requests else None


def lost_writes(result: ScenarioResult) -> int | None:
    """None is lost only if the writes were read back, which a locustfile's own are not."""
    if result.verification is None or not result.verification.conclusive:
        return None
    return result.verification.lost or (None if result.has_unrecorded_writes else 0)


def _peak_memory(result: ScenarioResult) -> int | None:
    return max(filter(None, (node.peak_memory_bytes for node in result.node_resources)), default=None)


def _disk_per_written_byte(result: ScenarioResult) -> float | None:
    """Return the mean growth of the nodes' folders per byte of written values; a folder that shrank counts as 0."""
    growth = [
        max(0, node.disk_end_bytes - node.disk_start_bytes)
        for node in result.node_resources
        if node.disk_start_bytes is not None and node.disk_end_bytes is not None
    ]
    if not growth or not result.written_bytes:
        return None
    return round(sum(growth) / len(growth) / result.written_bytes, 3)


_throughput = partial(RunMetric, unit=Unit.PER_SECOND, more_is_better=True, compares_means=True)
_duration = partial(RunMetric, unit=Unit.SECONDS, min_change=MIN_TAIL_CHANGE)

LATENCIES = _latency_metrics()
READ_LATENCIES = _latency_metrics("reads")
WRITE_LATENCIES = _latency_metrics("writes")
ROUND_METRICS = (
    _election_phase("detect_s", "detected_s", "detect", "time until the loss of the leader was detected"),
    _election_phase("claim_s", "claim_s"),
    _election_phase("elect_s", "serving_s", "serving", "time until a new leader was serving"),
    _election_phase("agree_s", "agree_s", "agree", "time until all live nodes named the new leader"),
    _election_phase("first_write_s", "first_write_s", "first_write", "time until a write was acknowledged again"),
    _election_phase("recover90_s", "recover90_s", "recovery", "time until throughput was back at 90 %"),
    _duration("without_writes_s", "write downtime", election_field="without_writes_s"),
    _duration("return_s", "node recovery", is_secondary=True),
)
"""The metrics of an election or a drill's round. A run's value is the median over its elections."""
METRICS: tuple[RunMetric, ...] = (
    _throughput("capacity_rps", "capacity", min_change=MIN_TAIL_CHANGE),
    _throughput(
        "rps", "throughput", read=attrgetter("outcome.rps"), min_change=MIN_CHANGE, per_repeat=True, listed_as="rps"
    ),
    *LATENCIES,
    *READ_LATENCIES,
    *WRITE_LATENCIES,
    RunMetric("failed", "failed", Unit.SHARE, _failed_share, min_change=MIN_FAILURE_CHANGE),
    *ROUND_METRICS,
    # a stall under 0.3 s is just a slow request
    _duration(
        "client_stall_s",
        "client stall",
        read=attrgetter("outcome.client_stall_s"),
        why_lower_bound=lower_bounds.of_client_stall,
        floor=0.3,
        is_secondary=True,
        listed_as="client_stall_s",
    ),
    RunMetric(
        "peak_memory_bytes",
        "peak memory",
        Unit.BYTES,
        _peak_memory,
        why_lower_bound=lower_bounds.of_memory,
        min_change=MIN_TAIL_CHANGE,
        is_secondary=True,
        threshold="memory.max",
        description="peak resident memory of any node, if all run on this machine",
        is_further=True,
    ),
    # below 1, the nodes have reused or compacted space, which says little about the writes
    RunMetric(
        "disk_per_written_byte",
        "disk per written byte",
        Unit.RATIO,
        _disk_per_written_byte,
        min_change=MIN_TAIL_CHANGE,
        floor=1.0,
        is_secondary=True,
        threshold="disk.per_byte",
        description="growth of a demo or launched node's folder per byte of written values",
        is_further=True,
    ),
    RunMetric("requests", "requests", Unit.COUNT, attrgetter("outcome.requests"), listed_as="requests"),
    RunMetric("failures", "failed requests", Unit.COUNT, attrgetter("outcome.failures"), listed_as="failed"),
    RunMetric(
        "elections",
        "elections",
        Unit.COUNT,
        lambda result: sum(not election.stalled for election in result.elections),
        why_lower_bound=lower_bounds.of_elections,
        listed_as="elections",
    ),
    RunMetric(
        "longest_without_writes_s",
        "longest write downtime",
        Unit.SECONDS,
        lambda result: max((outage.seconds for outage in result.outages), default=None),
        why_lower_bound=lower_bounds.of_downtime,
        listed_as="longest_without_writes_s",
    ),
    RunMetric("lost", "lost writes", Unit.COUNT, lost_writes, listed_as="lost"),
)
"""All metrics, in the order of a comparison's rows."""
BY_NAME = {metric.name: metric for metric in METRICS}


def values_in(
    result: ScenarioResult, wanted: Callable[[RunMetric], object]
) -> Iterator[tuple[RunMetric, float | None]]:
    """Yield each ``wanted`` metric that a result can have, with its value in the latest run."""
    return ((metric, metric.read(result)) for metric in METRICS if metric.read is not None and wanted(metric))


def lower_bounds_in(*results: ScenarioResult) -> tuple[str, ...]:
    """Return the names of the metrics whose value is only a lower bound in any of the results."""
    return tuple(metric.name for metric in METRICS if any(map(metric.why_lower_bound, results)))


def further_metric_texts(result: ScenarioResult) -> list[tuple[str, str]]:
    """Return (label, value with its unit) of each known metric that has no column or tile of its own."""
    texts = []
    for metric, value in values_in(result, attrgetter("is_further")):
        if value is not None:
            at_least = "≥ " if metric.why_lower_bound(result) else ""
            texts.append((metric.label, at_least + metric.format(value)))
    return texts
