"""Faults that are refused, and faults by command that don't go as planned."""

from concurrent.futures import Future
from contextlib import closing
from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.health.model import ClusterHealth, MemberEvidence, MemberHealth, Role
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.core.link_impairment import Impair
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.quorum import quorum_risk_without
from confman_tui.faults.report import faults_finding, left_down
from confman_tui.features.drill.preview import preview_drill
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import ROLLING_RESTART, FaultKind
from confman_tui.wording.finding_text import finding_text
from tests.support import health
from tests.support.recording_nodes import NODES, A, B, C, Nodes, view_of
from tests.support.result_samples import election

KILL, STOP, RESTART = FaultKind.KILL, FaultKind.STOP, FaultKind.RESTART
PAUSE, RESUME, PARTITION, HEAL = FaultKind.PAUSE, FaultKind.RESUME, FaultKind.PARTITION, FaultKind.HEAL
DEMO = FaultInjectionMethods(is_local_cluster=True)


def injector_of(view=None, methods=DEMO):
    control = Nodes()
    return FaultInjector(FaultLog(view or view_of(NODES, NODES)), control, methods, clock=lambda: 100.0), control


def log_of(fault):
    log = FaultLog(view_of(NODES, NODES))
    log.record(fault)
    return log, log.cycles[0]


def test_a_rolling_restart_shows_the_leader_last():
    lines = preview_drill(injector_of()[0], ROLLING_RESTART, 1).commands
    assert [line.split()[1] for line in lines if line.startswith("stop")] == [":6200", ":6300", ":6100"]
    assert lines[-1].endswith("the new leader goes last")


def test_a_member_that_is_not_listed_is_left_alone():
    view = health.view_of("Lf?")
    with pytest.raises(FaultRefusedError, match="is not in --nodes: add it"):
        injector_of(view)[0].inject(KILL, view.membership.members[2].label)


@pytest.mark.parametrize(
    ("first", "then", "peer", "said"),
    [
        (PAUSE, STOP, "", "is paused and can't shut down"),
        (STOP, RESTART, "", "is still being stopped: try again"),
        (FaultKind.SLOW, PARTITION, C, "can only be partitioned from another node"),
    ],
)
def test_a_step_that_is_impossible_now_is_refused(first, then, peer, said):
    injector, control = injector_of()
    injector.inject(first, C)
    with pytest.raises(FaultRefusedError, match=said):
        injector.inject(then, C, peer=peer)
    assert len(control.did) == 1


@pytest.fixture
def commanded(monkeypatch):
    """Makes (an injector for these commands, the guard's tasks). The third member has no known name."""
    made, tasks = [], []

    def make(commands):
        methods = FaultInjectionMethods(commands=commands)
        made.append(control := ExternalNodes(NODES, methods, member_of=lambda node: {A: "a", B: "b"}.get(node, "")))
        monkeypatch.setattr(control.guard, "submit", lambda task: tasks.append(task) or Future())
        return FaultInjector(FaultLog(view_of(NODES, NODES)), control, methods), tasks

    yield make
    for control in made:
        control.close()


def test_a_command_needs_the_name_of_its_own_node_only(commanded):
    injector, tasks = commanded({STOP: "stop {member}"})
    with pytest.raises(FaultRefusedError, match=f"{C} has no known member name"):
        injector.inject(STOP, C)
    injector.inject(STOP, B)
    assert [task.argv for task in tasks] == [("stop", "b")]


@pytest.mark.parametrize("command", ["cut {port} {peer_host}", "cut {host} {peer_port}"])
def test_a_partition_that_could_hit_another_node_is_refused(commanded, command):
    injector, tasks = commanded({PARTITION: command, HEAL: "mend {port}"})
    with pytest.raises(FaultRefusedError, match="would be the same for several nodes"):
        injector.inject(PARTITION, B, peer=C)
    assert tasks == []


def test_a_partition_is_healed_at_both_of_its_ends(commanded):
    injector, tasks = commanded({PARTITION: "cut {port} {peer_port}", HEAL: "mend {port} {peer_port}"})
    injector.inject(PARTITION, B, peer=C)
    assert [(task.argv, task.undo.argv) for task in tasks] == [(("cut", "6200", "6300"), ("mend", "6200", "6300"))]


