"""Describes a series of runs: where throughput levels off (the knee), the highest sustained rate, or how latency grows
with the number of keys (the slope)."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from math import inf

from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import milliseconds, name_list, rate
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import Measure, RunSeries, ScenarioResult, SeriesKind, SeriesPoint
from confman_tui.results.pacing import THINK_TIME, pacer_of
from confman_tui.results.statistics.curve import (
    MIN_KNEE_POINTS,
    CurveShape,
    LinearFit,
    achieved_rate,
    is_whole_step,
    knee_of,
    median_rps,
    shape_of,
    slope_of,
    usable_points,
)
from confman_tui.results.statistics.noise import difference, relative_margin_text
from confman_tui.results.statistics.repeats import median_of, repetitions_of, values_of
from confman_tui.results.thresholds.objective import fell_behind
from confman_tui.results.thresholds.observed import LOAD_STOOD_STILL


def step_value_text(kind: SeriesKind, value: int) -> str:
    """Format the varied parameter's value in one step of a series, such as ``10 users`` or ``500/s``."""
    if kind is SeriesKind.PAYLOAD:
        return format_size(value)
    if kind in (SeriesKind.RATE, SeriesKind.CAPACITY):
        return f"{value:,}/s"
    one, many = ("user", "users") if kind is SeriesKind.USERS else ("key", "keys")
    return f"{value:,} {one if value == 1 else many}"


def series_headline_texts(series: RunSeries) -> list[str]:
    return [metric.text for metric in series_headline_metrics(series)]


def series_headline_metrics(series: RunSeries) -> list[HeadlineMetric]:
    if series.capacity is not None:
        return [HeadlineMetric(HeadlineTopic.CAPACITY, series.capacity.result_text, series.capacity.short_result_text)]
    if series.kind is SeriesKind.RATE:
        shape = [highest_sustained_rate_summary(series)]
    elif series.kind is SeriesKind.ENTRIES:
        shape = [metric for name in series.scenarios if (metric := _latency_slope_summary(series, name))]
    else:
        shape = [_knee_summary(series)] if len(usable_points(series)) >= MIN_KNEE_POINTS else []
    return [*shape, *_failed_steps_summary(series), *_standstills_summary(series)]


def think_time_text(series: RunSeries) -> str:
    """Say in which steps think time set the throughput. A sweep is about latency."""
    capped = [point for point in series.points if pacer_of(point.results[0]) == THINK_TIME]
    if not capped or series.kind is SeriesKind.ENTRIES:
        return ""
    steps = [step_value_text(series.kind, point.value) for point in capped]
    where = "in every step" if len(capped) == len(series.points) else f"at {name_list(steps)}"
    return f"think time caps throughput {where}, so go by p50"


def _failed_steps_summary(series: RunSeries) -> list[HeadlineMetric]:
    failed = [step_value_text(series.kind, point.value) for point in series.points if _has_failed_requests(point)]
    if not failed:
        return []
    where = name_list(failed) if len(failed) <= 2 else f"{failed[0]} and in {len(failed) - 1} later steps"
    return [HeadlineMetric(HeadlineTopic.THROUGHPUT, f"requests failed at {where}")]


def _standstills_summary(series: RunSeries) -> list[HeadlineMetric]:
    left_out = [point for point in series.points if any(result.load_standstills for result in point.results)]
    if not left_out:
        return []
    steps = name_list([step_value_text(series.kind, point.value) for point in left_out])
    return [HeadlineMetric(HeadlineTopic.OTHER, f"left out because {LOAD_STOOD_STILL}: {steps}")]


def _has_failed_requests(point: SeriesPoint) -> bool:
    """Return whether any repeat had failures, or ran to its end without any response."""
    runs = (run for result in point.results if not result.load_standstills for run in repetitions_of(result))
    return any(run.failures or not (run.requests or run.stopped_early) for run in runs)


def _shape_text(points: Sequence[SeriesPoint]) -> str:
    """Say what throughput did in a series of users."""

    def step_text(point: SeriesPoint) -> str:
        return f"{rate(median_rps(point))} req/s at {step_value_text(SeriesKind.USERS, point.value)}"

    match shape_of(points):
        case CurveShape.GREW:
            return f"throughput grew to {step_text(points[-1])}"
        case CurveShape.FELL:
            return f"throughput fell from {step_text(max(points, key=median_rps))} to {step_text(points[-1])}"
        case CurveShape.LEVELLED_OFF:
            return f"throughput levelled off, with {step_text(points[-1])}"
        case CurveShape.UNCLEAR:
            rates = [rps for point in points for rps in values_of(point.results[0], "rps")]
            return f"throughput was between {rate(min(rates))} and {rate(max(rates))} req/s"


