"""A partition of two followers on both demo clusters, by the TUI's keys."""

import asyncio

import pytest

import tests.support.settling  # noqa: F401 - makes every pilot wait until its app is at rest
from confman_tui.cli import make_local_cluster
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.session.events import Phase
from confman_tui.session.session_thread import SessionThread
from confman_tui.settings import resolve
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.fault import PartitionDialog
from confman_tui.tui.start_options import UiOptions
from tests.support.waiting import DEADLINE_S, until


@pytest.mark.parametrize(
    "system", [pytest.param("confman", marks=pytest.mark.heavy), pytest.param("etcd", marks=pytest.mark.etcd)]
)
async def test_no_failure_is_tolerated_and_a_leader_kill_needs_confirmation(system, tmp_path, monkeypatch):
    for kind in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME", "RUNTIME_DIR"):
        monkeypatch.setenv(f"XDG_{kind}", str(tmp_path / kind.lower()))
    prepare_locust()
    flags = {"demo": True, "system": system, "demo-ports": "auto", "demo-rtt": "10ms", "output-dir": str(tmp_path)}
    session = SessionThread(resolve("bench", flags, {}).settings, make_local_cluster)
    app = ConfmanApp(session, UiOptions(tmp_path))
    state = app.state

    def tolerates(failures):
        return state.health is not None and state.health.tolerates == state.health.tolerates_at_most == failures

    try:
        async with app.run_test(size=(150, 45)) as pilot:
            await until(lambda: state.phase is Phase.IDLE and tolerates(1), "a healthy cluster")
            assert "RTT 10 ms" in app.export_screenshot().replace("&#160;", " ")
            await pilot.press("P")
            await until(lambda: isinstance(app.screen, PartitionDialog), "the links")
            await pilot.press("down", "down", "enter")
            await until(lambda: bool(state.last_fault_by_node) and tolerates(0), "no failure tolerated")
            (fault,) = state.last_fault_by_node.values()
            assert {*fault.nodes, state.view.leader} == set(state.config.nodes)
            await pilot.press("k")
            await until(lambda: isinstance(app.screen, ConfirmDialog), "the confirmation")
            await pilot.press("n", "r")
            await until(lambda: tolerates(1), "the link back")
    finally:
        session.quit()
        ended = await asyncio.to_thread(session.join, DEADLINE_S)
        session.abandon(5.0)
    assert ended
    assert session.crash is None
