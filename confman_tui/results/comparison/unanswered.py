"""Tells how much a run's latencies gain from leaving out the requests that timed out, hung or were never sent.

Example: 1,000 writes take 10 ms, and 20 time out after 2 s. With those, the p99 would be 2 s instead of 10 ms, so it is
*understated* by a factor of 200. The p50 is not.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from statistics import median

from confman_tui.clients.failure_causes import TIMEOUT_CAUSES
from confman_tui.core.percentiles import PERCENTILES, histogram_percentiles
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import ScenarioResult

Understatements = Mapping[str, float]
"""The factor by the name of a latency's metric; a latency that is not understated is missing."""


def understatements_of(result: ScenarioResult) -> dict[str, float]:
    """Return the run's `Understatements`. A result does not say whether a read or a write timed out, so each kind is
    given as many timeouts as its failures allow. All of these requests count with the longest wait of any."""
    outcome = result.outcome
    timed_out = sum(outcome.failures_by_cause.get(cause, 0) for cause in TIMEOUT_CAUSES)
    never_ended = outcome.hung_requests + outcome.not_started
    waits_s = [result.longest_failure_s or 0.0, outcome.schedule_lag_s, *(hung.waited_s for hung in outcome.hung)]
    longest_wait_us = round(max(waits_s) * 1e6)
    groups = (
        ("", outcome.histogram, outcome.failures),
        ("reads_", outcome.read_histogram, outcome.reads_failed),
        ("writes_", outcome.write_histogram, outcome.writes_failed),
    )
    factors = {}
    for prefix, histogram, failures in groups:
        unanswered = min(timed_out, failures) + never_ended
        successes = Latencies.decode(histogram).buckets if unanswered else {}
        if not successes:
            continue
        with_unanswered = Counter(successes) + Counter({longest_wait_us: unanswered})
        for percentile in PERCENTILES:
            (shown_us,) = histogram_percentiles(successes, [percentile.percent])
            (true_us,) = histogram_percentiles(with_unanswered, [percentile.percent])
            if true_us > shown_us:
                factors[prefix + percentile.field] = true_us / shown_us
    return factors


def usual_factor(runs: Sequence[Understatements], metric: str) -> float:
    """Return the median factor by which the runs of one side understate this metric."""
    return median([run.get(metric, 1.0) for run in runs] or [1.0])
