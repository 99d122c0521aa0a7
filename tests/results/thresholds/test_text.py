"""The text of a threshold has the facts that decide it."""

from dataclasses import replace

import pytest

from confman_tui.results.model import ThresholdState, Unit
from confman_tui.results.thresholds.bounds import as_lower_bound, check_value, threshold_result
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.text import (
    STATE_LABELS,
    current_value_text,
    format_threshold_value,
    pass_fail_count_text,
    threshold_failure_text,
)

LIMIT = parse("stall.max<3s")
PASSED = check_value(LIMIT, 1.5)


@pytest.mark.parametrize(("value", "unit", "text"), [(50 * 2**20, Unit.BYTES, "50 MB"), (2.5, Unit.RATIO, "2.5")])
def test_sizes_and_ratios_are_not_shown_as_times(value, unit, text):
    assert format_threshold_value(value, unit) == text


def test_a_lower_bound_does_not_look_exact():
    assert current_value_text(replace(PASSED, is_lower_bound=True)) != current_value_text(PASSED)


@pytest.mark.parametrize(
    ("result", "facts"),
    [
        pytest.param(as_lower_bound(LIMIT, PASSED, "cut off"), ["1.5", "cut off"], id="lower bound"),
        pytest.param(replace(PASSED, with_timeouts=7.5), ["1.5", "7.5"], id="timeouts"),
        pytest.param(threshold_result(LIMIT, ThresholdState.UNKNOWN, 2.9, "imprecise"), ["imprecise"], id="imprecise"),
        pytest.param(
            threshold_result(LIMIT, ThresholdState.INCONCLUSIVE, None, "no write"), ["no write"], id="no value"
        ),
    ],
)
def test_a_threshold_in_doubt_has_its_own_state_and_the_reason(result, facts):
    text = threshold_failure_text(result)
    assert text.count(STATE_LABELS[result.state]) == 1
    assert STATE_LABELS[ThresholdState.FAILED] not in text
    for fact in facts:
        assert fact in text


def test_a_run_without_thresholds_does_not_say_that_they_passed():
    assert pass_fail_count_text(()) == ""
