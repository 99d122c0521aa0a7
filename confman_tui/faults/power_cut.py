"""Power cuts: one signal for all nodes of a demo or launched cluster at the same moment."""

from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults.control import FaultRefusedError, LocalClusterControl
from confman_tui.faults.injector import FaultInjector, FaultPlan
from confman_tui.faults.lifecycle import FaultCycle, FaultDuration
from confman_tui.settings.faults.kinds import PAST_TENSE, POWER_CUT_IS_LOCAL_TEXT, UNDONE_BY, FaultKind
from confman_tui.settings.faults.schedule import ALL


def preview_power_cut(injector: FaultInjector, kind: FaultKind) -> FaultPlan:
    """Raises FaultRefusedError."""
    names = ", ".join(map(injector.short_name, _nodes_to_hit(injector, kind)))
    warning = "No request will succeed until the nodes are back, and what they hold only in memory is at stake."
    lines = (f"{kind} {names} at once", f"{UNDONE_BY[kind]} them")
    return FaultPlan(ALL, kind, True, warning, removes_quorum=True, commands=lines)


def cut_power(
    injector: FaultInjector, kind: FaultKind, by: str, time_limit: FaultDuration | None = None
) -> list[FaultCycle]:
    """Kill, stop or pause every node that runs, and return their faults. Raises FaultRefusedError."""
    nodes = _nodes_to_hit(injector, kind)
    log = injector.log
    at = injector.clock()
    for node, command in zip(nodes, _local_cluster(injector).signal_together(nodes, kind.traits.signal), strict=True):
        log.record(Fault(kind, node, at, by, None, command, power_cut=True))
        log.record_permission_of_latest_fault(may_lose_quorum=True, time_limit=time_limit)
    return log.cycles[-len(nodes) :]


def _local_cluster(injector: FaultInjector) -> LocalClusterControl:
    if injector.local is None:
        raise FaultRefusedError(POWER_CUT_IS_LOCAL_TEXT)
    return injector.local


def _nodes_to_hit(injector: FaultInjector, kind: FaultKind) -> list[str]:
    faults = injector.active_faults()
    if kind is FaultKind.STOP and any(fault.kind is FaultKind.PAUSE for fault in faults):
        raise FaultRefusedError("a paused node can't shut down: resume it first")
    spared = {fault.node for fault in faults if fault.kind is kind or fault.kind.ends_process}
    if kind is FaultKind.KILL:
        spared = set()  # a node that is still shutting down loses its power too
    if not (nodes := [node for node in _local_cluster(injector).pids if node not in spared]):
        raise FaultRefusedError(f"no node is left to be {PAST_TENSE[kind]}")
    return nodes
