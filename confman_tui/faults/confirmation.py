"""Lists the commands that a drill (a series of leader faults) or a fault schedule will run, for confirmation."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from math import inf

from confman_tui.core.errors import UsageError
from confman_tui.core.text.numbers import plural_s
from confman_tui.core.text.secret_forms import redact_secrets
from confman_tui.faults.control import FaultRefusedError, NotTheNodeError
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.power_cut import preview_power_cut
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import (
    PAST_TENSE,
    POWER_CUT,
    ROLLING_RESTART,
    UNDONE_BY,
    FaultKind,
    fault_kind_of_drill,
)
from confman_tui.settings.faults.schedule import ALL, REVIVE, FaultStep, Schedule, waits_for_events
from confman_tui.settings.faults.waits import STEP_PREFIX


def restart_order(injector: FaultInjector) -> list[str]:
    """Return the members in the order of a rolling restart: the leader last."""
    view = injector.log.view
    return sorted((member.label for member in view.membership.members), key=lambda node: node == view.leader)


def check_possible_targets(injector: FaultInjector, kind: FaultKind, nodes: Sequence[str]) -> list[str]:
    """Return the warnings of `FaultInjector.check_signal` for a fault on any one of these nodes. Raises
    NotTheNodeError if it is refused on all; otherwise a node is refused only when its turn comes."""
    warnings = []
    refusals = []
    for node in nodes:
        try:
            warnings.append(injector.check_signal(kind, node))
        except NotTheNodeError as error:
            refusals.append(error)
        except FaultRefusedError:
            continue  # no process was found, which may have changed by then
    if refusals and not warnings:
        raise refusals[0]
    return list(dict.fromkeys(filter(None, warnings)))


def preview_drill(injector: FaultInjector, fault: str, rounds: int) -> FaultPlan:
    """Return the first fault's plan, with ``commands`` extended to cover the whole drill. Raises FaultRefusedError."""
    kind = fault_kind_of_drill(fault)
    view = injector.log.view
    if view.leader is None:
        raise FaultRefusedError(f"the drill was not started: {view.why_no_leader}")
    if fault == POWER_CUT:
        return preview_power_cut(injector, kind)
    targets = restart_order(injector) if fault == ROLLING_RESTART else [view.leader]
    plans = [injector.preview(kind, node) for node in targets]
    lines = [line for plan in plans for line in plan.commands]
    if fault == ROLLING_RESTART:
        lines.append("# if the leadership moves meanwhile, the new leader goes last")
    elif rounds > 1:
        lines.append(f"# then {rounds - 1} more time{plural_s(rounds - 1)}, for the leader at that time:")
        lines += [_command_template(injector.fault_methods, action) for action in (kind, UNDONE_BY[kind])]
    warning = plans[0].warning
    if rounds > 1 or fault == ROLLING_RESTART:
        of_any_node = check_possible_targets(injector, kind, view.membership.endpoints)
        warning = " ".join([warning, *(text for text in of_any_node if text not in warning)]).strip()
    if kind.ends_process and injector.fault_methods.why_unsupported(FaultKind.RESTART):
        warning += f" The {PAST_TENSE[kind]} node stays down, and the drill ends, unless something else starts it."
    return replace(plans[0], commands=tuple(lines), warning=warning)


def preview_undo_all(injector: FaultInjector) -> list[FaultPlan]:
    """Return the plan of each undo that is possible now. `FaultInjector.undo_all` says why the others are not."""
    plans = []
    for kind, node in injector.open_undos():
        with suppress(FaultRefusedError):
            plans.append(injector.preview(kind, node, by_key=True))
    return plans


def schedule_commands(
    schedule: Schedule,
    fault_methods: FaultInjectionMethods,
    commands_of: Callable[[FaultStep, FaultKind], Sequence[str]],
) -> list[str]:
    """List a schedule's fault and undo commands by time; where ``commands_of`` returns none, show a template."""
    if waits_for_events(schedule):  # the times are not known, so each undo follows its fault
        return [
            f"{line}  # {step if kind is step.kind else f'to undo step {number}'}"
            for number, step in enumerate(schedule, 1)
            if step.kind is not None
            for kind in (step.kind, UNDONE_BY[step.kind])
            for line in commands_of(step, kind) or [_command_template(fault_methods, kind)]
        ]
    actions: list[tuple[float, bool, FaultStep, FaultKind]] = []
    for at, step in enumerate(schedule):
        if step.kind is not None:
            targets = (ALL, step.target, step.peer, f"{STEP_PREFIX}{at + 1}")
            revived = [entry.at_s for entry in schedule[at:] if entry.verb == REVIVE and entry.target in targets]
            undone_s = min([inf if step.for_s is None else step.ends_s, *revived])
            actions += [
                (step.at_s, True, step, step.kind),
                (undone_s, undone_s == step.at_s, step, UNDONE_BY[step.kind]),
            ]
    return [
        f"{line}  # {'at the end' if at_s == inf else f'@{at_s:g}s'}, {step.target}"
        for at_s, _, step, kind in sorted(actions, key=lambda action: action[:2])
        for line in commands_of(step, kind) or [_command_template(fault_methods, kind)]
    ]


def _command_template(fault_methods: FaultInjectionMethods, kind: FaultKind) -> str:
    """Return the command line for a node that is not known yet, with its placeholders left in."""
    if why := fault_methods.why_unsupported(kind):
        return f"# no {kind}: {why}"
    if kind not in fault_methods.commands:
        return f"{kind} that node"
    return shlex.join(redact_secrets(fault_methods.template(kind)))


def confirmation_required_error(activity: str, commands: Sequence[str], flags: str = "--yes") -> UsageError:
    """Return the error that lists the commands ``activity`` would run, and the ``flags`` that confirm them."""
    listed = "".join(f"  {line}\n" for line in commands)
    return UsageError(
        f"nothing was done yet. {activity} would run, in this order:\n{listed}Add {flags} if that is right"
    )
