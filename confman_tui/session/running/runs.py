"""Runs a scenario on the open cluster, ``--repeat`` times. `run_scenario` takes each run through these steps:

_prepare_run   wait for a leader, warm new nodes, put the data in order, and announce the run
_send_load     give its `RunPlan` to the engine, whose samples go to the `ScenarioRun`
_finish_run    read the writes back, check the history, and build the result, which is then saved

A `LoadSource` makes the load, and each `RunPart` goes on beside it (``parts.py``).

A run may be one *step* of a series (see ``series.py``). A step with an ``objective`` is a trial of a capacity search.
If ``session.is_sample``, the run is one of many that ``confman-tui ab`` or ``hunt`` makes, each on a new cluster.
"""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Literal

from confman_tui.cluster.polling_mode import FAST_PROBE_INTERVAL_S
from confman_tui.core.errors import UsageError
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.thresholds.selection import configured_thresholds, thresholds_for_run
from confman_tui.results.tree import runs_in
from confman_tui.session.events import Phase, ScenarioEnded, ScenarioStarted
from confman_tui.session.run_purpose import MEASURING_LOAD, RunPurpose
from confman_tui.session.running.conclusion import verify_and_build_result
from confman_tui.session.running.fault_plan import faults_of_run, schedule_text
from confman_tui.session.running.fault_scheduler import running_fault_schedule
from confman_tui.session.running.load_source import NORMAL_POLLING_TIMEOUT_S, load_source_of
from confman_tui.session.running.parts import parts_of
from confman_tui.session.running.planning import (
    SeriesStep,
    effective_settings,
    has_known_writes,
    plan_for,
    planned_writes,
)
from confman_tui.session.running.progress_check.monitor import ProgressMonitor, checking_progress
from confman_tui.session.running.seeded_keys import return_to_seeded_keys
from confman_tui.session.running.seeding import reseed_if_payload_changed, reset_to_seeded, seed_if_needed
from confman_tui.session.running.warming import warm_new_nodes, warmth_for_run
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.faults.schedule import Schedule, ends_the_run
from confman_tui.settings.request_count import conflict_with_faults
from confman_tui.settings.scenarios import Scenario, Target, shown_run_name
from confman_tui.storage.files.output_folder import reporting_errors
from confman_tui.storage.previous_run import PreviousRuns
from confman_tui.workloads.data.space import QuotaSpace, stored_bytes

UNANNOUNCED_WAIT_S = 0.5
"""Long enough for fast polling to end after a false alarm, such as a missed poll."""
WRITE_STREAM_WAIT_S = 0.3
"""How long to wait after a run for the reports of its last writes, so that an election near its end is not missed."""
RUN_PROBE_INTERVAL_S = 0.5
"""Seconds between probe writes beside a load whose writes are not recorded; more would reduce its throughput."""
_SAMPLE_STEM_PREFIX = "ab-"


async def run_scenario(
    session: Session,
    scenario: Scenario,
    step: SeriesStep | None = None,
    *,
    fresh: bool = False,
    previous: PreviousRuns | None = None,
) -> ScenarioResult | None:
    """Run a scenario ``--repeat`` times on the same data; None if stopped before any run finished. With ``fresh``, it
    starts from the seeded data. It is compared with its baseline among the ``previous`` runs, which a suite lists only
    once. A series step is not compared. Raises ClusterError or UsageError."""
    if previous is None and step is None and not session.is_sample:
        previous = await asyncio.to_thread(PreviousRuns, session.settings.output_dir)
    repeats_so_far: ScenarioResult | None = None
    for number in range(1, _repeat_count(session, step) + 1):
        run = await _prepare_run(session, scenario, step, number, fresh=fresh)
        if run is None:
            break
        with as_current_run(session, run):
            async with checking_progress(session, run) as progress:
                await _send_load(session, run)
                latest = await _finish_run(session, run, progress)
        earlier = [] if repeats_so_far is None else runs_in(session.tree.with_amendments(repeats_so_far))
        if previous is None or run.folder is None:
            repeats_so_far = run.save(latest, earlier)
        else:
            repeats_so_far = run.save(latest, earlier, partial(previous.with_comparison, run.folder.manifest))
        session.tree.add_part(repeats_so_far)
        session.emit(ScenarioEnded(repeats_so_far, trial=repeats_so_far.is_trial))
        if repeats_so_far.aborted:
            break
    return repeats_so_far


def _repeat_count(session: Session, step: SeriesStep | None) -> int:
    return 1 if step is not None and step.objective else session.settings.repeat


