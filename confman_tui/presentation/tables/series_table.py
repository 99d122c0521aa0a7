"""Formats a series of runs or a capacity search as a table, and describes where throughput levels off (the knee), the
highest sustained rate, or how latency grows with the number of keys (the slope)."""

from __future__ import annotations

from itertools import pairwise

from confman_tui.core.errors import Reason
from confman_tui.core.plural import plural_s
from confman_tui.presentation.tables.findings import finding_lines
from confman_tui.presentation.tables.model import Table
from confman_tui.presentation.tables.result_notes import system_caveat_lines
from confman_tui.presentation.tables.run_tables import confidence_margin_text
from confman_tui.results.capacity import Capacity, TrialOutcome
from confman_tui.results.formatting import milliseconds, rate, wrap_for_terminal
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
from confman_tui.results.statistics.noise import difference
from confman_tui.results.statistics.repeats import median_of, repetitions_of, values_of
from confman_tui.results.thresholds.objective import fell_behind
from confman_tui.results.thresholds.text import threshold_line
from confman_tui.settings.values import format_size

_BAR_WIDTH = 14
_PARTIAL_BLOCK_CHARS = " ▏▎▍▌▋▊▉█"
_OUTCOMES = {TrialOutcome.SUSTAINED: "✔ sustained", TrialOutcome.GENERATOR: "▲ generator limit"}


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
    points, knee = usable_points(series), knee_of(series)
    if len(points) < MIN_KNEE_POINTS:
        whole = f"{len(points) or 'no'} whole step{plural_s(len(points))}"
        bound = sum(any(one.generator_bound is not None for one in point.results) for point in series.points)
        whole += f", since the generator was the limit of {bound}" if bound else ""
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


def stopped_early_text(series: RunSeries) -> str:
    done = len(series.points)
    cut = any(result.outcome.stopped_early for result in series.points[-1].results) if done else False
    return f"stopped early, {'in' if cut else 'after'} step {done} of {len(series.wanted)}"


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
        for one, other in zip(before.results, after.results, strict=True):
            apart = difference(values_of(one, measure), values_of(other, measure), measure)
            if apart is not None and apart.within_noise and apart.noise is not None:
                lines.append(
                    f"{one.name}, {step_value_text(series.kind, before.value)} to "
                    f"{step_value_text(series.kind, after.value)}: "
                    f"{name} {apart.change * 100:+.1f} %, within the noise (± {apart.noise * 100:.1f} %)"
                )
    return lines


def text_bar(filled_fraction: float, width: int = _BAR_WIDTH) -> str:
    eighths = round(max(0.0, min(1.0, filled_fraction)) * width * 8)
    full, rest = divmod(eighths, 8)
    return ("█" * full + (_PARTIAL_BLOCK_CHARS[rest] if rest else "")).ljust(width)


def series_summary_text(series: RunSeries, *, verbose: bool = True) -> str:
    blocks = [f"{series.title} · {series.step_s:g} s each · tier {series.tier}"]
    for name in series.scenarios:
        if len(series.scenarios) > 1:
            blocks.append(name)
        blocks.append(metrics_by_step_table(series, name).text() or "nothing was measured")
    if series.capacity is not None:
        last = (*finding_lines(series.results), *series.capacity.unmet, *series_headline_texts(series))
        return "\n".join([*blocks, *map(wrap_for_terminal, last)])
    lines = [*series_headline_texts(series), *insignificant_change_lines(series), *finding_lines(series.results)]
    for point in series.points:
        for result in point.results:
            # "stopped early" is shown in the row and below
            if note := "; ".join(part for part in result.note.split("; ") if part and part != Reason.STOPPED_EARLY):
                lines.append(f"{result.name}, {step_value_text(series.kind, point.value)}: {note}")
    lines += _threshold_lines(series)
    if series.kind is SeriesKind.ENTRIES and verbose:
        lines.append("slopes: least squares over the sizes, ± their 95 % confidence; writers have think time")
    lines += system_caveat_lines(series.results, verbose=verbose)
    if series.stopped_early:
        lines.append(stopped_early_text(series))
    return "\n".join([*blocks, *(wrap_for_terminal(line) for line in lines)])


def _threshold_lines(series: RunSeries) -> list[str]:
    lines = [
        f"  {result.name}, {step_value_text(series.kind, point.value)}: {threshold_line(threshold)}"
        for point in series.points
        for result in point.results
        for threshold in result.thresholds
    ]
    return ["thresholds:", *lines] if lines else []


def metrics_by_step_table(series: RunSeries, scenario: str) -> Table:
    if series.capacity is not None:
        return capacity_trials_table(series, series.capacity)
    of_entries = series.kind is SeriesKind.ENTRIES
    drawn = "p50_us" if of_entries else "rps"
    pairs = [(point, result) for point in series.points for result in point.results if result.name == scenario]
    repeated = any(result.repeats for _, result in pairs)
    head = [str(series.kind), "req/s", *(["± 95 %"] if repeated else []), "p50".ljust(_BAR_WIDTH) if of_entries else ""]
    rows = []
    most = max((median_of(result, drawn) or 0.0 for _, result in pairs), default=0.0)
    knee = knee_of(series)
    for point, result in pairs:
        share = (median_of(result, drawn) or 0.0) / most if most else 0.0
        counts = {SeriesKind.ENTRIES: result.entries_before, SeriesKind.USERS: point.value}  # the heading has the unit
        value = f"{counts[series.kind]:,}" if series.kind in counts else step_value_text(series.kind, point.value)
        mark = " ◀ knee" if point is knee else " (stopped)" if result.outcome.stopped_early else ""
        failures = sum(run.failures for run in repetitions_of(result))
        rows.append(
            (
                value + mark,
                rate(median_of(result, "rps")),
                *([confidence_margin_text(result, "rps")] if repeated else []),
                text_bar(share),
                *(milliseconds(median_of(result, measure)) for measure in ("p50_us", "p95_us", "p99_us", "max_us")),
                f"{failures:,}",
            )
        )
    heading = (*head, "p50 ms", "p95 ms", "p99 ms", "max ms", "failed")
    return Table(f"Steps of {scenario}", heading, rows, optional_columns=(head[-1], "max ms", "p95 ms", "p50 ms"))


def capacity_trials_table(series: RunSeries, capacity: Capacity) -> Table:
    rows = []
    for number, (point, trial) in enumerate(zip(series.points, capacity.trials, strict=False), start=1):
        outcome = point.results[0].outcome
        text = _OUTCOMES.get(trial.outcome) or f"{'-' if trial.outcome is TrialOutcome.VOID else '✖'} {trial.reason}"
        latencies = map(milliseconds, (outcome.p50_us, outcome.p99_us, outcome.max_us))
        rows.append((str(number), text, f"{trial.rate:,}", rate(outcome.rps), *latencies, f"{outcome.failures:,}"))
    heading = ("#", "result", "offered", "req/s", "p50 ms", "p99 ms", "max ms", "failed")
    return Table("Trials", heading, rows, texts=2, optional_columns=("max ms", "p50 ms", "req/s"))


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
