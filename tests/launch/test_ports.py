"""Clusters that run at the same time never get the same port, even while a node is down."""

import random
import socket
import sys
from urllib.parse import urlsplit

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.launch import ports
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.settings import resolve
from tests.support.server_ports import server_port

LAUNCH_FILE = f"""
system = "etcd"
ports = ["raft"]
command = "{sys.executable} -Sc input() {{port}} {{raft}} {{relay:raft}}"
"""


def can_be_chosen(port, monkeypatch):
    """Whether `free_ports` takes a port that is its first candidate."""
    with monkeypatch.context() as patch:
        candidates = [port, *ports.free_ports(3)]
        patch.setattr(random.Random, "sample", lambda *_: candidates)
        return ports.free_ports(1) == (port,)


def test_programs_that_seed_their_generator_alike_choose_different_ports():
    chosen = []
    for _ in range(2):
        random.seed(0)
        chosen.append(ports.free_ports(6))
    assert chosen[0] != chosen[1]


@pytest.mark.parametrize("reserve", [ports.reserve, ports.reserve_peer_port])
def test_a_reserved_port_is_not_chosen_although_nobody_listens(reserve, monkeypatch):
    (port,) = ports.free_ports(1)
    with reserve(port):
        assert not can_be_chosen(port, monkeypatch)
    assert can_be_chosen(port, monkeypatch)


def test_the_port_of_a_tests_server_is_reserved_but_serves_tcp_and_udp(monkeypatch):
    port = server_port()
    assert not can_be_chosen(port, monkeypatch)
    with socket.create_server((ports.HOST, port)), socket.socket(type=socket.SOCK_DGRAM) as datagram:
        datagram.bind((ports.HOST, port))


def test_a_peer_port_is_reserved_only_once():
    with pytest.raises(UsageError, match=r"^Port \d+ .* can't be reserved"):
        ports.reserve_peer_port(server_port())


@pytest.mark.heavy
def test_the_peer_and_relay_ports_of_launched_nodes_are_reserved_until_the_cluster_stops(tmp_path, monkeypatch):
    (tmp_path / "store.toml").write_text(LAUNCH_FILE)
    spec = resolve("status", {"launch": str(tmp_path / "store.toml")}, {}).settings.launch_spec
    with LaunchedCluster(spec, nodes=2, relay=True) as cluster:
        plan = cluster._relay_plan()
        in_use = {*plan.node_ports, *(entrance.address for entrance in plan.entrances)}
        assert len(in_use) == 6
        peer_ports = in_use - {urlsplit(url).port for url in cluster.urls}
        for url in cluster.urls:
            cluster.kill(url)
        assert not any(can_be_chosen(port, monkeypatch) for port in in_use)
        for port in peer_ports:  # also that of the relay, which may not listen yet
            with pytest.raises(UsageError):
                ports.reserve_peer_port(port)
    assert all(can_be_chosen(port, monkeypatch) for port in in_use)
