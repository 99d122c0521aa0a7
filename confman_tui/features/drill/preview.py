"""Lists the commands that a drill will run, for confirmation."""

from dataclasses import replace

from confman_tui.core.text.numbers import plural_s
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.confirmation import check_possible_targets, command_template
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.own_processes.start_record import SupervisedError
from confman_tui.faults.power_cut import preview_power_cut
from confman_tui.settings.faults.kinds import (
    PAST_TENSE,
    POWER_CUT,
    ROLLING_RESTART,
    UNDONE_BY,
    FaultKind,
    fault_kind_of_drill,
)


def restart_order(injector: FaultInjector) -> list[str]:
    """Return the members in the order of a rolling restart: the leader last."""
    view = injector.log.view
    return sorted((member.label for member in view.membership.members), key=lambda node: node == view.leader)


def preview_drill(injector: FaultInjector, fault: str, rounds: int) -> FaultPlan:
    """Return the first fault's plan, with ``commands`` extended to cover the whole drill. Raises FaultRefusedError."""
    kind = fault_kind_of_drill(fault)
    view = injector.log.view
    if view.leader is None:
        raise FaultRefusedError(f"the drill was not started: {view.why_no_leader}")
    if fault == POWER_CUT:
        return preview_power_cut(injector, kind)
    targets = restart_order(injector) if fault == ROLLING_RESTART else [view.leader]
    plans = [injector.preview(kind, node, is_round=True) for node in targets]
    starts_as_it_ran = _check_starts(injector, kind)
    lines: list[str] = []
    for plan in plans:
        lines += plan.commands
    if fault == ROLLING_RESTART:
        lines.append("# if the leadership moves meanwhile, the new leader goes last")
    elif rounds > 1:
        lines.append(f"# then {rounds - 1} more time{plural_s(rounds - 1)}, for the leader at that time:")
        lines.append(command_template(injector.fault_methods, kind))
        undo = UNDONE_BY[kind]
        lines.append(
            f"{undo} that node as it ran" if starts_as_it_ran else command_template(injector.fault_methods, undo)
        )

    warning = plans[0].warning
    if rounds > 1 or fault == ROLLING_RESTART:  # later rounds may hit any node
        of_any_node = check_possible_targets(injector, kind, view.membership.endpoints)
        further = [text for text in of_any_node if text not in warning]
        warning = " ".join([warning, *further]).strip()
    if kind.ends_process and injector.fault_methods.why_unsupported(FaultKind.RESTART) and not starts_as_it_ran:
        warning += f" The {PAST_TENSE[kind]} node stays down, and the drill ends, unless something else starts it."
    return replace(plans[0], commands=tuple(lines), warning=warning)


def _check_starts(injector: FaultInjector, kind: FaultKind) -> bool:
    """Return whether a drill can start each voter that it may kill again as it ran. Raises FaultRefusedError if nothing
    else would start one either."""
    external = injector.external_nodes
    if external is None or not injector.starts_as_it_ran_after(kind):
        return False
    starts_all = True
    for node in filter(None, (member.endpoint for member in injector.log.view.membership.voters)):
        error = external.start_error(node)
        if error is not None and not isinstance(error, SupervisedError):
            problem = f"{injector.short_name(node)} could not be started again ({printable_line(str(error))})"
            raise FaultRefusedError(f"the drill was not started: {problem}; give --restart-cmd, or choose pause")
        starts_all = starts_all and error is None
    return starts_all
