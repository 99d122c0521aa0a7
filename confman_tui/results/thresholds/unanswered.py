"""Counts the *unanswered* requests in a threshold on latency, each with the time that it waited.

A request is unanswered if it timed out, failed only after a second or more, or was still waiting when the run ended. A
quick error is not: it says nothing about speed.

Example: every fifth write times out after 2 s, and the others take 10 ms.

    write.med<1s      passes
    write.p(95)<1s    fails at 2 s or more
    write.p(95)<5s    is inconclusive, since nobody knows how long those writes would have taken
"""

from collections import Counter
from dataclasses import replace

from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.core.text.numbers import counted
from confman_tui.measurement.histogram import HIGHEST_US
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState, Unit
from confman_tui.results.thresholds.bounds import as_lower_bound, check_value
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import NamedRequests, Selection, operation_kinds_of
from confman_tui.results.thresholds.request_window import RequestWindow

_BATCHES_OF_NEVER_SENT = 100
"""An open loop may leave millions of requests unsent, so they are counted in batches that waited equally long."""


def has_unanswered(threshold: Threshold, requests: RequestWindow | None) -> bool:
    """Return whether the threshold limits a latency, and some of its requests are unanswered."""
    return threshold.measured_in is Unit.MICROSECONDS and requests is not None and bool(requests.unanswered)


def check_latency(threshold: Threshold, requests: RequestWindow) -> ThresholdOutcome:
    """Check a latency limit on requests of which some are unanswered.

    A request that waited beyond the limit counts with that time. One that was given up earlier might have ended on
    either side of the limit, so the threshold must hold, or fail, also if it took the longest time that we measure.
    """
    percent = threshold.as_percentile
    count = requests.unanswered.total()
    longest_us = max(HIGHEST_US, int(2 * threshold.limit), *requests.unanswered)
    at_worst = Counter[int]()
    for waited_us, number in requests.unanswered.items():
        at_worst[waited_us if waited_us > threshold.limit else longest_us] += number

    value = requests.latency_with(requests.unanswered, percent)
    why = unanswered_text(count)
    checked = as_lower_bound(threshold, check_value(threshold, value), why, requests.latency_with(at_worst, percent))
    checked = replace(checked, is_lower_bound=requests.latency_with({longest_us: count}, percent) > value)
    if checked.state is ThresholdState.PASSED:
        return checked
    return replace(checked, why=why, unanswered=count)


def unanswered_text(count: int) -> str:
    return f"with {counted(count, 'request')} that timed out or got no response"


def waits_at_end(result: ScenarioResult, selection: Selection) -> Counter[int]:
    """Count the selected requests that never ended, by how many µs they had waited when the run did. No second's sample
    has them: they are a locustfile's hung requests, and those that an open loop never sent."""
    hung = result.outcome.hung
    if isinstance(selection, NamedRequests):
        selected = [request for request in hung if selection.matching_rows({request.label: request})]
    else:
        selected = [request for request in hung if request.kind in operation_kinds_of(selection)]
    waits = Counter(round(request.waited_s * 1e6) for request in selected)
    return waits + _waits_of_never_sent(result, selection)


def _waits_of_never_sent(result: ScenarioResult, selection: Selection) -> Counter[int]:
    """The requests that were never sent are the last ones that were due, so their waits are spread evenly up to that of
    the oldest. They have no kind yet, and are taken to be mixed like the others. A wait under a second is left out: a
    short queue at the end is usual."""
    outcome = result.outcome
    waits = Counter[int]()
    if not (outcome.not_started and outcome.requests and result.rate):
        return waits
    kinds = operation_kinds_of(selection)
    selected = sum(row.requests for kind, row in outcome.operations.items() if kind in kinds)
    count = round(outcome.not_started * selected / outcome.requests)
    oldest_s = min(outcome.not_started / result.rate, outcome.schedule_lag_s)
    batch_size = max(1, count // _BATCHES_OF_NEVER_SENT)
    for first in range(0, count, batch_size):
        waited_s = oldest_s * first / count
        if waited_s >= STALL_THRESHOLD_S:
            waits[round(waited_s * 1e6)] += min(batch_size, count - first)
    return waits
