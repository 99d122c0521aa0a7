"""Refuses runs that are impossible or would harm the cluster, before anything is written."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.faults.confirmation import (
    check_possible_targets,
    confirmation_required_error,
    require_way_back,
    schedule_commands,
)
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.quorum import why_never_safe
from confman_tui.feature import features
from confman_tui.load.open_files import raise_open_file_limit
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.cluster_access.token_expiry import expiry_warning
from confman_tui.session.events import Level
from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.running.planning import connections_beside_load, has_known_writes, max_writes, planned_writes
from confman_tui.session.running.runs import schedule_of
from confman_tui.session.running.schedule.targets import peer_of_step, target_nodes_of_step
from confman_tui.session.running.seeding import require_consistent_members, take_data_back
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings import volume
from confman_tui.settings.faults.injection import SHARED_RESTART_WARNING
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind
from confman_tui.settings.faults.schedule import ALL, MAJORITY, FaultStep, Schedule
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.workload import OperationKind
from confman_tui.workloads.compatibility import check_workload
from confman_tui.workloads.data.space import check_value_size, stored_bytes

_FAULTS_THAT_HANG_REQUESTS = frozenset(kind for kind in ALL_FAULTS if not kind.ends_process)

_OPEN_ENDED_RUN_MINUTES = 5
"""How long a run without a duration is assumed to last, to estimate the disk space that no cleanup frees."""


async def preflight(
    session: Session,
    plans: Sequence[RunPlan],
    *,
    fault: str | None = None,
    scheduled: bool = True,
    extra_keys: int = 0,
    heaviest: RunPlan | None = None,
) -> None:
    """Check the planned runs (one plan per repeat) and raise the open-file limit. Raises UsageError for an unsafe or
    impossible run. ``fault`` is a kind of fault that the caller injects to measure failovers; ``scheduled`` is whether
    ``--faults`` applies. The caller may seed ``extra_keys`` besides the tier's, and a search may go on to any number of
    runs up to the ``heaviest``.

    All plans are checked before the first one runs, so that a series does not fail halfway. Some limits apply to each
    run alone, such as open files and connections. Disk space is added up over all runs, because deleting keys frees
    none. Warnings are shown only once every check has passed, and a warning that five repeats share is shown once.
    """
    settings = session.settings
    cluster = session.cluster
    await take_data_back(session)
    await require_consistent_members(session)
    warnings: dict[str, None] = {}
    schedules: list[Schedule] = []
    for plan in plans:
        load_source_of(plan.workload).check(plan, settings, measures_failovers=fault is not None)
        check_workload(plan.scenario, plan.workload, cluster.system, plan.payload_bytes, plan.payload_kind)
        _raise_open_file_limit(session, plan)
        schedule = schedule_of(session, plan) if scheduled and fault is None else ()
        _check_schedule(cluster.incidents.injector, schedule)
        schedules.append(schedule)
        faults = [fault, *(step.kind for step in schedule)]
        for feature in features():
            await feature.check_plan(session, plan, has_faults=any(faults))
        warnings[_check_connections(session, plan, faults)] = None
    if any(schedules) and cluster.incidents.injector.fault_methods.injects_by_command and not settings.yes:
        raise _unconfirmed_commands_error(session, schedules)
    for warning in await check_signals(cluster.incidents.injector, schedules):
        warnings[warning] = None
    warnings[_shared_restart_warning(cluster.incidents.injector, schedules)] = None
    if not settings.read_only:
        writing = [plan for plan in plans if not plan.workload.read_only]
        await _check_quota(session, writing, is_search=heaviest is not None)
        sizes = {
            (max(plan.workload.size_weights(plan.payload_bytes)), OperationKind.CAS in plan.workload.mix)
            for plan in plans
        }
        for size, cas in sorted(sizes):
            await check_value_size(cluster.client, cluster.monitor.view.write_endpoint, size, cas=cas)
        await _check_permanent_space(session, [replace(heaviest, duration_s=None)] if heaviest else plans, extra_keys)
    warnings[await expiry_warning(cluster, plans)] = None
    for warning in filter(None, warnings):
        session.notice(warning, Level.WARNING)


def check_added_users(session: Session, run: ScenarioRun, users: int) -> None:
    """Raise UsageError if this many users exceed a limit that `preflight` checks. The run guards the quota itself."""
    plan = replace(run.plan, users=users)
    _raise_open_file_limit(session, plan)
    latest_faults = {fault.node: fault.kind for fault in session.cluster.incidents.faults}
    faults = [*latest_faults.values(), *(step.kind for step in run.faults.schedule)]
    warning = _check_connections(session, plan, faults)
    if permanent_bytes := _permanent_bytes_of_writes(session, plan, with_trail=False):
        try:
            volume.check(session.settings, session.confirmed_bytes, permanent_bytes)
        except volume.UnconfirmedVolumeError as error:
            raise UsageError(f"{users:,} users may write {error.volume}: start a run with them to confirm") from None
    if warning and not _check_connections(session, replace(plan, users=run.load.users), faults):
        session.notice(warning, Level.WARNING)


def _raise_open_file_limit(session: Session, plan: RunPlan) -> None:
    settings = session.settings
    if settings.workers or not settings.expect_workers:  # remote workers raise their own limit
        processes = settings.workers + settings.expect_workers
        raise_open_file_limit(plan.users, len(session.cluster.monitor.nodes), processes)


def _check_connections(session: Session, plan: RunPlan, faults: Sequence[str | None]) -> str:
    """Raise UsageError if the run exceeds a node's limit of connections; return a warning if it may, else ""."""
    cluster = session.cluster
    if (limit := cluster.connection_limit) is None:
        return ""
    stalls = not _FAULTS_THAT_HANG_REQUESTS.isdisjoint(faults)
    return limit.check(
        plan, len(cluster.monitor.view.ready), stalls=stalls, stream_connections=connections_beside_load(plan)
    )


