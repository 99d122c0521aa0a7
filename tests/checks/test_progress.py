"""The rules of progress, on made-up situations."""

from dataclasses import replace

import pytest

from confman_tui.checks.progress.doubts import Attempt, ProgressLimits, Situation
from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.cluster.caught_up import LogPositions
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView, NodeState, NodeView, Poll, PollKind
from confman_tui.history.finding import FindingStatus
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.vitals import Vitals

FIVE = A, B, C, D, E = tuple(f"http://127.0.0.1:{port}" for port in range(6101, 6106))
THREE = FIVE[:3]


def view_at(at, nodes=THREE):
    """Return a healthy cluster that A leads."""
    states = dict.fromkeys(nodes, NodeState.FOLLOWER) | {A: NodeState.LEADER}
    views = (NodeView(node, state, ready=True, names_leader=A, last_answer=at) for node, state in states.items())
    return ClusterView(at, tuple(views), leader=A)


def tracker_after(seconds, act, *, positions=None, step_s=0.5, **situation):
    tracker = ProgressTracker(ProgressLimits(60.0), positions or LogPositions(), Situation(view_at(0.0)))
    for step in range(1, int(seconds / step_s)):
        act(tracker, step * step_s)
        tracker.observe(Situation(view_at(step * step_s), **situation))
    return tracker


def refusing_writes(nodes, *, concerns_client=False):
    def act(tracker, at):
        for node in nodes:
            tracker.writes.record_failure(Attempt(node, at, "refused", concerns_client))

    return act


@pytest.mark.parametrize(
    ("nodes", "faults", "majorities"),
    [
        (THREE, [Fault(FaultKind.PARTITION, A, 0, peer=B)], [(A, C), (B, C)]),
        (THREE, [Fault(FaultKind.PARTITION, A, 0, peer=B), Fault(FaultKind.KILL, C, 0)], []),
        (THREE, [Fault(FaultKind.SLOW, B, 0)], [(A, C)]),
        (THREE, [Fault(FaultKind.SLOW, A, 0)], []),
        (FIVE, [Fault(FaultKind.PAUSE, A, 0), Fault(FaultKind.ISOLATE, B, 0)], [(C, D, E)]),
    ],
)
def test_a_majority_is_up_undelayed_and_connected(nodes, faults, majorities):
    assert Situation(view_at(0, nodes), tuple(faults)).majorities == majorities


def test_a_member_without_a_vote_makes_no_majority():
    membership = Membership.assumed(THREE)
    members = (*membership.members[:2], replace(membership.members[2], voter=False))
    view = replace(view_at(0), known_membership=replace(membership, members=members))
    assert Situation(view, (Fault(FaultKind.KILL, A, 0),)).majorities == []


@pytest.mark.parametrize(
    ("act", "status"),
    [
        (refusing_writes(THREE), FindingStatus.FAILED),
        (refusing_writes([A]), FindingStatus.INCONCLUSIVE),
        (refusing_writes(THREE, concerns_client=True), FindingStatus.INCONCLUSIVE),
    ],
)
def test_a_majority_is_blamed_only_if_each_of_its_nodes_has_failed_a_write(act, status):
    assert tracker_after(130, act).finding().status is status


def test_pauses_of_this_program_do_not_count():
    assert not tracker_after(600, refusing_writes(THREE), step_s=100).has_ended


@pytest.mark.parametrize(
    ("position_of_c", "has_load", "stuck"),
    [(lambda at: 1, False, [(C,)]), (lambda at: 1, True, []), (lambda at: max(0, int(at) - 10), False, [])],
    ids=["stands still", "was never without load", "follows 10 s late"],
)
@pytest.mark.parametrize("has_indexes", [True, False])
def test_a_node_must_reach_an_earlier_position_of_the_leader(position_of_c, has_load, stuck, has_indexes):
    positions = LogPositions()

    def act(tracker, at):
        tracker.writes.record_acknowledgement(at)
        tracker.nodes.next_marker = int(at) + 1
        for node, position in {A: int(at), B: int(at), C: position_of_c(at)}.items():
            tracker.nodes.record_read(Attempt(node, at), position)
            if has_indexes:
                poll = Poll(node, at, at, PollKind.ANSWER, vitals=Vitals(applied_index=position))
                positions.record_poll(poll, view_at(at))

    tracker = tracker_after(100, act, positions=positions, has_load=has_load)
    assert [violation.nodes for violation in tracker.violations] == stuck


@pytest.mark.parametrize(("ok", "failing"), [(1, ["cas"]), (0, [])])
def test_swaps_that_have_worked_must_pass_a_retry_whatever_conflicts_the_load_gets(ok, failing):
    def act(tracker, at):
        tracker.writes.record_acknowledgement(at)
        tracker.operations.record_second(OperationKind.CAS, at, ok, failed=1)
        tracker.operations.record_retry(OperationKind.CAS, Attempt(A, at, "500"))

    assert [violation.subject for violation in tracker_after(70, act).violations] == failing
