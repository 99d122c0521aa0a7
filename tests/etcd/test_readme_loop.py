"""The README's steps on nodes that the program did not start, with Linux's features hidden."""

import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path

import psutil
import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import find_listener
from confman_tui.storage.runs.run_store import RunStore
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted
from tests.support.program import environment
from tests.support.random_input import ESCAPE
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd

REPAINT = "\x0c"
AS_MACOS = str(Path(__file__).parent.parent / "support" / "as_macos")


def kill_node_of(member):
    with suppress(FaultRefusedError):
        process = psutil.Process(find_listener(member.url).pid)
        if str(member.folder) in " ".join(process.cmdline()):
            process.kill()


def test_the_features_are_hidden(tmp_path):
    code = (
        "from confman_tui.faults.own_processes.recording import *; print(read_start.__module__, Path('/proc').exists())"
    )
    output = subprocess.check_output([sys.executable, "-c", code], env=environment(tmp_path, PYTHONPATH=AS_MACOS))
    assert output.endswith(b"on_macos False\n")


def test_a_suite_a_kill_a_restart_the_election_and_a_comparison(tmp_path):
    def press(keys, then):
        program.written.clear()
        program.press(keys)
        program.wait_shows(then)

    def run_suite(runs):
        program.press("a")
        wait_for(lambda: len(list(tmp_path.glob("results/runs/*/*summary.json"))) >= runs, program.said)
        press(REPAINT, then="idle")  # the last run is saved before the dashboard knows that it has ended

    with etcd_members(steady=True) as cluster, ExitStack() as stack:
        flags = ["--nodes", ",".join(cluster.urls), "--duration", "1s", "--rate", "40", "--poll-timeout", "2s"]
        program = TerminalProgram(flags, tmp_path, columns=200, rows=50, PYTHONPATH=AS_MACOS, NO_COLOR="1")
        stack.callback(program.end)
        program.wait_shows("all defaults")
        run_suite(5)
        leader = cluster.leader()
        stack.callback(kill_node_of, leader)
        press("k", then="kill it")
        assert not program.shows("may stop too", "can't be undone", "kill :")
        press("y", then="last election")
        leader.process.wait()
        press("r", then="as it ran")
        press("y", then="caught up")
        pid = find_listener(leader.url).pid
        program.wait_shows(f"{leader.name} has the new pid {pid}")
        press("W", then="votes for")
        program.press(ESCAPE)
        run_suite(10)
        press("C", then="faster")
        assert program.leave_from_dialog() == 0
        new_pid = f"recovery: {leader.name} has the new pid {pid}".encode()
        wait_for(lambda: new_pid in program.written.rpartition(LEFT_ALTERNATE_SCREEN)[2], program.said)
        assert find_listener(leader.url).pid == pid


def test_a_watch_that_began_before_the_nodes_finds_out_their_system(tmp_path):
    with etcd_members(1) as cluster:
        (member,) = cluster.members
        member.kill()
        with hosted(["watch", "--headless", "--nodes", member.url], tmp_path) as program:
            program.wait_said("not observed from now on")
            member.start(cluster.members)
            store = RunStore(tmp_path / "results")
            wait_for(lambda: [run.cluster.system for run in store.runs()] == ["etcd"], program.said)
            program.wait_said("leads")
            assert "not observed for " in program.said()
