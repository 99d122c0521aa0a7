"""A dashboard that has given up connects once its cluster appears."""

import asyncio
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from confman_tui.observer.client import START_TIMEOUT_S
from confman_tui.session.events import Phase, PhaseChanged, TimeNotObserved
from confman_tui.session.opening import open_cluster
from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.session.running.late_cluster import connect_when_cluster_appears
from tests.support.recording_nodes import NODES
from tests.support.session_events import RecordedEvents
from tests.support.simulation import connection
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command, settings_of, simulated_session

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

OWN_NODES = SimpleNamespace(urls=NODES)


@asynccontextmanager
async def dashboard(line="--wait 2s"):
    recorded = RecordedEvents()
    session = simulated_session(settings_of(line, OWN_NODES), recorded, None, interactive=True)
    connect = Activity("finding the cluster", open_cluster, prepares_data=True, allowed_in_watch=True)
    activities = ActivityRunner(session, connect)
    task = asyncio.create_task(connect_when_cluster_appears(session, activities, connect))
    try:
        yield session, recorded
    finally:
        task.cancel()
        await session.close()


def times_offline(recorded):
    return sum(event.phase is Phase.OFFLINE for event in recorded.of(PhaseChanged))


def set_listening(listens):
    for listener in asyncio.get_running_loop().listeners.values():
        listener.accepts = listens
        listener.reset_connections()


@pytest.mark.heavy
@pytest.mark.parametrize("is_stopped", [False, True])
async def test_it_connects_unless_the_user_has_stopped_the_search(is_stopped):
    async with SimulatedCluster():
        set_listening(False)
        async with dashboard() as (session, recorded):
            await asyncio.sleep(1)
            if is_stopped:
                session.stop()
            await asyncio.sleep(5)
            set_listening(True)
            await asyncio.sleep(5)
            assert session.is_open != is_stopped
            assert recorded.of(TimeNotObserved)[-1].interval.seconds == pytest.approx(6, abs=0.5)
            assert times_offline(recorded) == 1


@pytest.mark.heavy
async def test_a_refusal_is_tried_again_only_after_the_nodes_were_restarted():
    async def refuse_keys(node, method, path, body):
        return (401, {}, None) if path.startswith("/api") else await answer(node, method, path, body)

    cluster = SimulatedCluster()
    answer = cluster.servers._answer
    cluster.servers._answer = refuse_keys
    async with cluster, dashboard() as (session, recorded):
        await asyncio.sleep(12)
        assert times_offline(recorded) == 1
        set_listening(False)
        cluster.servers._answer = answer
        await asyncio.sleep(2)
        set_listening(True)
        await recorded.until(lambda: session.is_open)


@pytest.mark.parametrize("command", ["--wait 1s", "status", "watch --headless --for 2s"])
@pytest.mark.parametrize(("urls", "is_advised"), [(NODES, True), (("http://127.0.0.1:7100",), False)])
async def test_with_nothing_on_the_default_ports_the_last_line_says_how_to_start(command, urls, is_advised):
    ended = await run_command(command, SimpleNamespace(urls=urls))
    advice = "cluster.sh start), name other nodes with --nodes, or try --demo"
    assert (advice in ended.stderr.splitlines()[-1]) == is_advised
    assert not (is_advised and "tunnels" in ended.stderr)


@pytest.mark.heavy
@pytest.mark.parametrize("line", ["watch", "--wait 2s"])
@pytest.mark.parametrize("delays_s", [[25.0], [START_TIMEOUT_S + 60, 0.0]], ids=["slow", "hangs once"])
async def test_it_becomes_idle_although_the_polling_process_starts_late(monkeypatch, line, delays_s):
    observe = connection.observe
    remaining_s = iter(delays_s)

    async def observe_late(*arguments):
        await asyncio.sleep(next(remaining_s))
        await observe(*arguments)

    monkeypatch.setattr(connection, "observe", observe_late)
    async with SimulatedCluster(), dashboard(line) as (session, recorded):
        await asyncio.sleep(min(delays_s[0], START_TIMEOUT_S) + 12)
        assert recorded.of(PhaseChanged)[-1].phase is Phase.IDLE
        assert times_offline(recorded) == len(delays_s) - 1
        assert session.cluster.monitor.view.leader == NODES[0]
