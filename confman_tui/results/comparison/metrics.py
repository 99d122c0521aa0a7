"""The metrics that are compared, their values in one run or drill round, and whether they differ significantly."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from statistics import fmean, median

from confman_tui.cluster.elections import Election
from confman_tui.core.percentiles import histogram_percentiles, percentile_is_max
from confman_tui.load.run_model import RunOutcome
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    SignificanceTest,
)
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import DrillRound, Repetition, ScenarioResult
from confman_tui.results.statistics.drill_rounds import round_metrics
from confman_tui.results.statistics.joint_test import ERROR_RATE, MetricSamples, adjusted_p_values, has_enough_runs
from confman_tui.results.statistics.two_samples import Shift, mann_whitney, welch
from confman_tui.results.tables.election_text import PHASE_NAMES

MIN_CHANGE = 0.01
"""Throughput or median latency must change by at least this fraction to be reported as better or worse."""
MIN_TAIL_CHANGE = 0.05
"""Like `MIN_CHANGE`, for capacity, tail latencies and the durations of an election's phases."""
MIN_FAILURE_CHANGE = 0.001
"""Like `MIN_CHANGE`, for the failure rate, as a share of all requests."""

SECONDARY_WEIGHT = 0.8
"""The weight of secondary metrics in the significance test over all metrics; lower, so they don't mask main ones."""

_PERCENTILES = {"p50": 50.0, "p90": 90.0, "p95": 95.0, "p99": 99.0, "p999": 99.9}
_PERCENTILE_LABELS = {"p999": "p99.9"}
_ELECTION_STEP_LABELS = {
    "detect_s": PHASE_NAMES["detected_s"],
    "claim_s": PHASE_NAMES["claim_s"],
    "elect_s": PHASE_NAMES["serving_s"],
    **{name: PHASE_NAMES[name] for name in ("agree_s", "first_write_s", "recover90_s")},
    "without_writes_s": "write downtime",
    "return_s": "node recovery",
}


def _latency_metrics(request_kind: str) -> tuple[ComparedMetric, ...]:
    prefix = f"{request_kind} " if request_kind else ""
    return tuple(
        ComparedMetric(
            name=f"{request_kind}_{name}_us" if request_kind else f"{name}_us",
            label=prefix + _PERCENTILE_LABELS.get(name, name),
            unit=ComparisonUnit.MICROSECONDS,
            min_change=MIN_CHANGE if name == "p50" else MIN_TAIL_CHANGE,
            weight=1.0 if name in ("p50", "p99") else SECONDARY_WEIGHT,
        )
        for name in (*_PERCENTILES, "max")
    )


THROUGHPUT = ComparedMetric(
    "rps", "throughput", ComparisonUnit.PER_SECOND, MIN_CHANGE, more_is_better=True, method=SignificanceTest.WELCH
)
CAPACITY = ComparedMetric(
    "capacity_rps",
    "capacity",
    ComparisonUnit.PER_SECOND,
    MIN_TAIL_CHANGE,
    more_is_better=True,
    method=SignificanceTest.WELCH,
)
FAILURE_RATE = ComparedMetric("failed", "failed", ComparisonUnit.SHARE, MIN_FAILURE_CHANGE)
OVERALL_LATENCIES = _latency_metrics("")
READ_LATENCIES = _latency_metrics("reads")
WRITE_LATENCIES = _latency_metrics("writes")
ELECTION_METRICS = tuple(
    ComparedMetric(
        *(name, words, ComparisonUnit.SECONDS, MIN_TAIL_CHANGE),
        weight=1.0 if name in ("elect_s", "without_writes_s") else SECONDARY_WEIGHT,
    )
    for name, words in _ELECTION_STEP_LABELS.items()
)
CLIENT_STALL = ComparedMetric(
    "client_stall_s", "client stall", ComparisonUnit.SECONDS, MIN_TAIL_CHANGE, weight=SECONDARY_WEIGHT, floor=0.3
)
"""The longest time that a user went without a success. Values under 0.3 s are just slow requests, and are ignored."""
METRICS = (
    CAPACITY,
    THROUGHPUT,
    *OVERALL_LATENCIES,
    *READ_LATENCIES,
    *WRITE_LATENCIES,
    FAILURE_RATE,
    *ELECTION_METRICS,
    CLIENT_STALL,
)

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


def latest_run_sample(result: ScenarioResult) -> Sample:
    outcome = result.outcome
    elections = [one for one in result.elections if outcome.started - result.warmup_s <= one.origin <= outcome.ended]
    values = {
        "rps": outcome.rps,
        CLIENT_STALL.name: outcome.client_stall_s,
        "failed": _share(outcome.failures, outcome.requests),
        **_overall_latencies(outcome),
        **_read_write_latencies(outcome),
        **_election_medians(elections),
    }
    return Sample(values, outcome.started, _none_if_negative(result.entries_before), not outcome.stopped_early)


def repetition_samples(result: ScenarioResult) -> tuple[Sample, ...]:
    """Return a sample per repeat. Earlier repeats have fewer percentiles than the last, because fewer are saved."""
    return (*(_repetition_sample(result, run) for run in result.repeats[:-1]), latest_run_sample(result))


