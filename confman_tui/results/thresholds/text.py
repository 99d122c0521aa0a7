"""Formats thresholds (pass/fail criteria such as ``write.p(99)<50ms``): values, states, and why they fail a run."""

import re
from collections.abc import Sequence

from confman_tui.core.text.cell_width import one_line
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
_OPERATOR_AND_LIMIT = re.compile(r" *[<>=!]+[^<>=!]*$")
"""Matches ``<=50ms abort`` in ``write.p(99)<=50ms abort``."""


def format_threshold_value(value: float, unit: Unit, limit: float | None = None) -> str:
    """Format a value with its unit, adding digits if it would otherwise look equal to the limit."""
    if unit is Unit.COUNT:
        return f"{value:,.0f}" if value == int(value) else f"{value:,g}"
    divisor, suffix = _divisor_and_suffix(value, unit)
    for digits in range(3, _MAX_SIGNIFICANT_DIGITS + 1):
        text = _significant_digits_text(value / divisor, digits)
        if limit is None or value == limit or _significant_digits_text(limit / divisor, digits) != text:
            break
    return text + suffix


def _divisor_and_suffix(value: float, unit: Unit) -> tuple[float, str]:
    if unit is Unit.SHARE:
        return 0.01, " %"
    if unit is Unit.BYTES:
        return 1024.0**2, " MB"
    if unit is Unit.RATIO:
        return 1.0, ""
    if unit is Unit.PER_SECOND:
        return 1.0, "/s"
    # The value is a time, in microseconds or in seconds. The next three lengths are in the value's unit.
    microsecond = 1.0 if unit is Unit.MICROSECONDS else 1e-6
    millisecond = 1e3 * microsecond
    second = 1e6 * microsecond
    if value == 0 or value >= second:
        return second, " s"
    if value >= millisecond:
        return millisecond, " ms"
    return microsecond, " us"


def _significant_digits_text(value: float, digits: int) -> str:
    """Round to this many digits, but never within the whole part. Zeros at the end of a fraction are dropped."""
    if value == 0:
        return "0"
    if abs(value) >= 1:
        whole_digits = len(str(int(abs(value))))
        decimals = max(0, digits - whole_digits)
        text = f"{value:,.{decimals}f}"
        return text.rstrip("0").rstrip(".") if decimals else text
    return f"{value:.{digits}g}"


def threshold_glyph(threshold: ThresholdOutcome) -> str:
    return THRESHOLD_GLYPHS[threshold.state] if threshold.with_timeouts is None else "▲"


def metric_text(threshold: ThresholdOutcome) -> str:
    """Return ``write.p(99)`` for ``write.p(99)<50ms``."""
    return _OPERATOR_AND_LIMIT.sub("", threshold.expression)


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
    text = current_value_text(threshold)
    if threshold.state is ThresholdState.FAILED:
        text = f"failed at {text}"
    if threshold.why:
        text += f" ({one_line(threshold.why)})"
    return text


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
    """Count the thresholds that did not pass or, if there are none, those that did."""
    if not thresholds:
        return ""
    total = len(thresholds)
    noun = "thresholds" if total > 1 else "threshold"
    states = [threshold.state for threshold in thresholds]
    parts = []
    for state in (ThresholdState.FAILED, ThresholdState.UNKNOWN, ThresholdState.INCONCLUSIVE):
        if state in states:
            subject = f"{states.count(state)} of {total} {noun}" if total > 1 else noun
            parts.append(f"{subject} {STATE_LABELS[state]}")
    if parts:
        return ", ".join(parts)
    passed = states.count(ThresholdState.PASSED)
    return f"{passed} {noun} passed" if passed == total else f"{passed} of {total} {noun} passing"
