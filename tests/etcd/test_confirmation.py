"""Without --yes, exactly the commands are listed that run with it."""

import json

import pytest

from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK
from tests.support.etcd_members import etcd_members
from tests.support.fault_runs import ROLLING, assert_rolled
from tests.support.hosted_program import run_hosted
from tests.support.services import services

pytestmark = pytest.mark.etcd
RUN = ["--headless", "--scenario", "write-1u", "--duration", "6"]
LIGHT_LOAD = ["--rate", "20", "--request-timeout", "1s"]


def listed(flags, home):
    done = run_hosted(flags, home)
    assert done.returncode == 2, done.stderr
    lines = [line.partition("#")[0].strip() for line in done.stderr.splitlines() if line.startswith("  ")]
    return [line for line in lines if line]


def check_listed_and_run(arguments, calls, home):
    """Check that the service manager's calls are only listed, and made with ``--yes``. Return that second command."""
    with etcd_members(steady=True) as cluster, services(home / "services", cluster.members) as service:
        cluster.move_leader(cluster.members[0])
        flags = [*arguments, "--nodes", ",".join(cluster.urls), "--fault-cmd", f"{service} {{signal}} {{member}}"]
        flags += ["--stop-cmd", f"{service} stop {{member}}", "--restart-cmd", f"{service} start {{member}}"]
        assert listed(flags, home) == [f"{service} {call}" for call in calls]
        assert (cluster.revision(), (service.parent / "calls").exists()) == (1, False)
        done = run_hosted([*flags, "--json", "--yes"], home)
        assert (service.parent / "calls").read_text().splitlines() == calls, done.stderr
    return done


def test_a_drill_runs_the_listed_commands(tmp_path):
    done = check_listed_and_run(["drill", "--rounds", "1", *LIGHT_LOAD], ["KILL n1", "start n1"], tmp_path)
    assert done.returncode in (EXIT_OK, EXIT_INCONCLUSIVE), "a busy machine may hide the round's downtime"


def test_a_rolling_restart_runs_the_listed_commands_and_loses_nothing(tmp_path):
    calls = ["stop n2", "start n2", "stop n3", "start n3", "stop n1", "start n1"]
    done = check_listed_and_run([*ROLLING, *LIGHT_LOAD], calls, tmp_path)
    assert done.returncode == EXIT_OK, done.stderr
    assert_rolled(json.loads(done.stdout))


def test_a_schedule_runs_the_listed_commands(tmp_path):
    schedule = ["--faults", "pause follower @500ms for 1s; kill node:3 @4s"]
    done = check_listed_and_run([*RUN, *schedule], ["STOP n2", "CONT n2", "KILL n3", "start n3"], tmp_path)
    assert done.returncode == EXIT_OK, done.stderr
