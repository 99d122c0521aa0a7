"""Words what a series has shown. A series has a *step*, a `SeriesPoint`, for each value of the setting that it varies.

Its headline depends on that setting:

- users or payload size: the *knee*, the step at which throughput levels off or begins to fall;
- the rate: the highest one that the cluster sustained;
- the number of keys: the *slope*, by how much latency grows with it.
"""

from collections.abc import Sequence
from itertools import pairwise
from math import inf

from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import milliseconds, name_list, plural_s, rate
from confman_tui.results.curve import (
    MIN_KNEE_POINTS,
    MIN_REQUESTS_PER_USER,
    CurveShape,
    LinearFit,
    achieved_rate,
    has_too_small_count,
    is_whole_step,
    knee_of,
    median_rps,
    shape_of,
    slope_of,
    usable_points,
)
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import Measure, ScenarioResult, SeriesKind
from confman_tui.results.pacing import THINK_TIME, pacer_of
from confman_tui.results.series import RunSeries, SeriesPoint
from confman_tui.results.statistics.noise import difference, relative_margin_text
from confman_tui.results.statistics.repeats import median_of, repetitions_of, values_of
from confman_tui.results.thresholds.fixed_rate import fell_behind
from confman_tui.results.thresholds.observed import LOAD_STOOD_STILL


def step_value_text(kind: SeriesKind, value: int) -> str:
    """Format the varied parameter's value in one step of a series, such as ``10 users`` or ``500/s``."""
    if kind is SeriesKind.PAYLOAD:
        return format_size(value)
    if kind.varies_rate:
        return f"{value:,}/s"
    noun = "user" if kind is SeriesKind.USERS else "key"
    return f"{value:,} {noun}{plural_s(value)}"


def series_headline_texts(series: RunSeries) -> list[str]:
    return [metric.text for metric in series_headline_metrics(series)]


def series_headline_metrics(series: RunSeries) -> list[HeadlineMetric]:
    if series.answer is not None:
        return [series.answer.headline]
    metrics = []
    if series.kind is SeriesKind.RATE:
        metrics.append(highest_sustained_rate_summary(series))
    elif series.kind is SeriesKind.ENTRIES:
        slopes = [_latency_slope_summary(series, scenario) for scenario in series.scenarios]
        metrics += [slope for slope in slopes if slope]
    elif len(usable_points(series)) >= MIN_KNEE_POINTS:
        metrics.append(_knee_summary(series))
    return metrics + _failed_steps_summary(series) + _standstills_summary(series) + _small_count_summary(series)


def think_time_text(series: RunSeries) -> str:
    """Say in which steps think time set the throughput. A series over key counts gets no such note, since it is about
    latency anyway."""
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
    """Name the steps in which the load generator was paused or this machine slept."""
    left_out = [point for point in series.points if any(result.load_standstills for result in point.results)]
    if not left_out:
        return []
    steps = name_list([step_value_text(series.kind, point.value) for point in left_out])
    return [HeadlineMetric(HeadlineTopic.OTHER, f"left out because {LOAD_STOOD_STILL}: {steps}")]


def _small_count_summary(series: RunSeries) -> list[HeadlineMetric]:
    """Say from which step on the count was too small, and which count is enough for all."""
    users = [point.value for point in series.points if has_too_small_count(series, point)]
    if not users:
        return []
    text = f"too few requests to show a knee from {step_value_text(series.kind, min(users))} on"
    advice = f": that takes --count {MIN_REQUESTS_PER_USER * max(users)}"
    return [HeadlineMetric.with_detail(HeadlineTopic.OTHER, text, advice)]


def _has_failed_requests(point: SeriesPoint) -> bool:
    """Return whether any repeat had failures, or ran to its end without any response."""
    for result in point.results:
        if result.load_standstills:
            continue  # requests time out while the load generator is paused, and the step is reported as left out
        for run in repetitions_of(result):
            got_no_response = not run.requests and not run.stopped_early
            if run.failures or got_no_response:
                return True
    return False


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
            rates = []
            for point in points:
                rates += values_of(point.results[0], "rps")
            return f"throughput was between {rate(min(rates))} and {rate(max(rates))} req/s"


