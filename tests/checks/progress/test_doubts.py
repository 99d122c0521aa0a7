"""Which nodes must be able to commit a write, and which failures count against the store."""

from dataclasses import replace

import pytest

from confman_tui.checks.progress.doubts import Attempt, Doubt, ProgressLimits, Situation
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.members import MemberCount
from tests.support.progress_situations import FIVE, THREE, A, B, C, D, E, killed, view_at


@pytest.mark.parametrize(("recovery_s", "expected"), [(3, (1, 1, 1, 1)), (60, (20, 5, 2, 5)), (600, (20, 5, 2, 5))])
def test_the_shorter_limits_shrink_with_the_time_to_recover_but_do_not_grow(recovery_s, expected):
    limits = ProgressLimits(recovery_s)
    assert (limits.without_load_s, limits.serving_s, limits.usual_s, limits.catching_up_s) == expected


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


def with_third_member(**changes):
    membership = Membership.assumed(THREE)
    return replace(membership, members=(*membership.members[:2], replace(membership.members[2], **changes)))


@pytest.mark.parametrize(
    "membership",
    [
        pytest.param(with_third_member(voter=False), id="C has no vote"),
        pytest.param(with_third_member(endpoint=None), id="C has no endpoint"),
        pytest.param(replace(Membership.assumed(THREE), counted=MemberCount(3, 2)), id="some member has no vote"),
        pytest.param(Membership.assumed(THREE, unreadable="denied"), id="the quorum is not known"),
    ],
)
def test_two_nodes_that_may_be_no_quorum_make_no_majority(membership):
    view = replace(view_at(0), known_membership=membership)
    assert Situation(view, killed(A)).majorities == []


FAILED = Attempt(A, 11.0, "500")
THROTTLED = Attempt(A, 11.0, "429", concerns_client=True)


@pytest.mark.parametrize(
    ("attempts", "is_evidence"),
    [
        pytest.param([], False, id="no attempt"),
        pytest.param([FAILED], False, id="one failure"),
        pytest.param([FAILED, FAILED], True, id="two failures"),
        pytest.param([Attempt(A, 9.0, "500"), FAILED], False, id="one was sent before the doubt"),
        pytest.param([THROTTLED, FAILED], False, id="one was throttled"),
        pytest.param([FAILED, FAILED, THROTTLED], False, id="the latest was throttled"),
    ],
)
def test_only_repeated_failures_of_the_store_during_a_doubt_are_evidence(attempts, is_evidence):
    doubt = Doubt(began_at=10.0)
    for attempt in attempts:
        doubt.record_failure(attempt)
    assert doubt.has_failed_retries is is_evidence
