"""Health data in the nodes' metrics."""

from math import inf

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.metrics.exposition import parse
from confman_tui.clients.metrics.health import HealthReader
from confman_tui.clients.metrics.totals import Histogram
from confman_tui.systems import ETCD, SYSTEMS

CONSUL = SYSTEMS["consul"]


def fsyncs(fast, slow):
    return Histogram(fast + slow, 0.0, {1.0: fast, 101.0: fast + slow, inf: fast + slow})


def test_a_disk_that_turns_slow_is_not_hidden_by_its_past():
    reader = HealthReader(ETCD.metrics)
    assert reader.read(b"", fsyncs(1_000_000, 0), 0).fsync_p99_ms == pytest.approx(0.99)
    assert reader.read(b"", fsyncs(1_000_000, 100), 5).fsync_p99_ms == pytest.approx(100)
    restarted = reader.read(b"", fsyncs(50, 0), 10)
    assert (restarted.fsync_p99_ms, restarted.fsyncs) == (pytest.approx(0.99), 50)


def test_the_fsync_p99_knows_its_period():
    reader = HealthReader(ETCD.metrics)
    scrapes = [(0, 100), (5, 101), (30, 200), (90, 300), (95, 50)]
    assert [reader.read(b"", fsyncs(count, 0), at).fsync_period_s for at, count in scrapes] == [0, 0, 30, 60, 0]


def test_consuls_summary_without_recent_values_is_skipped():
    body = b'# TYPE x summary\nconsul_raft_leader_dispatchLog{quantile="0.99"} NaN'
    body += b'\nconsul_raft_rpc_appendEntries_storeLogs{quantile="0.99"} 4.5\n'
    assert (
        HealthReader(CONSUL.metrics).read(body, parse(body, CONSUL.metrics.series).timing("flushes"), 0).fsync_p99_ms
        == 4.5
    )


@pytest.mark.parametrize(
    "forms", [["_ab_count"], ['_count{peer_id="ab"}'], ["_ab_count", '_count{peer_id="ab"}']], ids=str
)
def test_consuls_per_peer_series_count_once(forms):
    names = ("consul_raft_replication_heartbeat", "consul_raft_replication_appendEntries_rpc")
    body = "# TYPE up gauge\n" + "".join(f"{name}{form} 7\n" for name in names for form in forms)
    totals = parse(body.encode(), CONSUL.metrics.series)
    assert (totals.timing("heartbeats").count, totals.timing("appends").count) == (7, 7)


@given(st.binary() | st.floats().map(lambda number: str(number).encode()))
def test_an_impossible_quota_is_left_out(value):
    quota = HealthReader(ETCD.metrics).read(b"\netcd_server_quota_backend_bytes " + value, Histogram(), 0).quota_bytes
    assert quota is None or 0 <= quota <= 2**53
