"""Faults on real processes that this program did not start."""

import os
import signal
import socket
import subprocess
import sys

import psutil
import pytest

from confman_tui.faults import external_nodes, local_process
from confman_tui.faults.control import FaultRefusedError, NodeControl
from confman_tui.faults.external_nodes import PROCESS_LOOKUP_VALID_S, ExternalNodes
from confman_tui.faults.local_process import ListeningProcess, find_listener, format_command
from confman_tui.settings.faults.injection import FAULT_CMD_KINDS as COMMANDED_KINDS
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.odd_servers import free_port
from tests.support.port_listener import SOURCE, answering_pid, listener, restart_command
from tests.support.waiting import DEADLINE_S, wait_for


@pytest.fixture
def control():
    made = ExternalNodes()
    yield made
    made.close()


def stopped(process):
    return bool(process.status() == psutil.STATUS_STOPPED)


def test_pause_and_resume_the_listener(control):
    as_control: NodeControl = control
    with listener() as (node, process):
        assert f"pid {process.pid}" in as_control.describe(node)
        as_control.pause(node)
        wait_for(lambda: stopped(process))
        as_control.pause(node)
        as_control.resume(node)
        assert not stopped(process)
        as_control.resume(node)
        wait_for(lambda: answering_pid(node) == process.pid)


def test_kill_the_listener_and_a_paused_one(control):
    with listener() as (node, process), listener() as (other, paused):
        control.kill(node)
        assert process.wait(DEADLINE_S) == -signal.SIGKILL
        control.pause(other)
        control.kill(other)
        assert paused.wait(DEADLINE_S) == -signal.SIGKILL
        with pytest.raises(FaultRefusedError, match="no process listens"):
            control.kill(node)


def test_a_prepared_fault_needs_no_search(control, monkeypatch):
    """So that a schedule's fault is done at its time, however many processes there are."""
    searched: list[str] = []

    def search(node, nodes):
        searched.append(node)
        return find_listener(node)

    monkeypatch.setattr(external_nodes, "find_listener", search)
    times = iter([100.0, 100.0 + PROCESS_LOOKUP_VALID_S, 200.0, 200.1 + PROCESS_LOOKUP_VALID_S, 300.0])
    monkeypatch.setattr(external_nodes, "monotonic", lambda: next(times))
    with listener() as (node, process):
        for searches in (1, 3):
            control.prepare(node)
            assert control.guard._process is not None
            control.pause(node)
            wait_for(lambda: stopped(process))
            assert len(searched) == searches, "what was found too long ago is searched for again"
            control.resume(node)
        control.prepare("http://127.0.0.1:1")  # nobody listens there, which is said when something is done


def test_close_resumes_what_is_paused():
    control = ExternalNodes()
    with listener() as (node, process), listener() as (other, second):
        control.pause(node)
        control.pause(other)
        wait_for(lambda: stopped(process) and stopped(second))
        control.close()
        wait_for(lambda: not stopped(process) and not stopped(second))


DRIVER = """
import sys, time
from confman_tui.faults.external_nodes import ExternalNodes
control = ExternalNodes()
control.pause(sys.argv[1])
print(control.guard._process.pid, flush=True)
{then}
"""


