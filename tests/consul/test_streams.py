"""Blocking queries and sessions on real Consul."""

import pytest

from tests.support.consul import STEADY, consul_cluster
from tests.support.hosted_program import hosted, run_hosted
from tests.support.light_runs import CALM
from tests.support.restarted_nodes import ending_restarted_nodes
from tests.support.streams import running, workload

pytestmark = pytest.mark.consul
LONG_LEASES = 'lease_ttl = "10m"'


def sessions(consul):
    return consul.http.get(f"{consul.leader().url}/v1/session/list?consistent").json() or []


def findings(program, exit_code=0):
    return {finding["check"]: finding for finding in program.scenario(exit_code)["findings"]}


def run_with_streams(consul, home, duration, more=""):
    return ["--headless", *CALM, *consul.flags, *workload(home, more=f"keys = 20\n{more}"), "--duration", duration]


@pytest.fixture
def single():
    with consul_cluster(1) as cluster:
        yield cluster


@pytest.fixture
def foreign_session(single):
    """The ID of a session of another program, which has chosen our name."""
    return single.http.put(f"{single.urls[0]}/v1/session/create", json={"Name": "confman-tui"}).json()["ID"]


def test_a_destroyed_session_fails_the_run(consul, tmp_path):
    with hosted([*run_with_streams(consul, tmp_path, "3"), "--json"], tmp_path) as program:
        program.wait_said("both started")
        victim = sessions(consul)[0]
        assert not victim.get("NodeChecks")
        consul.http.put(f"{consul.urls[0]}/v1/session/destroy/{victim['ID']}").raise_for_status()
        found = findings(program, 5)
    assert found["leases"]["metrics"]["revoked_early"] == 1
    assert (found["watches"]["status"], found["watches"]["metrics"]["missing"]) == ("passed", None)
    assert (sessions(consul), consul.keys("bench-")) == ([], [])


def test_an_interrupted_run_removes_only_its_own_sessions(single, foreign_session, tmp_path):
    with hosted(run_with_streams(single, tmp_path, "60", LONG_LEASES), tmp_path) as program:
        program.wait_said("both started")
        assert len(sessions(single)) == 7
        program.interrupt()
    assert ([session["ID"] for session in sessions(single)], single.keys("bench-")) == ([foreign_session], [])


def test_clean_removes_only_the_sessions_of_a_killed_run(single, foreign_session, tmp_path):
    with running(run_with_streams(single, tmp_path, "60", LONG_LEASES), tmp_path) as program:
        program.wait_said("both started")
        program.process.kill()
        program.wait_end()
    assert len(sessions(single)) == 7
    assert run_hosted(["clean", *single.flags, "--yes"], tmp_path).returncode == 0
    assert ([session["ID"] for session in sessions(single)], single.keys("bench-")) == ([foreign_session], [])


def test_sessions_of_a_deregistered_node_are_no_violation(tmp_path):
    """On its own cluster, because the node takes no sessions until it has registered again."""
    with (
        consul_cluster(config=STEADY) as consul,
        hosted([*run_with_streams(consul, tmp_path, "3"), "--json"], tmp_path) as program,
    ):
        program.wait_said("both started")
        node = consul.followers()[0].name
        consul.http.put(f"{consul.urls[0]}/v1/catalog/deregister", json={"Node": node}).raise_for_status()
        leases = findings(program)["leases"]
    assert (leases["status"], leases["metrics"]["revoked_early"]) == ("warning", 0)
    assert leases["metrics"]["node_removed"] > 0


@pytest.mark.parametrize(
    ("fault", "duration"),
    [
        ("kill leader @1s", "10"),
        # These outlast a session's time to live.
        pytest.param("kill leader @2s", "30", marks=pytest.mark.slow),
        pytest.param("pause leader @2s for 24s", "30", marks=pytest.mark.slow),
    ],
)
def test_a_leader_fault_raises_no_alarm(tmp_path, fault, duration):
    with consul_cluster() as consul, ending_restarted_nodes(consul.urls):
        arguments = [*run_with_streams(consul, tmp_path, duration), "--json", "--faults", fault, "--allow-faults"]
        with hosted(arguments, tmp_path) as program:
            found = findings(program)
        assert found["watches"]["status"] == "passed"
        assert (found["leases"]["metrics"]["revoked_early"], found["leases"]["metrics"]["expired"]) == (0, 0)
        assert (sessions(consul), consul.keys()) == ([], [])
