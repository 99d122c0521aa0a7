"""Fault logs of clusters whose state is given as letters, for the rules that protect the quorum."""

from dataclasses import replace

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from tests.support.health import URLS, view_of

INJECTED_AT = 100.0
UNDONE_AT = 101.0
POLLED_AT = 102.0


def polled(letters: str, at: float = POLLED_AT) -> ClusterView:
    """The view that `view_of` makes of the letters, in which the nodes have just responded. An s is a silent node."""
    view = view_of(letters.replace("s", "x"), at)
    nodes = []
    for node in view.nodes:
        if letters[URLS.index(node.node)] == "s":
            nodes.append(replace(node, state=NodeState.SILENT))
        elif node.state is NodeState.REFUSED:
            nodes.append(node)
        else:
            nodes.append(replace(node, names_leader=view.leader, last_answer=at))
    return replace(view, nodes=tuple(nodes))


def inject(log: FaultLog, kind: FaultKind, node: str, peer: str = "") -> FaultCycle:
    log.record(Fault(kind, node, INJECTED_AT, peer=peer))
    return log.cycles[-1]


def undo(log: FaultLog, cycle: FaultCycle) -> None:
    log.record(Fault(UNDONE_BY[cycle.fault.kind], cycle.node, UNDONE_AT))
