"""The columns and cells of a series' runs in the dashboard's table."""

from dataclasses import replace

from confman_tui.core.sizes import format_size
from confman_tui.core.text import numbers
from confman_tui.presentation.building.headline import badge_of
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import ScenarioStarted
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.steps import ListedStep, StepColumn

RESULT_COLUMN = StepColumn("result", 0, left_aligned=True)
RUN_COLUMNS = (
    StepColumn("req/s"),
    StepColumn("p50 ms", 5),
    StepColumn("p99 ms", 1),
    StepColumn("failed", 3),
    RESULT_COLUMN,
)
"""What is shown of each run, after its settings."""
_VARIED_TITLES: dict[SeriesKind | None, str] = {
    SeriesKind.USERS: "users",
    SeriesKind.PAYLOAD: "payload",
    SeriesKind.ENTRIES: "keys",
    SeriesKind.RATE: "rate",
}


def series_columns(kind: SeriesKind | None) -> tuple[StepColumn, ...]:
    """Return the columns of a series. If its ``kind`` was not recorded, there is one for all that a series can vary."""
    varied = [StepColumn(title, 4) for title in _VARIED_TITLES.values()]
    if kind in _VARIED_TITLES:
        varied = [StepColumn(_VARIED_TITLES[kind])]
    return (StepColumn("scenario", 2, left_aligned=True), *varied, *RUN_COLUMNS)


def setting_cells(started: ScenarioStarted) -> dict[str, str]:
    return {
        "scenario": started.shown_name,
        "users": numbers.count(started.users),
        "payload": format_size(started.payload_bytes),
        "keys": numbers.count(started.entries_before),
        "rate": "" if started.rate is None else numbers.format_target_rate(started.rate),
    }


def live_cells(row: Row) -> dict[str, str]:
    sample = row.last_sample
    if sample is None:
        return {}
    rps = sample.rps
    cells = _metric_cells(rps, sample.p50_us, sample.p99_us, row.failures)
    return cells | {RESULT_COLUMN.title: "warming up" if sample.warmup else "running"}


def verifying_cells(started: ScenarioStarted) -> dict[str, str]:
    """Return no metrics: those of the last second would be mistaken for the result."""
    return setting_cells(started) | {RESULT_COLUMN.title: "verifying"}


def _metric_cells(rps: float, p50_us: int | None, p99_us: int | None, failures: int) -> dict[str, str]:
    return {
        "req/s": numbers.rate(rps),
        "p50 ms": numbers.milliseconds(p50_us),
        "p99 ms": numbers.milliseconds(p99_us),
        "failed": numbers.count(failures),
    }


def with_result(step: ListedStep, result: ScenarioResult) -> ListedStep:
    """Fill a step with its run's result."""
    verdict = verdict_of(result)
    badge = badge_of(verdict)
    text = f"{badge.glyph} {badge.short_text or badge.text}"
    tone = badge.tone
    summary = ""
    local_limit = "" if result.is_trial else verdict.only_local_limit
    if local_limit:
        text = f"{badge.glyph} {badge.state}"
        tone = "plain"
    if result.is_trial and not verdict.exit_code:  # only the search decides whether its rate was sustained
        summary = step.summary
        text = summary or "ended"
        tone = step.tone
    outcome = result.outcome
    metrics = _metric_cells(outcome.rps, outcome.p50_us, outcome.p99_us, outcome.failures)
    cells = {**step.cells, **metrics, RESULT_COLUMN.title: text}
    return replace(step, cells=cells, tone=tone, summary=summary, result=result, local_limit=local_limit)
