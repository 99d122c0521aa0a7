"""The guard, and faults by signal, when something goes wrong on the way."""

import errno
import os
import signal
import sys
import threading
from concurrent.futures import Future
from contextlib import contextmanager

import psutil
import pytest

from confman_tui.core.child_process import start as child_start
from confman_tui.core.child_process.pipes import receive, send
from confman_tui.core.machine.processes import identity_of
from confman_tui.faults import (
    external_nodes,
    guard,
    guard_process,
    local_nodes,
    local_process,
    shutdown,
)
from confman_tui.faults.commands import running
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.guard import Done, Guard, Task, Undo
from confman_tui.faults.guard_process import GuardProcess
from confman_tui.faults.local_process import ListeningProcess, find_listener
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.port_listener import answering_pid, listener
from tests.support.waiting import DEADLINE_S, wait_for


def raising(error):
    def fail(*_, **__):
        raise error

    return fail


# The guard's side, served on a thread


@contextmanager
def served(monkeypatch, tmp_path, *, parent_gone=False):
    """(where tasks go, where reports come from); warnings go to the file ``terminal``. The end is the program's."""
    (tasks_out, tasks_in), (reports_out, reports_in) = os.pipe(), os.pipe()
    monkeypatch.setattr(guard_process, "STDIN", tasks_out)
    monkeypatch.setattr(guard_process, "STDOUT", reports_in)
    monkeypatch.setattr(guard_process, "sleep", lambda _: None)
    with (tmp_path / "terminal").open("wb") as terminal:
        thread = threading.Thread(target=GuardProcess(terminal.fileno()).serve, daemon=True)
        thread.start()
        try:
            yield tasks_in, reports_out
        finally:
            if parent_gone:
                os.close(reports_out)
            os.close(tasks_in)
            thread.join(DEADLINE_S)
            for descriptor in (tasks_out, reports_in, *(() if parent_gone else (reports_out,))):
                os.close(descriptor)


def problem_of(pipes, task):
    send(pipes[0], task)
    return receive(pipes[1], Done, DEADLINE_S).problem


def shell(text):
    return ("/bin/sh", "-c", text)


@pytest.mark.parametrize("logged", [False, True])
@pytest.mark.parametrize(
    ("argv", "problem"),
    [
        (shell("echo fine"), ""),
        (shell("exit 3"), "ended with code 3"),
        (shell(r"printf 'first\n\033[2Jlast\n\n'; exit 1"), "ended with code 1: ?[2Jlast"),
        (shell("kill -9 $$"), "was ended by signal 9"),
        (("/bin/sh", "a\0b"), "can't be run: /bin/sh: embedded null byte"),
    ],
)
def test_how_a_command_ends(monkeypatch, tmp_path, argv, problem, logged):
    with served(monkeypatch, tmp_path) as pipes:
        assert problem_of(pipes, Task("a", argv, str(tmp_path / "log") if logged else "")) == problem


def test_a_command_that_hangs_is_ended_and_its_fault_is_undone_all_the_same(monkeypatch, tmp_path):
    began, undone = tmp_path / "began", tmp_path / "undone"
    monkeypatch.setattr(running, "monotonic", lambda: 30.0 if began.exists() else 0.0)
    hangs = shell(f"echo $$ > {began}.new; mv {began}.new {began}; exec sleep 60")
    task = Task("a", hangs, lasting_fault=FaultKind.ISOLATE, undo=Undo(("touch", str(undone))))
    with served(monkeypatch, tmp_path) as pipes:
        assert problem_of(pipes, task) == "did not return for 30 s and was ended"
        assert not psutil.pid_exists(int(began.read_text()))
        assert not undone.exists()
    assert undone.exists()


def test_a_fault_that_still_waits_for_its_turn_at_the_end_is_left_out(monkeypatch, tmp_path):
    monkeypatch.setattr(guard_process, "COMMAND_TIMEOUT_AT_EXIT_S", 0.0)
    did, undone = ("touch", str(tmp_path / "did")), Undo(("touch", str(tmp_path / "undone")))
    with served(monkeypatch, tmp_path) as (tasks, _):
        send(tasks, Task("a", ("sleep", "60")))
        send(tasks, Task("a", did, lasting_fault=FaultKind.PAUSE, undo=undone))
    assert [path.name for path in tmp_path.iterdir()] == ["terminal"]


