"""When the watch is calm and when it is alert."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.polling_mode import (
    FAST_PROBE_INTERVAL_S,
    PROBE_IDLE_S,
    MonitoringIntervals,
    MonitoringLoad,
    PollingMode,
    all_follow_leader,
    late_write_s,
)
from confman_tui.cluster.states import ClusterView, NodeState, NodeView, Poll

A, B, C = NODES = ("http://a:1", "http://b:1", "http://c:1")


def node(url, state=NodeState.FOLLOWER, names=A, term=3):
    return NodeView(url, state, since=0.0, term=term, ready=True, names_leader=names)


def well(at=0.0):
    return ClusterView(at, (node(A, NodeState.LEADER), node(B), node(C)), leader=A, term=3)


def with_node(view, changed):
    return replace(view, nodes=tuple(changed if one.node == changed.node else one for one in view.nodes))


def poll(url, at, kind=PollKind.ANSWER, took=0.001):
    return Poll(url, at, at + took, kind, ready=True, role="follower", leader=A, term=3)


def calm_at(at):
    """One that became calm at that time, having seen the nodes well."""
    mode = PollingMode(at)
    for url in NODES:
        mode.record_poll(poll(url, at), changed=True)
    assert mode.tick(at, well(), 0.0, 0.0)
    assert not mode.fast
    return mode


def test_polling_starts_fast_and_slows_once_the_nodes_agree():
    mode = PollingMode(100.0)
    assert mode.fast
    unknown = replace(well(), leader=None, nodes=(NodeView(A), NodeView(B), NodeView(C)))
    mode.record_poll(poll(A, 100.0), changed=True)
    assert not mode.tick(100.0, with_node(unknown, node(A, NodeState.LEADER)), 0.0, 0.0)
    mode.record_poll(poll(B, 100.0), changed=True)
    assert mode.tick(100.1, well(), 0.0, 0.0)


def test_after_a_troubled_start_fast_mode_ends_after_three_healthy_seconds():
    mode = PollingMode(100.0)
    mode.record_poll(poll(A, 100.0, PollKind.REFUSED), changed=True)
    mode.record_poll(poll(A, 101.0), changed=True)
    assert not mode.tick(101.1, well(), 0.0, 0.0)
    assert not mode.tick(104.0, well(), 0.0, 0.0)
    assert mode.tick(104.2, well(), 0.0, 0.0)
    assert not mode.fast


@pytest.mark.parametrize(
    ("seen", "changed"),
    [
        (poll(B, 200.0, PollKind.REFUSED), True),
        (poll(B, 200.0, PollKind.TIMEOUT), False),
        (poll(B, 200.0, took=0.3), False),
        (poll(B, 200.0), True),
    ],
)
def test_each_sign_of_trouble_starts_fast_mode(seen, changed):
    mode = calm_at(199.0)
    assert mode.record_poll(seen, changed)
    assert mode.fast
    assert mode.reason.startswith(B)


def test_an_unchanged_response_does_not_start_fast_mode():
    mode = calm_at(199.0)
    for at in range(200, 300):
        assert not mode.record_poll(poll(B, float(at)), changed=False)
    assert not mode.fast


def test_a_late_poll_starts_fast_mode_unless_the_node_was_already_down():
    mode = calm_at(199.0)
    assert mode.on_late_poll(B, 200.0)
    mode = calm_at(199.0)
    away = with_node(well(), node(B, NodeState.SILENT))
    mode.record_poll(poll(B, 200.0, PollKind.TIMEOUT), changed=True)
    mode.tick(200.1, away, 0.0, 0.0)
    assert mode.tick(203.2, away, 0.0, 0.0), "a node that stays away is no news"
    assert not mode.on_late_poll(B, 204.0)
    assert not mode.record_poll(poll(B, 204.0, PollKind.TIMEOUT), changed=False)
    assert mode.record_poll(poll(B, 205.0), changed=True), "its return is"


def test_writes_must_go_through_again_when_anybody_writes():
    mode = calm_at(199.0)
    mode.report_trouble(200.0, "a request failed")
    for at in (200.5, 204.0, 210.0):
        assert not mode.tick(at, well(), last_write_start=at - 0.01, last_acked_write_start=199.9)
    assert not mode.tick(210.1, well(), last_write_start=210.05, last_acked_write_start=200.5)
    assert not mode.tick(213.0, well(), last_write_start=213.0, last_acked_write_start=212.9)
    assert mode.tick(213.2, well(), last_write_start=213.1, last_acked_write_start=213.0)


def test_new_trouble_restarts_the_three_healthy_seconds():
    mode = calm_at(199.0)
    assert mode.report_trouble(200.0, "first")
    mode.tick(200.1, well(), 0.0, 0.0)
    assert not mode.report_trouble(202.0, "second")
    assert mode.reason == "first"
    assert not mode.tick(203.5, well(), 0.0, 0.0)
    assert mode.tick(206.6, well(), 0.0, 0.0)


def test_nodes_agree_when_all_that_answer_follow_the_leader_in_its_term():
    assert all_follow_leader(well())
    assert all_follow_leader(with_node(well(), node(C, NodeState.REFUSED)))
    assert not all_follow_leader(with_node(well(), node(C, NodeState.NOT_READY, None)))
    assert not all_follow_leader(with_node(well(), node(C, names=B)))
    assert not all_follow_leader(with_node(well(), node(C, term=2)))
    assert not all_follow_leader(with_node(well(), node(C, NodeState.UNKNOWN)))
    assert not all_follow_leader(replace(well(), leader=None))


def test_the_probe_is_off_in_healthy_runs_and_writes_once_a_second_when_idle():
    pace = MonitoringIntervals(0.25, 0.05, None)
    assert pace.probe_interval_s(fast=False, running=True) == 0.0
    assert pace.probe_interval_s(fast=False, running=False) == PROBE_IDLE_S
    assert (
        pace.probe_interval_s(fast=True, running=True)
        == pace.probe_interval_s(fast=True, running=False)
        == FAST_PROBE_INTERVAL_S
    )
    for said in (0.0, 0.1):
        held = MonitoringIntervals(0.25, 0.05, said)
        assert {held.probe_interval_s(alert, running) for alert in (True, False) for running in (True, False)} == {said}


@given(st.floats(0.02, 10), st.floats(0.02, 10))
def test_fast_mode_is_never_slower_than_normal_mode(calm, alert):
    pace = MonitoringIntervals(calm, alert)
    assert pace.poll_interval_s(fast=True) <= pace.poll_interval_s(fast=False) == calm


def test_a_write_is_late_by_the_last_seconds_p99():
    assert late_write_s(0.01) == 0.2
    assert late_write_s(0.5) == 2.0
    assert late_write_s(None) == 1.0


def test_a_runs_share_is_the_difference_since_its_start():
    pace = MonitoringIntervals()
    added = MonitoringLoad(pace, 70, 8, 4.5).since(MonitoringLoad(pace, 50, 5, 1.5))
    assert added == MonitoringLoad(pace, 20, 3, 3.0)
    assert added.plus(added) == MonitoringLoad(pace, 40, 6, 6.0)


def miss_a_poll(mode):
    mode.record_poll(poll(A, 200.0, PollKind.TIMEOUT), changed=True)
    mode.record_poll(poll(A, 200.4), changed=True)


def go_down(mode):
    mode.record_poll(poll(B, 200.0, PollKind.REFUSED), changed=True)
    mode.record_poll(poll(B, 200.4), changed=True)


@pytest.mark.parametrize(
    ("trouble", "is_false_alarm"),
    [
        (miss_a_poll, True),
        (lambda mode: mode.on_late_poll(B, 200.0), True),
        (lambda mode: mode.report_trouble(200.0, "evidence about a member is outstanding"), True),
        (go_down, False),
        (lambda mode: mode.record_poll(replace(poll(B, 200.0), term=4), changed=True), False),
        (lambda mode: mode.report_trouble(200.0, "kill of the leader", is_incident=True), False),
    ],
)
def test_a_waiting_run_ends_only_a_false_alarm_at_once(trouble, is_false_alarm):
    mode = calm_at(199.0)
    trouble(mode)
    assert not mode.tick(200.5, well(), 0.0, 0.0)
    mode.end_false_alarm()
    assert mode.tick(200.6, well(), 0.0, 0.0) is is_false_alarm
    mode.tick(203.6, well(), 0.0, 0.0)
    assert mode.report_trouble(210.0, "a request is stalled")
    assert not mode.tick(210.1, well(), 0.0, 0.0), "during the run, a false alarm lasts as long as any trouble"


def test_an_alarm_is_not_false_while_a_node_is_silent_or_writes_hang():
    mode = calm_at(199.0)
    mode.on_late_poll(B, 200.0)
    mode.end_false_alarm()
    assert not mode.tick(200.5, with_node(well(), node(B, NodeState.SILENT)), 0.0, 0.0)
    assert not mode.tick(200.6, well(), last_write_start=200.5, last_acked_write_start=199.0)
    assert mode.tick(200.7, well(), last_write_start=200.6, last_acked_write_start=200.6)
