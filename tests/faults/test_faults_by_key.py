"""What a key may do to the user's local nodes without ``--allow-faults``, and nothing else may. On real processes."""

import asyncio
import itertools
import socket
import subprocess
import sys
from contextlib import ExitStack
from dataclasses import replace

import psutil
import pytest

from confman_tui.core.errors import UsageError
from confman_tui.faults.confirmation import preview_undo_all
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultDuration
from confman_tui.features.drill.preview import preview_drill
from confman_tui.session.running.preflight import check_signals
from confman_tui.settings.faults.injection import SHARED_RESTART_WARNING, FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import parse
from tests.support.odd_servers import free_port
from tests.support.port_listener import answering_pid
from tests.support.recording_nodes import view_of
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.linux

KILL, PAUSE, RESTART = FaultKind.KILL, FaultKind.PAUSE, FaultKind.RESTART
DASHBOARD = FaultInjectionMethods(asks_user=True)
SERVER = """
import os, socket, sys
port, file, upstream = sys.argv[1:4]
data = open(file, "a") if file else None
link = socket.create_connection(("127.0.0.1", int(upstream))) if upstream else None
listener = socket.create_server(("127.0.0.1", int(port)))
clients = []
while True:
    clients.append(listener.accept()[0])
    clients[-1].sendall(str(os.getpid()).encode())
"""


class Cluster:
    """Three endpoints, of which the first is a real process, which is polled."""

    def __init__(self, folder, stack):
        self._folder = folder
        self._stack = stack
        self._ports = [free_port() for _ in range(3)]
        self.nodes = tuple(f"http://127.0.0.1:{port}" for port in self._ports)
        self.node = self.nodes[0]

    def start(self, *, file="data", forwards=False, name="", output=subprocess.DEVNULL):
        upstream = self._stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        program = sys.executable
        if name:
            program = self._folder / name
            program.symlink_to(sys.executable)
        words = [program, "-S", "-c", SERVER, str(self._ports[0]), file, str(upstream) if forwards else ""]
        self.process = subprocess.Popen(
            words, cwd=self._folder, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.DEVNULL
        )
        self._stack.enter_context(self.process)
        self._stack.callback(self.process.kill)
        wait_for(lambda: answering_pid(self.node))
        self._stack.enter_context(socket.create_connection(("127.0.0.1", self._ports[0]))).recv(1)

    def injector(self, methods=DASHBOARD):
        control = ExternalNodes(self.nodes, methods)
        self._stack.callback(control.close)
        return FaultInjector(FaultLog(view_of(self.nodes, self.nodes)), control, methods)


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        yield Cluster(tmp_path, stack)


def test_a_key_shows_the_process_and_the_signal_each_time_and_the_exit_resumes(cluster):
    cluster.start()
    injector = cluster.injector()
    process = psutil.Process(cluster.process.pid)
    for _ in range(2):
        plan = injector.preview(PAUSE, cluster.node, by_key=True)
        assert plan.needs_confirmation
        assert f"with SIGSTOP (pid {process.pid}: " in plan.commands[0]
    injector.inject(PAUSE, cluster.node, by_key=True)
    wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
    injector.resume_all()
    assert process.status() != psutil.STATUS_STOPPED


def test_unconfirmed_drills_schedules_and_other_front_ends_still_need_the_flag(cluster):
    cluster.start()
    for attempt in (
        lambda: preview_drill(cluster.injector(), "kill", 1),
        lambda: cluster.injector().inject(KILL, cluster.node, "schedule"),
        lambda: cluster.injector(FaultInjectionMethods()).inject(KILL, cluster.node, by_key=True),
    ):
        with pytest.raises(FaultRefusedError, match="--allow-faults"):
            attempt()
    assert cluster.process.poll() is None


@pytest.mark.parametrize(
    ("listener", "has_flag", "why"),
    [
        ({"file": "", "forwards": True}, False, "belongs to a tunnel or proxy"),
        ({"file": "", "forwards": True}, True, "belongs to a tunnel or proxy"),
        ({"name": "socat"}, True, "belongs to a tunnel or proxy"),
        ({"forwards": True}, False, "may be a tunnel or proxy"),
        ({"file": ""}, False, "may be a tunnel or proxy"),
    ],
)
def test_a_tunnel_or_proxy_is_refused(cluster, listener, has_flag, why):
    cluster.start(**listener)
    with pytest.raises(FaultRefusedError, match=why):
        cluster.injector(replace(DASHBOARD, signals=has_flag)).preview(KILL, cluster.node, by_key=True)


def test_with_the_flag_a_node_behind_a_relay_needs_no_proof(cluster):
    cluster.start(forwards=True)
    assert cluster.injector(replace(DASHBOARD, signals=True)).preview(KILL, cluster.node, by_key=True).commands


