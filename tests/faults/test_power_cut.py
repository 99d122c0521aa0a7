"""Which nodes a power cut hits."""

import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.power_cut import cut_power, preview_power_cut
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.recording_nodes import NODES, A, B, C, Nodes, view_of

KILL, PAUSE, STOP = FaultKind.KILL, FaultKind.PAUSE, FaultKind.STOP


class SlowToEnd(Nodes):
    """A local cluster whose processes are all still there."""

    ended = ()
    pids = dict.fromkeys(NODES, 7)

    def signal_together(self, nodes, name):
        self.did = [(name, node) for node in nodes]
        return [None] * len(nodes)


def local_injector(nodes):
    return FaultInjector(
        FaultLog(view_of(NODES, NODES)), nodes, FaultInjectionMethods(is_local_cluster=True), local=nodes
    )


def test_a_users_cluster_never_gets_a_power_cut():
    injector = FaultInjector(FaultLog(view_of(NODES, NODES)), SlowToEnd(), FaultInjectionMethods(signals=True))
    with pytest.raises(FaultRefusedError):
        cut_power(injector, KILL, "you")
    assert injector.log.cycles == []


def test_a_power_cut_needs_confirmation_even_on_the_demo_cluster():
    preview = preview_power_cut(local_injector(SlowToEnd()), KILL)
    assert (preview.needs_confirmation, preview.removes_quorum) == (True, True)


@pytest.mark.parametrize(
    ("earlier", "kind", "hit"),
    [(STOP, KILL, [A, B, C]), (PAUSE, KILL, [A, B, C]), (PAUSE, PAUSE, [B, C]), (STOP, PAUSE, [B, C])],
)
def test_only_a_kill_hits_a_node_that_is_paused_or_shutting_down(earlier, kind, hit):
    nodes = SlowToEnd()
    injector = local_injector(nodes)
    injector.inject(earlier, A)
    cycles = cut_power(injector, kind, "you")
    assert nodes.did == [(kind.traits.signal, node) for node in hit]
    assert [cycle.node for cycle in cycles] == hit
    assert all(cycle.fault.power_cut and cycle.may_lose_quorum for cycle in cycles)


def test_a_cluster_with_a_paused_node_is_not_shut_down():
    injector = local_injector(SlowToEnd())
    injector.inject(PAUSE, A)
    with pytest.raises(FaultRefusedError, match="resume it first"):
        cut_power(injector, STOP, "you")
