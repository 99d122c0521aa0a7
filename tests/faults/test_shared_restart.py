"""A restart command without a placeholder, which starts whichever node is down."""

import socket
from contextlib import ExitStack

import pytest

from confman_tui.faults.commands import shared_restart
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.settings.faults.injection import FaultInjectionMethods, parse_restart_command
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.odd_servers import free_port
from tests.support.waiting import wait_for


class Cluster:
    """Two nodes that are down, and a command that logs its begin and end, and returns once ``go`` exists."""

    def __init__(self, folder, stack):
        self.ports = [free_port(), free_port()]
        self.nodes = [f"http://127.0.0.1:{port}" for port in self.ports]
        self.go = folder / "go"
        self._log = folder / "log"
        self._log.touch()
        self._stack = stack
        script = f"echo begin >>{self._log}; until [ -e {self.go} ]; do sleep 0.01; done; echo end >>{self._log}"
        commands = {FaultKind.KILL: "true {port}", FaultKind.RESTART: f"sh -c '{script}'"}
        self.control = ExternalNodes(self.nodes, FaultInjectionMethods(commands=commands), folder)
        stack.callback(self.control.close)
        stack.callback(self.go.touch)

    def runs(self):
        return self._log.read_text().split()

    def serve(self, index):
        self._stack.enter_context(socket.create_server(("127.0.0.1", self.ports[index]), backlog=1000))

    def restart_both(self):
        first = self.control.restart(self.nodes[0])
        wait_for(self.runs)
        return first, self.control.restart(self.nodes[1])


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        yield Cluster(tmp_path, stack)


@pytest.mark.parametrize("returns_early", [False, True])
def test_one_run_that_starts_both_nodes_is_the_only_one(cluster, returns_early):
    first, second = cluster.restart_both()
    if returns_early:
        cluster.go.touch()
        wait_for(lambda: first.returned)
    cluster.serve(1)
    cluster.serve(0)
    cluster.go.touch()
    wait_for(lambda: first.returned and second.returned)
    assert (cluster.runs(), first.problem, second.problem) == (["begin", "end"], "", "")


def test_it_runs_again_for_a_node_that_is_still_down(monkeypatch, tmp_path):
    monkeypatch.setattr(shared_restart, "FELLOW_START_S", 0.0)
    restart = shared_restart.SharedRestart()
    ports = [free_port(), free_port()]
    log = tmp_path / "log"
    assert restart.run(f"http://127.0.0.1:{ports[0]}", ("echo", "ran"), str(log)) == ""
    with socket.create_server(("127.0.0.1", ports[0])):
        assert restart.run(f"http://127.0.0.1:{ports[1]}", ("echo", "ran"), str(log)) == ""
    assert log.read_text() == "ran\nran\n"


def test_it_is_not_run_for_a_node_that_is_up(cluster):
    cluster.serve(0)
    with pytest.raises(FaultRefusedError, match="listens on port"):
        cluster.control.restart(cluster.nodes[0])
    assert cluster.runs() == []


@pytest.mark.parametrize(
    ("command", "why"), [("start {prot}", "must say which node"), ("start 'all", "quote"), ("''", "name a program")]
)
def test_a_mistyped_command_is_not_taken_for_a_shared_one(command, why):
    assert parse_restart_command("./cluster.sh start") == "./cluster.sh start"
    with pytest.raises(ValueError, match=why):
        parse_restart_command(command)
