"""The metrics that are compared, their values in one run or drill round, and whether they differ significantly."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from statistics import fmean, median

from confman_tui.elections.election import Election
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results import metrics as table
from confman_tui.results.comparison.conditions import RunConditions
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    SignificanceTest,
)
from confman_tui.results.model import DrillRound, Repetition, ScenarioResult
from confman_tui.results.statistics.drill_rounds import round_metrics
from confman_tui.results.statistics.joint_test import ERROR_RATE, MetricSamples, adjusted_p_values, has_enough_runs
from confman_tui.results.statistics.two_samples import Shift, mann_whitney, welch
from confman_tui.results.tree import ran_own_cluster

SECONDARY_WEIGHT = 0.8
"""The weight of secondary metrics in the significance test over all metrics; lower, so they don't mask main ones."""


def _compared(rows: Iterable[table.RunMetric]) -> tuple[ComparedMetric, ...]:
    return tuple(
        ComparedMetric(
            row.name,
            row.label,
            ComparisonUnit[row.unit.name],
            row.min_change,
            row.more_is_better,
            SignificanceTest.WELCH if row.compares_means else SignificanceTest.MANN_WHITNEY,
            SECONDARY_WEIGHT if row.is_secondary else 1.0,
            row.floor,
        )
        for row in rows
        if row.min_change is not None
    )


METRICS, ELECTION_METRICS = _compared(table.METRICS), _compared(table.ROUND_METRICS)
OVERALL_LATENCIES, READ_LATENCIES, WRITE_LATENCIES = map(
    _compared, (table.LATENCIES, table.READ_LATENCIES, table.WRITE_LATENCIES)
)
CAPACITY, THROUGHPUT, FAILURE_RATE, CLIENT_STALL = _compared(
    table.BY_NAME[name] for name in ("capacity_rps", "rps", "failed", "client_stall_s")
)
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
    rps_by_earlier_rule: float | None = None
    """The throughput as 0.9.0 computed it; None unless the run has a measured window."""
    conditions: RunConditions | None = None
    """Set for the runs of a scenario that ``compare`` reads."""
    load_stood_still: bool = False
    outcome: RunOutcome | None = None
    """Set if the run has a measured window."""
    may_count_queue: bool = False
    """Whether the run is of 0.10.0 or earlier."""


def latest_run_sample(result: ScenarioResult) -> Sample:
    outcome = result.outcome
    began = outcome.first_request_at(result.warmup_s)
    elections = [election for election in result.elections if began <= election.origin <= outcome.ended]
    compared = table.values_in(result, lambda metric: metric.min_change is not None)
    values = _without_vague_percentiles(compared, outcome.reads_ok + outcome.writes_ok) | _election_medians(elections)
    if not ran_own_cluster(result):
        values["peak_memory_bytes"] = None  # the memory of a user's node also holds all that it did before the run
    if result.load_standstills:
        values[FAILURE_RATE.name] = None  # the requests that span a standstill time out
    sample = Sample(
        values,
        outcome.started,
        _none_if_negative(result.entries_before),
        completed=not outcome.stopped_early,
        load_stood_still=bool(result.load_standstills),
    )
    if outcome.window_s is not None and result.duration_s:
        ended_ok = outcome.requests - outcome.failures + outcome.ok_from_warmup
        sample = replace(sample, rps_by_earlier_rule=ended_ok / result.duration_s, outcome=outcome)
    return replace(sample, lower_bounds=table.lower_bounds_in(result))


def repetition_samples(result: ScenarioResult) -> tuple[Sample, ...]:
    """Return a sample per repeat. In runs of 0.9.0 or earlier, only the last has all percentiles."""
    if result.parts and result.outcome.window_s is not None:
        return tuple(map(latest_run_sample, result.parts))
    return (*(_repetition_sample(result, run) for run in result.repeats[:-1]), latest_run_sample(result))


def _repetition_sample(result: ScenarioResult, run: Repetition) -> Sample:
    first, last = run.started - result.warmup_s, run.started + run.duration_s
    saved = ((metric, getattr(run, metric.name)) for metric in table.METRICS if metric.per_repeat)
    values = {
        **_without_vague_percentiles(saved, run.requests - run.failures),
        CLIENT_STALL.name: run.client_stall_s,
        FAILURE_RATE.name: run.failures / run.requests if run.requests else None,
        **_election_medians([one for one in result.elections if first <= one.origin <= last]),
    }
    return Sample(values, run.started, _none_if_negative(run.entries_before), not run.stopped_early)


def round_sample(round_: DrillRound, drill_started: float, keys_before: int | None) -> Sample:
    return Sample(round_metrics(round_), round_.fault.at if round_.fault else drill_started, keys_before)


def _without_vague_percentiles(
    values: Iterable[tuple[table.RunMetric, float | None]], successes: int
) -> dict[str, float | None]:
    """Return the values by name, with None for the percentiles that equal the maximum because of too few requests."""
    return {
        metric.name: None if metric.percentile and metric.percentile.is_hidden_by_max(successes) else value
        for metric, value in values
    }


def _election_medians(elections: list[Election]) -> dict[str, float | None]:
    """Return the median duration of each election phase, since a run is one sample however many elections it had."""
    rounds = [round_metrics(DrillRound(1, 1, one.fault, True, "", one)) for one in elections if not one.stalled]
    found: dict[str, float | None] = {}
    for name in (metric.name for metric in ELECTION_METRICS):
        values = [value for row in rounds if (value := row[name]) is not None]
        found[name] = median(values) if values else None
    return found


