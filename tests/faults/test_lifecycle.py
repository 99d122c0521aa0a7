"""When a fault counts as confirmed, and its node as recovered."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState, NodeView, Poll
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.quorum import quorum_risk
from confman_tui.faults.report import faults_finding
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.vitals import Vitals
from confman_tui.wording.finding_text import finding_text
from tests.support.recording_nodes import NODES, A, B, C, view_of


def applied(log, node, index):
    log.record_poll(Poll(node, 0.0, 0.0, PollKind.ANSWER, vitals=Vitals(commit_index=index, applied_index=index)))


def restarted():
    log = FaultLog(view_of(NODES, NODES, 100.0))
    log.record(Fault(FaultKind.KILL, C, 100.0))
    applied(log, A, 500)
    log.observe(view_of(NODES, (A, B), 101.0))
    log.record(Fault(FaultKind.RESTART, C, 102.0))
    return log, log.cycles[0]


def test_a_response_from_before_the_undo_is_no_recovery():
    log, cycle = restarted()
    log.observe(replace(view_of(NODES, NODES, 101.9), at=102.1))
    assert cycle.recovering


@pytest.mark.parametrize(("unpolled_s", "code"), [(0.0, 4), (20.0, 0)])
def test_a_node_that_recovers_after_the_limit_has_failed_unless_we_did_not_look(unpolled_s, code):
    log, cycle = restarted()
    applied(log, C, 499)
    cycle.extend_recovery_limit(unpolled_s)
    log.observe(view_of(NODES, NODES, 133.0))
    applied(log, C, 500)
    log.observe(view_of(NODES, NODES, 135.0))
    finding = faults_finding(log.cycles, [], [], lambda cycle: "")
    assert (cycle.recovered_at, finding.exit_code) == (135.0, code)
    assert ("did not come back in time: still behind the leader's log after 31 s" in finding_text(finding)) == bool(
        code
    )


def test_a_node_must_apply_what_it_missed_but_need_not_overtake_the_load():
    log, cycle = restarted()
    applied(log, C, 499)
    log.observe(view_of(NODES, NODES, 103.0))
    assert ":6300 is still behind the leader's log" in quorum_risk(log, FaultKind.STOP, B)
    applied(log, A, 900)
    applied(log, C, 500)
    log.observe(view_of(NODES, NODES, 104.0))
    assert (cycle.recovered_at, quorum_risk(log, FaultKind.STOP, B)) == (104.0, "")


def test_a_voter_must_get_its_vote_back():
    log, cycle = restarted()
    *others, last = log.view.membership.members
    demoted = replace(log.view.membership, members=(*others, replace(last, voter=False)))
    for at, overdue in ((120.0, ""), (149.0, ""), (151.0, "still without a vote after 49 s")):
        log.observe(replace(view_of(NODES, NODES, at), known_membership=demoted))
        assert (cycle.caught_up_at, cycle.recovered_at, cycle.overdue_reason) == (120.0, None, overdue)
    log.observe(view_of(NODES, NODES, 152.0))
    assert (cycle.recovered_at, cycle.overdue_reason) == (152.0, "")


def with_node(view, node, state, since):
    return replace(view, nodes=tuple(NodeView(node, state, since) if one.node == node else one for one in view.nodes))


@pytest.mark.parametrize(
    ("state", "for_s", "confirmed"),
    [
        (NodeState.NOT_READY, 0.1, True),
        (NodeState.SILENT, 1.5, True),
        (NodeState.SILENT, 0.4, False),
        (NodeState.THROTTLED, 1.5, False),
        (NodeState.DENIED, 1.5, False),
    ],
)
@pytest.mark.parametrize(("kind", "node", "peer"), [(FaultKind.PARTITION, A, C), (FaultKind.ISOLATE, C, "")])
def test_a_late_or_refused_poll_does_not_confirm_a_cut_link(kind, node, peer, state, for_s, confirmed):
    log = FaultLog(view_of(NODES, NODES, 100.0))
    log.record(Fault(kind, node, 100.0, command=FaultCommand("cut", 100.1), peer=peer))
    log.observe(with_node(view_of(NODES, NODES, 102.0), C, state, 102.0 - for_s))
    assert log.cycles[0].confirmed_by == ("polls" if confirmed else "")


def answering_while_the_command_ran(kind, state):
    """A fault whose node was in that state, and answered again, before its slow command finished at 104 s."""
    log = FaultLog(view_of(NODES, NODES, 100.0))
    command = FaultCommand("slow")
    log.record(Fault(kind, C, 100.0, command=command))
    log.observe(with_node(view_of(NODES, NODES, 102.0), C, state, 100.5))
    command.returned = 104.0
    log.observe(replace(view_of(NODES, NODES, 103.9), at=104.05))
    return log, log.cycles[0]


@pytest.mark.parametrize(("kind", "effect"), [(FaultKind.PAUSE, NodeState.SILENT), (FaultKind.KILL, NodeState.REFUSED)])
def test_a_node_that_was_only_busy_before_its_slow_fault_is_still_brought_back(kind, effect):
    log, cycle = answering_while_the_command_ran(kind, NodeState.SILENT)
    log.observe(with_node(view_of(NODES, NODES, 106.0), C, effect, 104.1))
    assert (cycle.returned_early_at, cycle.needs_undo) == (None, True)


def test_a_node_that_answers_after_its_slow_pause_has_returned_early():
    log, cycle = answering_while_the_command_ran(FaultKind.PAUSE, NodeState.SILENT)
    log.observe(view_of(NODES, NODES, 104.5))
    assert cycle.returned_early_at == 104.5


def test_a_node_that_was_restarted_during_its_slow_kill_has_returned_early():
    _, cycle = answering_while_the_command_ran(FaultKind.KILL, NodeState.REFUSED)
    assert (cycle.returned_early_at, cycle.needs_undo) == (104.05, False)


@pytest.mark.parametrize(
    ("is_stopped", "responding", "at", "state"),
    [
        (True, (B, C), 100.1, "pending"),
        (True, (B, C), 100.5, "confirmed"),
        (False, NODES, 100.5, "no effect"),
        (False, (B, C), 102.0, "pending"),
        (False, (B, C), 106.0, "no effect"),
    ],
)
def test_a_signalled_pause_is_confirmed_by_a_process_that_stays_stopped(is_stopped, responding, at, state):
    log = FaultLog(view_of(NODES, NODES, 100.0))
    log.record(Fault(FaultKind.PAUSE, A, 100.0), is_signalled_pause=True)
    (cycle,) = log.cycles
    cycle.is_process_stopped = is_stopped
    log.observe(view_of(NODES, responding, at))
    assert cycle.effect_at == (100.0 if state == "confirmed" else None)
    assert cycle.effect_pending == (state == "pending")
    assert log.attribute_leader_loss(A, at) == (None if state == "no effect" else cycle.fault)
