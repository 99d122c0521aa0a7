"""Logs that are joined in the middle, and so tell neither their nodes' names nor who leads."""

import json

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.elections.raft_logs.reader import RaftLogReader
from tests.support.raft_logs import NODES, described

ETCD = "raft2026/12/31 07:22:45 INFO: "
HCLOG = "2026-12-31T07:22:56.653Z [INFO]  storage.raft: "


def read(reader, *texts, nodes=NODES):
    return described(reader.read(NodeLogLine(1.0, nodes[0], LogLevel.INFO, text) for text in texts), nodes)


def reader_with(names):
    reader = RaftLogReader(NODES)
    reader.set_names(names)
    return reader


def test_the_member_list_names_a_leader_that_logs_nothing_more():
    assert read(reader_with({"c": {"c3"}}), ETCD + "raft.node: a1 lost leader c3 at term 3") == ["a leader_lost 3 c"]


def test_another_nodes_log_gives_no_events():
    reader = reader_with({"a": {"a1"}, "b": {"b2"}})
    assert read(reader, ETCD + "b2 became leader at term 3") == []
    assert read(reader, ETCD + "a1 became leader at term 4") == ["a win 4"]


def test_hashicorps_json_lines_need_the_nodes_addresses_from_elsewhere():
    line = {"@message": "rejecting vote request since we have a leader", "@module": "raft", "from": "h:2"}
    assert read(reader_with({"b": {"h:2"}}), json.dumps(line)) == ["a rejection b has_leader"]


def test_a_raft_address_names_a_node_only_if_each_has_a_host_of_its_own():
    rejection = HCLOG + "rejecting vote request since we have a leader: from=10.0.0.2:8201"
    apart = ("https://10.0.0.1:8200", "https://10.0.0.2:8200", "https://10.0.0.3:8200")
    assert read(RaftLogReader(apart), rejection, nodes=apart) == ["a rejection b has_leader"]
    together = (*apart[:2], "https://10.0.0.2:8210")
    assert read(RaftLogReader(together), rejection, nodes=together) == ["a rejection has_leader"]


def test_the_polled_leader_steps_down_and_a_follower_does_not():
    follower = HCLOG + 'entering follower state: follower="Node at h:1 [Follower]" leader-address= leader-id='
    for leader, expected in (("a", ["a step_down"]), ("b", []), ("", [])):
        reader = RaftLogReader(NODES)
        reader.assume_leader("a", leader)
        assert read(reader, follower) == expected


def test_a_confman_node_gives_up_the_polled_leader():
    reader = RaftLogReader(NODES)
    reader.assume_leader("a", "c")
    line = "[2026-12-31T03:57:37.893Z INF] Confman.Api.Cluster.ClusterLifetime: No leader in cluster"
    assert read(reader, line) == ["a leader_lost c"]
