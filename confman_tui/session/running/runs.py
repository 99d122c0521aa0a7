"""Runs a scenario on the open cluster, ``--repeat`` times, and verifies each run."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Literal

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.bounds import transfer_time_s
from confman_tui.clients.tls import TlsOptions
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Operation
from confman_tui.load.run_model.plan import RunPlan
from confman_tui.load.schedule import default_open_loop_users
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.selection import configured_thresholds, thresholds_for_run
from confman_tui.results.tree import runs_in
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.events import Phase, ScenarioEnded, ScenarioStarted
from confman_tui.session.running.conclusion import verify_and_build_result
from confman_tui.session.running.fault_plan import faults_of_run, planned_duration_s, schedule_text
from confman_tui.session.running.fault_scheduler import running_fault_schedule
from confman_tui.session.running.locustfiles import (
    probe_interval_s,
    reject_unsupported_locustfile_options,
    with_locustfile_loaded,
)
from confman_tui.session.running.progress_check.monitor import ProgressMonitor, checking_progress
from confman_tui.session.running.seeded_keys import return_to_seeded_keys, value_check_mode
from confman_tui.session.running.seeding import reset_to_seeded, seed_if_needed
from confman_tui.session.running.warmup import after_separate_warmup, recount_keys_after_warmup, with_warmup_keys_seeded
from confman_tui.session.saving.quota_guard import MAX_STOP_DELAY_S
from confman_tui.session.saving.run_load import why_load_is_fixed
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.faults.schedule import Schedule, ends_the_run
from confman_tui.settings.scenarios import DRILL_NAME, ReadRouting, Routing, Scenario, Target, name_with_users
from confman_tui.settings.workload import WRITE_KINDS, OperationKind
from confman_tui.storage.previous_run import PreviousRun
from confman_tui.storage.previous_suite import PreviousSuite
from confman_tui.workloads.data.space import QuotaSpace
from confman_tui.workloads.probe import WriteProbe
from confman_tui.workloads.streams.calls import stream_connections

NORMAL_POLLING_TIMEOUT_S = 5.0
"""How long a run waits for health polls to return to their normal rate. Seeding a slow cluster can trigger fast
polling, which lowers a real cluster's read throughput by a quarter, and its write throughput by more."""
_MAX_WRITES_PER_USER_PER_S, _MAX_BYTES_PER_S = 200, 100 * 1024**2
"""Throughput that hardly any cluster exceeds, used to estimate how much a run will write."""
WRITE_STREAM_WAIT_S = 0.3
"""How long to wait after a run for the reports of its last writes, so that an election near its end is not missed."""
CANARY_INTERVAL_S = 0.2
_MAX_CANARIES_IN_FLIGHT = 4
"""Limited because canary writes (see `write_canaries`) share the session's client and must not delay its requests."""


@dataclass(frozen=True)
class SeriesStep:
    """The settings of one step of a series (runs of a scenario with varying users, rate, payload or key count).
    ``users``, ``payload_bytes``, ``rate`` and ``warmup_s`` are None if the usual value applies."""

    label: str
    """For example ``step 3 of 4``."""
    stem: str
    """The base name of the step's files, without the tier prefix."""
    duration_s: float
    users: int | None = None
    payload_bytes: int | None = None
    prepare: Callable[[], Awaitable[None]] | None = None
    """Prepares the data before each of the step's runs."""
    faults: bool = True
    """Whether ``--faults`` applies to the step."""
    rate: float | None = None
    warmup_s: float | None = None
    objective: tuple[Threshold, ...] = ()
    """For a capacity search's trial, which is never repeated: the thresholds that replace the configured ones."""
    kind: SeriesKind | None = None
    planned_steps: int | None = None
    """The runs of the whole series, without their repeats; None in a capacity search."""


def effective_settings(session: Session) -> Settings:
    """Return the settings with the tier, demo flag and request timeout that are actually in use."""
    cluster = session.cluster
    return replace(
        session.settings,
        tier=cluster.dataset.tier.name,
        demo=cluster.demo is not None,
        request_timeout_s=cluster.request_timeout_s,
    )