@pytest.mark.heavy
@pytest.mark.parametrize("end", ["sigkill", "exit", "crash"])
def test_the_program_ends_and_the_paused_node_is_resumed(end):
    then = {"sigkill": "time.sleep(60)", "exit": "sys.exit(0)", "crash": "raise RuntimeError"}[end]
    with listener() as (node, process):
        driver = subprocess.Popen(
            [sys.executable, "-c", DRIVER.format(then=then), node],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        assert driver.stdout is not None
        guard = int(driver.stdout.readline())
        if end == "sigkill":
            wait_for(lambda: stopped(process))
            driver.kill()
        driver.wait(DEADLINE_S)
        driver.stdout.close()
        wait_for(lambda: not stopped(process))
        wait_for(lambda: not psutil.pid_exists(guard) or psutil.Process(guard).status() == psutil.STATUS_ZOMBIE)


def test_the_guard_outlives_what_a_terminal_sends():
    control = ExternalNodes()
    with listener() as (node, process):
        control.pause(node)
        guard = control.guard._process.pid
        assert guard is not None
        assert os.getsid(guard) == guard
        for number in (signal.SIGINT, signal.SIGHUP, signal.SIGTERM):
            os.kill(guard, number)
        control.resume(node)
        control.pause(node)
        assert control.guard._process.pid == guard
        control.close()
        wait_for(lambda: not stopped(process))


@pytest.mark.heavy
def test_a_killed_guard_is_replaced_before_the_next_pause(control):
    with listener() as (node, process):
        control.pause(node)
        first = control.guard._process.pid
        assert first is not None
        os.kill(first, signal.SIGKILL)
        wait_for(lambda: psutil.Process(first).status() == psutil.STATUS_ZOMBIE)
        control.resume(node)
        control.pause(node)
        assert control.guard._process.pid != first
        wait_for(lambda: stopped(process))


def restarts(command):
    return FaultInjectionMethods(signals=True, commands={FaultKind.RESTART: command})


def test_killed_and_started_again_by_the_restart_command(tmp_path, monkeypatch):
    monkeypatch.setenv("CONFMAN_BENCH_API_KEY", "confman_secret")
    with listener() as (node, process):
        control = ExternalNodes((node,), restarts(restart_command(tmp_path)), tmp_path / "logs")
        with pytest.raises(FaultRefusedError, match="already"):
            control.restart(node)
        control.kill(node)
        process.wait(DEADLINE_S)
        control.restart(node)
        wait_for(lambda: answering_pid(node) is not None)
        found = find_listener(node)
        try:
            assert found.pid != process.pid
            assert os.getsid(found.pid) == found.pid
            assert "CONFMAN_BENCH_API_KEY" not in psutil.Process(found.pid).environ()
            log = tmp_path / "logs" / f"node-{node.rpartition(':')[2]}.log"
            assert "listening" in log.read_text()
            assert log.stat().st_mode & 0o077 == 0
        finally:
            assert found.send_signal(signal.SIGKILL)
    control.close()


def test_a_restart_command_that_is_none():
    node = f"http://127.0.0.1:{free_port()}"
    control = ExternalNodes((node,), restarts("/no/such/program {port}"))
    command = control.restart(node)
    wait_for(lambda: command.returned is not None)
    assert command.problem == "can't be run: /no/such/program: No such file or directory"
    control.close()
    without = ExternalNodes()
    with pytest.raises(FaultRefusedError, match="it is not known how it ran"):
        without.restart("http://127.0.0.1:1")
    without.close()


# What is refused


def test_nobody_listens(control):
    with pytest.raises(FaultRefusedError, match="no process listens on port"):
        control.describe(f"http://127.0.0.1:{free_port()}")


@pytest.mark.parametrize("node", ["http://192.0.2.1:6100", "http://example.org:6100", "http://[2001:db8::1]:6100"])
def test_a_node_that_is_not_on_loopback(control, node):
    with pytest.raises(FaultRefusedError, match="loopback"):
        control.kill(node)


def test_the_program_itself(control):
    server = socket.create_server(("127.0.0.1", 0))
    with server, pytest.raises(FaultRefusedError, match="this program itself"):
        control.kill(f"http://127.0.0.1:{server.getsockname()[1]}")


def test_one_that_started_the_program():
    source = (
        "import socket, subprocess, sys\n"
        "server = socket.create_server(('127.0.0.1', 0))\n"
        "node = f'http://127.0.0.1:{server.getsockname()[1]}'\n"
        "inner = 'import sys; from confman_tui.faults.external_nodes import ExternalNodes as C; '\n"
        "inner += 'C().kill(sys.argv[1])'\n"
        "done = subprocess.run([sys.executable, '-c', inner, node], capture_output=True, text=True)\n"
        "print(done.stderr[-300:])\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", source], capture_output=True, text=True, timeout=DEADLINE_S, check=False
    )
    assert "this program was started by" in done.stdout


def test_another_users_process(control, monkeypatch):
    with listener() as (node, process):
        monkeypatch.setattr(os, "getuid", lambda: 54321)
        with pytest.raises(FaultRefusedError, match="belongs to another user"):
            control.kill(node)
        assert process.is_running()


