"""Turns ``--faults`` into the schedule of a run, and rejects impossible faults and commands."""

from collections.abc import Sequence

from confman_tui.clients.addresses import host_of, port_of
from confman_tui.core.errors import UsageError
from confman_tui.core.text.command_lines import shown_command
from confman_tui.faults.confirmation import confirmation_required_error, schedule_commands
from confman_tui.session.cluster_access.identify import nodes_of
from confman_tui.settings import Settings
from confman_tui.settings.faults.injection import CommandTarget, FaultInjectionMethods
from confman_tui.settings.faults.random_schedule import random_schedule
from confman_tui.settings.faults.schedule import (
    RandomFaults,
    Schedule,
    ScheduleError,
    ends_the_run,
    format_schedule,
    parse,
)
from confman_tui.settings.faults.schedule_check import check
from confman_tui.systems.members import MAX_MEMBERS


def check_faults(settings: Settings) -> None:
    """Check the fault commands and the schedule up front; raises UsageError if they are wrong or unconfirmed."""
    nodes, means = settings.demo_nodes, FaultInjectionMethods.from_settings(settings)
    if not settings.demo:
        urls = nodes_of(settings)
        # With --discover, the schedule is checked again once the members are known.
        nodes = MAX_MEMBERS if settings.discover else len(urls)
        _check_fault_commands(settings, means, urls)
    if settings.faults is None:
        return
    lengths: list[float | None] = [None]
    if settings.headless:
        steps = bool(settings.user_steps or settings.rate_steps or settings.payload_steps)
        lengths = [planned_duration_s(settings, settings.scenario(name).duration_s) for name in settings.scenario_names]
        if steps:
            lengths = [step_duration_s(settings, settings.step_s)]
    for length in lengths:
        ends_s = None if length is None else settings.warmup_s + length
        schedule = faults_of_run(settings, node_count=nodes, is_local_cluster=settings.demo, ends_s=ends_s)
        # Headless runs are refused later, when their nodes are known. In the TUI a run may start at any time.
        if means.injects_by_command and not settings.yes and not settings.headless:
            lines = schedule_commands(schedule, means, lambda step, kind: ())
            raise confirmation_required_error(
                "Each run", lines or ["# random faults depend on the run: --headless lists them"]
            )


def _check_fault_commands(settings: Settings, fault_methods: FaultInjectionMethods, nodes: Sequence[str]) -> None:
    injects = settings.traits.runs_fault_rounds or settings.faults is not None or not settings.headless
    if settings.discover and fault_methods.names_nodes_by_position and injects:
        raise UsageError("{number} and {index} count the nodes in --nodes: with --discover, use {member} or {host}")
    for kind in fault_methods.commands:
        # a node tells its name only later
        targets = [
            CommandTarget(host_of(node), port_of(node), at, f"NAME-{at}", f"MEMBER-{at}")
            for at, node in enumerate(nodes, 1)
        ]
        lines = [shown_command(fault_methods.command_line(kind, target, targets[0])) for target in targets]
        if len(set(lines)) < len(lines) and not fault_methods.is_shared(kind):
            raise UsageError(f"the command for {kind} would be the same for several nodes: {lines[-1]}")


def planned_duration_s(settings: Settings, scenario_s: float) -> float | None:
    """Return ``--duration`` or else the scenario's duration; None if only a count or the schedule's step ``end`` ends
    the run."""
    if settings.count is not None:
        return settings.duration_s
    if settings.duration_s is None and settings.faults is not None and ends_the_run(parse(settings.faults)):
        return None
    return settings.duration_s or scenario_s


def step_duration_s(settings: Settings, usual_s: float) -> float | None:
    """Return the length of a step of a series or sweep; None if only a count ends it."""
    if settings.count is not None:
        return settings.duration_s
    return settings.duration_s or usual_s


def faults_of_run(settings: Settings, *, node_count: int, is_local_cluster: bool, ends_s: float | None) -> Schedule:
    """Return one run's ``--faults`` steps in their order; raises UsageError for a wrong step. ``ends_s`` is the run's
    end in seconds from its first request; None (unknown) leaves out random faults."""
    if settings.faults is None:
        return ()
    means = FaultInjectionMethods.from_settings(settings, is_local_cluster=is_local_cluster)
    try:
        faults = parse(settings.faults)
        if isinstance(faults, RandomFaults):
            if ends_s is None:
                return ()
            faults = random_schedule(
                faults.count,
                settings.seed or 0,
                ends_s,
                node_count,
                means,
                links=faults.links,
                power_cut=faults.power_cut,
            )
        check(faults, means, nodes=node_count, ends_s=ends_s)
    except ScheduleError as error:
        raise UsageError(f"--faults: {error}") from None
    return faults


def schedule_text(settings: Settings, schedule: Schedule) -> str:
    """Return a message that lists a run's faults, with the seed of random faults so that the run can be reproduced."""
    random = settings.faults is not None and settings.faults.startswith("random:")
    seed = f" (--faults {settings.faults} --seed {settings.seed})" if random else ""
    return f"faults of this run: {format_schedule(schedule)}{seed}"