def _repetition_sample(result: ScenarioResult, run: Repetition) -> Sample:
    first, last = run.started - result.warmup_s, run.started + run.duration_s
    values: dict[str, float | None] = {
        "rps": run.rps,
        CLIENT_STALL.name: run.client_stall_s,
        "failed": _share(run.failures, run.requests),
        "p50_us": run.p50_us,
        "max_us": run.max_us,
        **_election_medians([one for one in result.elections if first <= one.origin <= last]),
    }
    for name in ("p95", "p99"):
        greatest = percentile_is_max(_PERCENTILES[name], run.requests - run.failures)
        values[f"{name}_us"] = None if greatest else getattr(run, f"{name}_us")
    return Sample(values, run.started, _none_if_negative(run.entries_before), not run.stopped_early)


def round_sample(round_: DrillRound, drill_started: float, keys_before: int | None) -> Sample:
    return Sample(round_metrics(round_), round_.fault.at if round_.fault else drill_started, keys_before)


def _overall_latencies(outcome: RunOutcome) -> dict[str, float | None]:
    """Return the percentiles, with None for those that equal the maximum because of too few requests."""
    ok = outcome.reads_ok + outcome.writes_ok
    values: dict[str, float | None] = {
        f"{name}_us": None if percentile_is_max(percent, ok) else getattr(outcome, f"{name}_us")
        for name, percent in _PERCENTILES.items()
    }
    return {**values, "max_us": outcome.max_us}


def _read_write_latencies(outcome: RunOutcome) -> dict[str, float | None]:
    if not (outcome.reads_ok and outcome.writes_ok):
        return {}
    values: dict[str, float | None] = {}
    for kind, text in (("reads", outcome.read_histogram), ("writes", outcome.write_histogram)):
        if not (slots := Latencies.decode(text).buckets):
            return {}  # the overall latencies can still be compared
        found = histogram_percentiles(slots, _PERCENTILES.values())
        for (name, percent), value in zip(_PERCENTILES.items(), found, strict=True):
            values[f"{kind}_{name}_us"] = None if percentile_is_max(percent, sum(slots.values())) else value
        values[f"{kind}_max_us"] = max(slots)
    return values


def _election_medians(elections: list[Election]) -> dict[str, float | None]:
    """Return the median duration of each election phase, since a run is one sample however many elections it had."""
    rounds = [round_metrics(DrillRound(1, 1, one.fault, True, "", one)) for one in elections if not one.stalled]
    found: dict[str, float | None] = {}
    for name in _ELECTION_STEP_LABELS:
        values = [value for row in rounds if (value := row[name]) is not None]
        found[name] = median(values) if values else None
    return found


def _share(part: int, whole: int) -> float | None:
    return part / whole if whole else None


def _none_if_negative(key_count: int) -> int | None:
    return key_count if key_count >= 0 else None


def compare_metrics(
    metrics: Sequence[ComparedMetric], old: Sequence[MetricValues], new: Sequence[MetricValues]
) -> tuple[MetricComparison, ...]:
    """Compare the old and new samples metric by metric. A metric is better or worse only if its own significance test
    and confidence interval show a change, a joint test of all metrics confirms the change, and the change reaches
    `ComparedMetric.min_change`. The joint test limits the chance of a false difference in any metric to 5 %. With too
    few samples for the joint test, only means are compared, by Welch's test, with the same 5 % limit."""
    shifts = [_estimate_shift(metric, _known_values(metric, old), _known_values(metric, new)) for metric in metrics]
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
        _compare_metric(metric, _known_values(metric, old), _known_values(metric, new), shift, chance)
        for metric, shift, chance in zip(metrics, shifts, together, strict=True)
    )


def _known_values(metric: ComparedMetric, samples: Sequence[MetricValues]) -> tuple[float, ...]:
    return tuple(value for row in samples if (value := row.get(metric.name)) is not None)


def _estimate_shift(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> Shift | None:
    if not old or not new:
        return None
    return welch(old, new) if metric.method is SignificanceTest.WELCH else mann_whitney(old, new)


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
    middle = fmean if metric.method is SignificanceTest.WELCH else median
    if metric.method is SignificanceTest.MANN_WHITNEY and not has_enough_runs(len(old), len(new)):
        # there may be few samples in total, or few with this metric
        joint_p = None
    compared = MetricComparison(
        metric=metric,
        old_values=old,
        new_values=new,
        old=middle(old) if old else None,
        new=middle(new) if new else None,
        shift=shift.size if shift else None,
        shift_low=shift.low if shift else None,
        shift_high=shift.high if shift else None,
        p=shift.p if shift else None,
        adjusted_p=joint_p,
        verdict=ComparisonVerdict.TOO_FEW,
    )
    return _with_better_or_worse_verdict(compared, shift)


def _including_zero(compared: MetricComparison) -> MetricComparison:
    """Extend the confidence interval to include 0, so that it agrees with a verdict of no difference."""
    low, high = compared.shift_low, compared.shift_high
    if low is None or high is None:
        return compared
    return replace(compared, shift_low=min(low, 0.0), shift_high=max(high, 0.0))


def _with_better_or_worse_verdict(compared: MetricComparison, shift: Shift | None) -> MetricComparison:
    together, change = compared.adjusted_p, compared.change
    if shift is None or shift.p is None or together is None:
        return _including_zero(compared)
    # a change from zero can't be given as a share, so any change counts
    matters = change is None or abs(change) >= compared.metric.min_change
    matters &= max(compared.old or 0.0, compared.new or 0.0) >= compared.metric.floor
    if not (shift.is_significant and together <= ERROR_RATE and matters):
        return replace(_including_zero(compared), verdict=ComparisonVerdict.NO_DIFFERENCE)
    better = (shift.size > 0) == compared.metric.more_is_better
    return replace(compared, verdict=ComparisonVerdict.BETTER if better else ComparisonVerdict.WORSE)