def test_another_users_process_that_the_system_does_not_show(control, monkeypatch):
    with listener() as (node, process):
        port = int(node.rpartition(":")[2])
        monkeypatch.setattr(local_process, "listening_sockets", lambda: [("127.0.0.1", port, None)])
        with pytest.raises(FaultRefusedError, match="belongs to another user"):
            control.pause(node)
        monkeypatch.setattr(local_process, "listening_sockets", list)
        with pytest.raises(FaultRefusedError, match="belongs to another user"):
            control.pause(node)
        assert not stopped(process)


@pytest.mark.skipif(os.getuid() != 0, reason="only root can start a process of another user")
def test_a_real_process_of_another_user(control):
    source = (
        "import os, socket, time\nserver = socket.create_server(('127.0.0.1', 0))\nos.setuid(65534)\n"
        "print(server.getsockname()[1], flush=True)\ntime.sleep(60)"
    )
    process = subprocess.Popen([sys.executable, "-c", source], stdout=subprocess.PIPE, text=True)
    try:
        assert process.stdout is not None
        node = f"http://127.0.0.1:{int(process.stdout.readline())}"
        with pytest.raises(FaultRefusedError, match="belongs to another user"):
            control.kill(node)
        assert process.poll() is None
    finally:
        process.kill()
        process.wait(DEADLINE_S)
        if process.stdout is not None:
            process.stdout.close()


def test_several_processes_on_one_port(control):
    source = (
        "import os, socket, time\nserver = socket.create_server(('127.0.0.1', 0))\n"
        "pid = os.fork()\nif pid: print(server.getsockname()[1], pid, flush=True)\ntime.sleep(60)"
    )
    process = subprocess.Popen([sys.executable, "-c", source], stdout=subprocess.PIPE, text=True)
    assert process.stdout is not None
    port, child = process.stdout.readline().split()
    try:
        with pytest.raises(FaultRefusedError, match="several processes"):
            control.kill(f"http://127.0.0.1:{port}")
    finally:
        os.kill(int(child), signal.SIGKILL)
        process.kill()
        process.wait(DEADLINE_S)
        process.stdout.close()


def test_the_process_changed_since_it_was_shown(control):
    with listener() as (node, process):
        control.describe(node)
        process.kill()
        process.wait(DEADLINE_S)
        port = node.rpartition(":")[2]
        other = subprocess.Popen([sys.executable, "-c", SOURCE, "127.0.0.1", port], stdout=subprocess.DEVNULL)
        try:
            wait_for(lambda: answering_pid(node) == other.pid)
            with pytest.raises(FaultRefusedError, match="not pid"):
                control.kill(node)
            assert other.poll() is None
            control.kill(node)
            assert other.wait(DEADLINE_S) == -signal.SIGKILL
        finally:
            other.kill()
            other.wait(DEADLINE_S)


def test_a_signal_never_hits_a_process_that_took_over_the_pid():
    with listener() as (node, process):
        found = find_listener(node)
        imposter = ListeningProcess(found.pid, "another identity", found.command)
        assert not imposter.send_signal(signal.SIGKILL)
        assert process.is_running()
        process.kill()
        process.wait(DEADLINE_S)
        assert not found.send_signal(signal.SIGKILL)


def test_isolating_is_for_the_demo_cluster(control):
    for act in (control.isolate, control.heal):
        with pytest.raises(FaultRefusedError, match="local clusters only"):
            act("http://127.0.0.1:1")


@pytest.mark.linux
@pytest.mark.parametrize("host", ["127.0.0.1", pytest.param("127.0.0.2", marks=pytest.mark.linux), "0.0.0.0"])
def test_the_address_counts_beside_the_port(control, host):
    with listener(host=host) as (node, process):
        assert find_listener(node).pid == process.pid
        other = f"http://127.0.0.3:{node.rpartition(':')[2]}"
        if host == "0.0.0.0":
            assert find_listener(other).pid == process.pid
        else:
            with pytest.raises(FaultRefusedError, match="no process listens"):
                find_listener(other)


# What is shown


def test_the_command_line_is_shown_without_secrets(control):
    secret = "hunter2"
    extra = (
        "--api-key",
        secret,
        f"--token={secret}",
        f"Auth:Password={secret}",
        f"http://me:{secret}@host/",
        "--urls",
        "x",
    )
    with listener(*extra, "confman_dev_abc123") as (node, _):
        text = control.describe(node)
    assert secret not in text
    assert "abc123" not in text
    assert "--urls x" in text or "…" in text