def test_no_command_impairs_a_link():
    with closing(ExternalNodes()) as control, pytest.raises(FaultRefusedError, match="local clusters only"):
        control.impair(B, Impair())


@pytest.mark.parametrize("problem", ["", "ended with code 1"])
def test_a_cut_between_followers_counts_only_if_its_command_succeeded(problem):
    log, cycle = log_of(Fault(PARTITION, B, 100.0, command=FaultCommand("cut", 100.5, problem=problem), peer=C))
    log.observe(view_of(NODES, NODES, 101.0))
    assert cycle.confirmed_by == ("" if problem else "command")
    assert [fault.at for fault in log.observed_faults()] == ([] if problem else [100.5])


def test_a_partition_is_not_over_while_its_other_end_is_behind():
    log, cycle = log_of(Fault(PARTITION, B, 100.0, peer=C))
    log.record(Fault(HEAL, B, 101.0, peer=C))
    view = view_of(NODES, NODES, 102.0)
    log.observe(replace(view, nodes=(*view.nodes[:2], replace(view.nodes[2], state=NodeState.NOT_READY, ready=False))))
    assert (cycle.recovered_at, cycle.unrecovered_reason) == (None, f"not seen to reach {C}")
    log.observe(view_of(NODES, NODES, 103.0))
    assert cycle.recovered_at == 103.0


def test_a_node_that_crashes_on_its_return_fails_the_run():
    log, cycle = log_of(Fault(KILL, C, 100.0))
    cycle.record_crash()
    assert faults_finding(log.cycles, (), (), lambda _: "").status == "warning"
    log.record(Fault(RESTART, C, 101.0))
    cycle.record_crash()
    finding = faults_finding(log.cycles, (), (), lambda _: "")
    assert (finding.status, finding_text(finding)) == ("failed", f"{C} did not come back: it crashed")


def test_a_command_that_has_not_returned_may_have_had_its_effect():
    _, cycle = log_of(Fault(KILL, C, 100.0, command=FaultCommand("kill")))
    assert left_down(cycle, lambda _: "start it").sentence(NO_NAMES) == f"{C} may have been killed (start it)"


def test_a_command_that_failed_has_deposed_no_leader():
    log, _ = log_of(Fault(KILL, A, 100.0, command=FaultCommand("kill", 100.1, problem="ended with code 1")))
    assert log.attribute_leader_loss(A, 101.0) is None


@pytest.mark.parametrize(("problem", "blamed"), [("", False), ("ended with code 1", True)])
def test_a_pause_explains_a_later_election_only_if_its_undo_failed(problem, blamed):
    log, cycle = log_of(Fault(PAUSE, A, 100.0))
    log.record(Fault(RESUME, A, 101.0, command=FaultCommand("resume", 101.5, problem=problem)))
    log.observe(view_of(NODES, (B, C), 102.0))
    assert log.attribute_leader_loss(A, 110.0) == (cycle.fault if blamed else None)


@pytest.mark.parametrize("transfer", [False, True])
def test_a_kill_after_which_the_leader_hands_over_was_no_crash(transfer):
    log, cycle = log_of(Fault(KILL, A, 100.0))
    elections = [election(fault=cycle.fault, transfer=transfer)]
    assert (faults_finding(log.cycles, (), elections, lambda _: "").brief == "kill was graceful") == transfer


@pytest.mark.parametrize("unconfirmed", [(), ("c",)])
def test_a_quorum_needs_links_that_were_seen_to_work(unconfirmed):
    works = MemberEvidence(True, True, True, agrees=True)
    members = (
        MemberHealth("a", A, Role.LEADER, True, evidence=works),
        MemberHealth("b", B, Role.FOLLOWER, True, evidence=replace(works, unconfirmed_links=unconfirmed)),
        MemberHealth("c", C, Role.FOLLOWER, True, evidence=works),
    )
    risk = quorum_risk_without(ClusterHealth(100.0, members, ()), A, {})
    assert risk.endswith("(the link between b and c is not observed to work)") if unconfirmed else not risk
