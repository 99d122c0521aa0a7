"""Tells why a fault or an undo is not allowed, or not possible on a node as it is now. No I/O.

`FaultInjector` asks before each preview and each injection. The risk to the quorum is checked elsewhere
(`confman_tui.faults.quorum`).
"""

from collections.abc import Collection

from confman_tui.faults.fault_log import FaultLog
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import PAST_TENSE, UNDONE_BY, FaultKind


def why_not_allowed(log: FaultLog, methods: FaultInjectionMethods, kind: FaultKind, node: str, by_key: bool) -> str:
    """Return a clause that names the missing flag, or "". ``by_key``: the user confirms it in the dashboard."""
    if by_key and kind is FaultKind.RESTART and methods.starts_as_it_ran:
        kinds = (cycle.fault.kind for cycle in log.awaiting_undo(node))
        was_ended_by_command = any(each.ends_process and each in methods.commands for each in kinds)
        return methods.why_unsupported(kind) if was_ended_by_command else ""
    # A resume needs no flag either: the program's exit must be able to end a pause that the user confirmed by key.
    return (methods.once_confirmed if by_key or kind is FaultKind.RESUME else methods).why_unsupported(kind)


def why_undo_refused(log: FaultLog, kind: FaultKind, node: str, exited: Collection[str]) -> str:
    """Return words that follow the node's name, or "". The ``exited`` nodes may always be restarted."""
    cycles = [cycle for cycle in log.awaiting_undo(node) if UNDONE_BY[cycle.fault.kind] is kind]
    if not all(cycle.can_undo for cycle in cycles):
        return f"is still being {PAST_TENSE[cycles[-1].fault.kind]}: try again in a moment"
    if cycles or (kind is FaultKind.RESTART and node in exited):
        return ""
    hurt = next(PAST_TENSE[fault] for fault, undo in UNDONE_BY.items() if undo is kind)
    return f"was not {hurt} from here, so there is nothing to undo"


def why_fault_refused(
    log: FaultLog, kind: FaultKind, node: str, own_silent: Collection[str], may_take_last: bool
) -> str:
    """Return why the fault is not possible, in words that follow the node's name; "" if it is possible.

    - The node has one of our faults already. The second fault must be able to take effect: a paused node can be killed,
      but it can't shut down gracefully.
    - Our fault has already removed the node from the cluster. It then need not respond, and the cluster loses nothing
      more.
    - Any other node must respond, or the process at its address may not be the node. The ``own_silent`` nodes count as
      responding: this program started them, and their polls only time out.
    - The last serving node is not removed, unless ``may_take_last``. If n2 is isolated and n3 is down, n1 is the last,
      although n2 still responds.
    """
    for active in (cycle.fault.kind for cycle in log.awaiting_undo(node)):
        if active.ends_process:
            return f"was {PAST_TENSE[active]} already: bring it back first"
        if active is kind:
            return f"is {PAST_TENSE[kind]} already" + (
                ": name it as the second node" if kind is FaultKind.PARTITION else ""
            )
        if active is FaultKind.PAUSE and kind is FaultKind.STOP:
            return "is paused and can't shut down: resume it first"
    away = {cycle.node for cycle in log.awaiting_undo() if cycle.fault.kind.removes_node}
    if node in away:
        return ""
    serving = {*log.view.responding, *own_silent} - away
    if node not in serving:
        return "does not answer like a node of the cluster, so the process there is left alone"
    if len(serving) == 1 and kind.removes_node and not may_take_last:
        return "is the last live node, and a cluster without any can't be measured"
    return ""
