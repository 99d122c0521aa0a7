"""Which faults are refused because they may leave no quorum. `polled` explains the letters."""

from dataclasses import replace

import pytest

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.health.findings.of_cluster import SeparateClusters
from confman_tui.cluster.health.model import ClusterHealth, MemberEvidence, MemberHealth, Role
from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.quorum import quorum_risk, quorum_risk_without, unavailable_endpoints, why_never_safe
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.health import URLS
from tests.support.lettered_faults import INJECTED_AT, inject, polled, undo

A, B, C = URLS[:3]
WORKS = MemberEvidence(True, True, True, agrees=True)


@pytest.mark.parametrize(
    ("letters", "fact"),
    [
        pytest.param("L", "has 1", id="one voter"),
        pytest.param("Lf", "has 2", id="two voters"),
        pytest.param("Lfl", "has 2 and 1", id="a learner has no vote"),
        pytest.param("Lf?", "2 of 3", id="an unlisted voter may be down"),
        pytest.param("Lff??", "3 of 5", id="only a quorum is listed"),
    ],
)
def test_a_cluster_without_a_spare_voter_is_never_safe(letters, fact):
    assert fact in why_never_safe(polled(letters).membership, "a drill")


@pytest.mark.parametrize("letters", ["Lff", "Lffl", "Lfff?"])
def test_a_cluster_with_a_spare_voter_can_be_safe(letters):
    assert why_never_safe(polled(letters).membership, "a drill") == ""


def test_nothing_is_safe_without_the_member_list():
    view = polled("Lff")
    membership = replace(view.membership, unreadable="HTTP 403")
    assert "HTTP 403" in why_never_safe(membership, "a drill")
    assert "HTTP 403" in quorum_risk(FaultLog(replace(view, known_membership=membership)), FaultKind.KILL, B)


def test_nothing_is_safe_under_a_leader_that_is_no_known_member():
    view = replace(polled("fffff"), leader="stranger")
    view = replace(view, nodes=tuple(replace(node, names_leader="stranger") for node in view.nodes))
    assert "stranger" in quorum_risk(FaultLog(view), FaultKind.KILL, B)


@pytest.mark.parametrize(
    ("letters", "kind", "is_safe"),
    [
        pytest.param("Lff", FaultKind.KILL, True, id="the others work"),
        pytest.param("Lfx", FaultKind.KILL, False, id="another voter is down"),
        pytest.param("Lfn", FaultKind.PAUSE, False, id="another voter is not ready"),
        pytest.param("Lf?", FaultKind.ISOLATE, False, id="another voter is unlisted"),
        pytest.param("Lfxl", FaultKind.KILL, False, id="a learner does not replace a voter"),
        pytest.param("Lfxff", FaultKind.KILL, True, id="five voters can spare two"),
        pytest.param("Lxf", FaultKind.KILL, True, id="the node itself is the one that is down"),
        pytest.param("Llxx", FaultKind.KILL, True, id="the node is a learner"),
        pytest.param("Lfx", FaultKind.HEAL, True, id="an undo"),
        pytest.param("Lfx", FaultKind.SLOW, False, id="a slow voter may drop out"),
        pytest.param("Lf", FaultKind.SLOW, True, id="two working voters may be slowed"),
        pytest.param("xf", FaultKind.LOSE, False, id="but not if one is down"),
        pytest.param("Lf", FaultKind.KILL, False, id="two voters can spare none"),
    ],
)
def test_a_fault_on_the_second_node_is_safe_only_if_a_quorum_remains(letters, kind, is_safe):
    assert (quorum_risk(FaultLog(polled(letters)), kind, B) == "") is is_safe


@pytest.mark.parametrize(("earlier", "is_safe"), [(FaultKind.PAUSE, True), (FaultKind.SLOW, False)])
def test_a_node_that_a_fault_has_removed_has_no_vote_to_lose(earlier, is_safe):
    log = FaultLog(polled("Lfx"))
    inject(log, earlier, B)
    assert (quorum_risk(log, FaultKind.KILL, B) == "") is is_safe


@pytest.mark.parametrize(("earlier", "is_safe"), [(FaultKind.ISOLATE, False), (FaultKind.SLOW, True)])
def test_a_removed_node_does_not_count_although_its_polls_look_healthy(earlier, is_safe):
    log = FaultLog(polled("Lff"))
    inject(log, earlier, C)
    assert (quorum_risk(log, FaultKind.KILL, B) == "") is is_safe


def test_a_restarted_node_counts_only_once_it_has_recovered():
    log = FaultLog(polled("Lff", INJECTED_AT))
    undo(log, inject(log, FaultKind.KILL, C))
    assert quorum_risk(log, FaultKind.KILL, B)
    log.observe(polled("Lfn", 102.0))
    assert "not ready" in quorum_risk(log, FaultKind.KILL, B)
    log.observe(polled("Lff", 103.0))
    assert quorum_risk(log, FaultKind.KILL, B) == ""


def test_a_node_does_not_count_while_a_kill_without_an_effect_may_still_end_it():
    log = FaultLog(polled("Lff", INJECTED_AT))
    log.record(Fault(FaultKind.KILL, C, INJECTED_AT, command=FaultCommand("kill 7", returned=INJECTED_AT)))
    log.observe(polled("Lff", INJECTED_AT + 10))
    assert log.unrecovered() == []
    assert quorum_risk(log, FaultKind.KILL, B)
    log.observe(polled("Lff", INJECTED_AT + 70))
    assert quorum_risk(log, FaultKind.KILL, B) == ""


@pytest.mark.parametrize(
    ("letters", "unavailable"),
    [
        pytest.param("Lff", set(), id="healthy"),
        pytest.param("Lnx", {B, C}, id="with a leader"),
        pytest.param("nnx", {C}, id="during an election"),
    ],
)
def test_a_node_that_is_not_ready_is_unavailable_only_if_there_is_a_leader(letters, unavailable):
    assert set(unavailable_endpoints(FaultLog(polled(letters)))) == unavailable


def members_with(**evidence_by_name):
    return tuple(
        MemberHealth(
            name, url, Role.LEADER if url == A else Role.FOLLOWER, True, evidence=evidence_by_name.get(name, WORKS)
        )
        for name, url in zip("abc", URLS, strict=False)
    )


@pytest.mark.parametrize(
    "evidence",
    [
        pytest.param({"b": replace(WORKS, cut_from=("c",))}, id="b reports the link down"),
        pytest.param({"c": replace(WORKS, cut_from=("b",))}, id="c reports the link down"),
        pytest.param({"b": replace(WORKS, unconfirmed_links=("c",))}, id="b has not confirmed the link"),
        pytest.param({"c": replace(WORKS, unconfirmed_links=("b",))}, id="c has not confirmed the link"),
    ],
)
def test_the_voters_that_are_left_must_reach_each_other(evidence):
    health = ClusterHealth(100.0, members_with(**evidence))
    risk = quorum_risk_without(health, A, {})
    assert "b and c" in risk
    assert "2 of the 2" in risk
    assert quorum_risk_without(health, B, {}) == ""


def test_a_refusal_names_the_learner_that_does_not_count():
    learner = MemberHealth("the-learner", URLS[3], Role.LEARNER, False, evidence=WORKS)
    health = ClusterHealth(100.0, (*members_with(), learner))
    assert "the-learner" in quorum_risk_without(health, B, {C: "paused"})


def test_nothing_is_safe_while_members_contradict_each_other():
    health = ClusterHealth(100.0, members_with(), (SeparateClusters(halves=(("a", "b"), ("c",))),))
    assert quorum_risk_without(health, B, {})
