"""The metrics of the demo cluster's nodes: in the real cluster's format, and true."""

import pytest
from prometheus_client.parser import text_string_to_metric_families
from pysyncobj.node import Node

from confman_tui.clients.metrics.exposition import parse
from confman_tui.demo.raft import heartbeats
from confman_tui.demo.raft.heartbeats import HeartbeatRounds
from confman_tui.demo.raft.metrics import RaftMetrics
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.systems import CONFMAN
from confman_tui.systems.builtin import confman_metrics as names
from tests.support.demo_client import Answer, ask, wait_agreed
from tests.support.node_metrics import FOLDER
from tests.support.waiting import wait_for

ADDRESSES = {"a": "http://127.0.0.1:1", "b": "http://127.0.0.1:2", "c": "http://127.0.0.1:3"}


def forms(text):
    """Of each family: its type, and the names and label names of its series."""
    families = text_string_to_metric_families(text)
    return {
        f"{family.name} {family.type}": {(sample.name, frozenset(sample.labels)) for sample in family.samples}
        for family in families
    }


def test_all_metrics_of_a_node_have_the_recorded_format():
    metrics = RaftMetrics()
    for role in (names.TO_CANDIDATE, names.TO_LEADER, names.TO_FOLLOWER):
        metrics.record_transition(role)
    metrics.record_heartbeat_round(0.004)
    metrics.record_response_time(names.APPEND, "b", 0.004)
    metrics.record_response_time(names.PRE_VOTE, "c", 12.0)
    metrics.record_fsync(0.03)
    metrics.record_apply(0.002)
    metrics.record_compaction(4096)
    ours, real = forms(metrics.prometheus_text("a", ADDRESSES)), dict[str, set[tuple[str, frozenset[str]]]]()
    for recording in FOLDER.glob("*.txt"):
        real.update(forms(recording.read_text()))
    del ours["target_info gauge"]
    assert ours
    assert ours == {family: real[family] for family in ours}
    read = parse(metrics.prometheus_text("a", ADDRESSES).encode(), CONFMAN.metrics.series)
    assert (
        read.counts["to_candidate"],
        read.counts["to_leader"],
        read.counts["to_follower"],
        read.counts["pre_votes"],
    ) == (1, 1, 1, 1)
    assert (
        read.timing("heartbeats").count,
        read.timing("heartbeats").total_ms,
        read.timing("heartbeats").buckets[5.0],
    ) == (1, 4.0, 1)
    assert (read.timing("flushes").total_ms, read.counts["deleted_bytes"]) == (30.0, 4096)


def test_a_round_lasts_until_a_majority_has_answered(monkeypatch):
    now = 0.0
    monkeypatch.setattr(heartbeats, "clock", lambda: now)
    metrics, b, c = RaftMetrics(), Node("b"), Node("c")
    rounds = HeartbeatRounds(metrics, 3)
    first = rounds.stamp_outgoing(b, {}), rounds.stamp_outgoing(c, {})
    now = 0.010
    second = rounds.stamp_outgoing(b, {}), rounds.stamp_outgoing(c, {})
    assert first[0] == first[1] != second[0]
    now = 0.012
    rounds.record_response(c, second[1])
    now = 0.040
    rounds.record_response(b, first[0])
    now = 0.100
    rounds.record_response(c, first[1])
    rounds.record_response(b, {})
    totals = parse(metrics.prometheus_text("a", ADDRESSES).encode(), CONFMAN.metrics.series)
    assert (totals.timing("heartbeats").count, totals.timing("appends").count) == (2, 3)
    assert totals.timing("heartbeats").total_ms == pytest.approx(2 + 40)
    assert totals.timing("appends").total_ms == pytest.approx(2 + 40 + 100)


@pytest.mark.heavy
def test_a_cluster_reports_its_elections_heartbeats_and_flushes(tmp_path):
    with DemoCluster(ports="auto", fsync=True) as cluster:
        leader = wait_agreed(cluster)

        def metrics_of(url):
            answer: Answer = ask(url, "GET", "/metrics", headers={})
            assert answer.headers["content-type"] == names.CONTENT_TYPE
            return parse(answer.body.encode(), CONFMAN.metrics.series)

        before = metrics_of(leader)
        assert (before.counts["to_candidate"], before.counts["to_leader"]) == (1, 1)
        assert before.counts["pre_votes"] >= 1
        assert ask(leader, "PUT", "/api/v1/namespaces/n/config/k", {"value": "v"}).status == 200
        wait_for(
            lambda: metrics_of(leader).timing("heartbeats").count > before.timing("heartbeats").count + 3,
            "heartbeats go on",
        )
        did = metrics_of(leader).since(before, 0, 1)
        assert did.flushes.count >= 1
        assert did.applies.count == 1
        assert did.heartbeats.count <= did.appends.count <= 2 * did.heartbeats.count + 2
        assert ask(leader, "HEAD", "/metrics", headers={}).status == 200

        cluster.pause(leader)
        others = [url for url in cluster.urls if url != leader]
        next_one = wait_for(
            lambda: next((url for url in others if metrics_of(url).counts["to_leader"]), None), "another leader"
        )
        cluster.resume(leader)
        wait_for(
            lambda: metrics_of(leader).counts["to_follower"] == before.counts["to_follower"] + 1, "the old one follows"
        )
        assert metrics_of(next_one).counts["to_candidate"] >= 1