def test_only_a_confirmed_key_starts_the_node_as_it_ran(cluster):
    cluster.start()
    injector = cluster.injector()
    plan = injector.preview(KILL, cluster.node, by_key=True)
    assert plan.commands[1].endswith("as it ran")
    assert "can't be undone" not in plan.warning
    injector.inject(KILL, cluster.node, by_key=True)
    cluster.process.wait(DEADLINE_S)
    for by in ("you", "drill", "schedule"):
        with pytest.raises(FaultRefusedError, match="--restart-cmd"):
            injector.inject(RESTART, cluster.node, by)
    assert injector.undo_all()[0] == ()
    (plan,) = preview_undo_all(injector)
    assert plan.needs_confirmation
    assert not injector.undo_all(confirmed=[cluster.node])[1]
    wait_for(lambda: answering_pid(cluster.node))
    psutil.Process(answering_pid(cluster.node, DEADLINE_S)).kill()


@pytest.mark.parametrize(
    ("listener", "commands", "warning"),
    [
        ({"output": subprocess.PIPE}, {}, "This can't be undone from here: it writes to a pipe."),
        ({"name": "vault"}, {}, "It starts sealed"),
        ({"output": subprocess.PIPE}, {RESTART: "./cluster.sh start"}, SHARED_RESTART_WARNING),
    ],
)
def test_what_the_restart_will_be_like_is_said_before_the_kill(cluster, listener, commands, warning):
    cluster.start(**listener)
    assert (
        warning
        in cluster.injector(replace(DASHBOARD, commands=commands)).preview(KILL, cluster.node, by_key=True).warning
    )


def test_a_kill_drill_says_that_it_starts_the_node_as_it_ran(cluster):
    cluster.start()
    plan = preview_drill(cluster.injector(replace(DASHBOARD, signals=True)), "kill", 2)
    assert "stays down" not in plan.warning
    assert plan.commands[-1] == "restart that node as it ran"


def refusal_of(activity, injector):
    """Return why a drill with this fault, or this schedule, does not begin; "" if it does."""
    try:
        if "@" in activity:
            asyncio.run(check_signals(injector, [parse(activity)]))
        else:
            preview_drill(injector, activity, 2)
    except (FaultRefusedError, UsageError) as error:
        return str(error)
    return ""


KILLS_WITHOUT_END = ["kill", "kill leader @1s"]
ENDINGS = [*KILLS_WITHOUT_END, "stop", "stop node:1 @1s", "kill follower @1s for 2s", "kill node:1 @1s until election"]
HEADLESS = FaultInjectionMethods(signals=True)


def test_drills_and_schedules_need_no_restart_command_for_a_node_that_can_be_started_as_it_ran(cluster):
    cluster.start()
    injector = cluster.injector(HEADLESS)
    assert [refusal_of(activity, injector) for activity in ENDINGS] == [""] * len(ENDINGS)


def test_no_drill_or_schedule_ends_a_node_that_would_stay_down(cluster):
    cluster.start(output=subprocess.PIPE)
    injector = cluster.injector(HEADLESS)
    for activity in [*ENDINGS, "pause node:1 @1s for 1s; kill step:1 @3s for 1s"]:
        assert "(it writes to a pipe); give --restart-cmd" in refusal_of(activity, injector), activity
    assert refusal_of("pause", injector) == ""
    with pytest.raises(FaultRefusedError, match="left alone"):
        injector.inject(KILL, cluster.node, "schedule", time_limit=FaultDuration(600.0))
    assert cluster.process.poll() is None
    with_command = cluster.injector(replace(HEADLESS, commands={RESTART: "start {port}"}))
    assert refusal_of("kill leader @1s for 2s", with_command) == ""


def test_a_schedule_is_refused_if_none_of_its_nodes_has_a_process_here(cluster):
    assert "no process listens" in refusal_of("kill leader @1s for 2s", cluster.injector(HEADLESS))


def test_a_service_is_trusted_only_with_a_kill_that_has_no_planned_end(cluster, monkeypatch):
    units = itertools.cycle(["etcd.service", ""])
    monkeypatch.setattr("confman_tui.faults.own_processes.on_linux.service_unit", lambda _: next(units))
    cluster.start(output=subprocess.PIPE)
    injector = cluster.injector(HEADLESS)
    assert [activity for activity in ENDINGS if not refusal_of(activity, injector)] == KILLS_WITHOUT_END
    assert "unless its service starts it" in preview_drill(injector, "kill", 2).warning
    injector.inject(KILL, cluster.node, "drill", time_limit=FaultDuration(600.0))
    cluster.process.wait(DEADLINE_S)


def test_the_dashboard_learns_with_the_kill_whether_it_can_start_the_node(cluster):
    cluster.start(output=subprocess.PIPE)
    injector = cluster.injector()
    fault = injector.inject(KILL, cluster.node, by_key=True)
    assert injector.why_no_restart_by_key(fault) == "it writes to a pipe; start it again yourself"
