"""A schedule asks for the loss of the quorum only if its own overlapping faults take a majority."""

from types import SimpleNamespace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.session.running.schedule.progress import ActiveFault, ScheduleProgress
from confman_tui.session.running.schedule.quorum_guard import QuorumGuard
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import parse
from tests.support.health import URLS, view_of


@pytest.mark.parametrize(
    ("members", "earlier_faults", "is_asked_for"),
    [("Lff", 0, False), ("Lff", 1, True), ("Lffff", 1, False), ("Lfffx", 1, False), ("Lffff", 2, True)],
)
def test_a_step_may_take_the_quorum_only_with_enough_overlapping_faults(members, earlier_faults, is_asked_for):
    *earlier, step = parse("; ".join(f"pause node:{n} @{n}s for 10s" for n in range(1, earlier_faults + 2)))
    view = view_of(members)
    progress = ScheduleProgress(view)
    for index, earlier_step in enumerate(earlier):
        cycle = SimpleNamespace(node=URLS[index], fault=Fault(FaultKind.PAUSE, URLS[index], 100.0), needs_undo=True)
        progress.active.append(ActiveFault(cycle=cycle, step=earlier_step, number=index + 1, planned_end_s=10.0))
    injector = SimpleNamespace(log=SimpleNamespace(view=view), fault_methods=FaultInjectionMethods(signals=True))

    guard = QuorumGuard(injector, progress)

    assert guard.may_lose_quorum(step, earlier_faults + 1, URLS[earlier_faults]) is is_asked_for
