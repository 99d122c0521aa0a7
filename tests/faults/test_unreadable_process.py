"""On macOS, psutil may raise a system call's own error for one process. That affects only this process."""

import errno
import os
import signal

import psutil
import pytest

from confman_tui.core.machine.processes import started_at
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_nodes import processes_of
from confman_tui.faults.local_process import find_listener
from confman_tui.launch.process_tree import processes_of as processes_of_tree
from confman_tui.session.monitors.cpu_monitor import CpuMeter
from tests.support.port_listener import answering_pid, listener
from tests.support.waiting import DEADLINE_S

QUESTIONS = ("__init__", "net_connections", "name", "status", "create_time", "cpu_times", "children", "cmdline")


@pytest.fixture(params=[OSError(errno.EIO, "proc_pidinfo"), RuntimeError("proc_pidinfo(PROC_PIDLISTFDS) failed")])
def make_unreadable(request, monkeypatch):
    """Makes one method of `psutil.Process` raise for one process, and so the list of all sockets."""

    def fail(*_, **__):
        raise request.param

    def make_unreadable(pid, question):
        owner = psutil._psplatform.Process if question == "create_time" else psutil.Process
        real = getattr(owner, question)

        def ask(process, *arguments, **keywords):
            asked = arguments[:1] if question == "__init__" else (process.pid,)
            return (fail if asked == (pid,) else real)(process, *arguments, **keywords)

        ask.__dict__.update(real.__dict__)
        monkeypatch.setattr(owner, question, ask)
        monkeypatch.setattr(psutil, "net_connections", fail)

    return make_unreadable


@pytest.mark.parametrize("question", QUESTIONS)
def test_the_other_nodes_are_found_and_their_cpu_is_measured(make_unreadable, question, monkeypatch, tmp_path):
    with listener() as (bad, unreadable), listener() as (good, process), monkeypatch.context() as patch:
        pids = {bad: unreadable.pid, good: process.pid}
        patch.setattr(psutil, "pids", lambda: list(pids.values()))
        make_unreadable(unreadable.pid, question)
        assert processes_of([bad, good])[good].pid == find_listener(good).pid == process.pid
        assert process.pid in {each.pid for each in processes_of_tree(tmp_path, os.getpgid(0))}
        for launched in (None, lambda: pids):
            meter = CpuMeter(pids, local_cluster_pids=launched, responding=lambda: pids)
            meter.read()
            assert good in meter.read().nodes
        monkeypatch.undo()


def test_an_unreadable_process_is_not_gone_and_gets_no_signal_but_the_one_that_resumes_it(make_unreadable, monkeypatch):
    with listener() as (node, process):
        found = find_listener(node)
        assert found.send_signal(signal.SIGSTOP)
        make_unreadable(process.pid, "create_time")
        assert found.alive()
        assert started_at(process.pid) is None
        with pytest.raises(FaultRefusedError, match="can't be inspected"):
            found.send_signal(signal.SIGKILL)
        with pytest.raises(FaultRefusedError):
            find_listener(node)
        assert found.send_signal(signal.SIGCONT)
        assert answering_pid(node, DEADLINE_S) == process.pid
        monkeypatch.undo()
