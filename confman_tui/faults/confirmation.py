"""Lists the commands that a fault schedule will run, for confirmation.

Each fault has an *undo*, such as the restart after a kill. A schedule is a list of steps. Most inject a fault of their
``kind``; the steps ``revive``, which undoes faults, and ``end`` have no kind.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from math import inf
from typing import NamedTuple

from confman_tui.core.errors import UsageError
from confman_tui.core.text.command_lines import shown_command
from confman_tui.faults.control import FaultRefusedError, NotTheNodeError
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.own_processes.way_back import WayBack
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.settings.faults.schedule import ALL, REVIVE, FaultStep, Schedule, waits_for_events
from confman_tui.settings.faults.waits import STEP_PREFIX

START_AS_IT_RAN_LINE = "restart that node as it ran"
_CommandsOf = Callable[[FaultStep, FaultKind], Sequence[str]]
"""Returns the commands for a step's fault or its undo, given as the kind; none if its node is not known yet."""


class _Action(NamedTuple):
    """A step's fault, or its undo."""

    at_s: float
    goes_last: bool
    """Among the actions of one time, earlier faults are undone before new ones begin."""
    step: FaultStep
    kind: FaultKind


def check_possible_targets(injector: FaultInjector, kind: FaultKind, nodes: Sequence[str]) -> list[str]:
    """Return warnings on what else a signal may reach, for a fault that may hit any one of these nodes.

    Raises NotTheNodeError if every process that was found may be a tunnel or proxy instead of a node. If only some
    may be, the fault is refused later, when it is such a node's turn.
    """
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


def require_way_back(
    injector: FaultInjector, kind: FaultKind, nodes: Sequence[str], *, accepts_service: bool = False
) -> list[WayBack]:
    """Return how each of these nodes would be started again after this kill or stop, which may hit any of them.

    Raises FaultRefusedError if one of them would stay down. ``accepts_service``: the caller does not have to start the
    node itself, and can wait for systemd or launchd to do so. A node whose process is not found is passed over, since
    it gets no signal, unless that is so for all.
    """
    ways = []
    refusals = []
    for node in nodes:
        try:
            way = injector.way_back_after(kind, node)
        except FaultRefusedError as error:
            refusals.append(error)
            continue
        if way.why_not and not (accepts_service and way.is_left_to_service(kind)):
            problem = f"{injector.short_name(node)} could not be started again ({way.why_not})"
            raise FaultRefusedError(f"{problem}; give --restart-cmd, or choose pause")
        ways.append(way)
    if refusals and not ways:
        raise refusals[0]
    return ways


def preview_undo_all(injector: FaultInjector) -> list[FaultPlan]:
    """Return the plan of each undo that is possible now. `FaultInjector.undo_all` says why the others are not."""
    plans = []
    for kind, node in injector.open_undos():
        with suppress(FaultRefusedError):
            plans.append(injector.preview(kind, node, by_key=True))
    return plans


def schedule_commands(schedule: Schedule, fault_methods: FaultInjectionMethods, commands_of: _CommandsOf) -> list[str]:
    """List a schedule's fault and undo commands by time; where ``commands_of`` returns none, show a template."""

    def lines_of(step: FaultStep, kind: FaultKind, comment: str) -> list[str]:
        if step.kind is not None and kind is FaultKind.RESTART and fault_methods.starts_as_it_ran_after(step.kind):
            return [f"{START_AS_IT_RAN_LINE}  # {comment}"]
        commands = commands_of(step, kind) or [command_template(fault_methods, kind)]
        return [f"{command}  # {comment}" for command in commands]

    lines = []
    if waits_for_events(schedule):  # the times are not known, so each undo follows its fault
        for number, step in enumerate(schedule, 1):
            if step.kind is not None:
                lines += lines_of(step, step.kind, f"{step}")
                lines += lines_of(step, UNDONE_BY[step.kind], f"to undo step {number}")
    else:
        for action in _actions_by_time(schedule):
            when = "at the end" if action.at_s == inf else f"@{action.at_s:g}s"
            lines += lines_of(action.step, action.kind, f"{when}, {action.step.target}")
    return lines


def _actions_by_time(schedule: Schedule) -> list[_Action]:
    actions = []
    for index, step in enumerate(schedule):
        if step.kind is None:
            continue
        actions.append(_Action(step.at_s, goes_last=True, step=step, kind=step.kind))
        undone_s = _undone_at_s(schedule, index)
        is_undone_at_once = undone_s == step.at_s  # its undo must still follow it
        actions.append(_Action(undone_s, goes_last=is_undone_at_once, step=step, kind=UNDONE_BY[step.kind]))
    return sorted(actions, key=lambda action: (action.at_s, action.goes_last))


def _undone_at_s(schedule: Schedule, index: int) -> float:
    """Return when a step's fault ends: after its duration, or by a later ``revive``; inf if it lasts to the end."""
    step = schedule[index]
    undone_s = inf if step.for_s is None else step.ends_s
    targets_that_include_it = (ALL, step.target, step.peer, f"{STEP_PREFIX}{index + 1}")
    for later in schedule[index:]:
        if later.verb == REVIVE and later.target in targets_that_include_it:
            undone_s = min(undone_s, later.at_s)
    return undone_s


def command_template(fault_methods: FaultInjectionMethods, kind: FaultKind) -> str:
    """Return the command line for a node that is not known yet, with its placeholders left in."""
    if why := fault_methods.why_unsupported(kind):
        return f"# no {kind}: {why}"
    if kind not in fault_methods.commands:
        return f"{kind} that node"
    return shown_command(fault_methods.template(kind))


def confirmation_required_error(activity: str, commands: Sequence[str], flags: str = "--yes") -> UsageError:
    """Return the error that lists the commands ``activity`` would run, and the ``flags`` that confirm them."""
    listed = "".join(f"  {line}\n" for line in commands)
    return UsageError(
        f"nothing was done yet. {activity} would run, in this order:\n{listed}Add {flags} if that is right"
    )
