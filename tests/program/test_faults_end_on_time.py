"""A fault on the user's cluster ends although the program is suspended, can't print, or is forced to exit."""

import contextlib
import json
import os
import signal
import subprocess

import psutil
import pytest

from confman_tui.core.errors import EXIT_INTERRUPTED
from tests.support.lying_servers import LyingCluster
from tests.support.program import PROGRAM, StartedProgram, environment, full_pipe, signal_until_ended
from tests.support.ready_cluster import ready_cluster
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.heavy

RUN = ["--headless", "--scenario", "write-1u", "--check-reads", "off", "--yes"]


@pytest.fixture(scope="module")
def cluster():
    with ready_cluster(3, (3000, 5000)) as cluster:
        yield cluster


def paused_pids(cluster):
    return [pid for pid in cluster.pids.values() if psutil.Process(pid).status() == psutil.STATUS_STOPPED]


def signal_commands(cluster, folder):
    """Return the flags of commands that pause and resume a node, and add a line to the file ``ran`` each time."""
    for url, pid in cluster.pids.items():
        (folder / f"pid-{url.rpartition(':')[2]}").write_text(str(pid))
    command = "sh -c 'kill -s {signal} $(cat pid-{port}) && echo {signal} >> ran'"
    return ["--nodes", ",".join(cluster.urls), "--fault-cmd", command]


def test_a_suspended_program_does_not_prolong_a_pause(cluster, tmp_path):
    faults = ["--faults", "pause follower @1s for 3s", "--duration", "6", "--json"]
    program = StartedProgram([*RUN, *signal_commands(cluster, tmp_path), *faults], tmp_path)
    try:
        wait_for(lambda: paused_pids(cluster), program.said)
        program.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: not paused_pids(cluster), "the node is resumed")
        program.process.send_signal(signal.SIGCONT)
        program.wait_end(2 * DEADLINE_S)
    finally:
        program.process.kill()
    assert (tmp_path / "ran").read_text().split() == ["STOP", "CONT"]
    (scenario,) = json.loads(program.output.read_text())["scenarios"]
    pause, resume = scenario["faults"]
    assert (pause["kind"], resume["kind"], resume["step"]) == ("pause", "resume", pause["step"])
    assert "not by this program" not in program.said()
    wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")


SLOW_GUARD = """
import pathlib, sys, time
if any(argument.endswith(".guard_process") for argument in sys.orig_argv):
    time.sleep(2)
    pathlib.Path("guard-started").touch()
"""


def test_the_load_begins_only_once_the_guard_can_run_its_first_fault(cluster, tmp_path):
    (tmp_path / "sitecustomize.py").write_text(SLOW_GUARD)
    faults = ["--faults", "pause follower @0s for 500ms", "--duration", "2", "--verify", "off"]
    program = StartedProgram([*RUN, *signal_commands(cluster, tmp_path), *faults], tmp_path, PYTHONPATH=str(tmp_path))
    try:
        program.wait_said("write-1u started")
        assert (tmp_path / "guard-started").exists()
        program.wait_end(2 * DEADLINE_S)
    finally:
        program.process.kill()
    assert (tmp_path / "ran").read_text().split() == ["STOP", "CONT"]


def test_a_run_goes_on_and_gives_its_result_while_its_progress_is_not_read(cluster, tmp_path):
    source, sink = full_pipe()
    arguments = [*RUN, *signal_commands(cluster, tmp_path), "--faults", "pause follower @1s for 1s", "--duration", "3"]
    result = tmp_path / "result.json"
    with result.open("w") as output:
        program = subprocess.Popen(
            [*PROGRAM, *arguments, "--json"], stdout=output, stderr=sink, cwd=tmp_path, env=environment(tmp_path)
        )
    try:
        wait_for(lambda: result.read_text().endswith("}\n"), "the result", 2 * DEADLINE_S)
    finally:
        os.close(source)
        os.close(sink)
        with contextlib.suppress(subprocess.TimeoutExpired):
            program.wait(DEADLINE_S)
        program.kill()
    assert (tmp_path / "ran").read_text().split() == ["STOP", "CONT"]
    assert json.loads(result.read_text())["exit_code"] == program.wait()


def test_a_forced_exit_names_the_node_that_it_leaves_impaired(tmp_path):
    """The kill has not returned, so the program can't finish its first request to stop."""
    with LyingCluster(None) as cluster:
        node = cluster.trio.urls[2]
        commands = ["--kill-cmd", "sh -c 'touch killing; sleep 50' {port}", "--restart-cmd", "echo start {port}"]
        faults = ["--faults", "kill node:3 @1s for 40s", "--duration", "60", "--nodes", cluster.nodes]
        program = StartedProgram([*RUN, *commands, *faults], tmp_path)
        try:
            wait_for((tmp_path / "killing").exists, program.said)
            program.process.terminate()
            program.wait_said("repeat to quit immediately")
            assert signal_until_ended(program.process, signal.SIGTERM) == EXIT_INTERRUPTED
        finally:
            program.process.kill()
    last_line = program.said().splitlines()[-1]
    assert f"{node} is still down" in last_line
    assert f"to restart it, run: echo start {node.rpartition(':')[2]}" in last_line
    wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
