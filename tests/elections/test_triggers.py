"""What started an election that no fault of ours caused, and what coincided with it."""

import pytest

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.elections.election import ElectionCause
from confman_tui.elections.record.triggers import Coincidence, TriggerKind, coincidences_of, trigger_of
from confman_tui.elections.text.explanation import old_leader_activity_text
from confman_tui.load.metrics.saturation import GeneratorSample
from confman_tui.results.timeline.run_timeline import election_text
from tests.support.observed_election import NAMES, ORIGIN, A, B, C, ObservedElection


def deposed_by_c():
    seen = ObservedElection(fault=None)
    seen.log(-0.5, C, "campaign", 3)
    seen.log(0.02, A, "step_down", reason="higher_term", peer=C)
    seen.log_win(1.9, term=4)
    return seen


def test_a_returning_node_deposed_the_leader_and_the_cause_is_not_called_unknown():
    seen = deposed_by_c()
    seen.fault(-8, C, "restart")
    election = seen.election(1.95, term=4)
    assert election.cause is ElectionCause.UNKNOWN
    assert election_text(election, NAMES) == (
        "b elected in term 4 after 1.95 s. c came back and deposed a with a higher term. "
        "Term 3 had no winner, which cost 1.9 s."
    )


def test_a_node_that_missed_a_poll_has_not_come_back():
    seen = deposed_by_c()
    seen.poll(-2, C, "silent")
    seen.poll(-1, C, "follower", 2, A)
    assert trigger_of(seen.election(1.95, term=4)).kind is TriggerKind.CHALLENGER


def test_a_campaign_for_an_old_term_is_listed_and_explains_nothing():
    seen = deposed_by_c()
    explanation = seen.explanation(1.95, term=4)
    seen.log(-2, B, "campaign", 2)
    assert seen.election(1.95, term=4).events[0].term == 2
    assert seen.explanation(1.95, term=4) == explanation


def test_a_returning_node_is_not_blamed_for_another_nodes_campaign():
    seen = deposed_by_c()
    seen.fault(-8, B, "restart")
    assert seen.explanation(1.95, term=4).startswith("c deposed a with a higher term.")


@pytest.mark.parametrize(("own_term", "kind"), [(7, TriggerKind.RETURNING_NODE), (2, TriggerKind.AFTER_RETURN)])
def test_polls_blame_a_returning_node_only_if_it_had_the_higher_term_first(own_term, kind):
    seen = ObservedElection(fault=None)
    seen.poll(-2, C, "not_ready", own_term)
    seen.fault(-0.2, C, "heal")
    seen.poll(0.05, A, "not_ready", 7)
    assert trigger_of(seen.election(1.5, term=8)).kind is kind


@pytest.mark.parametrize(
    ("state", "cause", "explanation"),
    [
        ("refused", ElectionCause.NODE_GONE, "a went down."),
        ("silent", ElectionCause.NODE_GONE, "a became unresponsive."),
        ("silent", ElectionCause.UNKNOWN, ""),
        ("not_ready", ElectionCause.SPURIOUS, "a lost its leadership although it kept responding."),
        ("not_ready", ElectionCause.PARTITION, "a responded, but was cut off from the others."),
        ("not_ready", ElectionCause.UNKNOWN, ""),
    ],
)
def test_the_old_leaders_polls_count_as_far_as_they_prove_a_cause(state, cause, explanation):
    seen = ObservedElection(fault=None)
    seen.poll(0.05, A, state, 2)
    assert seen.explanation(1.5, cause=cause) == explanation


@pytest.mark.parametrize(
    ("reason", "kind"),
    [
        ("no_quorum", TriggerKind.LEADER_WITHOUT_QUORUM),
        ("transfer", TriggerKind.TRANSFER),
        ("", TriggerKind.NOT_OBSERVED),
    ],
)
def test_a_step_down_has_only_the_reason_that_was_logged(reason, kind):
    seen = ObservedElection(fault=None)
    seen.log(0.02, A, "step_down", 2, reason=reason)
    assert trigger_of(seen.election(1.5)).kind is kind


def strained(node, fault=None, usual_ms=5.0, restart=None):
    seen = ObservedElection(fault)
    if restart is not None:
        seen.sources.add_restart(restart)
    for second in range(-20, 1):
        is_last = second == 0
        slowest = Durations(10, slowest_over_ms=500.0 if is_last else usual_ms)
        seen.scrape(second, node, flushes=slowest, heartbeats=slowest)
        share = 1.0 if is_last else 0.2
        seen.sources.add_cpu(GeneratorSample(ORIGIN + second, 1.0, share, 0.0, 0.0, None, node_cpu={node: share}))
    seen.log(-0.3, node, "snapshot")
    return seen.election(1.5)


def test_the_old_leaders_strain_is_shown_beside_its_usual_values():
    election = strained(A)
    assert set(coincidences_of(election)) == set(Coincidence)
    assert old_leader_activity_text(election, NAMES) == (
        "What coincided on a: CPU 1.00 cores (usually 0.20 cores), machine's CPU 100 % (usually 20 %), "
        "slowest WAL fsync at least 500.0 ms (usually 5.0 ms), slowest heartbeat at least 500.0 ms (usually 5.0 ms), "
        "a snapshot."
    )


def test_what_was_usual_for_the_nodes_before_a_restart_does_not_count():
    election = strained(A, restart=ClusterRestart(ORIGIN - 5, ORIGIN - 5, ORIGIN - 4, ()))
    fsync_ms = election.context.old_leader_activity.fsync_ms
    assert (fsync_ms.value, fsync_ms.usual) == (500.0, None)


def test_an_fsync_that_is_always_slow_is_no_coincidence():
    assert Coincidence.SLOW_FSYNC not in coincidences_of(strained(A, usual_ms=400.0))


@pytest.mark.parametrize(("node", "fault"), [(C, None), (A, "kill")])
def test_nothing_coincides_on_another_node_or_with_an_injected_fault(node, fault):
    election = strained(node, fault)
    assert not list(coincidences_of(election))
    assert old_leader_activity_text(election) == ""
