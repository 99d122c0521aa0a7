"""Derives a manifest's metrics and verdict from a run's result."""

from __future__ import annotations

from typing import Any

import msgspec

from confman_tui.cluster.polling_mode import WatchUse
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.store.manifest import ManifestMetrics, MonitoringInfo
from confman_tui.results.verdict import Verdict, short_reason, verdict_of


def verdict_fields_of_result(result: ScenarioResult | DrillEnded | RunSeries) -> dict[str, Any]:
    return verdict_fields(verdict_of(result))


def with_verdict_of(metrics: ManifestMetrics, result: ScenarioResult | DrillEnded | RunSeries) -> ManifestMetrics:
    return msgspec.structs.replace(metrics, **verdict_fields_of_result(result))


def verdict_fields(verdict: Verdict) -> dict[str, Any]:
    return {
        "verdict": verdict.main_reason or "ok",
        "state": str(verdict.state),
        "exit_code": verdict.exit_code,
        "reasons": tuple(dict.fromkeys(map(short_reason, verdict.reasons))),
    }


def manifest_fields_of(result: ScenarioResult) -> dict[str, Any]:
    outcome = result.outcome
    found: dict[str, Any] = {
        "ended": outcome.ended,
        "stopped_early": outcome.stopped_early,
        "duration_s": result.duration_s,
        "figures": scenario_run_metrics(result),
    }
    if result.watch is not None:
        found["watch"] = _monitoring_info(result.watch)
    return found


def _monitoring_info(usage: WatchUse) -> MonitoringInfo:
    pace = usage.pace
    return MonitoringInfo(
        poll_s=pace.poll_s,
        alert_s=pace.poll_alert_s,
        probe_s=pace.probe_s,
        polls=usage.polls,
        probe_writes=usage.probe_writes,
    )


def scenario_run_metrics(result: ScenarioResult) -> ManifestMetrics:
    outcome, verification = result.outcome, result.verification
    return ManifestMetrics(
        requests=outcome.requests,
        failed=outcome.failures,
        rps=outcome.rps,
        p50_us=outcome.p50_us,
        p99_us=outcome.p99_us,
        elections=sum(not one.stalled for one in result.elections),
        longest_without_writes_s=max((one.seconds for one in result.outages), default=None),
        client_stall_s=outcome.client_stall_s,
        lost=verification.lost if verification is not None and verification.conclusive else None,
        **verdict_fields_of_result(result),
    )


def series_run_metrics(series: RunSeries) -> ManifestMetrics:
    """Return totals over the steps; throughput and p99 are set only for a capacity search, from its best trial."""
    results = series.results
    verified = [one.verification for one in results if one.verification is not None and one.verification.conclusive]
    found = series.capacity
    best = results[found.best_trial_index] if found is not None and found.best_trial_index is not None else None
    return ManifestMetrics(
        rps=best.rate if best is not None else None,
        p99_us=best.outcome.p99_us if best is not None else None,
        requests=sum(one.outcome.requests for one in results),
        failed=sum(one.outcome.failures for one in results),
        elections=sum(not item.stalled for one in results for item in one.elections),
        longest_without_writes_s=max((item.seconds for one in results for item in one.outages), default=None),
        client_stall_s=max((one.stall.seconds for one in results if one.stall), default=None),
        lost=sum(one.lost for one in verified) if verified else None,
        **verdict_fields_of_result(series),
    )
