"""When a run at a fixed rate has kept up with it, and which thresholds apply to such a run."""

from confman_tui.results.model import ScenarioResult
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import MetricFamily, operation_kinds_of
from confman_tui.settings.scenarios import Scenario

MAX_BACKLOG_SHARE = 0.03
"""A trial that ends with more than this share of its requests still queued did not keep up."""


def applies_to_trials(threshold: Threshold, scenario: Scenario) -> bool:
    """Return whether a threshold can be checked in the scenario's trials; thresholds on election timings can't."""
    metric = threshold.definition
    has_requests = not operation_kinds_of(metric.selection).isdisjoint(scenario.workload.mix)
    of_election = metric.family is MetricFamily.ELECTIONS and bool(metric.field)
    return threshold.scenario in (None, scenario.name) and has_requests and not of_election


def fell_behind(result: ScenarioResult, step_s: float, idle_s: float) -> bool:
    """Return whether requests piled up in a trial of ``step_s`` planned seconds, so that a longer run would fail any
    latency limit. ``idle_s`` is the median latency without queueing."""
    outcome = result.outcome
    max_queue_s = MAX_BACKLOG_SHARE * (result.warmup_s + step_s)
    # The queue at the end, in seconds: the wait for the last responses, and the requests that were never sent.
    overrun_s = result.duration_s - step_s - idle_s
    queue_s = overrun_s + outcome.not_started / (result.rate or 1)
    # A growing queue delays the median by half its final length; a hiccup at the end does not.
    median_delay_s = (outcome.p50_us or 0) / 1e6 - idle_s
    had_growing_queue = queue_s > max_queue_s and median_delay_s > max_queue_s / 2
    return had_growing_queue or outcome.unserved > MAX_BACKLOG_SHARE * outcome.requests
