"""A cluster that breaks by itself during a run and stays broken never gives a plain "passed"."""

import json
import os
import signal

import pytest

from tests.support.confman_server import Server
from tests.support.program import StartedProgram
from tests.support.ready_cluster import ready_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


def summary_after(damage, arguments, home, code=0):
    """The summary of a run in which ``damage`` is called once the load is on."""
    started = StartedProgram(["--headless", "--duration", "8", "--no-cleanup", *arguments], home)
    try:
        started.wait_said("req/s")
        damage()
        assert started.wait_end() == code, started.said()
    finally:
        started.process.kill()
    return started.output.read_text()


def test_a_member_that_crashes_under_the_load(tmp_path):
    with ready_cluster(3, (1500, 3000)) as cluster:
        node, pid = list(cluster.pids.items())[-1]
        arguments = ["--nodes", ",".join(cluster.urls), "--scenario", "read-1u", "--rate", "20"]
        summary = summary_after(lambda: os.kill(pid, signal.SIGKILL), arguments, tmp_path)
    assert summary.startswith("passed with warnings (node down)"), summary
    assert f"end state warning: :{node.rpartition(':')[2]} is down" in summary


def test_a_leader_that_stops_accepting_writes(tmp_path):
    with Server() as server:

        def damage():
            before = server.control()["put"]
            wait_for(lambda: server.control()["put"] > before + 20, "acknowledged writes")
            server.control(mode="not_replicated")

        arguments = ["--nodes", server.url, "--scenario", "write-10u", "--verify", "off"]
        summary = summary_after(damage, [*arguments, "--json"], tmp_path, code=4)
    findings = {one["check"]: one for one in json.loads(summary)["scenarios"][0]["findings"]}
    assert (findings["end state"]["status"], findings["end state"]["brief"]) == ("failed", "writes did not resume")
