"""When a node has caught up, when it is stuck, and when neither is known."""

from dataclasses import replace

import pytest

from confman_tui.checks.progress.doubts import Attempt, Situation
from confman_tui.checks.progress.nodes import NodeProgress
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.caught_up import LogPositions
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState, Poll
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.vitals import Vitals
from tests.support.progress_situations import LIMITS, THREE, A, B, C, killed, view_at, with_node

CAUGHT_UP, STUCK, UNKNOWN = "caught up", "stuck", "unknown"
MARKER = 40
HEALTHY = view_at(70.0)
NO_LEADER = replace(HEALTHY, leader=None)
C_IS_DOWN = with_node(HEALTHY, C, state=NodeState.REFUSED)
C_NAMES_B = with_node(HEALTHY, C, names_leader=B)
FAILED_READ = (Attempt(C, 11.0, "500"), 0)


def read_of(node, marker, sent_at=11.0):
    return Attempt(node, sent_at), marker


def record_indexes(positions, indexes):
    for node, index in indexes.items():
        positions.record_poll(Poll(node, 0.0, 0.0, PollKind.ANSWER, vitals=Vitals(applied_index=index)), HEALTHY)


def begun(positions=None, served=()):
    """Return the rule with doubts that begin at 10 s and await `MARKER`. The nodes in ``served`` have served reads."""
    progress = NodeProgress(LIMITS, positions or LogPositions())
    for node in served:
        progress.record_read(Attempt(node, 1.0))
    progress.next_marker = MARKER
    progress.advance(Situation(view_at(10.0)), 0.0)
    return progress


def result_of_c(progress, view=HEALTHY, *, reads=(), serving_s=60.0, **more):
    """Return what became of C's doubt after this time without load."""
    doubt = progress.doubts[C]
    for attempt, marker in reads:
        progress.record_read(attempt, marker)
    situation = Situation(view, has_load=False, **more)
    progress.advance(situation, serving_s)
    if any(violation.nodes == (C,) for violation in progress.violations(situation)):
        return STUCK
    return UNKNOWN if doubt.is_open else CAUGHT_UP


@pytest.mark.parametrize(
    ("view", "more", "result"),
    [
        pytest.param(HEALTHY, {}, CAUGHT_UP, id="follows the leader"),
        pytest.param(C_IS_DOWN, {}, STUCK, id="down"),
        pytest.param(with_node(C_IS_DOWN, C, last_answer=5.0), {}, STUCK, id="down since before the doubt"),
        pytest.param(C_IS_DOWN, {"serving_s": 59.0}, UNKNOWN, id="down, with time left"),
        pytest.param(HEALTHY, {"serving_s": 0.0}, UNKNOWN, id="no leader has served"),
        pytest.param(C_IS_DOWN, {"is_polled": False}, UNKNOWN, id="the polls have stopped"),
        pytest.param(with_node(HEALTHY, C, state=NodeState.THROTTLED), {}, UNKNOWN, id="throttles the polls"),
        pytest.param(with_node(HEALTHY, C, last_answer=5.0), {}, UNKNOWN, id="no response since the doubt began"),
        pytest.param(with_node(HEALTHY, C, ready=False), {}, STUCK, id="not ready"),
        pytest.param(C_NAMES_B, {}, STUCK, id="names another leader"),
        pytest.param(C_NAMES_B, {"faults": (Fault(FaultKind.ISOLATE, A, 0),)}, CAUGHT_UP, id="the leader is cut off"),
        pytest.param(C_NAMES_B, {"faults": (Fault(FaultKind.SLOW, A, 0),)}, STUCK, id="the leader is only slowed"),
        pytest.param(C_NAMES_B, {"faults": killed(B)}, STUCK, id="a follower is killed"),
        pytest.param(NO_LEADER, {}, STUCK, id="all respond, and none leads"),
        pytest.param(NO_LEADER, {"faults": killed(A)}, CAUGHT_UP, id="a fault may hide the leader"),
        pytest.param(with_node(NO_LEADER, A, state=NodeState.SILENT), {}, CAUGHT_UP, id="a silent node may lead"),
    ],
)
def test_a_node_is_blamed_only_for_what_recent_polls_show(view, more, result):
    assert result_of_c(begun(), view, **more) == result