def _routing(settings: Settings, scenario: Scenario) -> Routing:
    """Return ``--routing`` if given, else the workload's routing, else ``healthy``. The workload's routing is ignored
    if ``--reads`` or ``--writes`` selects nodes, because those options need ``healthy`` routing."""
    directed = {settings.reads, settings.writes} - {ReadRouting.ALL, None}
    return Routing(settings.routing or (None if directed else scenario.workload.routing) or Routing.HEALTHY)


def _read_routing(session: Session) -> ReadRouting:
    """Return ``--reads``; by default only the leader of a store whose followers serve nothing."""
    reads = ReadRouting(session.settings.reads)
    return ReadRouting.LEADER if reads is ReadRouting.ALL and session.cluster.system.facts.leader_only else reads


def plan_for(session: Session, scenario: Scenario, step: SeriesStep | None = None) -> RunPlan:
    settings = session.settings
    dataset = session.cluster.dataset
    rate = session.settings.rate
    payload_bytes = (step.payload_bytes if step is not None else None) or settings.payload_bytes
    payload_bytes = max(scenario.workload.size_weights(payload_bytes))
    if step is not None and step.rate is not None:
        rate = step.rate
    elif rate is None and not settings.user_steps:
        rate = scenario.rate
    timeout_s = session.cluster.request_timeout_s
    if settings.request_timeout_s is None:
        # large values take their time: 50 MB took a real cluster up to 7 s
        timeout_s += int(transfer_time_s(max(payload_bytes, dataset.seeded_value_bytes)))
    own_users = scenario.users if rate is None else default_open_loop_users(rate, scenario.users, timeout_s)
    if rate is not None and (limit := session.cluster.connection_limit) is not None:
        own_users = min(
            own_users,
            limit.safe_users(timeout_s, stream_connections(scenario.workload.watchers, scenario.workload.leases)),
        )
    parameters = settings.run_parameters()
    parameters |= {
        "users": (step.users if step is not None else settings.users) or own_users,
        "duration_s": step.duration_s if step is not None else planned_duration_s(settings, scenario.duration_s),
        "payload_bytes": payload_bytes,
        "rate": rate,
        "warmup_s": (step.warmup_s if step is not None else None) or settings.warmup_s,
        "routing": _routing(settings, scenario),
        "reads": _read_routing(session),
    }
    return RunPlan(
        **parameters,
        scenario=scenario.name,
        target=scenario.target,
        workload=scenario.workload,
        namespaces=dataset.namespaces,
        keys=dataset.keys,
        api_key=session.cluster.api_key,
        access=replace(session.cluster.found.access_for(scenario.workload), account=session.cluster.client.account),
        workers=max(settings.workers + settings.expect_workers, 1 if scenario.workload.locustfile else 0),
        request_timeout_s=timeout_s,
        full_history=settings.full_history,
        seeded_bytes=dataset.seeded_value_bytes,
        tls=TlsOptions.of(settings),
        check_values=value_check_mode(session, scenario.workload),
    )


async def run_scenario(
    session: Session,
    scenario: Scenario,
    step: SeriesStep | None = None,
    *,
    fresh: bool = False,
    baseline: PreviousSuite | None = None,
) -> ScenarioResult | None:
    """Run a scenario ``--repeat`` times on the same data; None if stopped before any run finished. With ``fresh``, it
    starts from the seeded data. It is compared with its run in the ``baseline`` or else with its previous result. A
    series step is not compared with, and does not replace, that result. Raises ClusterError or UsageError."""
    plan = plan_for(session, scenario, step)
    name = scenario.name if plan.rate is not None else name_with_users(scenario.name, plan.users)
    previous: PreviousSuite | PreviousRun | None = baseline
    if previous is None and step is None and not session.is_sample:
        previous = PreviousRun(effective_settings(session), name)
    done: ScenarioResult | None = None
    for number in range(1, _repeat_count(session, step) + 1):
        run = await _prepare_run(session, scenario, step, number, fresh=fresh)
        if run is None:
            break
        with as_current_run(session, run):
            async with checking_progress(session, run) as progress:
                await _send_load(session, run)
                latest = await _finish_run(session, run, progress)
        earlier = [] if done is None else runs_in(session.tree.with_amendments(done))
        done = run.save(latest, earlier) if previous is None else run.save(latest, earlier, previous.with_comparison)
        session.tree.add_part(done)
        session.emit(ScenarioEnded(done, trial=done.is_trial))
        if done.aborted:
            break
    return done


