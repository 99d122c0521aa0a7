"""Run benchmarks, drills and capacity searches from pytest and scripts. Keywords are the names of the flags.

from confman_tui import api

with api.demo() as cluster:
    result = cluster.run("write-10u", duration="8s", faults="kill leader @2s for 3s")
    assert result.passed, result.summary
"""

import sys

if sys.platform == "win32":  # before the imports that fail there
    from confman_tui.core.machine.windows import USE_WSL

    raise ImportError(USE_WSL)

from confman_tui.api.cluster import Cluster, ab, connect, demo, hunt, launch
from confman_tui.api.result import (
    CheckResult,
    LeaderChange,
    Percentiles,
    RequestMetrics,
    Result,
    RunMetrics,
    ThresholdResult,
)
from confman_tui.core.errors import ClusterError, ConfmanTuiError, UsageError

__all__ = [
    "CheckResult",
    "Cluster",
    "ClusterError",
    "ConfmanTuiError",
    "LeaderChange",
    "Percentiles",
    "RequestMetrics",
    "Result",
    "RunMetrics",
    "ThresholdResult",
    "UsageError",
    "ab",
    "connect",
    "demo",
    "hunt",
    "launch",
]
