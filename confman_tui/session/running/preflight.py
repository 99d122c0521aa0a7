"""Refuses runs that are impossible or would harm the cluster, before anything is written."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.load.open_files import allow
from confman_tui.load.run_model import RunPlan
from confman_tui.session.events import Level
from confman_tui.session.monitors.streams import planned_streams
from confman_tui.session.running.runs import planned_writes, schedule_of
from confman_tui.session.session import Session
from confman_tui.settings.fault_kinds import LINKS, FaultKind
from confman_tui.workloads.data.space import stored_bytes
from confman_tui.workloads.streams.calls import stream_connections
from confman_tui.workloads.support import check_workload

_STALLING = frozenset((FaultKind.PAUSE, *LINKS))
"""Faults that make requests hang instead of fail."""


async def preflight(
    session: Session, plans: Sequence[RunPlan], *, fault: str | None = None, scheduled: bool = True
) -> None:
    """Check all runs of an activity together, and allow this process enough open files for them.

    Args:
        session: with an open cluster.
        plans: one for each run, repeats included.
        fault: the kind that a drill injects.
        scheduled: whether ``--faults`` applies to them.

    Raises:
        UsageError: too many connections for this machine or a node, too little quota, or an impossible schedule.
    """
    settings, cluster = session.settings, session.cluster
    warnings: dict[str, None] = {}
    for plan in plans:
        beside = stream_connections(*planned_streams(plan)[:2])
        check_workload(plan.scenario, plan.workload, cluster.system, plan.payload_bytes, plan.payload_kind)
        # remote workers raise their own limit
        if settings.workers or not settings.expect_workers:
            allow(plan.users, len(cluster.monitor.nodes), settings.workers + settings.expect_workers)
        faults = [step.kind for step in schedule_of(session, plan)] if scheduled and fault is None else [fault]
        if (limit := cluster.connection_limit) is not None:
            stalls = not _STALLING.isdisjoint(faults)
            warnings[limit.check(plan, len(cluster.monitor.view.ready), stalls=stalls, beside=beside)] = None
    if not settings.read_only:
        await _check_quota(session, [plan for plan in plans if not plan.workload.read_only])
    for warning in filter(None, warnings):
        session.notice(warning, Level.WARNING)


async def _check_quota(session: Session, writing: Sequence[RunPlan]) -> None:
    """The runs add up, because deleting keys frees no space."""
    dataset = session.cluster.dataset
    space = await dataset.space()
    seeding = 0 if dataset.seeded else stored_bytes(dataset.tier.keys, dataset.usual_bytes)
    space.check_bytes("seeding", seeding)
    runs = sum(stored_bytes(planned_writes(plan) + plan.workload.seeded_keys, plan.value_bytes) for plan in writing)
    space.check_bytes(", ".join(dict.fromkeys(plan.scenario for plan in writing)), seeding + runs)
