"""Which fault or undo is refused, given the faults that are in force."""

import pytest

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.quorum import why_never_safe
from confman_tui.faults.refusals import why_fault_refused, why_undo_refused
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.health import URLS, view_of

A, B, C = URLS[:3]


def log_with(*faults, members="Lff"):
    log = FaultLog(view_of(members))
    for kind, node in faults:
        log.record(Fault(FaultKind(kind), node, 100.0))
    return log


@pytest.mark.parametrize(
    ("earlier", "kind", "why"),
    [
        ("kill", "pause", "was killed already: bring it back first"),
        ("stop", "kill", "was stopped already: bring it back first"),
        ("pause", "pause", "is paused already"),
        ("pause", "stop", "is paused and can't shut down: resume it first"),
        ("pause", "kill", ""),
        ("isolate", "stop", ""),
    ],
)
def test_a_second_fault_on_a_node_must_be_able_to_take_effect(earlier, kind, why):
    assert why_fault_refused(log_with((earlier, A)), FaultKind(kind), A, (), may_take_last=False) == why


@pytest.mark.parametrize(
    ("members", "kind", "own_silent", "may_take_last", "is_refused"),
    [
        pytest.param("Lff", "kill", (), False, False, id="another node serves"),
        pytest.param("Lfx", "kill", (), False, True, id="the last"),
        pytest.param("Lfx", "slow", (), False, False, id="it stays in service"),
        pytest.param("Lfx", "kill", (), True, False, id="allowed"),
        pytest.param("Lfx", "kill", (C,), False, False, id="our own node is only late"),
    ],
)
def test_a_node_that_is_cut_off_does_not_keep_another_from_being_the_last(
    members, kind, own_silent, may_take_last, is_refused
):
    log = log_with(("isolate", B), members=members)
    assert bool(why_fault_refused(log, FaultKind(kind), A, own_silent, may_take_last)) is is_refused


@pytest.mark.parametrize(
    ("undo", "node", "is_refused"),
    [("resume", A, False), ("restart", A, True), ("resume", B, True), ("restart", C, False), ("resume", C, True)],
)
def test_only_our_own_fault_is_undone_or_an_exited_node_restarted(undo, node, is_refused):
    assert bool(why_undo_refused(log_with(("pause", A)), FaultKind(undo), node, exited=[C])) is is_refused


def test_a_restart_does_not_overtake_a_kill_that_still_runs():
    log = log_with()
    log.record(Fault(FaultKind.KILL, A, 100.0, command=FaultCommand("docker kill a")))
    assert "still being killed" in why_undo_refused(log, FaultKind.RESTART, A, exited=[A])


@pytest.mark.parametrize(
    ("members", "why"),
    [
        ("Lff", ""),
        ("Lfff?", ""),
        ("Lf", "at least three nodes that vote"),
        ("Lfl", "has 2 and 1 without a vote"),
        ("Lf?", "only 2 of 3 voters"),
        ("Lff?", "only 3 of 4 voters"),
        ("Lff??", "only 3 of 5 voters"),
    ],
)
def test_a_drill_needs_one_listed_voter_more_than_the_quorum(members, why):
    found = why_never_safe(view_of(members).membership, "a drill")
    assert why in found
    assert bool(found) is bool(why)
