"""Decides whether the load itself set a run's throughput, which then says nothing of the cluster's limit."""

from collections.abc import Sequence
from statistics import fmean

from confman_tui.core.text.numbers import name_list
from confman_tui.results.curve import achieved_rate
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import ScenarioResult
from confman_tui.results.slow_nodes import slow_nodes
from confman_tui.results.statistics.repeats import median_of
from confman_tui.results.tree import runs_in
from confman_tui.settings.scenarios import DRILL_LOAD, DRILL_NAME, builtin_names, by_name

THINK_TIME = "think time"
FIXED_RATE = "the fixed rate"
_MIN_SHARE_OF_TIME_THINKING = 0.5
_MAX_STALLED_SHARE = 0.1
_MIN_MEASURED_THINK_S = 0.005
"""A shorter pause between requests may be the generator's own work."""


def pace_text(results: Sequence[ScenarioResult], labels: Sequence[str]) -> str:
    """Say what set the throughput and, of several results, of which; empty if the cluster may have set it in all."""
    labels_by_pacer: dict[str, list[str]] = {}
    for label, result in zip(labels, results, strict=True):
        pacer = pacer_of(result)
        if pacer and label not in labels_by_pacer.get(pacer, ()):
            labels_by_pacer.setdefault(pacer, []).append(label)
    if len(results) == 1:
        return "".join(f"{pacer} caps this throughput" for pacer in labels_by_pacer)
    return "; ".join(f"{pacer} caps req/s in {name_list(paced)}" for pacer, paced in labels_by_pacer.items())


def was_held_up(result: ScenarioResult) -> bool:
    """Return whether the cluster has cost throughput in any repeat: a slow node did, or users were stalled for long."""
    return any(map(_was_run_held_up, runs_in(result)))


def _was_run_held_up(run: ScenarioResult) -> bool:
    if any(slow.p50 is not None for slow in slow_nodes(run)):
        return True
    stall_s = run.stall.seconds if run.stall is not None and run.stall.users else 0.0
    downtime_s = sum(outage.seconds for outage in run.outages)
    return max(stall_s, downtime_s) > _MAX_STALLED_SHARE * run.outcome.measured_s


def pacer_of(result: ScenarioResult) -> str:
    """Return `FIXED_RATE` if the run kept its rate, `THINK_TIME` if its users mostly thought and were not held
    up, and else nothing."""
    rps = median_of(result, "rps")
    if not rps or result.generator_bound is not None:
        return ""
    if result.rate is not None:
        lowest_rate = min([result.rate, *(change.rate for change in result.rate_changes)])
        return FIXED_RATE if achieved_rate(result, lowest_rate) else ""
    if not result.users or result.outcome.think_s == 0:  # as with a count that gives no user a second request
        return ""
    seconds_per_request = result.mean_users / rps
    is_paced = _think_time_s(result, seconds_per_request) >= _MIN_SHARE_OF_TIME_THINKING * seconds_per_request
    return THINK_TIME if is_paced and not was_held_up(result) else ""


def _think_time_s(result: ScenarioResult, seconds_per_request: float) -> float:
    """Return the mean think time of a built-in scenario. That of another load is not recorded: it is what the latency
    leaves of a user's time for each request. 0 if it is unknown."""
    name = DRILL_LOAD if result.catalogue_name == DRILL_NAME else result.catalogue_name
    outcome = result.outcome
    if name in builtin_names() and not (result.workload or outcome.named):
        return fmean(by_name(name).wait_s)
    buckets = Latencies.decode(outcome.histogram).buckets
    # the time of a failed request is in no histogram, and a load shape has no one number of users
    if not buckets or outcome.failures or outcome.shape_users is not None or (result.stall and result.stall.users):
        return 0.0
    idle_s = seconds_per_request - fmean(buckets.keys(), buckets.values()) / 1e6
    return idle_s if idle_s >= _MIN_MEASURED_THINK_S else 0.0
