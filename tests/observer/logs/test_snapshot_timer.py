"""A snapshot's duration and size, from the lines that each system logs."""

import time

import pytest

from confman_tui.observer.logs.cluster_logs import ClusterLogs

NODE = "http://127.0.0.1:6100"
CONFMAN = "[{}Z INF] Confman.Api.Cluster.ConfigStateMachine: "
CREATING = CONFMAN + "Creating snapshot"
CREATED = CONFMAN + "Snapshot created: 2969 configs, 6 namespaces, 0 audit events, 133482128 bytes"
RESTARTED = "[{}Z INF] Confman.Api.Cluster.ClusterLifetime: Cluster member started"
DEMO = "{} INFO confman_tui.demo.storage.snapshot: "
ETCD = '{{"level":"info","ts":"{}Z","caller":"etcdserver/server.go:1431","msg":"%s"}}'
CONSUL = "{}Z [INFO]  agent.server.raft: %s up to: index=300"


class Log:
    def __init__(self, folder):
        self._path = folder / "node.log"
        self._logs = ClusterLogs({NODE: self._path}, [], 4000, time.time)
        self._logs.poll()
        self._began = float(int(time.time()) - 4)

    def snapshots_after(self, *lines):
        """Each line is (seconds, text with a place for its time)."""
        with self._path.open("a") as file:
            for after_s, text in lines:
                stamp = time.strftime("%Y-%m-%dT%H:%M:%S", time.localtime(self._began + after_s))
                stamp += f"{after_s % 1:.3f}"[1:]
                if text.startswith(DEMO):
                    stamp = stamp.replace("T", " ").replace(".", ",")
                print(text.format(stamp), file=file)
        self.events = self._logs.poll()
        return [(snapshot.seconds, snapshot.size_bytes) for snapshot in self._logs.snapshots.take()]


@pytest.mark.parametrize(
    ("start", "end", "size_bytes"),
    [
        (CREATING, CREATED, 133482128),
        (DEMO + "snapshot begun", DEMO + "snapshot written: 4096 bytes", 4096),
        (ETCD % "triggering snapshot", ETCD % "saved snapshot", None),
        (CONSUL % "starting snapshot", CONSUL % "snapshot complete", None),
    ],
)
def test_the_duration_is_between_the_times_in_the_lines(tmp_path, start, end, size_bytes):
    log = Log(tmp_path)
    assert log.snapshots_after((0.125, start)) == []
    assert log.snapshots_after((2.375, end)) == [(2.25, size_bytes)]


@pytest.mark.parametrize(
    ("end", "entries"),
    [
        (CREATED, 2969),
        (DEMO + "snapshot written: 4096 bytes, 12 entries", 12),
        (ETCD % "saved snapshot", None),
    ],
)
def test_the_entries_of_a_snapshot_are_read_where_they_are_logged(tmp_path, end, entries):
    log = Log(tmp_path)
    log.snapshots_after((0, end))
    assert [event.entries for event in log.events] == [entries]


def test_an_end_without_its_own_start_has_no_duration(tmp_path):
    log = Log(tmp_path)
    assert log.snapshots_after((0, CREATED)) == [(None, 133482128)]
    assert log.snapshots_after((1, CREATING), (2, RESTARTED), (3, CREATED)) == [(None, 133482128)]


def test_a_clock_that_goes_back_gives_no_duration(tmp_path):
    assert Log(tmp_path).snapshots_after((2, CREATING), (1, CREATED)) == [(None, 133482128)]


def test_more_snapshots_than_the_limit_on_events_are_all_timed(tmp_path):
    lines = []
    for number in range(8):
        lines += [(number / 4, CREATING), (number / 4 + 0.125, CREATED)]
    assert Log(tmp_path).snapshots_after(*lines) == [(0.125, 133482128)] * 8
