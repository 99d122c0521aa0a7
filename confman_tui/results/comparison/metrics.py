"""The metrics that are compared, their values in one run or drill round, and whether they differ significantly.

`latest_run_sample`, `repetition_samples` and `round_sample` turn a result into `Sample`s. `compare_metrics` takes the
values of the old and the new samples, and gives each metric a verdict.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from statistics import fmean, median

from confman_tui.elections.election import Election
from confman_tui.results import metrics as table
from confman_tui.results.comparison.conditions import RunConditions
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    SignificanceTest,
)
from confman_tui.results.comparison.unanswered import Understatements, understatements_of
from confman_tui.results.formatting import rounded
from confman_tui.results.manifest import CountingRules
from confman_tui.results.model import Repetition, ScenarioResult
from confman_tui.results.statistics.joint_test import ERROR_RATE, MetricSamples, adjusted_p_values, has_enough_runs
from confman_tui.results.statistics.two_samples import Shift, mann_whitney, welch
from confman_tui.results.tree import ran_own_cluster

SECONDARY_WEIGHT = 0.8
"""The weight of secondary metrics in the significance test over all metrics; lower, so they don't mask main ones."""


def _compared(metric: table.RunMetric) -> ComparedMetric:
    """Return the rules for comparing a metric of the table in `results.metrics`."""
    assert metric.min_change is not None
    return ComparedMetric(
        name=metric.name,
        label=metric.label,
        unit=ComparisonUnit[metric.unit.name],
        min_change=metric.min_change,
        more_is_better=metric.more_is_better,
        method=SignificanceTest.WELCH if metric.compares_means else SignificanceTest.MANN_WHITNEY,
        weight=SECONDARY_WEIGHT if metric.is_secondary else 1.0,
        floor=metric.floor,
    )


def _compared_among(metrics: Iterable[table.RunMetric]) -> tuple[ComparedMetric, ...]:
    """Return the rules of the metrics that are compared at all: those that have a ``min_change``."""
    return tuple(_compared(metric) for metric in metrics if metric.min_change is not None)


METRICS = _compared_among(table.METRICS)
ELECTION_METRICS = _compared_among(table.ROUND_METRICS)
OVERALL_LATENCIES = _compared_among(table.LATENCIES)
READ_LATENCIES = _compared_among(table.READ_LATENCIES)
WRITE_LATENCIES = _compared_among(table.WRITE_LATENCIES)
CAPACITY = _compared(table.BY_NAME["capacity_rps"])
THROUGHPUT = _compared(table.BY_NAME["rps"])
FAILURE_RATE = _compared(table.BY_NAME["failed"])
CLIENT_STALL = _compared(table.BY_NAME["client_stall_s"])
SPEED_METRIC_NAMES = ("rps", "p50_us", "reads_p50_us", "writes_p50_us")
"""The metrics of speed in which a single run can show a change."""

MetricValues = Mapping[str, float | None]
"""Values by metric name, each in the metric's unit; None or missing if unknown."""


@dataclass(frozen=True, slots=True)
class Sample:
    """The metrics of one run or drill round. ``started`` is in epoch seconds; ``completed`` means not stopped early."""

    values: MetricValues
    started: float
    entries_before: int | None
    """The number of keys in the cluster when the run started; None if unknown."""
    completed: bool = True
    invocation: str = ""
    """An ID that the repeats of one ``--repeat``, or the rounds of one drill, share."""
    lower_bounds: tuple[str, ...] = ()
    """The names of the metrics whose true value may be higher."""
    understatements: Understatements = field(default_factory=dict, kw_only=True)
    conditions: RunConditions | None = None
    """Set for the runs of a scenario that ``compare`` reads."""
    load_stood_still: bool = False
    """Whether the load generator was paused, or this machine slept, during the run."""
    counting_rules: CountingRules = field(default_factory=dict, kw_only=True)
    """As in the run's manifest."""


def latest_run_sample(result: ScenarioResult) -> Sample:
    """Return the sample of a scenario's only run, or of its last repeat."""
    outcome = result.outcome
    compared_values = table.values_in(result, lambda metric: metric.min_change is not None)
    values = _without_vague_percentiles(compared_values, successes=outcome.reads_ok + outcome.writes_ok)
    values |= _election_medians(result, outcome.first_request_at(result.warmup_s), outcome.ended)
    if not ran_own_cluster(result):
        values["peak_memory_bytes"] = None  # the memory of a user's node also holds all that it did before the run
    if result.load_standstills:
        values[FAILURE_RATE.name] = None  # the requests that span a standstill time out
    return Sample(
        values,
        outcome.started,
        _none_if_negative(result.entries_before),
        completed=not outcome.stopped_early,
        lower_bounds=table.lower_bounds_in(result),
        understatements=understatements_of(result),
        load_stood_still=bool(result.load_standstills),
    )


