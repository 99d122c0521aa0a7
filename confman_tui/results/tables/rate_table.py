"""Formats the trials of a capacity search as a table, and summarizes a series of runs at rising request rates."""

from __future__ import annotations

from confman_tui.results.capacity import Capacity, TrialOutcome
from confman_tui.results.formatting import milliseconds, rate
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import RunSeries
from confman_tui.results.statistics.repeats import median_of
from confman_tui.results.tables.model import Table
from confman_tui.results.thresholds.objective import fell_behind

_OUTCOMES = {TrialOutcome.SUSTAINED: "✔ sustained", TrialOutcome.GENERATOR: "▲ generator limit"}


def trials_table(series: RunSeries, capacity: Capacity) -> Table:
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
            failed = f", {result.outcome.failures:,} failed" * bool(result.outcome.failures)
            clauses = [*kept_up, f"{offered:,}/s achieved {rate(median_of(result, 'rps'))} req/s{failed}"]
            return HeadlineMetric(HeadlineTopic.THROUGHPUT, "; ".join(clauses), clauses[0])
        kept_up = [f"keeps up with {offered:,} req/s at p99 {milliseconds(median_of(result, 'p99_us'))} ms"]
    return (
        HeadlineMetric(HeadlineTopic.THROUGHPUT, kept_up[0])
        if kept_up
        else HeadlineMetric(HeadlineTopic.OTHER, "no step was completed")
    )
