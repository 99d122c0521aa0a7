"""Where the nodes' time went in a run that writes, by their own metrics.

Applying, fsync and replication overlap, so the three timings don't add up to a latency, and none is shown as a cause.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import reduce
from statistics import median

from confman_tui.clients.metrics.activity import NO_DURATIONS, Durations
from confman_tui.core.text.numbers import three_digits
from confman_tui.results.formatting import rounded
from confman_tui.results.model import NodeMetrics, ScenarioResult

TIMING_LABELS = {"apply_ms": "apply per write", "fsync_ms": "fsync", "append_ms": "append"}
BUSY_APPLYING_SHARE = 0.7
_MIN_SCRAPED_SHARE = 0.8
"""A node's total apply time stands for the run if its scrapes cover this share of it."""

NodeTimings = Mapping[str, float]
"""Milliseconds by the keys of `TIMING_LABELS`, without those that the nodes did not report."""


def node_timings_of(result: ScenarioResult) -> NodeTimings:
    """Return the slowest node's apply time per acknowledged write, and the mean times of fsync and AppendEntries.

    We divide the total apply time by our own count of writes. The nodes' mean would be wrong, because DotNext
    (Confman's Raft library) can count an entry twice.
    """
    if result.parts:
        return median_timings([node_timings_of(part) for part in result.parts])
    if not result.outcome.writes_ok:
        return {}
    activities = [metrics.activity for metrics in undisturbed_nodes(result)]
    applying_s = max(_applying_shares(result).values(), default=0.0) * _load_s(result)
    timings = {
        "apply_ms": 1000 * applying_s / _acknowledged_writes(result),
        "fsync_ms": _mean_ms(activity.flushes for activity in activities),
        "append_ms": _mean_ms(activity.appends for activity in activities),
    }
    return {name: value for name, value in timings.items() if value}


def median_timings(runs: Sequence[NodeTimings]) -> NodeTimings:
    """Return each timing's median over the runs that have it."""
    medians = {}
    for name in TIMING_LABELS:
        values = [run[name] for run in runs if name in run]
        if values:
            medians[name] = median(values)
    return medians


def node_busy_applying(result: ScenarioResult) -> tuple[str, float] | None:
    """Return the node that spent the largest share of a run applying entries, and that share; None unless it is above
    `BUSY_APPLYING_SHARE`."""
    shares_and_nodes = []
    for run in result.parts or [result]:
        if run.outcome.writes_ok:
            shares_and_nodes += [(share, node) for node, share in _applying_shares(run).items()]
    share, node = max(shares_and_nodes, default=(0.0, ""))
    if share > BUSY_APPLYING_SHARE:
        return node, min(share, 1.0)
    return None


def timings_document(timings: NodeTimings) -> dict[str, float | None]:
    return {name: rounded(timings.get(name), 3) for name in TIMING_LABELS}


def timing_text(ms: float) -> str:
    """Format milliseconds without the unit. A store in memory applies a write in some microseconds."""
    return three_digits(ms) if ms >= 0.1 else f"{ms:.3f}"


def undisturbed_nodes(result: ScenarioResult) -> list[NodeMetrics]:
    """Leave out the targets of faults: a paused node times its pause, and a restarted one applies its log again."""
    targets = {fault.node for fault in result.faults if not fault.not_done}
    return [metrics for metrics in result.node_metrics if metrics.node not in targets and not metrics.activity.restarts]


def _applying_shares(result: ScenarioResult) -> dict[str, float]:
    """Return the share of its time that each node spent applying entries, if its scrapes cover enough of the load."""
    began = result.outcome.first_request_at(result.warmup_s)
    min_scraped_s = _MIN_SCRAPED_SHARE * _load_s(result)
    shares = {}
    for metrics in undisturbed_nodes(result):
        activity = metrics.activity
        scraped_s = min(activity.until, result.outcome.ended) - max(activity.since, began)
        if min_scraped_s > 0 and scraped_s >= min_scraped_s:
            shares[metrics.node] = activity.applies.total_ms / 1000 / scraped_s
    return shares


def _load_s(result: ScenarioResult) -> float:
    """Return for how long the load ran, including its warm-up."""
    return result.outcome.ended - result.outcome.first_request_at(result.warmup_s)


def _acknowledged_writes(result: ScenarioResult) -> float:
    """Count the writes that the nodes' metrics cover. Besides those of the measured load, these are the writes of the
    warm-up, of the monitoring's probe, and of ``--check-reads``."""
    outcome = result.outcome
    writes: float = outcome.writes_ok
    if outcome.opening is not None and outcome.opening.left_out:
        # The opening seconds were a warm-up. Their successes are not counted by kind, so we assume the same share of
        # writes as in the rest of the run.
        writes += outcome.opening.ok * outcome.writes_ok / (outcome.reads_ok + outcome.writes_ok)
    if result.verification is not None:
        writes += result.verification.by_probe
    if result.reads_verdict is not None:
        writes += result.reads_verdict.writes
    return writes


def _mean_ms(timings: Iterable[Durations]) -> float | None:
    return reduce(Durations.merged, timings, NO_DURATIONS).mean_ms
