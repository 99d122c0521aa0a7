"""A drill on local nodes without ``--allow-faults``: its question, and what a yes allows. On real processes."""

import os
import signal
import subprocess
import sys
from contextlib import ExitStack, suppress
from dataclasses import replace

import psutil
import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultDuration
from confman_tui.features.drill.question import drill_question
from confman_tui.session.cleanup import impaired_nodes_text
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.odd_servers import free_port
from tests.support.port_listener import answering_pid
from tests.support.recording_nodes import view_of
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = [pytest.mark.linux, pytest.mark.heavy]

KILL = FaultKind.KILL
DASHBOARD = FaultInjectionMethods(asks_user=True)
LONG = FaultDuration(600.0)
SERVER = """
import os, signal, socket, sys, time
open(f"pid-{os.getpid()}", "w").close()
if os.path.exists("fail"):
    sys.exit(1)
signal.signal(signal.SIGTERM, lambda *_: (time.sleep(0.5), os._exit(0)))
data = open(f"data-{sys.argv[1]}", "w+")
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    with listener.accept()[0] as client:
        client.sendall(str(os.getpid()).encode())
"""


class Cluster:
    """Three processes, each with a database and its output in a file."""

    def __init__(self, folder, stack):
        self.folder = folder
        self._stack = stack
        self.ports = [free_port() for _ in range(3)]
        self.nodes = tuple(f"http://127.0.0.1:{port}" for port in self.ports)
        self.node = self.nodes[0]
        (folder / "node.py").write_text(SERVER)

    def start(self, index, output=None):
        with (self.folder / f"log-{index}").open("a") as log:
            words = [sys.executable, "-S", "node.py", str(self.ports[index])]
            process = subprocess.Popen(
                words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=output or log, stderr=log
            )
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        wait_for(lambda: answering_pid(self.nodes[index]) == process.pid)
        return process

    def start_all(self, last_output=None):
        self.processes = [self.start(0), self.start(1), self.start(2, last_output)]

    def injector(self, methods=DASHBOARD, responding=None):
        self.control = ExternalNodes(self.nodes, methods)
        self._stack.callback(self.control.close)
        return FaultInjector(FaultLog(view_of(self.nodes, responding or self.nodes)), self.control, methods)

    def started_pids(self):
        return [int(file.name.removeprefix("pid-")) for file in self.folder.glob("pid-*")]

    def new_pid(self):
        old = {None, 0, *(process.pid for process in self.processes)}
        wait_for(lambda: answering_pid(self.node) not in old)
        return answering_pid(self.node, DEADLINE_S)

    def is_untouched(self):
        return all(process.poll() is None for process in self.processes)


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        made = Cluster(tmp_path, stack)
        yield made
    for pid in made.started_pids():
        with suppress(psutil.Error):
            if psutil.Process(pid).cwd() == str(tmp_path):
                os.kill(pid, signal.SIGKILL)


def permitted(cluster, fault="kill", methods=DASHBOARD):
    cluster.start_all()
    injector = cluster.injector(methods)
    return injector, drill_question(injector, fault, 3).permit


def forget_faults(injector):
    """Stand in for the polls, which would have seen the node recover."""
    injector.log = FaultLog(injector.log.view)


def test_the_question_lists_every_voters_process_and_touches_none(cluster):
    cluster.start_all()
    plan = drill_question(cluster.injector(), "kill", 3)
    assert plan.needs_confirmation
    for process in cluster.processes:
        assert sum(f"pid {process.pid}: " in line for line in plan.commands) == 1
    assert cluster.is_untouched()


def test_one_follower_that_could_not_be_started_again_refuses_a_kill_but_no_pause(cluster):
    cluster.start_all(last_output=subprocess.PIPE)
    for methods in (DASHBOARD, replace(DASHBOARD, signals=True), FaultInjectionMethods(signals=True)):
        injector = cluster.injector(methods)
        for fault in ("kill", "stop", "rolling-restart"):
            with pytest.raises(FaultRefusedError, match=rf":{cluster.ports[2]} could not .*\(it writes to a pipe\)"):
                drill_question(injector, fault, 1)
    assert drill_question(cluster.injector(), "pause", 3).permit.kind is FaultKind.PAUSE
    assert cluster.is_untouched()


def test_only_the_dashboard_can_ask(cluster):
    cluster.start_all()
    with pytest.raises(FaultRefusedError, match="--allow-faults"):
        drill_question(cluster.injector(FaultInjectionMethods()), "kill", 3)


