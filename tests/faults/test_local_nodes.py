"""Which of the real processes that listen on the nodes' ports are the nodes themselves."""

import socket
import subprocess
import sys
from contextlib import ExitStack

import psutil
import pytest

from confman_tui.faults.local_nodes import NodeIdentifier, local_node_processes
from tests.support.server_ports import server_port

pytestmark = pytest.mark.linux

SERVER = """
import socket, sys
listener = socket.create_server(("127.0.0.1", 0))
outgoing = [socket.create_connection(("127.0.0.1", int(port))) for port in sys.argv[2:]]
data = open(sys.argv[1], "w+" if sys.argv[1].endswith(".db") else "a") if sys.argv[1] else None
print(listener.getsockname()[1], flush=True)
clients = []
while True:
    clients.append(listener.accept()[0])
    clients[-1].sendall(b".")
"""


@pytest.fixture
def start():
    """Starts a server with a client, which writes the file if any, and is connected to these ports."""
    with ExitStack() as stack:

        def start(file, *ports):
            command = [sys.executable, "-c", SERVER, str(file), *map(str, ports)]
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
            stack.callback(process.kill)
            port = int(process.stdout.readline())
            client = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
            client.recv(1)
            return psutil.Process(process.pid), port

        yield start


def identified(**processes):
    return set(NodeIdentifier().nodes_among(processes, 1.0))


def test_processes_that_are_connected_to_each_other_are_nodes(start):
    first, port = start("")
    second, _ = start("", port)
    with socket.create_connection(("127.0.0.1", port)) as later_client:
        later_client.recv(1)  # so the first has accepted the second
        assert identified(a=first, b=second) == {"a", "b"}


def test_a_process_that_only_serves_is_a_node_if_it_writes_a_file(start, tmp_path):
    assert identified(a=start(tmp_path / "journal")[0], b=start("")[0]) == {"a"}


def test_a_node_whose_peers_are_not_listed_is_known_by_its_database(start, tmp_path):
    _, peer_port = start("")
    assert identified(a=start(tmp_path / "raft.db", peer_port)[0]) == {"a"}


def test_tunnels_are_no_nodes_even_if_they_write_a_log(start, tmp_path):
    node, port = start(tmp_path / "journal")
    first, _ = start(tmp_path / "log", port)
    second, _ = start(tmp_path / "log", port)
    assert identified(a=first, b=second) == set()
    assert identified(a=node, b=node) == set()


def test_a_tunnel_to_one_of_the_listed_nodes_is_no_node(start, tmp_path):
    followers = [start(""), start("")]
    leader, _ = start("", *(port for _, port in followers))
    tunnel, _ = start(tmp_path / "log", followers[0][1])
    for _, port in followers:
        with socket.create_connection(("127.0.0.1", port)) as later_client:
            later_client.recv(1)
    assert identified(a=leader, b=followers[0][0], c=followers[1][0], d=tunnel) == {"a", "b", "c"}


def url_of(port):
    return f"http://127.0.0.1:{port}"


def test_local_nodes_have_their_own_start_and_name_whatever_their_program_is(start):
    first, first_port = start("")
    second, second_port = start("", first_port)
    with socket.create_connection(("127.0.0.1", first_port)) as later_client:
        later_client.recv(1)
        found = local_node_processes([url_of(first_port), url_of(second_port)])
    assert [process.started_at for process in found.values()] == [first.create_time(), second.create_time()]
    assert len({process.name for process in found.values()}) == 2
    lone, lone_port = start("")
    assert local_node_processes([url_of(lone_port)])[url_of(lone_port)].started_at == lone.create_time()


def test_one_node_behind_a_tunnel_or_without_a_process_makes_a_cluster_not_local(start, tmp_path):
    _, hidden_port = start("")
    _, own_port = start("")
    _, tunnel_port = start(tmp_path / "log", hidden_port)
    assert local_node_processes([url_of(own_port), url_of(tunnel_port)]) == {}
    assert local_node_processes([url_of(own_port), url_of(server_port())]) == {}