async def _prepare_run(
    session: Session, scenario: Scenario, step: SeriesStep | None, repeat: int, *, fresh: bool
) -> ScenarioRun | None:
    """Wait for a leader and prepare the data and workers for one repeat; return None if the user stopped the run."""
    cluster = session.cluster
    leader = await cluster.wait_for_leader()
    if session.stopping():
        return None
    if session.is_restart_unchecked:  # the cluster was restarted, and may have lost the seeded keys
        await seed_if_needed(session)
    await warm_new_nodes(session)
    await _prepare_data(session, scenario, step, fresh=fresh)
    if leader is None or session.stopping():
        return None
    if not await cluster.monitor.wait_for_normal_polling(UNANNOUNCED_WAIT_S, session.stopping):
        name = shown_run_name(scenario.name, session.settings.users or 0, session.settings.rate)
        session.notice(f"{name} starts in a few seconds", title=f"{name} starts shortly")
        await cluster.monitor.wait_for_normal_polling(NORMAL_POLLING_TIMEOUT_S, session.stopping)
    plan = plan_for(session, scenario, step)
    schedule = schedule_of(session, plan, step)
    purpose = MEASURING_LOAD if step is None else step.purpose
    run = await new_run(session, plan, step, schedule, stem=_file_stem(session, plan, step), purpose=purpose)
    if session.stopping() or not await run.prepare_parts():
        return None
    session.report_phase(Phase.RUNNING, scenario.name)
    if run.faults.schedule:
        session.notice(schedule_text(session.settings, run.faults.schedule))
    announce_run(session, run, number=repeat, runs=_repeat_count(session, step), step=step)
    return run


async def _prepare_data(session: Session, scenario: Scenario, step: SeriesStep | None, *, fresh: bool) -> None:
    """Bring the cluster's keys and values into the state from which this run must start."""
    dataset = session.cluster.dataset
    settings = session.settings
    step_seeds_own_data = step is not None and step.kind in (SeriesKind.PAYLOAD, SeriesKind.ENTRIES)
    if not step_seeds_own_data:
        await reseed_if_payload_changed(session, scenario.workload)

    # Built-in reads check the seeded values, which an earlier locustfile may have overwritten.
    has_built_in_reads = scenario.write_share < 1 and scenario.workload.has_known_requests
    if dataset.maybe_overwritten and has_built_in_reads:
        session.report_phase(Phase.SEEDING, "again, after a locustfile")
        await dataset.reseed(dataset.seeded_value_bytes)
    elif dataset.has_lost_seeds and dataset.seeded:  # or else each later run would count the same loss
        await reset_to_seeded(session)

    if step is not None:
        if step.prepare is not None:
            await step.prepare()
    elif settings.fresh or (settings.repeat > 1 and scenario.write_share > 0):
        # otherwise each writing run would find more entries than the one before
        await reset_to_seeded(session)
    elif fresh:
        await return_to_seeded_keys(session)


def schedule_of(session: Session, plan: RunPlan, step: SeriesStep | None = None) -> Schedule:
    """Return this run's fault schedule; raises UsageError if it is not possible."""
    if step is not None and not step.faults:
        return ()
    if plan.count is not None and (why := conflict_with_faults(session.settings.faults)):
        raise UsageError(f"a count does not apply {why}; leave it out")  # the dashboard's form has set it
    cluster = session.cluster
    ends_s = None if plan.duration_s is None else plan.warmup_s + plan.duration_s
    return faults_of_run(
        session.settings,
        node_count=len(cluster.nodes),
        is_local_cluster=cluster.local_cluster is not None,
        ends_s=ends_s,
    )


async def new_run(
    session: Session,
    plan: RunPlan,
    step: SeriesStep | None = None,
    schedule: Schedule = (),
    *,
    stem: str = "",
    purpose: RunPurpose = MEASURING_LOAD,
) -> ScenarioRun:
    """Prepare the load and count the keys. The caller goes on with `ScenarioRun.prepare_parts`, and `Engine.run` starts
    the run. If the user stops, this returns early, so the caller must check ``session.stopping()``. Raises UsageError
    if the writes would exceed the storage quota. Without a ``stem``, the files are named after the run."""
    cluster = session.cluster
    source = load_source_of(plan.workload)
    source.check(plan, session.settings, measures_failovers=purpose.measures_failovers)
    await session.wait_for_workers()
    if plan.write_share > 0:
        cluster.dataset.note_writing_run()
    plan = await source.prepare(session, plan, is_step=step is not None)
    if schedule:
        await cluster.incidents.fault_tracker.start_guard()
    await cluster.audit_trail.find_out(session.stops.activity)  # again if a node was restarted
    await cluster.generator_monitor.prepare_run()
    warmth = await warmth_for_run(session, plan)
    entries_before = await cluster.count_keys(plan.workload) or 0  # None after a stop: the run will not begin
    space = await _checked_free_quota(session, plan)
    thresholds = thresholds_for_run(
        configured_thresholds(session.settings),
        plan.scenario,
        plan.users,
        plan.workload,
        session.chosen_workloads,
        session.settings.probe_s,
    )
    objective = () if step is None else step.objective
    run = ScenarioRun(
        plan,
        effective_settings(session),
        entries_before,
        session.engine,
        cluster,
        session.emit,
        session.clock,
        report_finding=session.report_finding,
        stem=stem,
        thresholds=objective or thresholds,
        schedule=schedule,
        free_quota=space,
        search=None if step is None else step.search,
        may_overload=step is not None and step.may_overload,
        warmth=warmth,
        purpose=purpose,
    )
    run.parts = parts_of(session, run)
    return run