@pytest.mark.parametrize(
    ("indexes", "result"),
    [
        pytest.param({A: 900, C: 100}, CAUGHT_UP, id="reached the leader's earlier index"),
        pytest.param({A: 900, C: 99}, STUCK, id="one entry short"),
        pytest.param({A: 7, C: 7}, CAUGHT_UP, id="the cluster counts from 0 again"),
    ],
)
def test_a_node_must_apply_what_was_committed_when_its_doubt_began(indexes, result):
    positions = LogPositions()
    record_indexes(positions, {A: 100})
    progress = begun(positions)
    record_indexes(positions, indexes)
    assert result_of_c(progress) == result


@pytest.mark.parametrize(
    ("reads_of_c", "has_index", "result"),
    [
        pytest.param([read_of(C, MARKER)], False, CAUGHT_UP, id="returns the marker"),
        pytest.param([read_of(C, 12)], False, STUCK, id="returns an old marker"),
        pytest.param([read_of(C, 12)], True, CAUGHT_UP, id="an old marker, but its index has caught up"),
        pytest.param([], True, UNKNOWN, id="was not read"),
        pytest.param([read_of(C, MARKER, sent_at=9.0)], True, UNKNOWN, id="was read before the doubt"),
        pytest.param([FAILED_READ], True, UNKNOWN, id="one read failed"),
        pytest.param([FAILED_READ, FAILED_READ], True, STUCK, id="reads keep failing"),
    ],
)
def test_a_node_must_serve_the_marker_that_another_node_serves(reads_of_c, has_index, result):
    positions = LogPositions()
    record_indexes(positions, dict.fromkeys(THREE, 100) if has_index else {})
    assert result_of_c(begun(positions, served=THREE), reads=[read_of(A, MARKER), *reads_of_c]) == result


@pytest.mark.parametrize(("serving_s", "result"), [(0.5, UNKNOWN), (60.0, CAUGHT_UP)])
def test_a_marker_that_no_node_returns_is_awaited_only_briefly(serving_s, result):
    reads = [read_of(A, 12), FAILED_READ, FAILED_READ]
    assert result_of_c(begun(served=THREE), reads=reads, serving_s=serving_s) == result


def test_a_learner_need_not_serve_reads():
    view = with_node(HEALTHY, C, state=NodeState.LEARNER)
    assert result_of_c(begun(served=THREE), view, reads=[read_of(A, MARKER), FAILED_READ, FAILED_READ]) == CAUGHT_UP


def test_followers_need_not_serve_reads_if_only_the_leader_ever_did():
    assert result_of_c(begun(served=[A]), reads=[read_of(A, MARKER), FAILED_READ, FAILED_READ]) == CAUGHT_UP


def test_a_read_from_the_next_leader_does_not_show_that_followers_serve_reads():
    progress = begun(served=[A])
    progress.advance(Situation(view_at(10.5), killed(A)), 0.0)
    assert result_of_c(progress, reads=[read_of(B, MARKER), FAILED_READ, FAILED_READ]) == CAUGHT_UP


def test_a_node_has_no_doubt_during_its_fault_and_a_new_one_after_it():
    progress = begun()
    before = progress.doubts[C]
    progress.advance(Situation(view_at(11.0), killed(C)), 1.0)
    assert (before.is_open, set(progress.doubts)) == (False, {A, B})
    progress.advance(Situation(view_at(12.0)), 1.0)
    assert [node for node, doubt in progress.doubts.items() if doubt.follows_fault] == [C]


@pytest.mark.parametrize(("poll_error", "error"), [("connection refused", "connection refused"), ("", "500")])
def test_a_stuck_node_has_the_error_of_its_polls_or_else_of_its_reads(poll_error, error):
    progress = begun()
    view = with_node(C_IS_DOWN, C, detail=poll_error)
    result_of_c(progress, view, reads=[FAILED_READ])
    assert [violation.error for violation in progress.violations(Situation(view))] == [error]


def test_the_load_is_paused_for_the_last_third_of_the_time_and_only_then_is_a_node_stuck():
    progress = begun()
    seen = []
    for serving_s, has_load in ((39.0, True), (1.0, True), (20.0, True), (19.0, False), (1.0, False)):
        situation = Situation(C_IS_DOWN, has_load=has_load)
        progress.advance(situation, serving_s)
        seen.append((progress.needs_load_paused, len(list(progress.violations(situation)))))
    assert seen == [(False, 0), (True, 0), (True, 0), (True, 0), (True, 1)]