def _unconfirmed_commands_error(session: Session, schedules: Sequence[Schedule]) -> UsageError:
    """Return an error that lists each run's fault commands, for the user to confirm. A role such as ``leader`` is
    resolved to a node only for the first step, because another node may have that role later."""
    injector = session.cluster.incidents.injector
    seed = session.settings.seed
    lines: list[str] = []

    def commands_of(step: FaultStep, kind: FaultKind) -> list[str]:
        names_nodes = all(end.node_number is not None for end in step.both_directions)
        if not names_nodes and (lines or step is not schedules[0][0]):
            return []
        peer = peer_of_step(injector.log, step)
        return [injector.confirmation_line(kind, node, peer=peer) for node in target_nodes_of_step(injector.log, step)]

    for number, schedule in enumerate(schedules, 1):
        if len(schedules) > 1:
            lines.append(f"# run {number}")
        lines += schedule_commands(schedule, injector.fault_methods, commands_of)
    return confirmation_required_error("This schedule", lines, "--yes" if seed is None else f"--yes --seed {seed}")


def _shared_restart_warning(injector: FaultInjector, schedules: Sequence[Schedule]) -> str:
    ends_a_process = any(step.kind is not None and step.kind.ends_process for steps in schedules for step in steps)
    return SHARED_RESTART_WARNING if ends_a_process and injector.fault_methods.is_shared(FaultKind.RESTART) else ""


def _possible_targets(injector: FaultInjector, step: FaultStep, schedule: Schedule) -> tuple[str, ...]:
    """Return the node that the step names, or else all voters: any of them may have the step's role by then."""
    membership = injector.log.view.membership
    if step.target_step is not None and not (earlier := schedule[step.target_step - 1]).peer:
        return _possible_targets(injector, earlier, schedule)
    if step.node_number is not None:
        return (membership.endpoints[step.node_number - 1],)
    return tuple(url for url in membership.endpoints if membership.votes([url]))


async def check_signals(injector: FaultInjector, schedules: Sequence[Schedule]) -> list[str]:
    """Return the warnings about the schedules' signals. Raises UsageError for a refusal."""
    # Each check looks up processes, so steps that are alike are checked once.
    steps: dict[tuple[FaultKind, tuple[str, ...], bool], FaultStep] = {}
    for schedule in schedules:
        for step in schedule:
            if step.kind is not None and injector.is_guarded(step.kind):
                steps.setdefault((step.kind, _possible_targets(injector, step, schedule), step.has_end), step)
    warnings = []
    for (kind, nodes, has_end), step in steps.items():
        try:
            warnings += await asyncio.to_thread(check_possible_targets, injector, kind, nodes)
            if injector.fault_methods.starts_as_it_ran_after(kind):
                # A service would not keep to the step's end.
                ways = await asyncio.to_thread(require_way_back, injector, kind, nodes, accepts_service=not has_end)
                warnings += [f"--faults: '{step}' restarts its node. {way.caveat}" for way in ways if way.caveat]
        except FaultRefusedError as error:
            raise UsageError(f"--faults: '{step}': {error}") from None
    return warnings


