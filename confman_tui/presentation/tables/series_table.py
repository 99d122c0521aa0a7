"""Tabulates the steps of a series of runs, or the trials of a capacity search."""

from __future__ import annotations

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.tables.run_tables import confidence_margin_text
from confman_tui.presentation.tables.table import Table
from confman_tui.results.capacity import Capacity, Trial, TrialOutcome
from confman_tui.results.model import RunSeries, SeriesKind
from confman_tui.results.series_text import step_value_text
from confman_tui.results.statistics.curve import (
    knee_of,
)
from confman_tui.results.statistics.repeats import median_of, repetitions_of

_BAR_WIDTH = 14
_PARTIAL_BLOCK_CHARS = " ▏▎▍▌▋▊▉█"


def text_bar(filled_fraction: float, width: int = _BAR_WIDTH) -> str:
    eighths = round(max(0.0, min(1.0, filled_fraction)) * width * 8)
    full, rest = divmod(eighths, 8)
    return ("█" * full + (_PARTIAL_BLOCK_CHARS[rest] if rest else "")).ljust(width)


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
    return Table(f"Steps of {scenario}", heading, rows, optional_columns=(head[-1], "max ms", "p95 ms", "± 95 %"))


def trial_outcome_text(trial: Trial) -> str:
    if trial.outcome is TrialOutcome.SUSTAINED:
        return "✔ sustained"
    if trial.outcome is TrialOutcome.GENERATOR:
        return "▲ inconclusive"
    if trial.failed_on_busy_machine:
        return f"▲ {trial.reason}"
    return f"{'-' if trial.outcome is TrialOutcome.VOID else '✖'} {trial.reason}"


def capacity_trials_table(series: RunSeries, capacity: Capacity) -> Table:
    rows = []
    for number, (point, trial) in enumerate(zip(series.points, capacity.trials, strict=False), start=1):
        outcome = point.results[0].outcome
        text = trial_outcome_text(trial)
        latencies = map(milliseconds, (outcome.p50_us, outcome.p99_us, outcome.max_us))
        rows.append((str(number), text, f"{trial.rate:,}", rate(outcome.rps), *latencies, f"{outcome.failures:,}"))
    heading = ("#", "result", "offered", "achieved", "p50 ms", "p99 ms", "max ms", "failed")
    optional = ("max ms", "achieved")
    title = f"Trials, in {capacity.unit}"
    return Table(title, heading, rows, texts=2, optional_columns=optional, long_columns=("result",))