def _repeat_count(session: Session, step: SeriesStep | None) -> int:
    return 1 if step is not None and step.objective else session.settings.repeat


async def _prepare_run(
    session: Session, scenario: Scenario, step: SeriesStep | None, repeat: int, *, fresh: bool
) -> ScenarioRun | None:
    """Wait for a leader and prepare the data and workers for one repeat; return None if the user stopped the run."""
    cluster = session.cluster
    settings = session.settings
    leader = await cluster.wait_for_leader()
    if session.stopping():
        return None
    if session.is_restart_unchecked:
        await seed_if_needed(session)
    if cluster.dataset.maybe_overwritten and scenario.write_share < 1 and not scenario.workload.locustfile:
        session.report_phase(Phase.SEEDING, "again, after a locustfile")  # built-in reads check the seeded values
        await cluster.dataset.reseed(cluster.dataset.seeded_value_bytes)
    if step is not None:
        if step.prepare is not None:
            await step.prepare()
    elif settings.fresh or (settings.repeat > 1 and scenario.write_share > 0):
        # otherwise each writing run would find more entries than the one before
        await reset_to_seeded(session)
    elif fresh:
        await return_to_seeded_keys(session)
    if leader is None or session.stopping():
        return None
    if cluster.monitor.fast_polling:
        text = f"{scenario.name} starts in a few seconds: waiting for fast polling to end"
        session.notice(text, title=f"{scenario.name} starts shortly")
        await cluster.monitor.wait_for_normal_polling(NORMAL_POLLING_TIMEOUT_S, session.stopping)
    plan = plan_for(session, scenario, step)
    run = await new_run(session, plan, step, schedule_of(session, plan, step))
    if session.stopping() or not await run.streams.start(session.stops.activity):
        return None
    session.report_phase(Phase.RUNNING, scenario.name)
    if run.faults.schedule:
        session.notice(schedule_text(session.settings, run.faults.schedule))
    announce_run(session, run, number=repeat, runs=_repeat_count(session, step), step=step)
    return run


def schedule_of(session: Session, plan: RunPlan, step: SeriesStep | None = None) -> Schedule:
    """Return this run's fault schedule; raises UsageError if it is not possible."""
    if step is not None and not step.faults:
        return ()
    cluster = session.cluster
    ends_s = None if plan.duration_s is None else plan.warmup_s + plan.duration_s
    return faults_of_run(session.settings, node_count=len(cluster.nodes), demo=cluster.demo is not None, ends_s=ends_s)