@pytest.mark.parametrize(("ending", "attempts"), [("false", 3), ("true", 0)])
def test_an_undo_that_fails_after_the_program_has_gone_is_said_on_the_terminal(monkeypatch, tmp_path, ending, attempts):
    tries = tmp_path / "tries"
    tries.touch()
    undo = Undo((*shell(f"echo again >> {tries}; exit 4"), "--token=hunter2"))
    with served(monkeypatch, tmp_path, parent_gone=True) as pipes:
        problem_of(pipes, Task("a", lasting_fault=FaultKind.ISOLATE, undo=undo))
        problem_of(pipes, Task("a", (ending,), ends_fault=FaultKind.ISOLATE))
    said = (tmp_path / "terminal").read_text()
    assert len(tries.read_text().split()) == attempts
    assert ("a may still be isolated: the command that ends that ended with code 4" in said) == bool(attempts)
    assert "hunter2" not in said


@pytest.mark.parametrize("resumed", [True, False])
def test_only_the_process_that_was_paused_is_resumed(monkeypatch, tmp_path, resumed):
    with listener() as (_, process):
        process.suspend()
        wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
        undo = Undo(pid=process.pid, identity=identity_of(process.pid if resumed else os.getpid()))
        with served(monkeypatch, tmp_path) as pipes:
            problem_of(pipes, Task("a", lasting_fault=FaultKind.PAUSE, undo=undo))
        assert (process.status() != psutil.STATUS_STOPPED) == resumed


# The program's side


def guard_that_runs(monkeypatch, text):
    monkeypatch.setattr(guard, "start", lambda *_, **__: child_start.start("", command=shell(text)))
    return Guard()


def test_a_task_is_answered_although_its_guard_ends(monkeypatch):
    ending = guard_that_runs(monkeypatch, "read begin; read task")
    assert ending.submit(Task("a")).result(DEADLINE_S).problem == "was lost with the guard that ran it"
    assert ending.close() == ()


def test_a_guard_that_takes_no_task_refuses_the_fault(monkeypatch):
    deaf = guard_that_runs(monkeypatch, "cat > /dev/null")
    deaf.start()
    monkeypatch.setattr(child_start.ChildProcess, "send", raising(BrokenPipeError()))
    with pytest.raises(FaultRefusedError, match="nothing was done: the guard that would undo it has ended"):
        deaf.submit(Task("a"))
    deaf.close()


@pytest.fixture
def control():
    made = ExternalNodes()
    yield made
    made.close()


def test_a_fault_is_prepared_only_once_its_guard_is_ready(control, monkeypatch, tmp_path):
    slow = f"sleep 0.3; touch {tmp_path}/started; exec {sys.executable} -m {guard.GUARD_MODULE} 2 2"
    monkeypatch.setattr(guard, "start", lambda *_, **__: child_start.start("", command=shell(slow)))
    monkeypatch.setattr(external_nodes, "_GUARD_PROCESS_TIMEOUT_S", None)
    control.prepare("http://127.0.0.1:1")
    assert (tmp_path / "started").exists()


def test_no_fault_waits_for_a_guard_that_has_ended_at_its_start(control, monkeypatch):
    monkeypatch.setattr(guard, "start", lambda *_, **__: child_start.start("", command=shell("read begin")))
    monkeypatch.setattr(external_nodes, "_GUARD_PROCESS_TIMEOUT_S", None)
    control.prepare("http://127.0.0.1:1")
    assert control.close() == ()


def test_nothing_is_paused_without_a_guard(control, monkeypatch):
    with listener() as (node, process):
        monkeypatch.setattr(guard, "start", raising(OSError(errno.EMFILE, "Too many open files")))
        with pytest.raises(FaultRefusedError, match=r"the guard can't be started \(Too many open files\)"):
            control.pause(node)
        monkeypatch.setattr(control.guard, "submit", lambda _: Future())
        monkeypatch.setattr(external_nodes, "_GUARD_PROCESS_TIMEOUT_S", 0.0)
        with pytest.raises(FaultRefusedError, match=r"nothing was paused: .* does not answer"):
            control.pause(node)
        assert answering_pid(node, DEADLINE_S) == process.pid


