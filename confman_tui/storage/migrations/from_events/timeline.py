"""Completes a run's result from its timeline."""

from collections.abc import Callable
from dataclasses import replace

from confman_tui.faults.report import with_unproven_recoveries
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.stalls_and_stuck_nodes import with_evidence_of_timeline

_FIRST_FORMAT_WITH_OUTAGES = 2


def with_stall_and_stuck_nodes(result: ScenarioResult, read_timeline: Callable[[], RunTimeline]) -> ScenarioResult:
    """Add what results have since 0.12.0: when users stalled, and which nodes were stuck or not seen to catch up.

    Reading the events takes a while, so it is done only if the run's page can use them. A node that is stuck without a
    fault has a warning anyway.
    """
    has_stall_and_snapshots = result.snapshots is not None and result.outcome.stalled_users > 0
    if result.stuck_nodes is not None or not (has_stall_and_snapshots or result.returns):
        return result
    findings = tuple(with_unproven_recoveries(finding, result.returns) for finding in result.findings)
    return with_evidence_of_timeline(replace(result, findings=findings), read_timeline())


def with_outages_and_node_names(result: ScenarioResult, manifest: Manifest, timeline: RunTimeline) -> ScenarioResult:
    """Add the outages outside elections, which results have since 0.2.0, and the nodes' names, since 0.6.0."""
    if manifest.schema_version < _FIRST_FORMAT_WITH_OUTAGES and timeline.roles.nodes:
        began = result.outcome.first_request_at(result.warmup_s)
        result = replace(result, outages=timeline.outages(began, result.outcome.ended))
    return result if result.node_names else replace(result, node_names=timeline.node_names.by_url)
