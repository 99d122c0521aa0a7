"""Consul publishes summaries instead of histograms, and drops series that are idle."""

from confman_tui.clients.metrics.exposition import gauge, parse
from confman_tui.systems import ETCD, SYSTEMS


def scraped(started=1.7e9, p99="NaN", **counts):
    """Totals of summaries whose durations are 10 ms each."""
    lines = ["# TYPE process_start_time_seconds gauge", f"process_start_time_seconds {started:.11e}"]
    for name, count in counts.items():
        name = f"consul_raft_{name}"
        lines += [f'{name}{{quantile="0.99"}} {p99}', f"{name}_sum {10 * count}", f"{name}_count {count}"]
    return parse("\n".join([*lines, ""]).encode(), SYSTEMS["consul"].metrics.series)


def test_a_dropped_series_is_no_restart():
    before = scraped(fsm_apply=5000, leader_dispatchLog=40, replication_heartbeat_a=90, replication_heartbeat_b=70)
    after = scraped(fsm_apply=5007, leader_dispatchLog=3, replication_heartbeat_a=95)
    found = after.since(before, 0, 5)
    assert (found.restarts, found.applies.count, found.flushes.count, found.heartbeats.count) == (0, 7, 3, 5)
    assert found.heartbeats.mean_ms == 10


def test_a_new_process_is_a_restart_even_if_it_counted_more():
    found = scraped(started=1.7e9 + 60, fsm_apply=50).since(scraped(fsm_apply=20), 0, 5)
    assert (found.restarts, found.applies.count) == (1, 50)


def test_the_peak_of_a_summary_is_its_quantile_and_not_its_sum():
    flushes = scraped(p99="24.5", leader_dispatchLog=400).since(scraped(leader_dispatchLog=72), 0, 5).flushes
    assert (flushes.mean_ms, flushes.p99_ms, flushes.peak_ms) == (10, 24.5, 24.5)
    assert flushes.merged(flushes).peak_ms == 24.5


def test_a_disabled_quota_is_negative():
    body = b"# TYPE etcd_server_quota_backend_bytes gauge\netcd_server_quota_backend_bytes -1\n"
    assert gauge(body, ETCD.metrics.space[0]) == -1
