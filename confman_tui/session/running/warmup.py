"""A run's own warm-up (``--warmup``). It must not change how full the store is: a fuller store is often slower."""

import asyncio
import contextlib
from dataclasses import replace

from confman_tui.core.errors import ConfmanTuiError
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.warmth import Warmth
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.workload import KINDS_THAT_CHANGE_KEY_COUNT, MAX_WARMUP_KEYS, OperationKind

_RECOUNT_LEAD_S = 0.25
"""Keys are counted this long before the measurement starts, so that counting does not slow it down."""


async def with_warmup_keys_seeded(session: Session, plan: RunPlan) -> RunPlan:
    """Seed the few keys that the warm-up overwrites in place of its puts and deletes, and return the plan with them."""
    workload = plan.workload
    if not (plan.warmup_s and workload.request_share(*KINDS_THAT_CHANGE_KEY_COUNT)):
        return plan
    return replace(plan, warmup_keys=await session.cluster.dataset.seed_warmup_keys(min(plan.users, MAX_WARMUP_KEYS)))


async def recount_keys_after_warmup(cluster: ClusterConnection, run: ScenarioRun) -> None:
    """Correct the run's key count at the end of a warm-up that may add keys, by counters or by unknown requests.
    The earlier count stays if the cluster does not respond."""
    workload = run.plan.workload
    if not (run.plan.warmup_s and (OperationKind.CAS in workload.mix or not workload.has_known_requests)):
        return
    await asyncio.sleep(run.plan.warmup_s - _RECOUNT_LEAD_S)
    if (node := cluster.monitor.view.write_endpoint) is not None:
        with contextlib.suppress(ConfmanTuiError):
            run.entries_before = await cluster.dataset.count_keys(node, workload)


async def reassess_after_warmup(cluster: ClusterConnection, run: ScenarioRun) -> None:
    """Look at cold nodes again at the end of the warm-up, whose writes may have made them warm."""
    if run.plan.warmup_s and run.warmth is Warmth.COLD:
        await asyncio.sleep(run.plan.warmup_s - _RECOUNT_LEAD_S)
        if await cluster.warmth.assess() is Warmth.WARM:
            run.warmth = Warmth.WARM
