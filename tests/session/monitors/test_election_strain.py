"""A spurious election names what strained its nodes, once their metrics show it."""

from dataclasses import replace

from confman_tui.clients.metrics.activity import Durations, NodeActivity, NodeScrape
from confman_tui.cluster.metrics.history import MetricsHistory
from confman_tui.elections.election import ElectionCause
from confman_tui.session.monitors.election_strain import METRICS_TIMEOUT_S, ElectionOverloadExplainer
from tests.support import result_samples

OLD, NEW, _ = result_samples.NODES
SPURIOUS = result_samples.election(fault=None, cause=ElectionCause.SPURIOUS, evidence="it answered")
STOOD = SPURIOUS.origin + 1.2


def did(node, since, until, heartbeats, deleted_bytes=0):
    """A node's metrics of the time around the election."""
    activity = NodeActivity(STOOD + since, STOOD + until, heartbeats=heartbeats, deleted_bytes=deleted_bytes)
    return NodeScrape(node, STOOD + until, activity=activity)


def test_the_spike_is_named_once_the_metrics_of_that_time_are_there():
    metrics = MetricsHistory()
    strain = ElectionOverloadExplainer(metrics)
    metrics.add(did(OLD, -6.0, -1.0, Durations(20, 60.0, 2.5, 5.0)))
    assert strain.with_overload_evidence(SPURIOUS) == SPURIOUS
    assert strain.pop_newly_explained(STOOD + 0.5) == ()
    metrics.add(did(OLD, -1.0, 1.0, Durations(2, 815.0, 500.0, 812.0)))
    metrics.add(did(NEW, -1.0, 1.0, Durations(), 45_056))
    (late,) = strain.pop_newly_explained(STOOD + 1.1)
    assert late.evidence == (
        "it answered; on the old leader a heartbeat round took 500 to 812 ms, in the 7 s around it; "
        "on the new one a snapshot was taken, in the 2 s around it"
    )
    assert strain.pop_newly_explained(STOOD + 1.2) == (), "reported once"
    assert strain.with_overload_evidence(SPURIOUS) == late, "measured again, with its recovery"


def test_an_abandoned_heartbeat_round_shows_as_a_slow_follower_response():
    """As reported by a real leader that stepped down because its only live follower was late."""
    metrics = MetricsHistory()
    activity = NodeActivity(STOOD - 1.7, STOOD + 0.1, appends=Durations(1, 1509.0, 1509.0, 1509.0), to_follower=1)
    metrics.add(NodeScrape(OLD, STOOD + 0.1, activity=activity))
    again = replace(SPURIOUS, new_leader=OLD)
    words = "it answered; on the old leader a follower's heartbeat response took 1,509 ms, in the 2 s around it"
    assert {ElectionOverloadExplainer(metrics).with_overload_evidence(one).evidence for one in (SPURIOUS, again)} == {
        words
    }


def test_without_strain_or_metrics_nothing_is_added():
    metrics = MetricsHistory()
    strain = ElectionOverloadExplainer(metrics)
    gone = result_samples.election(fault=None, cause=ElectionCause.NODE_GONE)
    assert strain.with_overload_evidence(gone) is gone
    assert strain.with_overload_evidence(SPURIOUS) == SPURIOUS
    assert strain.pop_newly_explained(STOOD + METRICS_TIMEOUT_S + 1) == ()
    metrics.add(did(OLD, -6.0, 1.0, Durations(20, 60.0, 2.5, 5.0)))
    assert strain.pop_newly_explained(STOOD + METRICS_TIMEOUT_S + 2) == (), "it is waited for no longer"
    assert strain.with_overload_evidence(SPURIOUS) == SPURIOUS
