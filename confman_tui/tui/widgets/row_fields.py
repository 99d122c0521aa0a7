"""Formats a scenario's metrics for its row in the scenario table, and for the line that shows the current run."""

from __future__ import annotations

from confman_tui.presentation.building.headline import badge_of
from confman_tui.results.model import Change, ScenarioResult
from confman_tui.session.events import Phase
from confman_tui.tui import numbers
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.ui_state import UiState

MAX_SHOWN_PERCENT = 999
"""A change above this percentage is shown as ``>+999 %``."""


def shown_users(row: Row) -> int:
    """Return the number of users of the row's current or last run, or else the scenario's default number."""
    if row.status is RowStatus.RUNNING and row.start_event is not None:
        return row.start_event.users
    return row.scenario.users if row.result is None or row.status is RowStatus.QUEUED else row.result.users


def pace_text(state: UiState, row: Row) -> str:
    """Say that think time limits the row's throughput and, after the run, which key finds the cluster's limit."""
    if row.status is RowStatus.RUNNING or state.is_replay or state.command:
        return "paced by think time"
    return f"paced by think time; {shown_key('capacity', state.keymap)} finds the limit"


def row_fields(frame: Frame, row: Row) -> dict[str, str]:
    """Return the row's formatted values by column title (``req/s``, ``p99``, …); unknown values may be missing."""
    started = row.start_event
    sample = row.last_sample
    fields = {"users": str(shown_users(row)), "time": numbers.UNKNOWN_TEXT, "failed": ""}
    if row.status is RowStatus.QUEUED:
        fields["time"] = "queued"
    elif row.status is RowStatus.RUNNING and started is not None:
        elapsed = frame.now - (row.started_at or started.at) - started.warmup_s
        if elapsed < 0:
            fields["time"] = f"warm {numbers.minutes_and_seconds(started.warmup_s + elapsed)}"
        elif started.duration_s is not None:
            ended = min(elapsed, started.duration_s)
            fields["time"] = f"{numbers.minutes_and_seconds(ended)}/{numbers.minutes_and_seconds(started.duration_s)}"
        else:
            fields["time"] = numbers.minutes_and_seconds(elapsed)
        fields["keys"] = numbers.count(started.entries_before)
        fields["failed"] = numbers.count(row.failures)
        if row.rate is not None:
            fields["rate"] = numbers.format_target_rate(row.rate)
        fields["requests"] = numbers.count(row.requests)
        if frame.state.phase is Phase.VERIFYING:
            # The load has ended, but its metrics are not final yet: the last second's would be mistaken for them.
            fields["time"] = "verifying"
        elif sample is not None:
            seconds = max(sample.end - sample.start, 1e-3)
            fields["req/s"] = numbers.rate(sample.ok / seconds)
            fields["p50"] = numbers.milliseconds(sample.p50_us)
            fields["p95"] = numbers.milliseconds(sample.p95_us)
            fields["p99"] = numbers.milliseconds(sample.p99_us)
            fields["reply"] = numbers.milliseconds(sample.uncorrected_p99_us) if row.rate is not None else ""
            fields["waiting"] = numbers.count(sample.not_started) if sample.not_started else ""
            fields["max"] = numbers.milliseconds(row.max_latency_us)
    elif row.result is not None and row.verdict is not None:
        result = row.result
        outcome = result.outcome
        fields["time"] = f"{badge_of(row.verdict).glyph} {result.duration_s:.1f} s"
        fields["keys"] = numbers.count(result.entries_before)
        fields["failed"] = numbers.count(outcome.failures)
        fields["req/s"] = numbers.rate(outcome.rps)
        fields["p50"] = numbers.milliseconds(outcome.p50_us)
        fields["p95"] = numbers.milliseconds(outcome.p95_us)
        fields["p99"] = numbers.milliseconds(outcome.p99_us)
        if row.rate is not None:
            fields["rate"] = numbers.format_target_rate(row.rate)
        if outcome.uncorrected is not None:
            fields["reply"] = numbers.milliseconds(outcome.uncorrected.p99_us)
            fields["waiting"] = numbers.count(outcome.not_started) if outcome.not_started else ""
        fields["max"] = numbers.milliseconds(outcome.max_us)
        fields["p99.9"] = numbers.milliseconds(outcome.p999_us)
        fields["requests"] = numbers.count(outcome.requests)
        if (change := throughput_change_of(result)) is not None:
            fields["change"] = format_change(change)
        verified = result.verification
        if verified is not None:
            known = verified.conclusive or verified.failed
            fields["lost"] = numbers.count(verified.lost) if known else numbers.UNKNOWN_TEXT
    return fields


def throughput_change_of(result: ScenarioResult | None) -> Change | None:
    """Return the change in a run's requests per second, or None if no earlier run is comparable."""
    comparison = result.comparison if result is not None else None
    if comparison is None:
        return None
    return next((change for change in comparison.changes if change.measure == "rps"), None)


def format_change(change: Change) -> str:
    per_cent = round(change.change * 100)
    text = (
        "±0 %" if per_cent == 0 else f">+{MAX_SHOWN_PERCENT} %" if per_cent > MAX_SHOWN_PERCENT else f"{per_cent:+d} %"
    )
    return f"{'↑' if per_cent > 0 else '↓'}{text}" if per_cent and beyond_noise(change) else text


def beyond_noise(change: Change) -> bool:
    """Return whether the change is known to exceed the variation between runs, including the machine's drift."""
    return change.beyond_drift


def change_style(change: Change, look: ThemeStyles) -> str:
    if not beyond_noise(change):
        return look.dim
    return f"bold {look.good if change.change > 0 else look.alarm}"
