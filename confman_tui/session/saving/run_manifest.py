"""Builds the manifest (``run.json``) of a saved run before the run begins."""

from __future__ import annotations

from typing import Any

import msgspec

from confman_tui.load.run_model import RunPlan
from confman_tui.results.store.manifest import ClusterInfo, Manifest, MonitoringInfo, RunKind
from confman_tui.results.store.process_info import RunEnvironment
from confman_tui.results.store.run_folder import id_for
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import Routing, Target


def manifest_for(
    kind: RunKind,
    name: str,
    started: float,
    settings: Settings,
    cluster: ClusterConnection,
    environment: RunEnvironment,
    **overrides: Any,
) -> Manifest:
    """Return the manifest of a run that begins at ``started`` (epoch seconds). ``overrides`` replace its fields."""
    common = Manifest(
        id=id_for(started, name, settings.tier),
        kind=kind,
        started=started,
        scenario=name,
        tier=settings.tier,
        label=settings.redact(settings.label or ""),
        payload_bytes=settings.payload_bytes,
        workers=settings.workers + settings.expect_workers,
        request_timeout_s=settings.request_timeout_s,
        poll_timeout_s=settings.poll_timeout_s,
        watch=MonitoringInfo(poll_s=settings.poll_s, alert_s=settings.poll_alert_s, probe_s=settings.probe_s),
        protocol=cluster.found.access.protocol,
        versions=environment.versions,
        machine=environment.machine,
        cluster=ClusterInfo(
            nodes=cluster.nodes,
            entry=cluster.first_endpoint,
            context=(settings.context or "") if cluster.demo is None else "",
            demo=cluster.demo is not None,
            fsync=cluster.fsync,
            heartbeat_ms=settings.demo_heartbeat_ms if cluster.demo is not None else None,
            rtt_ms=settings.demo_rtt_ms if cluster.demo is not None else 0,
            relay=cluster.demo is not None and settings.demo_relay,
            election_timeout_ms=settings.demo_election_timeout_ms if cluster.demo is not None else None,
            system=cluster.system.facts.title,
            server_version=cluster.found.version,
            consistency=settings.consistency or next(iter(cluster.system.facts.consistencies), ""),
        ),
        git_commit=environment.git_commit,
        git_branch=environment.git_branch,
        writer_pid=environment.pid,
        writer_started=environment.started,
    )
    return msgspec.structs.replace(common, **overrides)


def manifest_fields_of_plan(plan: RunPlan, keys_before_run: int) -> dict[str, Any]:
    return {
        "of_scenario": plan.scenario,
        "workload": plan.workload.description,
        "protocol": plan.access.protocol,
        "users": plan.users,
        "rate": plan.rate,
        "duration_s": plan.duration_s,
        "payload_bytes": plan.value_bytes or None,
        "payload_kind": str(plan.payload_kind) if plan.write_share > 0 else None,
        "reads": str(plan.reads) if plan.target is Target.ANY else None,
        "writes": str(plan.writes_to) if plan.write_share > 0 else None,
        "routing": str(plan.routing),
        "keepalive_s": None if plan.routing is Routing.HEALTHY else plan.keepalive_s,
        "warmup_s": plan.warmup_s,
        "workers": plan.workers,
        "entries_before": keys_before_run,
        "request_timeout_s": plan.request_timeout_s,
    }
