"""What a dashboard does in the background ends with the user's quit, however long the closing takes."""

import asyncio
from types import SimpleNamespace

import pytest

from confman_tui.core.supervision import take_unexpected
from confman_tui.session.events import Phase, PhaseChanged
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.recording_nodes import NODES
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.connection import SimulatedConnection
from tests.support.simulation.dashboard import SessionTask, simulate_the_tui
from tests.support.simulation.session import settings_of

pytestmark = pytest.mark.usefixtures("simulation")


@pytest.fixture(autouse=True)
def slow_closing(monkeypatch):
    disconnect = SimulatedConnection.disconnect

    async def disconnect_late(connection):
        await asyncio.sleep(1)
        await disconnect(connection)

    monkeypatch.setattr(SimulatedConnection, "disconnect", disconnect_late)


def start_dashboard(monkeypatch, line, cluster):
    simulate_the_tui(monkeypatch, cluster)
    recorded = RecordedEvents()
    dashboard = SessionTask(settings_of(line, cluster), None)
    dashboard.start(recorded)
    return dashboard, recorded


@pytest.mark.parametrize("line", ["watch", "--wait 1s"])
@pytest.mark.parametrize("after_s", [0.0, 0.01, 0.1, 0.3, 1.1, 2.3])
async def test_a_quit_while_no_node_responds_is_no_internal_error(monkeypatch, line, after_s):
    dashboard, _ = start_dashboard(monkeypatch, line, SimpleNamespace(urls=NODES))
    await asyncio.sleep(after_s)
    dashboard.quit(finish_checks=True)
    await dashboard.task
    assert dashboard.crash is None
    assert not dashboard.result.own_findings
    assert not list(take_unexpected())


@pytest.mark.parametrize(("after_s", "faults"), [(0.0, 0), (1.0, 1)])
async def test_a_fault_that_is_still_being_prepared_does_not_strike_after_the_quit(monkeypatch, after_s, faults):
    async with SimulatedCluster() as cluster:
        dashboard, recorded = start_dashboard(monkeypatch, "", cluster)
        await recorded.until(lambda: any(event.phase is Phase.IDLE for event in recorded.of(PhaseChanged)))
        incidents = dashboard._connection.incidents
        dashboard.cause_fault(FaultKind.KILL, NODES[1])
        await asyncio.sleep(after_s)
        dashboard.quit(finish_checks=True)
        await dashboard.task
        assert len(incidents.faults) == faults
