"""Checks a limit on write downtime against a run's result, allowing for what the measurement can have missed."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui.core.text.numbers import seconds
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.bounds import aggregate, as_lower_bound, check_value, threshold_result
from confman_tui.results.thresholds.grammar import Threshold

_NO_WRITES = "not measured without writes or a --probe interval"
_RISE_WITH_EACH_OUTAGE = ("count", "total")


def downtime_value(threshold: Threshold, outages_s: Sequence[float]) -> float:
    return aggregate(outages_s, threshold.aggregation, threshold.as_percentile) or 0.0


def _highest_value(threshold: Threshold, outages_s: Sequence[float], possible_s: Iterable[float]) -> float:
    """Return the threshold's highest value if any of the ``possible_s`` may be a further outage.

    Counting all of them is not the worst case for a mean or a percentile. Beside an outage of 2 s, pauses of 5 s and
    0.5 s give a mean of 2.5 s together, but the longer pause alone gives 3.5 s.
    """
    longest_first = sorted(possible_s, reverse=True)
    if threshold.aggregation in _RISE_WITH_EACH_OUTAGE:
        return downtime_value(threshold, [*outages_s, *longest_first])
    taken = list(outages_s)
    highest = downtime_value(threshold, taken)
    for length_s in longest_first:
        if length_s <= highest:  # neither this nor a shorter one can raise the value
            break
        taken.append(length_s)
        highest = max(highest, downtime_value(threshold, taken))
    return highest


def check_downtime(threshold: Threshold, result: ScenarioResult) -> ThresholdOutcome:
    """Check a threshold on the run's write downtime.

    Downtime shows only while the load or the probe (``--probe``) writes, so each pause of the writes can hide an outage
    of its own length. With an outage of 1.62 s and a pause of 4 s, ``downtime.max<1s`` fails, ``<3s`` is inconclusive,
    and ``<5s`` passes.
    """
    if not result.has_measured_downtime:
        if not result.outcome.requests:
            return check_value(threshold, None, "there was no request")
        return replace(threshold_result(threshold, ThresholdState.INCONCLUSIVE, None, _NO_WRITES), lacks_writes=True)
    outages = [outage for outage in result.outages if outage.latest_end > result.outcome.started]
    checked = _check_outages(threshold, result, outages)
    if checked.state not in (ThresholdState.PASSED, ThresholdState.FAILED) or not result.write_pauses_s:
        return checked
    possible_s = [*result.unobserved_writes_s, *result.write_pauses_s]
    highest = _highest_value(threshold, [outage.seconds for outage in outages], possible_s)
    why = f"nothing wrote for {seconds(max(result.write_pauses_s))} (see --probe)"
    checked = as_lower_bound(threshold, checked, why, highest)
    return replace(checked, lacks_writes=checked.state is ThresholdState.INCONCLUSIVE)


def _check_outages(threshold: Threshold, result: ScenarioResult, outages: Sequence[Outage]) -> ThresholdOutcome:
    """Check the measured outages, allowing for two kinds of doubt.

    - The downtime may be longer than measured: an outage had not ended, or some time was not observed. If that can
      change the result, the threshold is inconclusive.
    - Each outage has a margin of error. An upper limit on its length must hold with that margin added, or else the
      threshold is unknown. An outage of 0.67 s with a margin of 0.19 s passes ``<1s``, but not ``<0.8s``.
    """
    checked = check_value(threshold, downtime_value(threshold, [outage.seconds for outage in outages]))
    longest_possible = [math.inf if outage.lasting else outage.seconds for outage in outages]
    highest = _highest_value(threshold, longest_possible, result.unobserved_writes_s)
    why = lower_bounds.of_downtime(result) or lower_bounds.NOT_ALWAYS_OBSERVED
    checked = as_lower_bound(threshold, checked, why, highest)
    is_upper_limit = threshold.operator in ("<", "<=", "==")  # as in ``==0s``
    if checked.state is not ThresholdState.PASSED or not is_upper_limit:
        return checked
    upper_bounds = [outage.seconds + outage.uncertainty_s for outage in outages]
    # An election during which few writes were sent may have had downtime that no write showed.
    unproven_s = [gap.seconds + gap.margin for gap in map(unproven_downtime, result.elections) if gap.seconds]
    highest = _highest_value(threshold, upper_bounds, unproven_s)
    if threshold.passes(highest):
        return checked
    highest_text = f"{highest:g}" if threshold.aggregation == "count" else f"{highest:.2f} s"
    why = f"too imprecise for this limit: it may be up to {highest_text}"
    return threshold_result(threshold, ThresholdState.UNKNOWN, checked.value, why)
