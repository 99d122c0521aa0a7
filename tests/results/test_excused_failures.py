"""The edges of the rule on failed requests. ``tests/session/test_served_runs.py`` tries it on whole runs."""

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import NodeState
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.results.timeline.excused_failures import Excuses
from confman_tui.results.timeline.roles import Roles, Track
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.failures import failed
from tests.support.result_samples import election

KILL, PAUSE = FaultKind.KILL, FaultKind.PAUSE
USUAL_S = 4.0


def fault(kind, node, at, ended_at=None, recovered_at=None, peer=""):
    return FaultCycle(Fault(kind, node, at, peer=peer), returned_early_at=ended_at, recovered_at=recovered_at)


def elected(origin, first_write_s, cycle=None, **changes):
    steps = {"serving_s": first_write_s and first_write_s - 0.1, "agree_s": None, "first_write_s": first_write_s}
    return election(
        origin=origin, fault=cycle and cycle.fault, old_leader="a", **{"new_leader": "b", **steps, **changes}
    )


def excuses(faults=(), elections=(), *, leaders=(), silent=(), nodes="abc", balancers=(), run_s=30.0):
    """``a`` leads at first. ``leaders`` has each later (time, leader), and ``silent`` each (node, since, until)."""
    roles = Roles()
    for at, leader in ((0.0, "a"), *leaders):
        roles.leader.set(at, leader)
    for node, since, until in silent:
        track = roles.nodes.setdefault(node, Track())
        track.set(since, (NodeState.SILENT, 1))
        track.set(until, (NodeState.FOLLOWER, 1))
    return Excuses(faults, elections, roles, Membership.assumed(list(nodes)), balancers, (0.0, run_s), USUAL_S)


def excused_moments(found, node, moments, **fields):
    return [at for at in moments if not found.unexcused([failed(at, at + 0.01, node, **fields)])]


def test_a_fault_on_a_follower_excuses_only_the_requests_that_may_have_reached_it():
    found = excuses([fault(PAUSE, "c", 2, 8, 9)], nodes=["a", "b", "c", "balancer"], balancers=["balancer"])
    moments = (1, 3, 9.5, 10.5)
    assert excused_moments(found, "c", moments) == [3, 9.5]
    assert excused_moments(found, "b", moments, last_node="c") == [3, 9.5]
    assert excused_moments(found, "c", moments, last_node="a") == [3, 9.5]
    assert excused_moments(found, "balancer", moments) == excused_moments(found, "elsewhere", moments) == [3, 9.5]
    assert excused_moments(found, "a", moments) == []


def test_a_request_is_excused_if_it_was_open_at_any_time_of_the_fault():
    found = excuses([fault(PAUSE, "c", 2, 3, 3)])
    before, into, through, out_of = failed(0, 1.9, "c"), failed(0, 2.1, "c"), failed(1, 9, "c"), failed(3.9, 9, "c")
    assert found.unexcused([before, into, through, out_of]) == [before]


@pytest.mark.parametrize("recovered_at", [9, None])
def test_a_lost_leader_excuses_the_others_until_a_second_after_the_first_write(recovered_at):
    kill = fault(KILL, "a", 2, 8, recovered_at)
    found = excuses([kill], [elected(2, 2.0, kill, agree_s=5.0)], leaders=[(2.1, None), (3.9, "b")])
    assert excused_moments(found, "c", (1.9, 2, 4.9, 5.1)) == [2, 4.9]
    assert excused_moments(found, "a", (5.1, 9.9)) == [5.1, 9.9]


def test_a_handover_is_excused_until_the_successor_serves_although_writes_never_stopped():
    stop = fault(FaultKind.STOP, "a", 2)
    found = excuses([stop], [elected(2, 0.0, stop, serving_s=3.0)], leaders=[(2.5, "b")])
    assert excused_moments(found, "c", (5.9, 6.1)) == [5.9]


