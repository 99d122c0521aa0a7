"""Formats thresholds (pass/fail criteria such as ``write.p(99)<50ms``): values, states, and why they fail a run."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.results.formatting import one_line
from confman_tui.results.model import ThresholdOutcome, ThresholdState, Unit

THRESHOLD_GLYPHS = {
    ThresholdState.PASSED: "✔",
    ThresholdState.FAILED: "✖",
    ThresholdState.UNKNOWN: "✖",
    ThresholdState.INCONCLUSIVE: "?",
    ThresholdState.PENDING: "…",
}
STATE_LABELS = {
    ThresholdState.PASSED: "passed",
    ThresholdState.FAILED: "failed",
    ThresholdState.UNKNOWN: "unknown",
    ThresholdState.INCONCLUSIVE: "inconclusive",
    ThresholdState.PENDING: "not yet",
}
_MAX_SIGNIFICANT_DIGITS = 9


def format_threshold_value(value: float, unit: Unit, limit: float | None = None) -> str:
    """Format a value with its unit, adding digits if it would otherwise look equal to the limit."""
    if unit is Unit.COUNT:
        return f"{value:,.0f}" if value == int(value) else f"{value:,g}"
    factor, after = _divisor_and_suffix(value, unit)
    for digits in range(3, _MAX_SIGNIFICANT_DIGITS + 1):
        text = _significant_digits_text(value / factor, digits)
        if limit is None or value == limit or _significant_digits_text(limit / factor, digits) != text:
            break
    return text + after


def _divisor_and_suffix(value: float, unit: Unit) -> tuple[float, str]:
    if unit is Unit.SHARE:
        return 0.01, " %"
    if unit in (Unit.BYTES, Unit.RATIO):
        return (1024.0**2, " MB") if unit is Unit.BYTES else (1.0, "")
    if unit is Unit.PER_SECOND:
        return 1.0, "/s"
    in_us = 1.0 if unit is Unit.MICROSECONDS else 1e-6
    if value == 0 or value >= 1e6 * in_us:
        return 1e6 * in_us, " s"
    return (1e3 * in_us, " ms") if value >= 1e3 * in_us else (in_us, " us")


def _significant_digits_text(value: float, digits: int) -> str:
    if value == 0:
        return "0"
    before = len(str(int(abs(value)))) if abs(value) >= 1 else 0
    text = f"{value:,.{max(0, digits - before)}f}" if before else f"{value:.{digits}g}"
    return text.rstrip("0").rstrip(".") if "." in text and before else text


def threshold_glyph(threshold: ThresholdOutcome) -> str:
    return THRESHOLD_GLYPHS[threshold.state] if threshold.with_timeouts is None else "▲"


def current_value_text(threshold: ThresholdOutcome) -> str:
    if threshold.value is None:
        return STATE_LABELS[threshold.state]
    text = format_threshold_value(threshold.value, threshold.unit, threshold.limit)
    if threshold.is_lower_bound:
        return f"≥ {text}"
    if threshold.with_timeouts is not None:
        with_timeouts = format_threshold_value(threshold.with_timeouts, threshold.unit, threshold.limit)
        return f"{text}, but ≥ {with_timeouts} with the requests that timed out"
    return f"not yet ({text})" if threshold.state is ThresholdState.PENDING else text


def threshold_state_text(threshold: ThresholdOutcome) -> str:
    why = f" ({one_line(threshold.why)})" if threshold.why else ""
    return f"{'failed at ' if threshold.state is ThresholdState.FAILED else ''}{current_value_text(threshold)}{why}"


def threshold_failure_text(threshold: ThresholdOutcome) -> str:
    name = one_line(threshold.expression)
    if threshold.state is ThresholdState.UNKNOWN or (threshold.is_in_doubt and threshold.value is None):
        return f"threshold {name} is {STATE_LABELS[threshold.state]}: {one_line(threshold.why)}"
    why = f", {one_line(threshold.why)}" if threshold.why else ""
    if threshold.state is ThresholdState.INCONCLUSIVE:
        return f"threshold {name} is inconclusive: {current_value_text(threshold)}{why}"
    if threshold.with_timeouts is not None:
        return f"threshold {name} passed at {current_value_text(threshold)}"
    ended = ", and ended the run" if threshold.aborted else ""
    return f"threshold {name} failed: {current_value_text(threshold)}{why}{ended}"


def pass_fail_count_text(thresholds: Sequence[ThresholdOutcome]) -> str:
    if not thresholds:
        return ""
    whole = len(thresholds)
    many = "thresholds" if whole > 1 else "threshold"
    parts = []
    for state in (ThresholdState.FAILED, ThresholdState.UNKNOWN, ThresholdState.INCONCLUSIVE):
        number = sum(threshold.state is state for threshold in thresholds)
        if number:
            parts.append(
                f"{number} of {whole} {many} {STATE_LABELS[state]}" if whole > 1 else f"threshold {STATE_LABELS[state]}"
            )
    if parts:
        return ", ".join(parts)
    passed = sum(threshold.state is ThresholdState.PASSED for threshold in thresholds)
    return f"{passed} {many} passed" if passed == whole else f"{passed} of {whole} {many} passing"