async def new_run(
    session: Session, plan: RunPlan, step: SeriesStep | None = None, schedule: Schedule = ()
) -> ScenarioRun:
    """Prepare the workers and count the keys; `Engine.run` starts the run. If the user stops, this returns early, so
    the caller must check ``session.stopping()``. Raises UsageError if the writes would exceed the storage quota."""
    reject_unsupported_locustfile_options(plan, session.settings)
    await session.wait_for_workers()
    if plan.write_share > 0:
        session.cluster.dataset.has_keys_of_runs = True
    if session.is_sample and plan.workload.locustfile:
        plan = await after_separate_warmup(session, plan)
    plan = await with_locustfile_loaded(
        session, await _with_workload_keys_seeded(session, plan), is_step=step is not None
    )
    if plan.workload.locustfile:  # on a small machine, its import can delay the polls
        await session.cluster.monitor.wait_for_normal_polling(NORMAL_POLLING_TIMEOUT_S, session.stopping)
    plan = await with_warmup_keys_seeded(session, plan)
    await session.cluster.generator_monitor.prepare_run()
    entries_before = await session.cluster.count_keys(plan.workload) or 0  # None after a stop: the run will not begin
    space = await session.cluster.dataset.quota.fetch() if plan.write_share else QuotaSpace()
    space.check(plan.scenario, planned_writes(plan), plan.value_bytes)
    thresholds = thresholds_for_run(
        configured_thresholds(session.settings), plan.scenario, plan.users, plan.workload, session.chosen_workloads
    )
    sample_stem = f"ab-{plan.scenario}" if session.is_sample and plan.scenario != DRILL_NAME else ""
    return ScenarioRun(
        plan,
        effective_settings(session),
        entries_before,
        session.engine,
        session.cluster,
        session.emit,
        session.clock,
        report_finding=session.report_finding,
        stem=step.stem if step is not None else sample_stem,
        thresholds=step.objective if step is not None and step.objective else thresholds,
        schedule=schedule,
        free_quota=space,
        is_trial=step is not None and bool(step.objective),
    )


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


def max_write_rate(plan: RunPlan) -> float:
    """Estimate how many writes per second a run makes at most."""
    fastest = min(
        plan.users * _MAX_WRITES_PER_USER_PER_S, _MAX_BYTES_PER_S / plan.workload.mean_value_bytes(plan.payload_bytes)
    )
    return plan.write_share * (_paced_rate(plan) or fastest)


def _paced_rate(plan: RunPlan) -> float:
    """Return the requests per second that the run's rate or think time allows; 0 if it has neither."""
    pause_s = sum(plan.wait_s) / 2
    return plan.rate or (plan.users / pause_s if pause_s else 0.0)


def planned_writes(plan: RunPlan) -> float:
    """Estimate how many writes a run makes at most, from its rate or think time. A run with neither has no known speed,
    so count only the writes that it could make at full speed between being told to stop and stopping."""
    seconds = plan.warmup_s + (plan.duration_s or MAX_STOP_DELAY_S) if _paced_rate(plan) else MAX_STOP_DELAY_S
    return max_write_rate(plan) * seconds


def announce_run(
    session: Session,
    run: ScenarioRun,
    *,
    number: int = 1,
    runs: int = 1,
    step: SeriesStep | None = None,
    rounds: int | None = None,
) -> None:
    """Create the run's folder and emit `ScenarioStarted` for repeat ``number`` of ``runs``."""
    plan = run.plan
    run.load.why_fixed = why_load_is_fixed(plan, is_step=run.is_series_step, is_repeat=runs > 1)
    session.saver.begin_run(run, number=number, runs=runs)
    session.emit(
        ScenarioStarted(
            plan.scenario,
            session.clock(),
            plan.users,
            plan.duration_s,
            run.entries_before,
            plan.workload.mean_value_bytes(plan.payload_bytes),
            rate=plan.rate,
            warmup_s=plan.warmup_s,
            run=number,
            runs=runs,
            step="" if step is None else step.label,
            reads=plan.reads if plan.target is Target.ANY else None,
            ends_with=_what_ends(run),
            why_load_is_fixed=run.load.why_fixed,
            series_kind=None if step is None else step.kind,
            planned_steps=rounds if step is None else step.planned_steps,
        )
    )


def _what_ends(run: ScenarioRun) -> Literal["", "schedule", "shape", "rounds"]:
    if run.plan.duration_s is not None:
        return ""
    if run.plan.scenario == DRILL_NAME:
        return "rounds"
    return "schedule" if ends_the_run(run.faults.schedule) else "shape"