@pytest.mark.parametrize(
    ("arguments", "shown"),
    [
        (["dotnet", "Confman.dll", "--urls", "http://x:1"], "dotnet Confman.dll --urls http://x:1"),
        (["n", "--ApiKey", "v", "--port", "1"], "n --ApiKey … --port 1"),
        (["n", "--api-key=v"], "n --api-key=…"),
        (["n", "-m", "confman_tui.demo.node", "x=confman_dev_reader"], "n -m confman_tui.demo.node x=…"),
        (["n", "DB_PASSWORD=v"], "n DB_PASSWORD=…"),
        (["n", "/Secret:v"], "n /Secret:…"),
        (["n", "--password", "--verbose"], "n --password --verbose"),
        (["n", "a\x1b[2Jb\nc"], "n a [2Jb c"),
        (["n", "https://u:p@h/"], "n https://…@h/"),
    ],
)
def test_secrets_in_a_shown_command_are_hidden(arguments, shown):
    assert format_command(arguments) == shown


def test_a_long_command_line_is_cut():
    assert len(format_command(["x" * 1000])) <= 160


# By command

NODE = "http://10.0.0.7:2379"
COMMANDED = """
import sys, time
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.settings.faults.injection import FaultKind, FaultInjectionMethods
commands = {FaultKind.PAUSE: sys.argv[1] + " pause {port}", FaultKind.RESUME: sys.argv[1] + " resume {port}"}
ExternalNodes((sys.argv[2],), FaultInjectionMethods(commands=commands)).pause(sys.argv[2])
print("asked", flush=True)
time.sleep(60)
"""


def script(folder, text):
    """A program that notes its arguments in the file ``did``, and then does that."""
    file = folder / "fault"
    file.write_text(f"#!/bin/sh\necho $* >> {folder}/did\n{text}\n")
    file.chmod(0o700)
    return str(file)


def by_command(folder, text=""):
    means = FaultInjectionMethods(commands=dict.fromkeys(COMMANDED_KINDS, script(folder, text) + " {fault} {port}"))
    return ExternalNodes((NODE,), means)


def did(folder):
    return (folder / "did").read_text().splitlines() if (folder / "did").exists() else []


def test_what_commands_have_paused_and_isolated_is_undone_at_the_end(tmp_path):
    control = by_command(tmp_path)
    assert control.describe(NODE, FaultKind.ISOLATE) == f"{tmp_path}/fault isolate 2379"
    for cause in (control.isolate, control.pause, control.kill, control.restart):
        command = cause(NODE)
        assert command is not None
        wait_for(lambda command=command: command.returned is not None)
        assert command.problem == ""
    assert control.close() == ()
    assert did(tmp_path) == ["isolate 2379", "pause 2379", "kill 2379", "restart 2379", "heal 2379"]


@pytest.mark.heavy
@pytest.mark.parametrize("text", ["", "[ $1 = resume ] || sleep 60"], ids=["returns", "hangs"])
def test_a_killed_program_leaves_no_node_paused(tmp_path, text, monkeypatch):
    driver = subprocess.Popen([sys.executable, "-c", COMMANDED, script(tmp_path, text), NODE], stdout=subprocess.PIPE)
    assert driver.stdout is not None
    driver.stdout.readline()
    wait_for(lambda: did(tmp_path))
    driver.kill()
    driver.wait(DEADLINE_S)
    driver.stdout.close()
    wait_for(lambda: did(tmp_path) == ["pause 2379", "resume 2379"])


def test_a_command_that_fails_is_named_and_what_can_not_be_resumed_too(tmp_path):
    control = by_command(tmp_path, "[ $1 = pause ] || { echo no route >&2; exit 7; }")
    control.pause(NODE)
    command = control.resume(NODE)
    assert command is not None
    wait_for(lambda: command.returned is not None)
    assert command.problem == "ended with code 7: no route"
    (left,) = control.close()
    assert left.warning_text == (
        f"{NODE} may still be paused: the command that ends that ended with code 7: no route. Run it yourself: "
        f"{tmp_path}/fault resume 2379"
    )