def test_the_permit_allows_nothing_but_its_own_fault(cluster):
    injector, permit = permitted(cluster)
    with pytest.raises(FaultRefusedError, match="--allow-faults"):
        injector.inject(KILL, cluster.node, "drill", time_limit=LONG)
    with pytest.raises(FaultRefusedError, match="you allowed"):
        injector.inject(FaultKind.PAUSE, cluster.node, "drill", time_limit=LONG, permit=permit)
    assert cluster.is_untouched()


def test_a_process_that_someone_else_has_started_since_is_left_alone(cluster):
    injector, permit = permitted(cluster)
    cluster.processes[0].kill()
    cluster.processes[0].wait()
    cluster.processes[0] = cluster.start(0)
    with pytest.raises(FaultRefusedError, match="have not allowed"):
        injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    assert cluster.is_untouched()


def test_the_permit_never_takes_the_quorum(cluster):
    injector, permit = permitted(cluster)
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    with pytest.raises(FaultRefusedError, match="a quorum needs 2"):
        injector.inject(KILL, cluster.nodes[1], "drill", time_limit=LONG, permit=permit)
    assert cluster.processes[1].poll() is None


def test_a_node_that_can_no_longer_be_started_is_not_killed(cluster):
    injector, permit = permitted(cluster)
    (cluster.folder / "log-0").unlink()
    with pytest.raises(FaultRefusedError, match="left alone"):
        injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    assert cluster.is_untouched()


def test_a_node_is_started_again_right_after_its_kill_and_the_permit_covers_the_new_process(cluster):
    injector, permit = permitted(cluster)
    for _ in range(2):
        old_pid = answering_pid(cluster.node, DEADLINE_S)
        injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
        injector.inject(FaultKind.RESTART, cluster.node, "drill")
        wait_for(lambda old_pid=old_pid: answering_pid(cluster.node) not in (None, 0, old_pid))
        (started,) = wait_for(cluster.control.restarter.take_started)
        assert started.pid == answering_pid(cluster.node, DEADLINE_S)
        forget_faults(injector)
    assert cluster.control.close() == ()
    assert len(cluster.started_pids()) == 5


def test_after_the_drill_a_keys_kill_is_not_undone_without_a_question(cluster):
    injector, permit = permitted(cluster)
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    injector.inject(FaultKind.RESTART, cluster.node, "drill")
    cluster.new_pid()
    forget_faults(injector)
    injector.inject(KILL, cluster.node, by_key=True)
    assert injector.undo_all()[0] == ()
    cluster.control.close()
    assert len(cluster.started_pids()) == 4


@pytest.mark.parametrize("fault", ["kill", "stop"])
def test_the_exit_starts_the_node_once_it_has_ended_and_knows_its_pid(cluster, fault):
    injector, permit = permitted(cluster, fault)
    injector.inject(permit.kind, cluster.node, "drill", time_limit=LONG, permit=permit)
    assert "is being restored" in impaired_nodes_text(injector)
    assert cluster.control.close() == ()
    assert f"has the new pid {cluster.new_pid()}" in impaired_nodes_text(injector)


def test_if_the_program_hangs_the_guard_starts_the_node_and_the_late_undo_starts_no_second(cluster):
    injector, permit = permitted(cluster)
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    cluster.control.move_deadline(cluster.node, KILL, injector.clock())
    new_pid = cluster.new_pid()
    undo = injector.inject(FaultKind.RESTART, cluster.node, "drill")
    cluster.control.close()
    assert not undo.command.problem
    assert [process.pid for process in cluster.control.restarter.take_started()] == [new_pid]
    assert len(cluster.started_pids()) == 4


def test_a_node_that_ends_at_its_start_fails_the_undo(cluster):
    injector, permit = permitted(cluster)
    (cluster.folder / "fail").touch()
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    undo = injector.inject(FaultKind.RESTART, cluster.node, "drill")
    assert wait_for(lambda: undo.command.problem).startswith("ended before the node responded")


def test_the_permit_covers_what_the_restart_command_has_started(cluster):
    command = f"sh -c 'cd {cluster.folder} && exec {sys.executable} -S node.py {{port}}'"
    injector, permit = permitted(cluster, methods=replace(DASHBOARD, commands={FaultKind.RESTART: command}))
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    cluster.processes[0].wait(DEADLINE_S)
    undo = injector.inject(FaultKind.RESTART, cluster.node, "drill")
    successor = psutil.Process(cluster.new_pid())
    undo.command.seen = injector.clock()
    wait_for(lambda: cluster.control.restarter.has_started(cluster.node, cluster.control.process_of(cluster.node)))
    forget_faults(injector)
    injector.inject(KILL, cluster.node, "drill", time_limit=LONG, permit=permit)
    wait_for(lambda: answering_pid(cluster.node) != successor.pid)
