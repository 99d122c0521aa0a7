"""`LoadSource`: what makes a run's load. That is our own users, unless a feature brings others.

This is the session's side. A source whose users are not ours gives the engine a `PreparedRun` (``load/``). What the
program can know of the requests is said by the `Workload`, which workers and results have too.
"""

from dataclasses import replace
from typing import Protocol, override

from confman_tui.feature import features
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.events import Phase
from confman_tui.session.running.warmup import with_warmup_keys_seeded
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.workload import Workload

NORMAL_POLLING_TIMEOUT_S = 5.0
"""How long a run waits for health polls to return to their normal rate. Seeding a slow cluster can trigger fast
polling, which lowers a real cluster's read throughput by a quarter, and its write throughput by more."""


class LoadSource(Protocol):
    min_workers: int
    """How many worker processes it needs at least; 0 if its users can run in this process."""
    can_be_paused: bool
    """Whether it can be left without users for a while, and then go on."""
    may_overwrite_seeds: bool
    """Whether its writes may change the values of the seeded keys."""
    judges_failed_requests: bool
    """Whether it has a finding of its own that decides if failed requests fail the run."""

    def check(self, plan: RunPlan, settings: Settings, *, measures_failovers: bool) -> None:
        """Raise UsageError if it can't make this load. See `RunPurpose` for ``measures_failovers``."""

    async def prepare(self, session: Session, plan: RunPlan, *, is_step: bool) -> RunPlan:
        """Make the data and the users ready for `Engine.run`, and return the plan with what that has decided.
        ``is_step`` is whether the run is a step of a series. Returns soon after a stop. Raises UsageError or
        ClusterError."""


class OwnUsers(LoadSource):
    """The users of ``load/users.py``, which send the workload's mix."""

    min_workers = 0
    can_be_paused = True
    may_overwrite_seeds = False
    judges_failed_requests = False

    @override
    def check(self, plan: RunPlan, settings: Settings, *, measures_failovers: bool) -> None:
        """They can carry out every plan."""

    @override
    async def prepare(self, session: Session, plan: RunPlan, *, is_step: bool) -> RunPlan:
        plan = await _with_workload_keys_seeded(session, plan)
        return await with_warmup_keys_seeded(session, plan)


def load_source_of(workload: Workload) -> LoadSource:
    for feature in features():
        if (source := feature.load_source(workload)) is not None:
            return source
    return OwnUsers()


async def _with_workload_keys_seeded(session: Session, plan: RunPlan) -> RunPlan:
    """Remove the previous workload's keys, seed the keys of the plan's workload, and return the plan with them."""
    cluster = session.cluster
    workload = plan.workload
    if workload.keys:
        session.report_phase(Phase.SEEDING, f"{workload.keys:,} keys of {workload.name or plan.scenario}")
    await cluster.dataset.remove_workload_keys()
    if not workload.keys:
        return plan
    key_space = await cluster.dataset.seed_workload_keys(workload, plan.payload_bytes)
    await cluster.monitor.wait_for_normal_polling(NORMAL_POLLING_TIMEOUT_S, session.stopping)
    return replace(plan, key_space=key_space)