@contextmanager
def as_current_run(session: Session, run: ScenarioRun) -> Iterator[None]:
    """Within this context, incidents of the cluster are assigned to this run, and its writes are recorded."""
    cluster = session.cluster
    cluster.monitor.observer.run_probe_s = probe_interval_s(run.plan)
    cluster.monitor.recorder.set_request_timeout(run.plan.request_timeout_s)
    cluster.monitor.start_recording()
    session.set_run(run)
    cluster.incidents.load_changed()
    cluster.read_check.begin(run.plan.scenario)
    canaries = asyncio.create_task(write_canaries(cluster, run, session.clock), name="canaries")
    recount = asyncio.create_task(recount_keys_after_warmup(cluster, run), name="key count")
    try:
        yield
    finally:
        canaries.cancel()
        recount.cancel()
        session.set_run(None)
        run.streams.close()
        cluster.read_check.abort()
        if cluster.monitor.recording_writes:
            cluster.monitor.stop_recording()


class _LogOnlyRecorder:
    """Logs canary writes without using them to measure write downtime, where a pause of the session's event loop would
    look like an outage."""

    def __init__(self, recorder: HistoryRecorder) -> None:
        self._recorder = recorder

    def started(self, at: float) -> None:
        """Ignore the start of a canary write, so that it doesn't change the timing of the monitor's probe writes."""

    def ended(self, operation: Operation, /) -> None:
        self._recorder.log_only(operation)


async def write_canaries(cluster: ClusterConnection, run: ScenarioRun, clock: Clock) -> None:
    """Write canaries (unique keys that are never overwritten) until the load of a verified run has ended, if its
    workload overwrites or deletes keys. Reading an overwritten key back shows only its last write, which can hide lost
    Raft log entries; a lost canary is always noticed by the durability check. A warm-up overwrites too, and gets
    canaries if the run has a fault schedule."""
    keys = run.plan.key_space
    monitor = cluster.monitor
    masks_losses = run.plan.workload.request_share(*WRITE_KINDS - {OperationKind.PUT})
    # a locustfile's writes are not recorded, so without the probe there would be nothing to read back
    unprobed = run.plan.workload.locustfile and run.settings.probe_s == 0
    throughout = (keys is not None and masks_losses) or unprobed
    if not (throughout or (run.plan.warmup_keys and run.faults.schedule)) or run.settings.verify.mode == "off":
        return
    warmup_ends = clock() + run.plan.warmup_s
    # Without nodes of its own to try, the probe writes only when it is nudged.
    probe = WriteProbe(
        cluster.client,
        _LogOnlyRecorder(monitor.recorder),
        lambda: None,
        tuple,
        probe_s=CANARY_INTERVAL_S,
        max_value_bytes=cluster.system.facts.largest_value,
        max_in_flight=_MAX_CANARIES_IN_FLIGHT,
        clock=clock,
        run_id=keys.token if keys is not None else None,
    )
    probe.start()
    try:
        while run.outcome is None and (throughout or clock() < warmup_ends):
            if (endpoint := monitor.view.write_endpoint) is not None and not run.load.is_paused:
                probe.write_now(endpoint)
            await asyncio.sleep(CANARY_INTERVAL_S)
    finally:
        await probe.stop()


async def _send_load(session: Session, run: ScenarioRun) -> None:
    with run.recording() as plan:
        future = session.engine.run(plan, on_sample=run.post_sample, observer=session.cluster.monitor.recorder)
        async with running_fault_schedule(session, run):
            run.outcome = await asyncio.wrap_future(future)


async def _finish_run(session: Session, run: ScenarioRun, progress: ProgressMonitor | None) -> ScenarioResult:
    cluster = session.cluster
    cluster.incidents.load_changed()
    cluster.monitor.observer.scrape_all()
    await asyncio.sleep(WRITE_STREAM_WAIT_S)
    open_ended = run.faults.has_ended_the_run or (run.has_made_no_progress and run.plan.duration_s is None)
    return await verify_and_build_result(session, run, open_ended=open_ended, progress=progress)