def repetition_samples(result: ScenarioResult) -> tuple[Sample, ...]:
    """Return a sample per repeat. If the repeats' own results were not recorded, only the last has all metrics."""
    if result.parts:
        return tuple(latest_run_sample(part) for part in result.parts)
    samples = [_repetition_sample(result, run) for run in result.repeats[:-1]]
    samples.append(latest_run_sample(result))
    return tuple(samples)


def _repetition_sample(result: ScenarioResult, run: Repetition) -> Sample:
    """Return the sample of a repeat from the few metrics that its `Repetition` has."""
    saved_values = [(metric, getattr(run, metric.name)) for metric in table.METRICS if metric.per_repeat]
    values = _without_vague_percentiles(saved_values, successes=run.requests - run.failures)
    values[CLIENT_STALL.name] = run.client_stall_s
    values[FAILURE_RATE.name] = run.failures / run.requests if run.requests else None
    values |= _election_medians(result, run.started - result.warmup_s, run.started + run.duration_s)
    return Sample(values, run.started, _none_if_negative(run.entries_before), completed=not run.stopped_early)


def _without_vague_percentiles(
    values: Iterable[tuple[table.RunMetric, float | None]], successes: int
) -> dict[str, float | None]:
    """Return the values by name, with None for the percentiles that equal the maximum because of too few requests."""
    by_name = {}
    for metric, value in values:
        is_vague = metric.percentile and metric.percentile.is_hidden_by_max(successes)
        by_name[metric.name] = None if is_vague else value
    return by_name


def _election_medians(result: ScenarioResult, began: float, ended: float) -> dict[str, float | None]:
    """Return the median of each election metric over the elections between two times, since a run is one sample
    however many elections it had."""
    metrics_by_election = []
    for election in result.elections:
        # in a stall, the old leader carried on and nobody was elected
        if began <= election.origin <= ended and not election.stalled:
            metrics_by_election.append(_election_metrics(election))

    medians: dict[str, float | None] = {}
    for metric in ELECTION_METRICS:
        values = known_values(metric, metrics_by_election)
        medians[metric.name] = median(values) if values else None
    return medians


def _election_metrics(election: Election) -> dict[str, float | None]:
    metrics = {row.name: getattr(election, row.election_field) for row in table.ROUND_METRICS if row.election_field}
    # If no downtime was seen, that counts as 0, since leaving the election out would raise the median.
    metrics["without_writes_s"] = election.without_writes_s or 0.0
    return {name: rounded(value) for name, value in metrics.items()}


def _none_if_negative(key_count: int) -> int | None:
    return key_count if key_count >= 0 else None


def is_of_speed(metric: ComparedMetric) -> bool:
    """Return whether the metric is a throughput, a latency or the client stall."""
    return metric.unit in (ComparisonUnit.PER_SECOND, ComparisonUnit.MICROSECONDS) or metric.name == CLIENT_STALL.name


def metrics_to_compare(samples: Sequence[MetricValues]) -> list[ComparedMetric]:
    """Return the metrics that any sample has. If all have reads and writes, their latencies are compared separately."""
    all_are_mixed = all(values.get("reads_p50_us") and values.get("writes_p50_us") for values in samples)
    left_out = OVERALL_LATENCIES if all_are_mixed else READ_LATENCIES + WRITE_LATENCIES
    return [metric for metric in METRICS if known_values(metric, samples) and metric not in left_out]


def compare_metrics(
    metrics: Sequence[ComparedMetric], old: Sequence[MetricValues], new: Sequence[MetricValues]
) -> tuple[MetricComparison, ...]:
    """Compare the old and new samples metric by metric.

    A metric is better or worse only if all of this holds:

    - Its own significance test and confidence interval show a change.
    - A joint test of all metrics confirms the change. That limits the chance of a false difference in any metric to
      5 %. With too few samples for the joint test, only means are compared, by Welch's test, with the same limit.
    - The change reaches `ComparedMetric.min_change`.
    """
    shifts = [_estimate_shift(metric, known_values(metric, old), known_values(metric, new)) for metric in metrics]
    joint_p_values: Sequence[float | None]
    if has_enough_runs(len(old), len(new)):
        all_samples = [*old, *new]
        joint_p_values = adjusted_p_values([_joint_test_input(metric, all_samples) for metric in metrics], len(old))
    else:
        joint_p_values = _holm_corrected_p(metrics, shifts)
    return tuple(
        _compare_metric(metric, known_values(metric, old), known_values(metric, new), shift, joint_p)
        for metric, shift, joint_p in zip(metrics, shifts, joint_p_values, strict=True)
    )


