"""What is left of an election when the nodes flood their logs."""

import time
from datetime import UTC, datetime

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.node_logs import BoundedLog, most_important
from confman_tui.core.errors import ResultsError
from confman_tui.elections.raft_logs.event_limit import MAX_ROUTINE_EVENTS_PER_S
from confman_tui.observer.logs import log_tail
from confman_tui.observer.logs.cluster_logs import ClusterLogs
from confman_tui.storage.files.node_log_file import NODE_LOG_NAME, read_node_log, save_node_log

A = "http://127.0.0.1:6100"
B = "http://127.0.0.1:6200"
WIN = "raft2026/12/31 07:22:45 INFO: a1 became leader at term 3"
PRE_VOTE = "raft2026/12/31 07:22:45 INFO: a1 became pre-candidate at term 2"


class LoggingNodes:
    def __init__(self, folder):
        self.now = 1000.0
        self.paths = {A: folder / "a", B: folder / "b"}
        self.logs = ClusterLogs(self.paths, ["ERR"], 4000, lambda: self.now)

    def write(self, *messages, node=A):
        with self.paths[node].open("a") as file:
            file.writelines(f"{message}\n" for message in messages)

    def poll(self, after_s=0.1):
        self.now += after_s
        return self.logs.poll()

    def lines_of(self, *messages):
        self.write(*messages)
        self.poll(1.0)
        return self.logs.take_lines()[0]


@pytest.fixture
def nodes(tmp_path):
    logging_nodes = LoggingNodes(tmp_path)
    logging_nodes.poll()
    return logging_nodes


def errors(count, exception="IOException"):
    return [f"[07:00:01 ERR] failed after {ms}ms\nSystem.{exception}: x\n   at Peer.Send()" for ms in range(count)]


def test_repeats_go_first_and_their_count_passes_through_every_limit(nodes, tmp_path):
    log = BoundedLog(1500)
    log.extend(nodes.lines_of("[07:00:00 DBG] once", *errors(1, "TimeoutException"), *errors(100)))
    log.extend(nodes.lines_of(*errors(100)))
    lines = log.copy().lines()
    texts = [line.text for line in lines]
    assert {"[07:00:00 DBG] once", "System.TimeoutException: x"} <= set(texts)
    heads = [line for line in lines if "failed" in line.text]
    assert len(heads) == texts.count("   at Peer.Send()") < 10
    assert sum(1 + line.dropped_repeats for line in heads) == 201
    save_node_log(tmp_path, lines, 1000.0, log.dropped)
    assert f"0ms [repeats left out: {201 - len(heads)}]\n" in (tmp_path / NODE_LOG_NAME).read_text()
    assert [line.text for line in read_node_log(tmp_path / NODE_LOG_NAME, {"node-1": A})] == texts


def test_below_its_limit_a_log_keeps_all_repeats(nodes):
    assert [line.dropped_repeats for line in nodes.lines_of(*errors(5))] == [0] * 15


def test_wins_outlast_different_errors_but_are_not_shown_as_errors(nodes):
    log = BoundedLog(1000)
    log.extend(nodes.lines_of(WIN, WIN + "0", *(f"[07:00:01 ERR] {'x' * size}" for size in range(100))))
    assert [line.text for line in log.lines()[:2]] == [WIN, WIN + "0"]
    assert all("ERR" in line.text for line in log.lines(min_rank=2))


def test_endless_pre_votes_displace_neither_an_error_nor_a_win(nodes):
    important = nodes.lines_of(*errors(1), WIN)
    pre_votes = [line for _ in range(50) for line in nodes.lines_of(PRE_VOTE)]
    assert most_important([*important, *pre_votes], 1000)[:4] == important


def test_a_storm_of_one_kind_is_limited_and_hides_no_win(nodes):
    nodes.write(*[PRE_VOTE] * 100, WIN)
    assert [event.kind for event in nodes.poll()] == ["pre_vote"] * MAX_ROUTINE_EVENTS_PER_S + ["win"]
    nodes.write(PRE_VOTE)
    assert len(nodes.poll(1.0)) == 1


def test_events_are_found_in_the_part_of_a_flood_that_is_not_parsed(nodes, monkeypatch):
    monkeypatch.setattr(log_tail, "MAX_READ_BYTES", 500)
    no_reply = f"[07:00:01 WRN] Cluster member {B}/ is unavailable\nSystem.Threading.Tasks.TaskCanceledException: x"
    nodes.write(*errors(100), no_reply, WIN, *errors(100))
    assert [event.kind for event in nodes.poll()] == ["no_reply", "win"]
    lines, left_out = nodes.logs.take_lines()
    assert WIN in [line.text for line in lines]
    assert len(lines) + left_out == 603


def test_lines_from_before_the_first_poll_only_name_the_nodes(tmp_path):
    nodes = LoggingNodes(tmp_path)
    nodes.write(WIN)
    assert nodes.poll() == ()
    nodes.write("raft2026/12/31 07:22:45 INFO: raft.node: b2 lost leader a1 at term 3", node=B)
    assert [event.peer for event in nodes.poll()] == [A]


def test_lines_without_an_exact_time_get_that_of_their_poll(nodes):
    nodes.write(f"{datetime.fromtimestamp(time.time() - 0.2, UTC).isoformat()} INFO an earlier line", WIN)
    nodes.write(PRE_VOTE.replace("a1", "b2"), node=B)
    assert [(event.at, event.uncertainty_s) for event in nodes.poll(0.4)] == [(nodes.now, 0.4)] * 2


def test_a_line_that_waited_in_a_buffer_is_that_uncertain(nodes):
    nodes.write(f"{datetime.fromtimestamp(time.time() - 60, UTC).isoformat()} INFO a1 became leader at term 3")
    assert nodes.poll()[0].uncertainty_s >= 60


@pytest.mark.parametrize("name", ["node-1", ":6100", "127.0.0.1:6100"])
def test_a_saved_log_is_read_without_its_damaged_lines(nodes, tmp_path, name):
    save_node_log(tmp_path, nodes.lines_of(WIN), 1002.0, 7, NodeNames({A: name}))
    path = tmp_path / NODE_LOG_NAME
    path.write_bytes(path.read_bytes() + b"\xff\x00\n  nan node-1   x\n  1.000 node-9   x\n  1.000 node-1   cut off")
    (line,) = read_node_log(path, {"node-1": A, "node-2": B})
    assert (line.at, line.node, line.text) == (pytest.approx(nodes.now), A, WIN)


def test_a_saved_log_needs_its_header(tmp_path):
    path = tmp_path / NODE_LOG_NAME
    with pytest.raises(ResultsError):
        read_node_log(path, {"node-1": A})
    path.write_text("# seconds since never, node\n  1.000 node-1   x\n")
    assert read_node_log(path, {"node-1": A}) == []
