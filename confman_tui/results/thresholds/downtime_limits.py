"""Checks a limit on write downtime against a run's result, allowing for what the measurement can have missed."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.text.numbers import seconds
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.bounds import aggregate, as_lower_bound, check_value, threshold_result
from confman_tui.results.thresholds.grammar import Threshold

_NO_WRITES = "not measured without writes or a --probe interval"


def downtime_value(threshold: Threshold, outages_s: Sequence[float]) -> float:
    return aggregate(outages_s, threshold.aggregation, threshold.as_percentile) or 0.0


def check_downtime(threshold: Threshold, result: ScenarioResult) -> ThresholdOutcome:
    """Check the run's write downtime, of which any time without writes can hide more."""
    if not result.has_measured_downtime:
        if not result.outcome.requests:
            return check_value(threshold, None, "there was no request")
        return replace(threshold_result(threshold, ThresholdState.INCONCLUSIVE, None, _NO_WRITES), lacks_writes=True)
    outages = [outage for outage in result.outages if outage.latest_end > result.outcome.started]
    checked = _check_outages(threshold, result, outages)
    if checked.state not in (ThresholdState.PASSED, ThresholdState.FAILED) or not result.write_pauses_s:
        return checked
    possible_s = [*(outage.seconds for outage in outages), *result.unobserved_writes_s, *result.write_pauses_s]
    why = f"nothing wrote for {seconds(max(result.write_pauses_s))} (see --probe)"
    checked = as_lower_bound(threshold, checked, why, downtime_value(threshold, possible_s))
    return replace(checked, lacks_writes=checked.state is ThresholdState.INCONCLUSIVE)


def _check_outages(threshold: Threshold, result: ScenarioResult, outages: Sequence[Outage]) -> ThresholdOutcome:
    """Check the measured downtime. An upper limit passes only if it holds at the top of each outage's interval."""
    checked = check_value(threshold, downtime_value(threshold, [outage.seconds for outage in outages]))
    longest_possible = [math.inf if outage.lasting else outage.seconds for outage in outages]
    highest = downtime_value(threshold, [*longest_possible, *result.unobserved_writes_s])
    why = lower_bounds.of_downtime(result) or lower_bounds.NOT_ALWAYS_OBSERVED
    checked = as_lower_bound(threshold, checked, why, highest)
    if (
        checked.state is not ThresholdState.PASSED
        or threshold.aggregation == "count"
        or threshold.operator not in ("<", "<=")
    ):
        return checked
    upper_bounds = [outage.seconds + outage.uncertainty_s for outage in outages]
    upper_bounds += [gap.seconds + gap.margin for gap in map(unproven_downtime, result.elections) if gap.seconds]
    highest_s = downtime_value(threshold, upper_bounds)
    if threshold.passes(highest_s):
        return checked
    why = f"too imprecise for this limit: it may be up to {highest_s:.2f} s"
    return threshold_result(threshold, ThresholdState.UNKNOWN, checked.value, why)