def _check_schedule(injector: FaultInjector, schedule: Schedule) -> None:
    """Raise UsageError now for steps that would certainly be skipped during the run."""
    membership = injector.log.view.membership
    voters = [url for url in membership.endpoints if membership.votes([url])]
    for step in schedule:
        try:
            for node in _possible_targets(injector, step, schedule) if step.kind is not None else ():
                injector.check_commands(FaultKind(step.verb), node)
        except FaultRefusedError as error:
            raise UsageError(f"--faults: '{step}': {error}") from None
    # Later steps may overlap with this one, and so ask for the loss of the quorum.
    first = next((step for step in schedule if step.removes_node), None)
    if first is None or first.target in (MAJORITY, ALL) or not injector.fault_methods.guards_quorum:
        return
    hits_voter = first.node_number is None or membership.endpoints[first.node_number - 1] in voters
    if hits_voter and (why := why_never_safe(membership, "it")):
        raise UsageError(f"--faults: '{first}': {why}; to lose the quorum on purpose, use the target {MAJORITY}")


async def _check_quota(session: Session, plans: Sequence[RunPlan], *, is_search: bool) -> None:
    """Check that all runs fit into the quota together, because deleting keys frees no space. A search needs the room
    for its first trials, since one that is stopped says nothing."""
    dataset = session.cluster.dataset
    quota = dataset.quota
    space = await quota.fetch()
    seeding = 0 if dataset.seeded else stored_bytes(dataset.tier.key_count, dataset.default_value_bytes)
    quota.check(space, "seeding", seeding)
    runs = sum(stored_bytes(planned_writes(plan) + plan.workload.seeded_key_count, plan.value_bytes) for plan in plans)
    name = ", ".join(dict.fromkeys(plan.scenario for plan in plans))
    if is_search:
        quota.check(space, name, seeding + runs)
    else:
        is_bounded = all(map(has_known_writes, plans))
        quota.check_load(space, name, seeding + runs, is_bounded=is_bounded, can_ask=session.interactive)


def _permanent_bytes_of_writes(session: Session, plan: RunPlan, *, with_trail: bool) -> int:
    writes = max_writes(plan, 60 * _OPEN_ENDED_RUN_MINUTES)
    return session.cluster.dataset.permanent_space.bytes_of_writes(plan, writes, with_trail=with_trail)


def _permanent_bytes(
    session: Session, plans: Sequence[RunPlan], extra_keys: int, *, with_trail: bool
) -> tuple[int, int]:
    """Return what stays of (the values that are seeded besides the tier's, the runs' writes). With several payload
    sizes, a scenario that reads has the whole tier seeded again for each size."""
    dataset = session.cluster.dataset
    space = dataset.permanent_space
    seeded = space.bytes_of_values(extra_keys, {dataset.default_value_bytes: 1.0}, with_trail=with_trail)
    written = 0
    for plan in plans:
        reseeds = bool(session.settings.payload_steps) and plan.write_share < 1
        keys = plan.workload.seeded_key_count + (dataset.tier.key_count if reseeds else 0)
        seeded += space.bytes_of_values(keys, plan.workload.size_weights(plan.payload_bytes), with_trail=with_trail)
        written += _permanent_bytes_of_writes(session, plan, with_trail=with_trail)
    return seeded, written


async def _check_permanent_space(session: Session, plans: Sequence[RunPlan], extra_keys: int) -> None:
    """Warn of the disk space that no cleanup frees. Raises UnconfirmedVolumeError if large values take too much.

    Confman keeps values of 64 KiB and more as blobs, which stay on its disks after their keys are deleted. Its audit
    trail keeps values of any size. It takes a write to learn whether that is on, so the refusal can't depend on it. A
    run without a duration or a count has no known total, so it is estimated for `_OPEN_ENDED_RUN_MINUTES`.
    """
    if large_bytes := sum(_permanent_bytes(session, plans, extra_keys, with_trail=False)):
        volume.check(session.settings, session.confirmed_bytes, large_bytes)
    await session.cluster.audit_trail.find_out(session.stops.activity)
    dataset = session.cluster.dataset
    space = dataset.permanent_space
    seeded, written = _permanent_bytes(session, plans, extra_keys, with_trail=True)
    if not dataset.seeded:
        seeded += space.bytes_of_values(dataset.tier.key_count, {dataset.default_value_bytes: 1.0})
    open_ended = written and any(plan.duration_s is None and plan.count is None for plan in plans)
    space.warn(
        seeded + written,
        f" for every {_OPEN_ENDED_RUN_MINUTES} minutes of load" if open_ended else "",
        avoidable=bool(written) and session.settings.payload_kind != PayloadKind.SAME,
    )
