"""Aggregates, and values that are only lower bounds."""

import pytest

from confman_tui.results.thresholds.bounds import aggregate, as_lower_bound, check_value
from confman_tui.results.thresholds.grammar import parse


@pytest.mark.parametrize(
    ("aggregation", "percent", "of_three", "of_none"),
    [("count", None, 3, 0), ("total", None, 9, 0), ("avg", None, 3, None), ("min", 0, 1, None), ("max", 100, 6, None)],
)
def test_only_counts_and_totals_exist_without_values(aggregation, percent, of_three, of_none):
    assert aggregate([2, 6, 1], aggregation, percent) == of_three
    assert aggregate([], aggregation, percent) == of_none


@pytest.mark.parametrize(("why", "highest"), [("", 9), ("cut off", 2)], ids=["no doubt", "no higher value"])
def test_an_exact_value_keeps_its_result(why, highest):
    threshold = parse("stall.max<3s")
    passed = check_value(threshold, 2)
    assert as_lower_bound(threshold, passed, why, highest) == passed
