"""Lists the commands that a drill will run, for confirmation."""

from dataclasses import replace

from confman_tui.core.text.numbers import plural_s
from confman_tui.faults.confirmation import (
    START_AS_IT_RAN_LINE,
    check_possible_targets,
    command_template,
    require_way_back,
)
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.own_processes.way_back import WayBack
from confman_tui.faults.power_cut import preview_power_cut
from confman_tui.settings.faults.kinds import (
    POWER_CUT,
    ROLLING_RESTART,
    UNDONE_BY,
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
    ways_back = require_ways_back(injector, fault, accepts_service=True)
    starts_as_it_ran = any(way.record is not None for way in ways_back)
    lines: list[str] = []
    for plan in plans:
        lines += plan.commands
    if fault == ROLLING_RESTART:
        lines.append("# if the leadership moves meanwhile, the new leader goes last")
    elif rounds > 1:
        lines.append(f"# then {rounds - 1} more time{plural_s(rounds - 1)}, for the leader at that time:")
        lines.append(command_template(injector.fault_methods, kind))
        lines.append(
            START_AS_IT_RAN_LINE if starts_as_it_ran else command_template(injector.fault_methods, UNDONE_BY[kind])
        )

    warning = plans[0].warning
    if rounds > 1 or fault == ROLLING_RESTART:  # later rounds may hit any node
        of_any_node = check_possible_targets(injector, kind, view.membership.endpoints)
        further = [text for text in of_any_node if text not in warning]
        warning = " ".join([warning, *further]).strip()
    if any(way.is_service for way in ways_back):
        warning += " A killed node stays down, and the drill ends, unless its service starts it."
    return replace(plans[0], commands=tuple(lines), warning=warning.strip())


def possible_targets(injector: FaultInjector, fault: str) -> list[str]:
    """Return the members that a drill may hit. Any voter may come to lead, and a rolling restart hits learners too."""
    membership = injector.log.view.membership
    members = membership.members if fault == ROLLING_RESTART else membership.voters
    return [member.label for member in members]


def require_ways_back(injector: FaultInjector, fault: str, *, accepts_service: bool) -> list[WayBack]:
    """Return how the nodes that a drill may end are started again. Raises FaultRefusedError if one would stay down."""
    kind = fault_kind_of_drill(fault)
    if not kind.ends_process:
        return []
    nodes = [node for node in possible_targets(injector, fault) if node in injector.log.view.membership.endpoints]
    try:
        return require_way_back(injector, kind, nodes, accepts_service=accepts_service)
    except FaultRefusedError as error:
        raise FaultRefusedError(f"the drill was not started: {error}") from None