def _none_if_negative(key_count: int) -> int | None:
    return key_count if key_count >= 0 else None


def metrics_to_compare(samples: Sequence[MetricValues]) -> list[ComparedMetric]:
    """Return the metrics that any sample has. If all have reads and writes, their latencies are compared separately."""
    there = {name for values in samples for name, value in values.items() if value is not None}
    apart = all(values.get("reads_p50_us") and values.get("writes_p50_us") for values in samples)
    left_out = OVERALL_LATENCIES if apart else (*READ_LATENCIES, *WRITE_LATENCIES)
    return [metric for metric in METRICS if metric.name in there and metric not in left_out]


def compare_metrics(
    metrics: Sequence[ComparedMetric], old: Sequence[MetricValues], new: Sequence[MetricValues]
) -> tuple[MetricComparison, ...]:
    """Compare the old and new samples metric by metric. A metric is better or worse only if its own significance test
    and confidence interval show a change, a joint test of all metrics confirms the change, and the change reaches
    `ComparedMetric.min_change`. The joint test limits the chance of a false difference in any metric to 5 %. With too
    few samples for the joint test, only means are compared, by Welch's test, with the same 5 % limit."""
    shifts = [_estimate_shift(metric, known_values(metric, old), known_values(metric, new)) for metric in metrics]
    if has_enough_runs(len(old), len(new)):
        measured = [
            MetricSamples(
                tuple(row.get(metric.name) for row in (*old, *new)),
                metric.min_change,
                metric.is_relative,
                metric.weight,
            )
            for metric in metrics
        ]
        together: list[float | None] = [*adjusted_p_values(measured, len(old))]
    else:
        together = _holm_corrected_p(metrics, shifts)
    return tuple(
        _compare_metric(metric, known_values(metric, old), known_values(metric, new), shift, chance)
        for metric, shift, chance in zip(metrics, shifts, together, strict=True)
    )


def known_values(metric: ComparedMetric, samples: Sequence[MetricValues]) -> tuple[float, ...]:
    return tuple(value for row in samples if (value := row.get(metric.name)) is not None)


def centre_of(metric: ComparedMetric, values: Sequence[float]) -> float | None:
    """Return the mean or the median, whichever the metric is compared by; None without values."""
    middle = fmean if metric.method is SignificanceTest.WELCH else median
    return middle(values) if values else None


def _estimate_shift(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> Shift | None:
    if not old or not new:
        return None
    if metric.method is SignificanceTest.WELCH:
        return welch(old, new)
    # The Hodges-Lehmann shift can be far from the difference of the medians, which is what a reader sees.
    ranked, size = mann_whitney(old, new), median(new) - median(old)
    if ranked.low is None or ranked.high is None:
        return replace(ranked, size=size)
    return Shift(size, min(ranked.low, size), max(ranked.high, size), ranked.p)


def _holm_corrected_p(metrics: Sequence[ComparedMetric], shifts: Sequence[Shift | None]) -> list[float | None]:
    """Correct the p-values of the means for multiple tests (S. Holm, Scandinavian Journal of Statistics 6, 1979)."""
    known = sorted(
        (shift.p, at)
        for at, (metric, shift) in enumerate(zip(metrics, shifts, strict=True))
        if metric.method is SignificanceTest.WELCH and shift is not None and shift.p is not None
    )
    found: list[float | None] = [None] * len(metrics)
    highest = 0.0
    for place, (p, at) in enumerate(known):
        found[at] = highest = min(1.0, max(highest, p * (len(known) - place)))
    return found


def _compare_metric(
    metric: ComparedMetric, old: tuple[float, ...], new: tuple[float, ...], shift: Shift | None, joint_p: float | None
) -> MetricComparison:
    if metric.method is SignificanceTest.MANN_WHITNEY and not has_enough_runs(len(old), len(new)):
        # there may be few samples in total, or few with this metric
        joint_p = None
    compared = MetricComparison(metric, old, new, centre_of(metric, old), centre_of(metric, new), adjusted_p=joint_p)
    if shift is None:
        return compared
    compared = replace(compared, shift=shift.size, shift_low=shift.low, shift_high=shift.high, p=shift.p)
    return _with_better_or_worse_verdict(compared, shift)


def including_zero(compared: MetricComparison) -> MetricComparison:
    """Extend the confidence interval to include 0, so that it agrees with a verdict of no difference."""
    low, high = compared.shift_low, compared.shift_high
    if low is None or high is None:
        return compared
    return replace(compared, shift_low=min(low, 0.0), shift_high=max(high, 0.0))


def _with_better_or_worse_verdict(compared: MetricComparison, shift: Shift) -> MetricComparison:
    together, change = compared.adjusted_p, compared.change
    if shift.p is None or together is None:
        return including_zero(compared)
    # a change from zero can't be given as a share, so any change counts
    matters = change is None or abs(change) >= compared.metric.min_change
    matters &= max(compared.old or 0.0, compared.new or 0.0) >= compared.metric.floor
    if not (shift.is_significant and together <= ERROR_RATE and matters):
        return replace(including_zero(compared), verdict=ComparisonVerdict.NO_DIFFERENCE)
    return replace(compared, verdict=compared.metric.verdict_on(shift.size))
