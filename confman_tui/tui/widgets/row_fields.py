"""Formats a scenario's metrics for its row in the scenario table, and for the line that shows the current run."""

from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import clock_time
from confman_tui.presentation.tables.result_notes import user_range_text
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.results.model import ScenarioResult
from confman_tui.session.events import Phase, ScenarioStarted
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import NO_KEY, shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import ComparisonMark, Row, RowStatus
from confman_tui.tui.state.ui_state import UiState

_WRITES_WITHOUT_THINK_TIME = "write-stress-10u"
_MIN_COUNT_AS_SHARE = 100_000
"""From this count on, two numbers would not fit into the column."""


def shown_users(row: Row) -> int:
    """Return the number of users of the row's current or last run, or else the scenario's default number."""
    if row.status is RowStatus.RUNNING and row.start_event is not None:
        return row.changed_users or row.start_event.users
    if row.status is RowStatus.QUEUED:
        return row.next_runs.users or row.scenario.users
    return row.scenario.users if row.result is None else row.result.users


def users_text(row: Row) -> str:
    """Return `shown_users` or, after a run whose users were changed, their range."""
    if row.result is None or row.status is RowStatus.QUEUED:
        return str(shown_users(row))
    return user_range_text(row.result)


def pace_text(state: UiState, row: Row) -> str:
    """Name think time as what paces the row and, after the run, a key that gives the cluster more to do."""
    if row.status is RowStatus.RUNNING or state.is_replay or state.command:
        return "think time"
    keys = {supported.scenario.name: supported.scenario.key for supported in state.supported_rows}
    key = keys.get(_WRITES_WITHOUT_THINK_TIME)
    if key and key != NO_KEY and row.scenario.write_share:
        return f"think time; key {key} writes without pauses"
    search_key = shown_key("capacity", state.keymap)
    return f"think time; {search_key} finds the limit" if search_key else "think time"


def row_fields(frame: Frame, row: Row) -> dict[str, str]:
    """Return the row's formatted values by column title (``req/s``, ``p99``, …); unknown values may be missing."""
    if (saved := row.shown_saved) is not None and saved.result is not None:
        return row_fields(frame, saved) | {"time": age_text(frame.now - saved.result.outcome.ended)}
    fields = {"users": users_text(row), "time": numbers.UNKNOWN_TEXT, "failed": ""}
    if row.status is RowStatus.QUEUED:
        return fields | {"time": "queued"}
    if row.status is RowStatus.RUNNING and row.start_event is not None:
        fields |= _running_fields(frame, row, row.start_event)
    elif row.result is not None and row.verdict is not None:
        fields["time"] = _length_text(row.result)
        fields |= _result_fields(row.result)
        if row.mark is not None:
            fields["compared"] = mark_text(row.mark)
    else:
        return fields
    if row.rate is not None:
        fields["rate"] = numbers.format_target_rate(row.rate)
    return fields


def age_text(seconds: float) -> str:
    """Such as ``5 min ago``, in the largest unit that fits."""
    for unit, unit_s in (("d", 86_400), ("h", 3600), ("min", 60)):
        if seconds >= unit_s:
            return f"{seconds // unit_s:.0f} {unit} ago"
    return f"{max(seconds, 0.0) // 1:.0f} s ago"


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
        "keys": numbers.count(result.entries_before),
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
    if (verified := result.verification) is not None:
        is_known = (verified.conclusive and not result.has_unrecorded_writes) or verified.failed
        fields["lost"] = numbers.count(verified.lost) if is_known else numbers.UNKNOWN_TEXT
    return fields


def mark_text(mark: ComparisonMark) -> str:
    if mark.verdict is ComparisonVerdict.BETTER:
        return "✓ better"
    return "✗ partly worse" if mark.is_partial else "✗ worse"


def mark_style(mark: ComparisonMark, theme: ThemeStyles) -> str:
    return f"bold {theme.good if mark.verdict is ComparisonVerdict.BETTER else theme.alarm}"


def baseline_text(mark: ComparisonMark, now: float) -> str:
    """Say when the run began that a marked row is compared with."""
    is_today = clock_time(mark.earlier_at, "%F") == clock_time(now, "%F")
    return f"compared with {clock_time(mark.earlier_at, '%H:%M' if is_today else '%m-%d %H:%M')}"
