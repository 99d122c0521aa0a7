"""Finds the nodes whose latency stands out from that of the others."""

from __future__ import annotations

from statistics import median_low

from confman_tui.measurement.sample import UNKNOWN_NODE, SecondSample

MIN_FACTOR = 3
MIN_EXCESS_US = 20_000
"""Below this, one garbage collection would make an outlier of a node that responds within a millisecond."""


def is_outlier(sample: SecondSample, node: str) -> bool:
    """Return whether the node's p99 is far above the other nodes' median. With 13, 210 and 190 ms, both slow nodes are
    outliers, because of two other nodes the faster one counts. A node that alone had requests is never one."""
    p99s_us = {
        other: requests.p99_us
        for other, requests in (sample.by_node or {}).items()
        if requests.p99_us is not None and other != UNKNOWN_NODE
    }
    own_us = p99s_us.pop(node, None)
    if own_us is None or not p99s_us:
        return False
    usual_us = median_low(p99s_us.values())
    return own_us >= max(MIN_FACTOR * usual_us, usual_us + MIN_EXCESS_US)
