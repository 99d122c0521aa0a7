"""The keys ``k`` and ``r`` on an etcd that the user has started, without any flag."""

import os
import signal
from contextlib import suppress

import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import find_listener
from tests.support.etcd_members import etcd_members
from tests.support.terminal import TerminalProgram
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.linux]


def test_the_killed_leader_is_started_as_it_ran_and_outlives_a_closed_terminal(tmp_path):
    with etcd_members(steady=True) as cluster:
        leader = cluster.leader()
        log = leader.folder / f"{leader.name}.log"
        program = TerminalProgram(["--nodes", ",".join(cluster.urls)], tmp_path, NO_COLOR="1")
        try:
            program.wait_shows("leads")
            program.wait_shows("nothing is written")
            program.press("k")
            program.wait_shows("SIGKILL")
            program.press("y")
            assert leader.process.wait(DEADLINE_S) == -signal.SIGKILL
            logged = log.read_bytes()
            program.wait_shows("⚑")
            program.press("r")
            program.wait_shows("so this would run")
            program.press("y")
            program.wait_shows("restarted by you")
            program.hang_up()
            program.wait_end()
            wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
            assert cluster.id_of(leader)
            assert os.getsid(find_listener(leader.url).pid) != os.getsid(0)
            assert log.read_bytes().startswith(logged)
            assert log.stat().st_size > len(logged)
        finally:
            program.end()
            with suppress(FaultRefusedError):
                find_listener(leader.url).send_signal(signal.SIGKILL)
