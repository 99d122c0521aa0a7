"""Refuses a fault schedule that the cluster can't carry out, or that would leave it without a quorum for good."""

from confman_tui.core.quorum import quorum_of
from confman_tui.core.text.numbers import counted
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import POWER_CUT_IS_LOCAL_TEXT, FaultKind
from confman_tui.settings.faults.schedule import ALL, MAJORITY, REVIVE, FaultStep, Schedule, ScheduleError, revivals_of
from confman_tui.settings.faults.waits import format_time


def check(schedule: Schedule, methods: FaultInjectionMethods, *, nodes: int, ends_s: float | None) -> None:
    """Raise ScheduleError for the first impossible step. ``ends_s`` is the run's length with warm-up, if known."""
    for step in schedule:
        _check_means(step, methods)
        _check_node_count(step, nodes)
        if ends_s is not None and (step.at_s >= ends_s or step.ends_s > ends_s):
            raise ScheduleError(f"'{step}' is after the end of the run, which lasts {format_time(ends_s)} in all")
    if methods.guards_quorum:
        _check_quorum(schedule, nodes)
    if not methods.is_local_cluster:
        _check_one_node_stays(schedule, nodes)
    # Last, because adding the flags would not help with any of the above.
    if why := methods.why_flags_are_missing(kind for step in schedule for kind in _kinds_of(step, methods)):
        raise ScheduleError(why)


def _kinds_of(step: FaultStep, methods: FaultInjectionMethods) -> list[FaultKind]:
    """Return the step's fault and, if that takes a command, the restart that ends it."""
    if step.kind is None:
        return []
    return methods.with_restart_command(step.kind) if step.has_end else [step.kind]


def _check_means(step: FaultStep, methods: FaultInjectionMethods) -> None:
    if step.kind is None:
        return
    if (why := methods.why_unsupported(step.kind)) and not methods.why_flags_are_missing([step.kind]):
        raise ScheduleError(f"'{step}': {why}")
    if step.removes_node and step.target == ALL and not methods.is_local_cluster:
        raise ScheduleError(f"'{step}': {POWER_CUT_IS_LOCAL_TEXT}")


def _check_node_count(step: FaultStep, nodes: int) -> None:
    if (number := max(end.node_number or 0 for end in step.both_directions)) > nodes:
        raise ScheduleError(f"'{step}': there is no node {number}, the cluster has {counted(nodes, 'node')}")
    if step.peer and nodes < 3:
        raise ScheduleError(f"'{step}' needs at least three nodes, and the cluster has {counted(nodes, 'node')}")
    if nodes == 1 and step.removes_node and step.target != ALL:
        raise ScheduleError(f"'{step}' takes the cluster's only node, and a cluster without any can't be measured")


def _check_one_node_stays(schedule: Schedule, nodes: int) -> None:
    """Raise ScheduleError if overlapping steps are certain to take every node of the user's own cluster.

    On three nodes, ``kill node:N @1s for 5s`` for N = 1, 2 and 3 is refused. Four steps ``kill leader after recovery
    for 5s`` are not, since nothing shows that they overlap. Doubtful cases pass here, because the injector refuses to
    take the last live node during the run. So two kinds of steps add no node to the count:

    - ``step:N``, which hits the node of an earlier step again;
    - ``node:2`` while a fault lasts on ``node:2`` or on a target such as ``leader``, which may be the same node.

    A ``majority`` step is never the one that is refused, because it spares the last voter.
    """
    active: list[FaultStep] = []
    for number, step in enumerate(schedule, 1):
        active = [earlier for earlier in active if earlier.certainly_lasts_until(step, number)]
        if step.verb == REVIVE:
            active = _not_revived_by(step, active, schedule)
        elif (
            step.removes_node
            and step.target_step is None
            and (step.node_number is None or _names_another_node(step, active))
        ):
            active.append(step)
            if step.target != MAJORITY and sum(_node_count_of(other, nodes) for other in active) >= nodes:
                raise ScheduleError(f"'{step}' would take the last live node, and {POWER_CUT_IS_LOCAL_TEXT}")


def _names_another_node(step: FaultStep, earlier: list[FaultStep]) -> bool:
    return all(other.node_number not in (None, step.node_number) for other in earlier)


def _node_count_of(step: FaultStep, nodes: int) -> int:
    return {ALL: nodes, MAJORITY: quorum_of(nodes)}.get(step.target, 1)


def _check_quorum(schedule: Schedule, nodes: int) -> None:
    """Raise ScheduleError unless a majority survives the faults that are never undone.

    A schedule may take the quorum for a while, as with ``pause majority @1s for 2s``. So a fault counts only if it has
    no ``for``, no ``until`` and no later ``revive``. On three nodes, ``kill node:1 @1s; pause node:1 @2s`` passes,
    since it hits one node. ``kill leader @1s; kill leader @20s`` is refused: each target other than ``node:N`` is
    assumed to hit a different node.
    """
    lasting: list[FaultStep] = []
    for number, step in enumerate(schedule):
        if step.verb == REVIVE:
            lasting = _not_revived_by(step, lasting, schedule)
        elif step.removes_node and not step.has_end and not revivals_of(schedule, number + 1):
            if step.node_number is None or step.node_number not in [other.node_number for other in lasting]:
                lasting.append(step)
            taken = sum(_node_count_of(other, nodes) for other in lasting)
            if nodes - taken < quorum_of(nodes):
                others = " and ".join(f"'{other}'" for other in lasting[:-1])
                together = f" together with {others}" if others else ""
                raise ScheduleError(
                    f"'{step}'{together} leaves no majority of {counted(nodes, 'node')} and is "
                    "never undone: say for how "
                    "long, or add revive all"
                )


def _not_revived_by(revival: FaultStep, steps: list[FaultStep], schedule: Schedule) -> list[FaultStep]:
    named = None if revival.target_step is None else schedule[revival.target_step - 1]
    return [step for step in steps if step is not named and revival.target not in (ALL, step.target)]