@pytest.fixture
def tasks(control, monkeypatch):
    """The tasks that the guard gets; it answers each at once."""
    got, done = [], Future()
    done.set_result(Done(0, ""))
    monkeypatch.setattr(control.guard, "submit", lambda task: got.append(task) or done)
    return got


@pytest.mark.parametrize(("fault", "word"), [("kill", "killed"), ("terminate", "stopped"), ("pause", "paused")])
def test_a_process_that_ends_just_before_its_fault(control, tasks, monkeypatch, fault, word):
    with listener() as (node, _):
        found = find_listener(node)
    monkeypatch.setattr(external_nodes, "find_listener", lambda *_: found)
    with pytest.raises(FaultRefusedError, match=f"pid {found.pid} exited unexpectedly before it could be {word}"):
        getattr(control, fault)(node)
    assert [task.ends_fault for task in tasks] == ([None, FaultKind.PAUSE] if fault == "pause" else [])


def test_a_process_that_ends_while_it_is_paused(control, tasks):
    with listener() as (node, _):
        control.pause(node)
    with pytest.raises(FaultRefusedError, match="has ended while it was paused"):
        control.resume(node)
    assert tasks[-1].ends_fault is FaultKind.PAUSE


def test_a_stop_is_over_when_the_process_has_ended_and_its_command_line_is_kept(control):
    with listener("--token=hunter2") as (node, process):
        assert control.describe(node, FaultKind.RESTART) == ""
        command = control.terminate(node)
        wait_for(lambda: command.returned is not None)
        assert (command.problem, process.wait(DEADLINE_S)) == ("", -signal.SIGTERM)
    ran_as = control.describe(node, FaultKind.RESTART)
    assert ran_as.startswith(sys.executable)
    assert ran_as.endswith("'--token=…'")


def test_a_stop_that_does_not_end_the_process(monkeypatch):
    monkeypatch.setattr(shutdown, "EXIT_TIMEOUT_S", 0.05)
    command = shutdown.track_shutdown(7, lambda: True)
    wait_for(lambda: command.returned is not None)
    assert (command.failed, command.problem) == (True, "did not end the process within 0.05 s")


# What the system does not show or allow


def test_a_signal_that_is_too_late_or_not_allowed(monkeypatch):
    with listener() as (_, process), monkeypatch.context() as patch:
        found = ListeningProcess(process.pid, identity_of(process.pid), "")
        patch.delattr(os, "pidfd_open", raising=False)
        patch.setattr(os, "kill", raising(ProcessLookupError()))
        assert not found.send_signal(signal.SIGTERM)
        patch.setattr(os, "kill", raising(PermissionError()))
        with pytest.raises(FaultRefusedError, match=f"does not allow a signal to pid {process.pid}"):
            found.send_signal(signal.SIGTERM)


def test_where_only_root_sees_all_sockets_the_users_processes_are_asked(monkeypatch):
    with listener() as (node, process):
        monkeypatch.setattr(psutil, "net_connections", raising(psutil.AccessDenied()))
        monkeypatch.setattr(psutil, "pids", lambda: [os.getpid(), process.pid])
        assert find_listener(node).pid == process.pid


def test_a_system_that_shows_no_sockets(monkeypatch):
    monkeypatch.setattr(psutil, "net_connections", raising(FileNotFoundError()))
    assert local_process.listening_sockets() == []
    monkeypatch.setattr(psutil, "net_connections", raising(psutil.AccessDenied()))
    monkeypatch.setattr(psutil, "pids", raising(FileNotFoundError(errno.ENOENT, "No such file", "/proc")))
    with listener() as (node, _):
        with pytest.raises(FaultRefusedError, match=r"doesn't show which process listens on port \d+: /proc"):
            find_listener(node)
        assert local_nodes.processes_of([node]) == {}


@pytest.mark.parametrize(
    ("error", "said"), [(psutil.NoSuchProcess(1), "has just ended"), (psutil.AccessDenied(), "can't be inspected")]
)
def test_a_listener_that_can_not_be_looked_at_is_left_alone(monkeypatch, error, said):
    with listener() as (node, _):
        monkeypatch.setattr(psutil.Process, "cmdline", raising(error))
        with pytest.raises(FaultRefusedError, match=said):
            find_listener(node)
