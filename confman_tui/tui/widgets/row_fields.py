"""Formats a scenario's metrics for its row in the scenario table, and for the line that shows the current run."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import clock_time
from confman_tui.presentation.tables.result_notes import user_range_text
from confman_tui.results.comparison.comparability import differing_key_counts, shown_comparison
from confman_tui.results.model import Change, ScenarioResult
from confman_tui.session.events import Phase, ScenarioStarted
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.ui_state import UiState

MAX_SHOWN_PERCENT = 999
"""A change above this percentage is shown as ``>+999 %``."""

_MIN_COUNT_AS_SHARE = 100_000
"""From this count on, two numbers would not fit into the column."""


def shown_users(row: Row) -> int:
    """Return the number of users of the row's current or last run, or else the scenario's default number."""
    if row.status is RowStatus.RUNNING and row.start_event is not None:
        return row.changed_users or row.start_event.users
    return row.scenario.users if row.result is None or row.status is RowStatus.QUEUED else row.result.users


def users_text(row: Row) -> str:
    """Return `shown_users` or, after a run whose users were changed, their range."""
    if row.result is None or row.status is RowStatus.QUEUED:
        return str(shown_users(row))
    return user_range_text(row.result)


def pace_text(state: UiState, row: Row) -> str:
    """Name think time as what paces the row and, after the run, which key finds the cluster's limit."""
    if row.status is RowStatus.RUNNING or state.is_replay or state.command:
        return "think time"
    return f"think time; {shown_key('capacity', state.keymap)} finds the limit"


def row_fields(frame: Frame, row: Row) -> dict[str, str]:
    """Return the row's formatted values by column title (``req/s``, ``p99``, …); unknown values may be missing."""
    fields = {"users": users_text(row), "time": numbers.UNKNOWN_TEXT, "failed": ""}
    if row.status is RowStatus.QUEUED:
        return fields | {"time": "queued"}
    if row.status is RowStatus.RUNNING and row.start_event is not None:
        fields |= _running_fields(frame, row, row.start_event)
    elif row.result is not None and row.verdict is not None:
        fields["time"] = _length_text(row.result)
        fields |= _result_fields(row.result)
    else:
        return fields
    if row.rate is not None:
        fields["rate"] = numbers.format_target_rate(row.rate)
    return fields


def _length_text(result: ScenarioResult) -> str:
    if result.count is None:
        return f"{result.outcome.measured_s or result.duration_s:.1f} s"  # the time that req/s is of
    return numbers.time_of_count(result.outcome.measured_s)


def _elapsed_text(started: ScenarioStarted, since_start_s: float, counted: int) -> str:
    if since_start_s < started.warmup_s:
        return f"warm {numbers.minutes_and_seconds(since_start_s)}"
    if started.count is not None:
        if started.count >= _MIN_COUNT_AS_SHARE:
            return f"{counted / started.count:.0%}"
        return f"{counted}/{started.count}"
    elapsed = since_start_s - started.warmup_s
    if started.duration_s is None:
        return numbers.minutes_and_seconds(elapsed)
    return "/".join(map(numbers.minutes_and_seconds, (min(elapsed, started.duration_s), started.duration_s)))


def _running_fields(frame: Frame, row: Row, started: ScenarioStarted) -> dict[str, str]:
    fields = {
        "time": _elapsed_text(started, row.elapsed_s(frame.now), row.counted),
        "keys": numbers.count(started.entries_before),
        "failed": numbers.count(row.failures),
        "requests": numbers.count(row.requests),
    }
    if frame.state.phase is Phase.VERIFYING:
        # The load has ended, but its metrics are not final yet: the last second's would be mistaken for them.
        return fields | {"time": "verifying"}
    if (sample := row.last_sample) is None:
        return fields
    return fields | {
        "req/s": numbers.rate(sample.rps),
        "p50": numbers.milliseconds(sample.p50_us),
        "p95": numbers.milliseconds(sample.p95_us),
        "p99": numbers.milliseconds(sample.p99_us),
        "uncorrected": numbers.milliseconds(sample.uncorrected_p99_us) if row.rate is not None else "",
        "waiting": numbers.count(sample.not_started) if sample.not_started else "",
        "max": numbers.milliseconds(row.max_latency_us),
    }


def _result_fields(result: ScenarioResult) -> dict[str, str]:
    outcome = result.outcome
    fields = {
        "keys": both_key_counts_text(result) or numbers.count(result.entries_before),
        "failed": numbers.count(outcome.failures),
        "requests": numbers.count(outcome.requests),
        "req/s": numbers.rate(outcome.rps),
        "p50": numbers.milliseconds(outcome.p50_us),
        "p95": numbers.milliseconds(outcome.p95_us),
        "p99": numbers.milliseconds(outcome.p99_us),
        "p99.9": numbers.milliseconds(outcome.p999_us),
        "max": numbers.milliseconds(outcome.max_us),
    }
    if outcome.uncorrected is not None:
        fields["uncorrected"] = numbers.milliseconds(outcome.uncorrected.p99_us)
        fields["waiting"] = numbers.count(outcome.not_started) if outcome.not_started else ""
    if (change := throughput_change_of(result)) is not None:
        fields["change"] = format_change(change)
    if (verified := result.verification) is not None:
        is_known = verified.conclusive or verified.failed
        fields["lost"] = numbers.count(verified.lost) if is_known else numbers.UNKNOWN_TEXT
    return fields


def throughput_change_of(result: ScenarioResult | None) -> Change | None:
    """Return the change in a run's requests per second, or None if no earlier run is comparable. If the key counts
    differ, it has no known noise, so that only a large change is marked."""
    if result is None or (comparison := shown_comparison(result)) is None:
        return None
    change = next((change for change in comparison.changes if change.measure == "rps"), None)
    return replace(change, noise=None) if change is not None and differing_key_counts(result) else change


def both_key_counts_text(result: ScenarioResult | None) -> str:
    """Return ``902→541`` if the run's change is shown although its key count differs; else nothing."""
    if result is None or shown_comparison(result) is None or (counts := differing_key_counts(result)) is None:
        return ""
    return "→".join(numbers.count(int(count)) for count in counts)


def baseline_text(result: ScenarioResult | None, now: float) -> str:
    """Say when the run that the change is from has ended, and which was on cold nodes; empty without a change."""
    if result is None or (comparison := shown_comparison(result)) is None:
        return ""
    is_today = clock_time(comparison.kept_at, "%F") == clock_time(now, "%F")
    text = f"change since {clock_time(comparison.kept_at, '%H:%M' if is_today else '%m-%d %H:%M')}"
    if comparison.new_nodes is None:
        return text
    return f"{text} ({'that' if comparison.new_nodes == 'old' else 'this'} run had cold nodes)"


def format_change(change: Change) -> str:
    per_cent = round(change.change * 100)
    text = (
        "±0 %" if per_cent == 0 else f">+{MAX_SHOWN_PERCENT} %" if per_cent > MAX_SHOWN_PERCENT else f"{per_cent:+d} %"
    )
    return f"{'↑' if per_cent > 0 else '↓'}{text}" if per_cent and beyond_noise(change) else text


def beyond_noise(change: Change) -> bool:
    """Return whether the change is known to exceed the variation between runs, including the machine's drift."""
    return change.beyond_drift


def change_style(change: Change, theme: ThemeStyles) -> str:
    if not beyond_noise(change):
        return theme.dim
    return f"bold {theme.good if change.change > 0 else theme.alarm}"
