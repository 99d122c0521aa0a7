"""What 0.10.0 changed."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from pathlib import Path

from confman_tui.results.metrics import LATENCIES, READ_LATENCIES, WRITE_LATENCIES
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.counting_rules import (
    NEGLIGIBLE_SHARE,
    CountingRule,
    has_compared_speed,
    note_rule,
    successes_of,
)
from confman_tui.storage.migrations.run_files import saved_document, saved_number


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Note that the run had no measured window."""
    metrics = []
    if has_compared_speed(manifest):
        if _may_differ_from_window(manifest, saved_document(folder, "*summary.json")):
            metrics.append("rps")
        metrics += _latencies_with_start(manifest)
    note_rule(manifest, CountingRule.NO_WINDOW, metrics)


def _latencies_with_start(manifest: Document) -> Iterator[str]:
    """Yield the latencies that the warm-up's last requests or the start of an open loop's users could have raised.
    Either can explain a slower tail, but only both together a slower median."""
    causes = (manifest.get("warmup_s"), manifest.get("rate"))
    for metric in (*LATENCIES, *READ_LATENCIES, *WRITE_LATENCIES):
        if all(causes) if metric.name.endswith("p50_us") else any(causes):
            yield metric.name


def _may_differ_from_window(manifest: Document, summary: Document) -> bool:
    """Return whether the wait for the last responses could have lowered the run's throughput by a share that matters,
    or the warm-up's last requests could have raised it. Those ended within the time of the slowest request, and in a
    closed loop each user had at most one."""
    duration_s = manifest.get("duration_s")
    slowest_us = saved_number(summary, "max_us")
    if not duration_s or slowest_us is None:
        return bool(successes_of(manifest))
    slowest_s = max(slowest_us / 1e6, saved_number(summary, "client_stall_s") or 0.0)
    if manifest["figures"].get("failed"):
        slowest_s = max(slowest_s, saved_number(summary, "longest_failure_s") or manifest.get("request_timeout_s") or 0)
    if _unsaved_final_wait_s(manifest, summary, slowest_s) > NEGLIGIBLE_SHARE * duration_s:
        return True
    in_flight = inf if manifest.get("rate") else manifest.get("users") or inf
    is_share_that_matters = in_flight > NEGLIGIBLE_SHARE * successes_of(manifest)
    return bool(manifest.get("warmup_s")) and is_share_that_matters and slowest_s > NEGLIGIBLE_SHARE * duration_s


def _unsaved_final_wait_s(manifest: Document, summary: Document, slowest_s: float) -> float:
    """Return how long the run can have waited for its last responses.

    - With ``--duration``, that is the time beyond it.
    - A scenario's own duration is in whole seconds, so a wait of under a second is the fraction of the run's.
    - Otherwise, as after a stop, it is at most the time of the slowest request.
    """
    if manifest.get("stopped_early"):
        return slowest_s
    duration_s: float = manifest["duration_s"]
    if planned_s := saved_number(summary, "settings", "duration_s"):
        return duration_s - planned_s
    return min(slowest_s, duration_s % 1) if slowest_s < 1 else slowest_s
