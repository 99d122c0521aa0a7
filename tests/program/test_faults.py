"""The program with a fault schedule: real nodes get its faults, and none stays hurt."""

import json
import signal

import psutil
import pytest

from tests.support.program import HEADLESS_DEMO, StartedProgram, run
from tests.support.ready_cluster import ready_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


def run_with(folder, schedule, duration):
    """What the JSON document says of one run with that schedule."""
    folder.mkdir()
    arguments = ["--scenario", "write-1u", "--duration", duration, "--json", "--faults", schedule]
    done = run([*HEADLESS_DEMO, *arguments], folder)
    assert done.returncode == 0, done.stderr
    assert f"faults of this run: {schedule}" in done.stderr
    scenario = json.loads(done.stdout)["scenarios"][0]
    assert scenario["fault_schedule"] == schedule
    assert scenario["verification"]["lost"] == 0
    assert isinstance(scenario, dict)
    return scenario


def test_a_schedule_is_done_in_a_run_and_undone_by_its_end(tmp_path):
    faults = run_with(tmp_path / "a", "pause follower @300ms for 300ms; mute leader @800ms", "1500ms")["faults"]
    assert [fault["kind"] for fault in faults] == ["pause", "resume", "mute", "heal"]


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=lambda number: number.name)
def test_a_paused_node_of_somebody_elses_cluster_is_resumed_whatever_ends_the_run(number, tmp_path):
    with ready_cluster(3, (800, 1200)) as cluster:

        def stopped():
            return [pid for pid in cluster.pids.values() if psutil.Process(pid).status() == psutil.STATUS_STOPPED]

        nodes = ["--nodes", ",".join(cluster.urls), "--allow-faults", "--headless", "--scenario", "write-1u"]
        started = StartedProgram([*nodes, "--duration", "60s", "--faults", "pause follower @1s for 50s"], tmp_path)
        try:
            wait_for(stopped, "a paused node")
            started.process.send_signal(number)
            assert started.wait_end() == (130 if number is signal.SIGINT else -number)
        finally:
            started.process.kill()
        wait_for(lambda: not stopped(), "every node goes on")
        wait_for(lambda: not started.family(), lambda: f"processes left: {started.family()}")