def _knee_summary(series: RunSeries) -> HeadlineMetric:
    """Name the knee, and say what throughput does beyond it."""
    points = usable_points(series)
    knee = knee_of(series)
    if knee is None:
        return _summary_without_knee(series.kind, points)
    rps = median_of(knee.results[0], "rps")
    p99_us = median_of(knee.results[0], "p99_us")
    line = f"knee at {step_value_text(series.kind, knee.value)}: {rate(rps)} req/s, p99 {milliseconds(p99_us)} ms"

    from_knee_on = [point for point in points if point.value >= knee.value]
    if shape_of([knee, points[-1]]) is CurveShape.FELL:
        lowest = min(median_rps(point) for point in from_knee_on)
        return HeadlineMetric(HeadlineTopic.THROUGHPUT, f"{line}; beyond it throughput falls to {rate(lowest)} req/s")
    best = max(from_knee_on, key=median_rps)
    gain = median_rps(best) / median_rps(knee) - 1
    if series.kind is SeriesKind.PAYLOAD:
        detail = ""
    elif gain > 0.005:
        detail = f"; {step_value_text(series.kind, best.value)} bring {gain * 100:.0f} % more"
    else:
        detail = "; more users add no throughput"
    return HeadlineMetric.with_detail(HeadlineTopic.THROUGHPUT, line, detail)


def _summary_without_knee(kind: SeriesKind, points: Sequence[SeriesPoint]) -> HeadlineMetric:
    if kind is SeriesKind.USERS:
        return HeadlineMetric(HeadlineTopic.THROUGHPUT, _shape_text(points))
    rates = [median_rps(point) for point in points]
    share = f"{rates[-1] / max(rates) * 100:.0f} % of the best throughput"
    return HeadlineMetric(HeadlineTopic.OTHER, f"{step_value_text(kind, points[-1].value)} gets {share}")


def _latency_slope_summary(series: RunSeries, scenario: str) -> HeadlineMetric | None:
    slopes = []
    caveat = ""
    for measure in ("p50_us", "p99_us"):
        fit = slope_of(series, scenario, measure)
        if fit is not None:
            slopes.append(f"{measure.removesuffix('_us')} {slope_text(fit)}")
            caveat = " (of 2 steps: noise not known)" if fit.slope_margin is None else ""
    if not slopes:
        return None
    return HeadlineMetric.with_detail(HeadlineTopic.P99, f"{scenario}, ms per 1,000 keys: {', '.join(slopes)}", caveat)


def slope_text(fit: LinearFit) -> str:
    if fit.slope_margin is None:
        return f"{fit.slope:+.3f}"
    noise = " (within the noise)" if abs(fit.slope) <= fit.slope_margin else ""
    return f"{fit.slope:+.3f} ± {fit.slope_margin:.3f}{noise}"


def insignificant_change_lines(series: RunSeries) -> list[str]:
    """Name consecutive steps whose throughput (in a key-count sweep, median latency) differs only by noise."""
    varies_keys = series.kind is SeriesKind.ENTRIES
    measure: Measure = "p50_us" if varies_keys else "rps"
    label = "p50" if varies_keys else "req/s"
    lines = []
    for before, after in pairwise(usable_points(series)):
        steps = f"{step_value_text(series.kind, before.value)} to {step_value_text(series.kind, after.value)}"
        for earlier, later in zip(before.results, after.results, strict=True):
            compared = difference(values_of(earlier, measure), values_of(later, measure), measure)
            if compared is not None and compared.within_noise and compared.noise is not None:
                change = f"{label} {compared.change * 100:+.1f} %"
                noise = relative_margin_text(compared.noise)
                lines.append(f"{earlier.name}, {steps}: {change}, within the noise ({noise})")
    return lines


def _planned_s(run: ScenarioResult, series: RunSeries, offered_rate: int) -> float:
    """Return the time in which a step's requests were due."""
    if run.count is None:
        return series.step_s
    return min(run.count / offered_rate, series.step_s or inf)


def highest_sustained_rate_summary(series: RunSeries) -> HeadlineMetric:
    """Describe the highest rate that every repeat achieved without a failure, and what the next rate achieved."""
    steps = [(point.value, point.results[0]) for point in series.points if is_whole_step(point.results[0])]
    # the lowest median stands for the latency without queueing
    idle_s = min((result.outcome.p50_us or 0 for _, result in steps), default=0) / 1e6
    kept_up = ""
    for offered, result in steps:
        has_failures = any(run.failures for run in repetitions_of(result))
        piled_up = any(fell_behind(run, _planned_s(run, series, offered), idle_s) for run in result.parts or [result])
        if has_failures or piled_up or not achieved_rate(result, offered):
            fell_short = f"{offered:,}/s achieved {rate(min(values_of(result, 'rps')))} req/s"
            if result.repeats:
                fell_short += " in its worst run"
            if not kept_up:
                return HeadlineMetric(HeadlineTopic.THROUGHPUT, fell_short, fell_short)
            return HeadlineMetric(HeadlineTopic.THROUGHPUT, f"{kept_up}; {fell_short}", kept_up)
        kept_up = f"keeps up with {offered:,} req/s at p99 {milliseconds(median_of(result, 'p99_us'))} ms"
    if not kept_up:
        return HeadlineMetric(HeadlineTopic.OTHER, "no step was completed")
    return HeadlineMetric(HeadlineTopic.THROUGHPUT, kept_up)
