"""Finds the nodes whose latency or fsync time stands out from that of the others, on the dashboard and in a result."""

from collections.abc import Collection, Sequence
from statistics import median_low
from typing import NamedTuple

from confman_tui.measurement.outcome import NodeOutcome
from confman_tui.measurement.sample import UNKNOWN_NODE, SecondSample
from confman_tui.results.model import ScenarioResult
from confman_tui.results.node_timings import undisturbed_nodes

MIN_FACTOR = 3
MIN_EXCESS_US = 20_000
"""Below this, one garbage collection would make an outlier of a node that responds within a millisecond."""
_MIN_SUCCESSES = 5
_MAX_WRITE_SHARE_DIFFERENCE = 0.25


class Outlier(NamedTuple):
    own_us: float
    usual_us: float
    """The median of the other nodes."""


class SlowNode(NamedTuple):
    """A node that stands out. At least one of ``p50`` and ``fsync`` is set."""

    node: str
    p50: Outlier | None
    """The median latency of the requests that were sent to the node."""
    fsync: Outlier | None
    """The mean time of the node's fsyncs."""


def _outlier(own_us: float | None, others_us: Collection[float]) -> Outlier | None:
    """Return None unless ``own_us`` is far above the median of ``others_us``, and also if there are no others. Of two
    other nodes, the faster is the median: with 13, 210 and 190 ms, both slow nodes are outliers."""
    if own_us is None or not others_us:
        return None
    usual_us = median_low(others_us)
    stands_out = own_us >= max(MIN_FACTOR * usual_us, usual_us + MIN_EXCESS_US)
    return Outlier(own_us, usual_us) if stands_out else None


def is_outlier(sample: SecondSample, node: str) -> bool:
    """Return whether the node's p99 stands out in this second."""
    p99s_us = {
        other: requests.p99_us
        for other, requests in (sample.by_node or {}).items()
        if requests.p99_us is not None and other != UNKNOWN_NODE
    }
    own_us = p99s_us.pop(node, None)
    return _outlier(own_us, p99s_us.values()) is not None


def slow_nodes(run: ScenarioResult) -> list[SlowNode]:
    """Return the nodes that stand out in a run, or in the last of its repeats.

    A node stands out if its time is at least 3 times the median of the other nodes, and 20 ms above it. Two times are
    compared:

    - The p50 of the requests that the node served, among nodes with at least 5 successes and a similar share of writes.
      Behind a load balancer, the requests are counted by member instead of by endpoint.
    - The node's own mean fsync time, if the run wrote anything. The targets of faults are left out, because a paused
      node times its pause, and so are restarted nodes.
    """
    served = [
        totals
        for totals in run.outcome.by_member or run.outcome.by_node
        if totals.node and totals.node != UNKNOWN_NODE and totals.reads_ok + totals.writes_ok >= _MIN_SUCCESSES
    ]
    p50_by_node = {totals.node: _outlier(totals.p50_us, _p50s_of_like_nodes(totals, served)) for totals in served}

    fsyncs_us = {}
    for metrics in undisturbed_nodes(run) if run.outcome.writes_ok else ():
        if (mean_ms := metrics.activity.flushes.mean_ms) is not None:
            fsyncs_us[metrics.node] = 1000 * mean_ms

    found = []
    for node in sorted(p50_by_node.keys() | fsyncs_us.keys()):
        fsync = _outlier(fsyncs_us.get(node), [us for other, us in fsyncs_us.items() if other != node])
        if fsync is not None or p50_by_node.get(node) is not None:
            found.append(SlowNode(node, p50_by_node.get(node), fsync))
    return found


def _p50s_of_like_nodes(own: NodeOutcome, served: Sequence[NodeOutcome]) -> list[int]:
    """Return the p50 of each other node that got about the same mix of reads and writes. A leader that gets all writes
    is not slow because the followers' reads are quicker."""
    p50s_us = []
    for other in served:
        is_alike = abs(_write_share(other) - _write_share(own)) <= _MAX_WRITE_SHARE_DIFFERENCE
        if other is not own and is_alike and other.p50_us is not None:
            p50s_us.append(other.p50_us)
    return p50s_us


def _write_share(totals: NodeOutcome) -> float:
    return totals.writes_ok / (totals.reads_ok + totals.writes_ok)
