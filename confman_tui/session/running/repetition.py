"""The command that repeats a run, with the faults that keys have caused in it, and what must be added to it."""

from collections.abc import Iterator
from dataclasses import replace

from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.core.errors import UsageError
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.results.model import ScenarioResult
from confman_tui.session.running.fault_plan import faults_of_run
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.faults.schedule import ALL, FOLLOWER, LEADER, FaultStep, format_schedule, waits_for_events
from confman_tui.settings.repeat_command import own_commands, repeat_command
from confman_tui.settings.repeat_needs import RepeatNeed, needs_of_command, with_permissions_for

_MIN_FAULT_S = 0.1
"""Also the precision with which the faults from keys are written into a schedule."""


def with_repeat_command(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    settings = _settings_that_repeat(session, run)
    faults_by_key = [cycle for cycle in run.faults.cycles if cycle.fault.by == BY_USER]
    with_key_faults = _with_key_faults(settings, run, faults_by_key, len(session.cluster.monitor.nodes))
    settings = with_key_faults or settings
    command = repeat_command(settings)

    needs = list(needs_of_command(settings, command, own_commands(settings)))
    if session.cluster.local_cluster is not None and session.cluster.local_cluster.issued_api_key:
        needs = [need for need in needs if need is not RepeatNeed.API_KEY]  # the new nodes will issue one too
    was_confirmed = session.confirmed_bytes or session.cluster.dataset.quota.is_confirmed
    if was_confirmed and not settings.yes and RepeatNeed.YES not in needs:
        needs.append(RepeatNeed.YES)
    has_no_way_back = with_key_faults is not None and _has_ended_unstartable_node(session, faults_by_key)
    if has_no_way_back and RepeatNeed.RESTART_CMD not in needs:
        needs.append(RepeatNeed.RESTART_CMD)
    if faults_by_key and with_key_faults is None:
        needs.append(RepeatNeed.FAULTS_BY_KEY)
    if result.user_changes:
        needs.append(RepeatNeed.USERS_BY_KEY)
    return replace(result, reproduce=command, reproduce_needs=tuple(needs))


def _has_ended_unstartable_node(session: Session, faults_by_key: list[FaultCycle]) -> bool:
    """Return whether a key has signalled a node that could not be started as it ran, which a schedule would refuse."""
    injector = session.cluster.incidents.injector
    if (external := injector.external_nodes) is None:
        return False
    ended = [cycle.node for cycle in faults_by_key if injector.fault_methods.starts_as_it_ran_after(cycle.fault.kind)]
    return any(external.restarter.why_never(node) for node in ended)


def _settings_that_repeat(session: Session, run: ScenarioRun) -> Settings:
    """Return the settings of a command that has only this run, or all that it can't be repeated without."""
    plan = run.plan
    settings = run.settings
    # The system's default needs no flag. The session's own value may be a later one, from the dashboard's form.
    is_default = settings.request_timeout_s == session.cluster.system.facts.request_timeout_s
    if is_default and settings.request_timeout_s != session.settings.request_timeout_s:
        settings = replace(settings, request_timeout_s=None)
    if run.purpose.repeated_by:
        return replace(settings, command=run.purpose.repeated_by)
    if run.search is not None:
        return replace(
            run.search, tier=settings.tier, demo=settings.demo, user_steps=(), rate_steps=(), payload_steps=()
        )
    settings = replace(
        settings,
        command=BENCH,
        scenario_names=(plan.scenario,),
        faults=settings.faults if run.faults.schedule else None,
        thresholds=tuple(map(str, run.thresholds)),
    )
    if not (settings.user_steps or settings.rate_steps or settings.payload_steps):
        return settings
    return replace(
        settings,
        users=plan.users,
        rate=plan.rate,
        duration_s=plan.duration_s,
        warmup_s=plan.warmup_s,
        payload_bytes=plan.payload_bytes if settings.payload_given else settings.payload_bytes,
        user_steps=(),
        rate_steps=(),
        payload_steps=(),
    )


def _with_key_faults(settings: Settings, run: ScenarioRun, cycles: list[FaultCycle], nodes: int) -> Settings | None:
    """Add the faults from keys to ``--faults``. Return None if there are none, or the command would not take them."""
    if not settings.takes("faults") or run.outcome is None or run.plan.duration_s is None:
        return None
    if waits_for_events(run.faults.schedule):  # times can't be placed among events
        return None
    ends_s = run.plan.warmup_s + run.plan.duration_s
    began = run.outcome.first_request_at(run.plan.warmup_s)
    typed = tuple(dict.fromkeys(_steps_of(cycles, began, ends_s)))
    if not typed:
        return None
    schedule = (*run.faults.schedule, *typed)
    settings = replace(settings, faults=format_schedule(schedule))
    try:
        faults_of_run(
            with_permissions_for(schedule, settings), node_count=nodes, is_local_cluster=settings.demo, ends_s=ends_s
        )
    except UsageError:
        return None
    return settings


def _steps_of(cycles: list[FaultCycle], began: float, ends_s: float) -> Iterator[FaultStep]:
    last_power_cut_at = None
    for cycle in cycles:
        fault = cycle.fault
        at_s = max(0.0, round(fault.at - began, 1))
        if at_s + 2 * _MIN_FAULT_S > ends_s or fault.at == last_power_cut_at:
            continue
        last_power_cut_at = fault.at if fault.power_cut else None
        target = ALL if fault.power_cut else LEADER if cycle.was_leader else FOLLOWER
        length_s = _length_of(cycle, ends_s - at_s - _MIN_FAULT_S)
        yield FaultStep(str(fault.kind), target, at_s, length_s, fault.amount, FOLLOWER if fault.peer else "")


def _length_of(cycle: FaultCycle, left_s: float) -> float | None:
    """Return a fault's ``for``. A schedule may not take the quorum for good, and must end within its run."""
    if cycle.undo is not None:
        left_s = min(left_s, cycle.undo.at - cycle.fault.at)
    elif not cycle.may_lose_quorum:
        return None
    return max(_MIN_FAULT_S, round(left_s, 1))
