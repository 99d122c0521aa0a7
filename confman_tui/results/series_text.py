"""Describes a series of runs: where throughput levels off (the knee), the highest sustained rate, or how latency grows
with the number of keys (the slope)."""

from __future__ import annotations

from itertools import pairwise

from confman_tui.core.errors import common_bottleneck
from confman_tui.core.text.numbers import milliseconds, plural_s, rate
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import Measure, RunSeries, SeriesKind
from confman_tui.results.statistics.curve import (
    MIN_KNEE_POINTS,
    LinearFit,
    knee_of,
    median_rps,
    slope_of,
    usable_points,
)
from confman_tui.results.statistics.noise import difference, relative_margin_text
from confman_tui.results.statistics.repeats import median_of, values_of
from confman_tui.results.thresholds.objective import fell_behind
from confman_tui.settings.values import format_size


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
        return [highest_sustained_rate_summary(series)]
    if series.kind is SeriesKind.ENTRIES:
        return [metric for name in series.scenarios if (metric := _latency_slope_summary(series, name))]
    return [_knee_summary(series)]


def _knee_summary(series: RunSeries) -> HeadlineMetric:
    points = usable_points(series)
    knee = knee_of(series)
    if len(points) < MIN_KNEE_POINTS:
        whole = f"{len(points) or 'no'} whole step{plural_s(len(points))}"
        if bounds := [result.generator_bound for result in series.results if result.generator_bound is not None]:
            whole += f" ({common_bottleneck(bound.bottleneck for bound in bounds).label} in {len(bounds)})"
        return HeadlineMetric(HeadlineTopic.OTHER, f"no knee: {whole}, and a bend shows with {MIN_KNEE_POINTS} or more")
    if knee is None:
        if series.kind is SeriesKind.USERS:
            return HeadlineMetric(HeadlineTopic.OTHER, "no knee: throughput keeps growing with users")
        rates = [median_rps(point) for point in points]
        share = f"{rates[-1] / max(rates) * 100:.0f} % of the best throughput"
        return HeadlineMetric(
            HeadlineTopic.OTHER, f"no knee: {step_value_text(series.kind, points[-1].value)} gets {share}"
        )
    rps, p99 = (median_of(knee.results[0], measure) for measure in ("rps", "p99_us"))
    line = f"knee at {step_value_text(series.kind, knee.value)}: {rate(rps)} req/s, p99 {milliseconds(p99)} ms"
    beyond = [(median_rps(point), point) for point in points if point.value > knee.value]
    detail = ""
    if beyond and rps:
        best, at = max(beyond, key=lambda pair: pair[0])
        if series.kind is SeriesKind.PAYLOAD:
            detail = f"; beyond it throughput falls to {rate(min(rate for rate, _ in beyond))} req/s"
        elif best > 1.005 * rps:
            detail = f"; {step_value_text(series.kind, at.value)} bring {(best / rps - 1) * 100:.0f} % more"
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


def highest_sustained_rate_summary(series: RunSeries) -> HeadlineMetric:
    """Describe the highest rate at which every request was served in time, and what the next rate achieved."""
    steps = [(point.value, point.results[0]) for point in series.points if not point.results[0].outcome.stopped_early]
    idle_s = min((result.outcome.p50_us or 0 for _, result in steps), default=0) / 1e6
    kept_up: list[str] = []
    for offered, result in steps:
        if result.outcome.failures or fell_behind(result, series.step_s, idle_s):
            failed = f", {result.outcome.failures:,} failed" if result.outcome.failures else ""
            clauses = [*kept_up, f"{offered:,}/s achieved {rate(median_of(result, 'rps'))} req/s{failed}"]
            return HeadlineMetric(HeadlineTopic.THROUGHPUT, "; ".join(clauses), clauses[0])
        kept_up = [f"keeps up with {offered:,} req/s at p99 {milliseconds(median_of(result, 'p99_us'))} ms"]
    if not kept_up:
        return HeadlineMetric(HeadlineTopic.OTHER, "no step was completed")
    return HeadlineMetric(HeadlineTopic.THROUGHPUT, kept_up[0])
