"""Which node is in the way of a drill."""

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.model import ClusterHealth, MemberEvidence, MemberHealth, Role
from confman_tui.faults.obstacles import node_in_the_way
from tests.support.health import URLS, view_of

NAMES = NodeNames({url: f"n{number}" for number, url in enumerate(URLS, 1)})


def health_of(count, evidence_by_number):
    members = []
    for number, url in enumerate(URLS[:count], 1):
        role = Role.LEADER if number == 1 else Role.FOLLOWER
        evidence = evidence_by_number.get(number, MemberEvidence())
        members.append(MemberHealth(f"n{number}", url, role, True, str(number), evidence=evidence))
    return ClusterHealth(100.0, tuple(members))


@pytest.mark.parametrize(
    ("letters", "evidence", "problem"),
    [
        ("Lff", {}, ""),
        ("Lfn", {}, "n3 is not ready"),
        ("nnn", {}, ""),
        ("Lff", {3: MemberEvidence(progresses=False)}, "n3 is not applying the log"),
        ("Lff", {3: MemberEvidence(serves=False)}, "n3 is not serving"),
        ("Lff", {3: MemberEvidence(catching_up=True, unobservable=())}, "n3 is catching up"),
        ("Lff", {3: MemberEvidence(unobservable=())}, ""),
        ("Lff", {2: MemberEvidence(cut_from=("n3",))}, "n2 is cut off from n3"),
        ("Lff", {2: MemberEvidence(cut_from=("n3",)), 3: MemberEvidence(serves=False)}, "n3 is not serving"),
        ("Lff", {2: MemberEvidence(cut_from=("n1",))}, ""),
        ("Lff", {1: MemberEvidence(serves=False)}, ""),
        ("Lffff", {3: MemberEvidence(progresses=False)}, ""),
    ],
)
def test_a_node_is_in_the_way_if_it_does_not_follow_or_the_quorum_needs_it_in_vain(letters, evidence, problem):
    assert node_in_the_way(view_of(letters), health_of(len(letters), evidence), NAMES) == problem


def test_the_leader_can_be_in_the_way_of_a_followers_restart():
    health = health_of(3, {1: MemberEvidence(serves=False)})
    assert node_in_the_way(view_of("Lff"), health, NAMES, URLS[1]) == "n1 is not serving"
