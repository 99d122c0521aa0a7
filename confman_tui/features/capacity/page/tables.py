"""The table of a search's trials."""

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.features.capacity.trials import Capacity, Trial, TrialOutcome
from confman_tui.presentation.tables.table import Table
from confman_tui.results.series import RunSeries


def trial_outcome_text(trial: Trial) -> str:
    if trial.outcome is TrialOutcome.SUSTAINED:
        return "✔ sustained"
    if trial.outcome is TrialOutcome.GENERATOR:
        return "▲ inconclusive"
    if trial.failed_on_busy_machine:
        return f"▲ {trial.reason}"
    if trial.outcome is TrialOutcome.VOID:
        return f"- {trial.reason}"
    return f"✖ {trial.reason}"


def capacity_trials_table(series: RunSeries, capacity: Capacity) -> Table:
    rows = []
    for number, (point, trial) in enumerate(zip(series.points, capacity.trials, strict=False), start=1):
        outcome = point.results[0].outcome
        text = trial_outcome_text(trial)
        if any(earlier.rate == trial.rate for earlier in capacity.trials[: number - 1]):
            text += " (re-check)"
        latencies = map(milliseconds, (outcome.p50_us, outcome.p99_us, outcome.max_us))
        rows.append((str(number), text, f"{trial.rate:,}", rate(outcome.rps), *latencies, f"{outcome.failures:,}"))
    heading = ("#", "result", "offered", "achieved", "p50 ms", "p99 ms", "max ms", "failed")
    optional = ("max ms", "achieved")
    title = f"Trials, in {capacity.unit}"
    return Table(title, heading, rows, texts=2, optional_columns=optional, long_columns=("result",))
