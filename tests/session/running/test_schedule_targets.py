"""Which nodes the target of a schedule's step means."""

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults.fault_log import FaultLog
from confman_tui.session.running.schedule.targets import target_nodes_of_step
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import parse
from tests.support.health import URLS, view_of


def node_numbers(log, target):
    (step,) = parse(f"pause {target} @1s for 1s")
    return [URLS.index(node) + 1 for node in target_nodes_of_step(log, step)]


@pytest.mark.parametrize(
    ("members", "target", "numbers"),
    [
        ("fLf", "leader", [2]),
        ("nnn", "leader", []),
        ("fLf", "node:3", [3]),
        ("Lff", "follower", [2]),
        ("Lxlff", "follower", [4]),
        ("ffL", "majority", [3, 1]),
        ("Lffff", "majority", [1, 2, 3]),
        ("Llff", "majority", [1, 3]),
        ("Lfx", "majority", [1]),
        ("Lf?", "majority", [1, 2]),
    ],
)
def test_a_role_means_responding_voters_and_no_more_than_needed(members, target, numbers):
    assert node_numbers(FaultLog(view_of(members)), target) == numbers


@pytest.mark.parametrize(("isolated", "target", "numbers"), [(1, "leader", []), (2, "follower", [3])])
def test_a_node_that_is_cut_off_has_no_role_although_it_responds(isolated, target, numbers):
    log = FaultLog(view_of("Lff"))
    log.record(Fault(FaultKind.ISOLATE, URLS[isolated - 1], 100.0))
    assert node_numbers(log, target) == numbers
