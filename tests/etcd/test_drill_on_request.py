"""The key ``e`` on an etcd that the user has started, without any flag: however the drill ends, all nodes run."""

import json
import signal
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import find_listener
from tests.support.etcd_members import etcd_members
from tests.support.terminal import TerminalProgram
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.linux]

AS_MACOS = {"PYTHONPATH": str(Path(__file__).parents[1] / "support" / "as_macos")}


@contextmanager
def asked_about_a_drill(home, **variables):
    """Yield the cluster, and the program with its question open."""
    with etcd_members(steady=True) as cluster:
        arguments = ["--nodes", ",".join(cluster.urls), "--users", "2", "--rate", "40"]
        program = TerminalProgram(arguments, home, NO_COLOR="1", **variables)
        try:
            program.wait_shows("leads")
            program.wait_shows("nothing is written")
            program.press("e")
            program.wait_shows("rounds")
            program.press("\r")
            for member in cluster.members:
                program.wait_shows(f"pid {member.process.pid}:")
            yield cluster, program
        finally:
            program.end()
            wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
            for member in cluster.members:
                with suppress(FaultRefusedError):
                    find_listener(member.url).send_signal(signal.SIGKILL)


def ended_members(cluster):
    return [member for member in cluster.members if member.process.poll() is not None]


@pytest.mark.parametrize(
    ("ending", "variables"), [(signal.SIGHUP, AS_MACOS), (signal.SIGKILL, {})], ids=["SIGHUP on macOS", "SIGKILL"]
)
def test_a_program_that_is_ended_in_a_round_leaves_the_node_running_and_names_its_pid(tmp_path, ending, variables):
    with asked_about_a_drill(tmp_path, **variables) as (cluster, program):
        program.press("y")
        (killed,) = wait_for(lambda: ended_members(cluster), program.said)
        program.process.send_signal(ending)
        program.process.wait(DEADLINE_S)
        assert cluster.id_of(killed)
        assert ended_members(cluster) == [killed]
        if ending != signal.SIGKILL:  # which takes the terminal from the guard, since the program leads its session
            program.wait_shows(f"new pid {find_listener(killed.url).pid}")


def test_a_node_that_does_not_come_back_ends_the_drill(tmp_path):
    with asked_about_a_drill(tmp_path) as (cluster, program):
        for member in cluster.members:  # a running etcd keeps its open files, and the next one refuses to start
            (member.folder / member.name / "member" / "wal" / "ffffffffffffffff-0000000000000000.wal").touch()
        program.press("y")
        result_file = tmp_path / "results" / "small-drill.json"
        wait_for(result_file.exists, program.said)
        (round_,) = json.loads(result_file.read_text())["rounds"]
        assert "ended before the node responded" in round_["no_return"]
        program.process.terminate()
        program.wait_end()
        assert program.shows("start it yourself")
        assert len(ended_members(cluster)) == 1
