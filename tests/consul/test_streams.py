"""Blocking queries and sessions on real Consul."""

import signal

import pytest

from tests.support.consul import STEADY, consul_cluster
from tests.support.program import run
from tests.support.streams import findings, running, workload

pytestmark = pytest.mark.consul


def sessions(consul):
    return consul.http.get(f"{consul.leader().url}/v1/session/list?consistent").json() or []


def test_a_destroyed_session_fails_the_run(consul, tmp_path):
    with running(["--headless", *consul.flags, *workload(tmp_path), "--duration", "3"], tmp_path) as program:
        program.wait_said("both started")
        victim = sessions(consul)[0]
        assert not victim.get("NodeChecks")
        consul.http.put(f"{consul.urls[0]}/v1/session/destroy/{victim['ID']}").raise_for_status()
        found = findings(program, 5)
    assert found["leases"]["metrics"]["revoked_early"] == 1
    assert (found["watches"]["status"], found["watches"]["metrics"]["missing"]) == ("passed", None)
    assert (sessions(consul), consul.keys("bench-")) == ([], [])


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGKILL])
def test_only_our_sessions_are_removed(consul, tmp_path, ending):
    foreign = consul.http.put(f"{consul.leader().url}/v1/session/create", json={"Name": "confman-tui"}).json()["ID"]
    flags = [*workload(tmp_path, more='lease_ttl = "10m"'), "--duration", "60"]
    with running(["--headless", *consul.flags, *flags], tmp_path) as program:
        program.wait_said("both started")
        program.process.send_signal(ending)
        program.wait_end()
    if ending == signal.SIGKILL:
        assert len(sessions(consul)) == 7
        assert run(["clean", *consul.flags, "--yes"], tmp_path).returncode == 0
    assert ([session["ID"] for session in sessions(consul)], consul.keys("bench-")) == ([foreign], [])
    consul.http.put(f"{consul.urls[0]}/v1/session/destroy/{foreign}")


@pytest.mark.slow
def test_sessions_of_a_deregistered_node_are_no_violation(tmp_path):
    """On its own cluster, because the node takes no sessions until it has registered again."""
    flags = [*workload(tmp_path), "--duration", "3"]
    with consul_cluster(config=STEADY) as consul, running(["--headless", *consul.flags, *flags], tmp_path) as program:
        program.wait_said("both started")
        node = consul.followers()[0].name
        consul.http.put(f"{consul.urls[0]}/v1/catalog/deregister", json={"Node": node}).raise_for_status()
        leases = findings(program)["leases"]
    assert (leases["status"], leases["metrics"]["revoked_early"]) == ("warning", 0)
    assert leases["metrics"]["node_removed"] > 0


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill leader @2s", "pause leader @2s for 24s"])
def test_a_leader_fault_raises_no_alarm(tmp_path, fault):
    flags = [*workload(tmp_path), "--duration", "30", "--faults", fault, "--allow-faults"]
    with consul_cluster() as consul, running(["--headless", *consul.flags, *flags], tmp_path) as program:
        found = findings(program)
        print(found["watches"]["summary"], found["leases"]["summary"])
        assert found["watches"]["status"] == "passed"
        assert (found["leases"]["metrics"]["revoked_early"], found["leases"]["metrics"]["expired"]) == (0, 0)
        assert (sessions(consul), consul.keys()) == ([], [])