def test_a_leader_that_stays_under_its_fault_excuses_all_until_it_has_recovered():
    found = excuses([fault(PAUSE, "a", 2, 4, 5)], leaders=[(2.5, None), (4.1, "a")])
    assert excused_moments(found, "b", (1, 3, 5.9, 6.1)) == [3, 5.9]


def test_a_node_excuses_all_once_it_leads_under_its_fault():
    found = excuses([fault(FaultKind.SLOW, "c", 2)], leaders=[(10, "c")])
    assert excused_moments(found, "b", (5, 15)) == [15]


def test_the_leader_that_was_killed_before_the_run_excuses_only_its_own_requests():
    found = excuses([fault(KILL, "c", -60)])
    assert (excused_moments(found, "a", [5]), excused_moments(found, "c", [5])) == ([], [5])


@pytest.mark.parametrize(
    ("faults", "silent", "nodes", "is_excused"),
    [
        pytest.param([fault(PAUSE, "b", 2), fault(PAUSE, "c", 4, 6, 6)], [], "abc", True, id="two of three"),
        pytest.param([fault(PAUSE, "b", 2), fault(PAUSE, "c", 4, 6, 6)], [], "abcde", False, id="two of five"),
        pytest.param([fault(PAUSE, "b", 2)], [("c", 4, 6)], "abc", True, id="the other follower hangs"),
        pytest.param([fault(PAUSE, "b", 2)], [("a", 4, 6)], "abc", False, id="the leader hangs"),
        pytest.param([], [("b", 4, 6), ("c", 4, 6)], "abc", False, id="no fault of ours"),
        pytest.param([fault(FaultKind.PARTITION, "b", 2, peer="c")], [], "abc", False, id="a link between followers"),
    ],
)
def test_all_is_excused_while_a_fault_leaves_no_quorum(faults, silent, nodes, is_excused):
    found = excuses(faults, silent=silent, nodes=nodes)
    assert excused_moments(found, "a", (3, 5, 8)) == ([5] if is_excused else [])


@pytest.mark.parametrize(("run_s", "excused"), [(30, [1.5, 5.5, 9.5]), (70, [1.5, 5.5, 9.5, 10.2, 13.5, 17.5])])
def test_other_elections_share_one_usual_elections_time_or_a_tenth_of_the_run(run_s, excused):
    found = excuses(elections=[elected(at, 1.5) for at in (1, 5, 9, 13, 17, 21)], run_s=run_s)
    assert excused_moments(found, "b", (1.5, 3, 5.5, 9.5, 10.2, 13.5, 17.5, 21.5)) == excused


def test_an_election_that_never_ends_has_the_same_allowance_and_a_stall_has_none():
    stall = elected(1, 2.0, new_leader="a", term_after=6)
    found = excuses(elections=[stall, elected(10, None, new_leader=None)])
    assert excused_moments(found, "b", (2, 13.9, 14.1)) == [13.9]


def test_an_election_before_the_measured_window_takes_nothing_of_the_allowance():
    found = excuses(elections=[elected(-9, 8.0), elected(5, 3.0)])
    assert excused_moments(found, "b", [7.5]) == [7.5]


@pytest.mark.parametrize(
    ("cycle", "excused"),
    [
        pytest.param(fault(KILL, "c", 1), [7, 12], id="a node that stays down"),
        pytest.param(fault(KILL, "c", 1, 15, 18), [7, 12, 22], id="a node that returns"),
        pytest.param(fault(FaultKind.DEAFEN, "c", 1), [7, 12, 22, 33], id="a node that calls for votes"),
    ],
)
def test_a_fault_excuses_the_first_election_and_those_that_its_node_can_cause(cycle, excused):
    found = excuses([cycle], [elected(at, 6.0) for at in (2, 10, 18, 28)])
    assert excused_moments(found, "b", (7, 12, 22, 33)) == excused


def test_a_fault_does_not_excuse_the_outage_before_it():
    found = excuses([fault(KILL, "c", 15, 16, 21)], [elected(1, 19.0)])
    assert excused_moments(found, "b", (4, 10, 17)) == [4, 17]
