"""Prepares a run of a user's locustfile: refuses unsupported settings, loads the file, and chooses the interval of the
probe writes that detect write downtime."""

from __future__ import annotations

import asyncio
import contextlib
import os
from dataclasses import replace

from confman_tui.cluster.polling_mode import FAST_PROBE_INTERVAL_S
from confman_tui.core.errors import UsageError
from confman_tui.load.run_model import RunPlan
from confman_tui.session.events import Phase
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import DRILL_NAME, Routing

LOCUSTFILE_PROBE_INTERVAL_S = 0.5
"""Seconds between the probe writes that detect write downtime; faster probing would reduce the measured throughput."""


def reject_unsupported_locustfile_options(plan: RunPlan, settings: Settings) -> None:
    unsupported = {
        "--rate": plan.rate is not None,
        "--expect-workers": settings.expect_workers,
        f"--routing {plan.routing}": plan.routing is not Routing.HEALTHY,
        "--writes": plan.writes is not None,
        "--tls-server-name": plan.tls.server_name,
        "--probe 0 in a drill": settings.probe_s == 0 and plan.scenario == DRILL_NAME,
    }
    if plan.workload.locustfile and (flag := next((flag for flag, given in unsupported.items() if given), None)):
        raise UsageError(f"{flag} is not supported with the locustfile {plan.workload.name}; leave it out")


async def with_locustfile_loaded(session: Session, plan: RunPlan) -> RunPlan:
    """Have the workers import the plan's locustfile, if any, and return the plan with the file's digest. Returns soon
    after a stop. Raises UsageError if the file can't be run."""
    if not plan.workload.locustfile or session.stopping():
        return plan
    session.report_phase(Phase.GATHERING, plan.workload.name)
    registry = next(map(os.path.abspath, session.cluster.dataset.registry_files), "")
    loaded = asyncio.wrap_future(session.engine.load_locustfile(plan, registry))
    while not (loaded.done() or session.stopping()):
        await asyncio.wait([loaded], timeout=0.05)
    if not session.stopping():
        return replace(plan, workload=replace(plan.workload, digest=loaded.result()))
    session.engine.stop_run()
    with contextlib.suppress(UsageError):
        await loaded
    return plan


def probe_interval_s(plan: RunPlan) -> float:
    """Return the seconds between probe writes in a run; 0 (no probe) if the run's own writes show any downtime."""
    if not plan.workload.locustfile:
        return 0.0
    return FAST_PROBE_INTERVAL_S if plan.scenario == DRILL_NAME else LOCUSTFILE_PROBE_INTERVAL_S