def _joint_test_input(metric: ComparedMetric, samples: Sequence[MetricValues]) -> MetricSamples:
    values = tuple(sample.get(metric.name) for sample in samples)
    return MetricSamples(values, metric.min_change, metric.is_relative, metric.weight)


def known_values(metric: ComparedMetric, samples: Sequence[MetricValues]) -> tuple[float, ...]:
    values = [sample.get(metric.name) for sample in samples]
    return tuple(value for value in values if value is not None)


def centre_of(metric: ComparedMetric, values: Sequence[float]) -> float | None:
    """Return the mean or the median, whichever the metric is compared by; None without values."""
    if not values:
        return None
    return fmean(values) if metric.method is SignificanceTest.WELCH else median(values)


def _estimate_shift(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> Shift | None:
    """Return new minus old, with the confidence interval and the p-value of the metric's own test."""
    if not old or not new:
        return None
    if metric.method is SignificanceTest.WELCH:
        return welch(old, new)
    # The Hodges-Lehmann shift can be far from the difference of the medians, which is what a reader sees. So we report
    # that difference, and extend the interval to include it.
    by_ranks = mann_whitney(old, new)
    size = median(new) - median(old)
    if by_ranks.low is None or by_ranks.high is None:
        return replace(by_ranks, size=size)
    return Shift(size, min(by_ranks.low, size), max(by_ranks.high, size), by_ranks.p)


def _holm_corrected_p(metrics: Sequence[ComparedMetric], shifts: Sequence[Shift | None]) -> list[float | None]:
    """Correct the p-values of the means for multiple tests (S. Holm, Scandinavian Journal of Statistics 6, 1979).

    Of n p-values, the smallest is multiplied by n, the next by n - 1, and so on. The other metrics get None.
    """
    p_and_index = []
    for index, (metric, shift) in enumerate(zip(metrics, shifts, strict=True)):
        if metric.method is SignificanceTest.WELCH and shift is not None and shift.p is not None:
            p_and_index.append((shift.p, index))

    corrected: list[float | None] = [None] * len(metrics)
    highest_so_far = 0.0
    for rank, (p, index) in enumerate(sorted(p_and_index)):
        remaining_tests = len(p_and_index) - rank
        highest_so_far = min(1.0, max(highest_so_far, p * remaining_tests))
        corrected[index] = highest_so_far
    return corrected


def _compare_metric(
    metric: ComparedMetric, old: tuple[float, ...], new: tuple[float, ...], shift: Shift | None, joint_p: float | None
) -> MetricComparison:
    if metric.method is SignificanceTest.MANN_WHITNEY and not has_enough_runs(len(old), len(new)):
        # ranks can't decide with so few values, even if the samples without this metric allowed a joint test
        joint_p = None
    compared = MetricComparison(metric, old, new, centre_of(metric, old), centre_of(metric, new), adjusted_p=joint_p)
    if shift is None:
        return compared
    compared = replace(compared, shift=shift.size, shift_low=shift.low, shift_high=shift.high, p=shift.p)
    return _with_better_or_worse_verdict(compared, shift)


def including_zero(compared: MetricComparison) -> MetricComparison:
    """Extend the confidence interval to include 0, so that it agrees with a verdict of no difference."""
    low = compared.shift_low
    high = compared.shift_high
    if low is None or high is None:
        return compared
    return replace(compared, shift_low=min(low, 0.0), shift_high=max(high, 0.0))


def _with_better_or_worse_verdict(compared: MetricComparison, shift: Shift) -> MetricComparison:
    joint_p = compared.adjusted_p
    if shift.p is None or joint_p is None:
        return including_zero(compared)
    if shift.is_significant and joint_p <= ERROR_RATE and is_large_enough(compared):
        return replace(compared, verdict=compared.metric.verdict_on(shift.size))
    return replace(including_zero(compared), verdict=ComparisonVerdict.NO_DIFFERENCE)


def is_large_enough(compared: MetricComparison) -> bool:
    """Return whether a change matters: it reaches the metric's ``min_change``, and a value reaches its ``floor``."""
    metric = compared.metric
    # a change from zero can't be given as a share, so any change counts
    reaches_min_change = compared.change is None or abs(compared.change) >= metric.min_change
    reaches_floor = max(compared.old or 0.0, compared.new or 0.0) >= metric.floor
    return reaches_min_change and reaches_floor