def _knee_summary(series: RunSeries) -> HeadlineMetric:
    points = usable_points(series)
    knee = knee_of(series)
    if knee is None:
        if series.kind is SeriesKind.USERS:
            return HeadlineMetric(HeadlineTopic.THROUGHPUT, _shape_text(points))
        rates = [median_rps(point) for point in points]
        share = f"{rates[-1] / max(rates) * 100:.0f} % of the best throughput"
        return HeadlineMetric(HeadlineTopic.OTHER, f"{step_value_text(series.kind, points[-1].value)} gets {share}")
    rps, p99 = (median_of(knee.results[0], measure) for measure in ("rps", "p99_us"))
    line = f"knee at {step_value_text(series.kind, knee.value)}: {rate(rps)} req/s, p99 {milliseconds(p99)} ms"
    best = max((point for point in points if point.value >= knee.value), key=median_rps)
    if shape_of([knee, points[-1]]) is CurveShape.FELL:
        lowest = min(median_rps(point) for point in points if point.value >= knee.value)
        return HeadlineMetric(HeadlineTopic.THROUGHPUT, f"{line}; beyond it throughput falls to {rate(lowest)} req/s")
    gain = median_rps(best) / median_rps(knee) - 1
    if series.kind is SeriesKind.PAYLOAD:
        detail = ""
    elif gain > 0.005:
        detail = f"; {step_value_text(series.kind, best.value)} bring {gain * 100:.0f} % more"
    else:
        detail = "; more users add no throughput"
    return HeadlineMetric.with_detail(HeadlineTopic.THROUGHPUT, line, detail)


def _latency_slope_summary(series: RunSeries, scenario: str) -> HeadlineMetric | None:
    slopes = []
    unknown = ""
    for measure in ("p50_us", "p99_us"):
        line = slope_of(series, scenario, measure)
        if line is not None:
            slopes.append(f"{measure.removesuffix('_us')} {slope_text(line)}")
            unknown = " (of 2 steps: noise not known)" if line.slope_margin is None else ""
    text = f"{scenario}, ms per 1,000 keys: {', '.join(slopes)}"
    return HeadlineMetric.with_detail(HeadlineTopic.P99, text, unknown) if slopes else None


def slope_text(fit: LinearFit) -> str:
    if fit.slope_margin is None:
        return f"{fit.slope:+.3f}"
    noise = " (within the noise)" if abs(fit.slope) <= fit.slope_margin else ""
    return f"{fit.slope:+.3f} ± {fit.slope_margin:.3f}{noise}"


def insignificant_change_lines(series: RunSeries) -> list[str]:
    """Name consecutive steps whose throughput (in a key-count sweep, median latency) differs only by noise."""
    lines = []
    measure: Measure
    measure, name = ("p50_us", "p50") if series.kind is SeriesKind.ENTRIES else ("rps", "req/s")
    for before, after in pairwise(usable_points(series)):
        for earlier, other in zip(before.results, after.results, strict=True):
            apart = difference(values_of(earlier, measure), values_of(other, measure), measure)
            if apart is not None and apart.within_noise and apart.noise is not None:
                lines.append(
                    f"{earlier.name}, {step_value_text(series.kind, before.value)} to "
                    f"{step_value_text(series.kind, after.value)}: "
                    f"{name} {apart.change * 100:+.1f} %, within the noise ({relative_margin_text(apart.noise)})"
                )
    return lines


def _planned_s(run: ScenarioResult, series: RunSeries, offered_rate: int) -> float:
    """Return the time in which a step's requests were due."""
    if run.count is None:
        return series.step_s
    return min(run.count / offered_rate, series.step_s or inf)


def highest_sustained_rate_summary(series: RunSeries) -> HeadlineMetric:
    """Describe the highest rate that every repeat achieved without a failure, and what the next rate achieved."""
    steps = [(point.value, point.results[0]) for point in series.points if is_whole_step(point.results[0])]
    idle_s = min((result.outcome.p50_us or 0 for _, result in steps), default=0) / 1e6
    kept_up: list[str] = []
    for offered, result in steps:
        has_failures = any(run.failures for run in repetitions_of(result))
        piled_up = any(fell_behind(run, _planned_s(run, series, offered), idle_s) for run in result.parts or [result])
        if has_failures or piled_up or not achieved_rate(result, offered):
            worst = " in its worst run" if result.repeats else ""
            clauses = [*kept_up, f"{offered:,}/s achieved {rate(min(values_of(result, 'rps')))} req/s{worst}"]
            return HeadlineMetric(HeadlineTopic.THROUGHPUT, "; ".join(clauses), clauses[0])
        kept_up = [f"keeps up with {offered:,} req/s at p99 {milliseconds(median_of(result, 'p99_us'))} ms"]
    if not kept_up:
        return HeadlineMetric(HeadlineTopic.OTHER, "no step was completed")
    return HeadlineMetric(HeadlineTopic.THROUGHPUT, kept_up[0])
