"""A node that responds over old connections, but serves no new one, in a simulation."""

import asyncio
import errno
import json
from datetime import datetime
from urllib.parse import urlsplit

import pytest

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import Health
from confman_tui.faults.quorum import quorum_risk
from confman_tui.observer import connection_checks
from confman_tui.session.events import HealthChanged
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import open_session, run_command

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")


def listener(url):
    return asyncio.get_running_loop().listeners[urlsplit(url).port]


def set_later(seconds, urls, **attributes):
    for url in urls:
        asyncio.get_running_loop().call_later(seconds, vars(listener(url)).update, attributes)


def followers(cluster):
    return [url for url in cluster.urls if url != cluster.leader]


async def watch(cluster, seconds=40):
    """Return (the last line, the health lines) of a watch."""
    ended = await run_command(f"watch --for {seconds}s --json", cluster)
    lines = [json.loads(line) for line in ended.stdout.splitlines()]
    return lines[-1], [line for line in lines if line["event"] == "health"]


@pytest.mark.heavy
@pytest.mark.parametrize(("count", "health"), [(1, "degraded"), (2, "degraded"), (3, "unavailable")])
async def test_nodes_that_serve_no_new_connection_are_not_healthy_and_cause_no_election(count, health):
    async with SimulatedCluster() as cluster:
        stuck = [*followers(cluster), cluster.leader][:count]
        set_later(7, stuck, is_stuck=True)
        last, healths = await watch(cluster)
    assert (last["health"], healths[-1]["failure_tolerance"]) == (health, 0)
    assert {member["endpoint"] for member in healths[-1]["members"] if not member["evidence"]["serves"]} == set(stuck)
    assert last["verdict"] != "passed"
    began = datetime.fromisoformat(healths[-1]["findings"][0]["began_at"]) - datetime.fromisoformat(last["began"])
    assert 7 <= began.total_seconds() <= 11  # the first attempt that failed; one comes every 5 s
    assert (sum(last["elections"].values()), last["without_leader_s"], last["unobserved_s"]) == (0, 0, 0)


@pytest.mark.heavy
async def test_the_reason_is_the_latest_one():
    async with SimulatedCluster() as cluster:
        set_later(2, [cluster.leader], is_stuck=True)
        set_later(20, [cluster.leader], accepts=False)
        last, healths = await watch(cluster)
    texts = [finding["text"] for health in healths for finding in health["findings"] if finding["subject"]]
    assert "no response in 2 s" in texts[0]
    assert "connection refused" in texts[-1]
    (reason,) = last["reasons"]
    assert "connection refused" in reason


@pytest.mark.heavy
async def test_a_node_is_healthy_again_once_new_clients_get_in_and_no_connection_is_left_open():
    async with SimulatedCluster() as cluster, open_session("watch", cluster) as (session, _):
        await asyncio.sleep(7)
        port = listener(cluster.leader)
        connections = port.open_connections
        port.is_stuck = True
        await asyncio.sleep(60)
        assert session.cluster.monitor.health.current.state is Health.DEGRADED
        assert port.open_connections <= connections + 1
        port.is_stuck = False
        await asyncio.sleep(5)
        health = session.cluster.monitor.health.current
        assert (health.state, health.tolerates) == (Health.HEALTHY, 1)


@pytest.mark.heavy
async def test_a_single_connection_that_is_not_served_is_no_finding():
    async with SimulatedCluster() as cluster:
        set_later(4, cluster.urls, is_stuck=True)
        set_later(6.5, cluster.urls, is_stuck=False)
        last, healths = await watch(cluster)
    assert (last["verdict"], {health["failure_tolerance"] for health in healths}) == ("passed", {1})


@pytest.mark.heavy
async def test_the_quorum_guard_does_not_count_on_such_a_node():
    async with SimulatedCluster() as cluster, open_session("--scenario write-1u", cluster) as (session, _):
        log = session.cluster.incidents.fault_tracker.log
        stuck, other = followers(cluster)
        await asyncio.sleep(2)
        assert not quorum_risk(log, FaultKind.KILL, other)
        listener(stuck).is_stuck = True
        await asyncio.sleep(10)
        assert quorum_risk(log, FaultKind.KILL, other)
        assert not quorum_risk(log, FaultKind.KILL, stuck)


@pytest.mark.heavy
async def test_a_run_warns_of_such_a_node_without_any_downtime():
    async with SimulatedCluster() as cluster:
        set_later(4, followers(cluster)[:1], is_stuck=True)
        ended = await run_command("--scenario write-1u --duration 20 --rate 5 --verify off", cluster)
    assert (ended.exit_code, ended.result.outages, ended.result.elections) == (0, (), ())
    assert "not accepting new connections" in " ".join(ended.stdout.split())


@pytest.mark.heavy
@pytest.mark.parametrize("fault", ["pause", "kill"])
@pytest.mark.parametrize("at_s", [3.5, 4.5, 5.0])
async def test_our_own_faults_are_not_taken_for_it(fault, at_s):
    async with SimulatedCluster() as cluster:
        line = f"--scenario write-1u --duration 16 --rate 5 --faults '{fault} leader @{at_s}s for 6s'"
        ended = await run_command(line, cluster)
    healths = [event.health for event in ended.recorded.events if isinstance(event, HealthChanged)]
    assert healths
    assert not any(member.evidence.connect_error for health in healths for member in health.members)


@pytest.mark.heavy
async def test_our_own_lack_of_files_is_no_fault_of_a_node_but_is_told(monkeypatch):
    async def no_files(*_, **__):
        raise OSError(errno.EMFILE, "Too many open files")

    async with SimulatedCluster() as cluster:
        loop = asyncio.get_running_loop()
        loop.call_later(3, monkeypatch.setattr, loop, "create_connection", no_files)
        last, healths = await watch(cluster)
    assert {(health["health"], health["failure_tolerance"]) for health in healths} == {("healthy", 1)}
    assert Problem.NOT_CHECKED in [finding["kind"] for finding in healths[-1]["findings"]]
    assert "new connections" in healths[-1]["not_checked"]
    assert last["verdict"] != "passed"


async def test_stalls_of_ours_during_every_attempt_are_no_fault_of_a_node(monkeypatch):
    send = connection_checks.ConnectionChecker._send

    async def stalled_send(checker, node):
        asyncio.get_running_loop().stall(2.2)
        return await send(checker, node)

    monkeypatch.setattr(connection_checks.ConnectionChecker, "_send", stalled_send)
    async with SimulatedCluster() as cluster, open_session("watch", cluster) as (_, recorded):
        await asyncio.sleep(60)
    healths = [event.health for event in recorded.events if isinstance(event, HealthChanged)]
    assert not any(member.evidence.connect_error for health in healths for member in health.members)