async def _checked_free_quota(session: Session, plan: RunPlan) -> QuotaSpace:
    """Return what is left of the storage quota; raises UsageError if the run's writes would exceed it."""
    quota = session.cluster.dataset.quota
    space = await quota.fetch() if plan.write_share else QuotaSpace()
    size = stored_bytes(planned_writes(plan), plan.value_bytes)
    # The dashboard has asked before the first of its runs.
    quota.check_load(space, plan.scenario, size, is_bounded=has_known_writes(plan), can_ask=False)
    return space


def _file_stem(session: Session, plan: RunPlan, step: SeriesStep | None) -> str:
    """Return the base name of the files of a run that is a step of a series or a sample; empty for any other."""
    if step is not None:
        return step.stem
    return _SAMPLE_STEM_PREFIX + plan.scenario if session.is_sample else ""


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
    run.load.decide_if_fixed(plan, run.purpose, run.parts, is_step=run.is_series_step, is_repeat=runs > 1)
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
            count=plan.count,
        )
    )


def _what_ends(run: ScenarioRun) -> Literal["", "schedule", "shape", "rounds"]:
    """Return what ends a run that has neither a duration nor a count."""
    if run.plan.duration_s is not None or run.plan.count is not None:
        return ""
    if run.purpose.ends_with:
        return run.purpose.ends_with
    return "schedule" if ends_the_run(run.faults.schedule) else "shape"


@contextmanager
def as_current_run(session: Session, run: ScenarioRun) -> Iterator[None]:
    """Within this context, incidents of the cluster are assigned to this run, its writes are recorded, and its parts
    are started."""
    cluster = session.cluster
    cluster.monitor.recorder.set_request_timeout(run.plan.request_timeout_s)
    cluster.monitor.start_recording(_probe_interval_s(run))
    session.set_run(run)
    cluster.incidents.snapshots = run.snapshots
    cluster.incidents.errors_by_node = run.nodes.errors_by_node
    trail_sizes = cluster.incidents.trail_sizes
    trail_sizes.begin_run()
    cluster.incidents.load_changed()
    try:
        for part in run.parts:
            part.start()
        yield
    finally:
        run.close_parts()
        if run.outcome is not None:
            cluster.warmth.note_load(run.outcome.ended - run.outcome.first_request_at(run.plan.warmup_s))
        session.set_run(None)
        if run.folder is not None:
            with reporting_errors(run.report_write_error):
                run.folder.amend(trail_before=trail_sizes.at_start_of_run, trail_after=trail_sizes.latest)
        cluster.incidents.snapshots = None
        cluster.incidents.errors_by_node = None
        if cluster.monitor.recording_writes:
            cluster.monitor.stop_recording()


def _probe_interval_s(run: ScenarioRun) -> float:
    """Return the seconds between probe writes in a run; 0 (no probe) if the run's own writes show any downtime."""
    if run.plan.workload.records_writes:
        return 0.0
    return FAST_PROBE_INTERVAL_S if run.purpose.measures_failovers else RUN_PROBE_INTERVAL_S


async def _send_load(session: Session, run: ScenarioRun) -> None:
    with run.recording() as plan:
        future = session.engine.run(plan, on_sample=run.post_sample, history=session.cluster.monitor.recorder)
        async with running_fault_schedule(session, run):
            run.outcome = await asyncio.wrap_future(future)


async def _finish_run(session: Session, run: ScenarioRun, progress: ProgressMonitor | None) -> ScenarioResult:
    cluster = session.cluster
    cluster.incidents.load_changed()
    cluster.monitor.observer.scrape_all()
    await asyncio.sleep(WRITE_STREAM_WAIT_S)
    open_ended = run.faults.has_ended_the_run or (run.has_made_no_progress and run.plan.duration_s is None)
    return await verify_and_build_result(session, run, open_ended=open_ended, progress=progress)
