"""The whole program on three nodes of its own: what it measures, on the command line and on the screen."""

import asyncio
import json
from typing import Any

import pytest

from confman_tui.cli import make_local_cluster
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.session.events import Phase
from confman_tui.session.session_thread import SessionThread
from confman_tui.settings import resolve
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.start_options import UiOptions
from tests.support.disturbed import drill_was_disturbed, undisturbed
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted_document
from tests.support.program import SUITE, StartedProgram
from tests.support.waiting import DEADLINE_S, until

pytestmark = pytest.mark.etcd
DEMO = {"demo": True, "system": "etcd", "demo-election-timeout": "300-600"}
FLAGS = ["--demo", "--system", "etcd", "--json"]
STEADY = ["--demo-election-timeout", "3000-6000"]


def document_of(arguments, home):
    """What the program printed, once it ended without any complaint and left nothing."""

    def once(folder):
        started = StartedProgram([*arguments, *FLAGS], folder)
        try:
            started.wait_end(2 * DEADLINE_S)
        finally:
            started.process.kill()
        return started

    started, _ = undisturbed(once, home, lambda one: drill_was_disturbed(one.said()))
    assert started.process.returncode == 0, started.said()
    started.assert_nothing_left()
    document: dict[str, Any] = json.loads(started.output.read_text())
    return document


def test_the_five_scenarios_fail_and_lose_nothing(tmp_path):
    rows = document_of(["--headless", "--rate", "40", "--duration", "1s", *STEADY], tmp_path)["scenarios"]
    assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
    for row in rows:
        assert row["requests"] > 0
        if not row["name"].startswith("read"):
            judged = row["verification"]
            assert judged["judged"]
            assert judged["acknowledged"] >= row["writes_ok"] > 0
            assert (judged["lost"], judged["phantom"], judged["stale"]) == (0, 0, 0)


def test_a_run_is_compared_with_the_previous_one_only_at_the_same_consistency(tmp_path):
    def comparison(consistency):
        flags = ["--headless", "--scenario", "read-1u", "--rate", "20", "--duration", "2s", "--nodes", cluster.urls[0]]
        return hosted_document([*flags, "--consistency", consistency], tmp_path)["scenarios"][0]["comparison"]

    with etcd_members(1) as cluster:
        assert comparison("linearizable") is None
        assert comparison("serializable") is None
        assert comparison("serializable") is not None


@pytest.fixture(scope="module")
def drill(tmp_path_factory):
    """The JSON and the Markdown report of one kill of the leader, with etcd's default timeouts."""
    home = tmp_path_factory.mktemp("drill")
    document = document_of(["drill", "--rounds", "1", "--fault", "kill", "--report", "markdown"], home)
    return document, max(home.rglob("*.md")).read_text()


@pytest.mark.alone
def test_a_drill_is_checked_and_loses_nothing(drill):
    document, _ = drill
    (row,) = document["rounds"]
    assert row["judged"]
    assert row["new_leader"] != row["node"]
    assert row["term_after"] > row["term_before"]
    assert row["without_writes_s"] > 0
    assert document["verification"]["acknowledged"] > 0
    assert (document["verification"]["lost"], document["verification"]["phantom"]) == (0, 0)


@pytest.mark.alone
def test_a_round_reports_the_stall_that_outlasts_its_election(drill):
    document, report = drill
    (row,) = document["rounds"]
    assert row["client_stall_s"] >= 7, "a follower holds a write for a dead leader for 7 s"
    assert row["stalled_users"] > 0
    assert document["client_stall_s"] == row["client_stall_s"]
    assert f"| Client stall | ⚠️ **{row['client_stall_s']:.2f} s** |" in report


async def test_on_the_screen_a_killed_leader_is_followed_by_another_and_comes_back(tmp_path, monkeypatch):
    for kind in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME", "RUNTIME_DIR"):
        monkeypatch.setenv(f"XDG_{kind}", str(tmp_path / kind.lower()))
    prepare_locust()
    said = {**DEMO, "duration": "5s", "rate": "20", "output-dir": str(tmp_path / "results")}
    session = SessionThread(resolve("bench", said, {}, tmp_path / "no-config.toml", None).settings, make_local_cluster)
    app = ConfmanApp(session, UiOptions(tmp_path / "results"))
    state = app.state

    def leader():
        return state.view.leader if state.view is not None else None

    try:
        async with app.run_test(size=(150, 45)) as pilot:
            await until(lambda: state.phase is Phase.IDLE, "the data is there")
            assert state.config is not None
            assert state.config.system.startswith("etcd 3.")
            assert {"isolate", "mute"}.intersection(state.config.faults) == {"isolate"}
            # until every member is seen to work, a kill must be confirmed
            await until(lambda: state.health is not None and state.health.tolerates == 1, "a spare member")
            before = leader()
            await pilot.press("2", "k")
            await until(lambda: leader() not in (None, before), "another leader")
            await pilot.press("r")
            await until(lambda: state.view is not None and len(state.view.ready) == 3, "all three again")
            await until(lambda: state.last_result is not None, "the run's end")
            assert state.last_result is not None
            assert state.last_result.verification is not None
            assert (state.last_result.verification.conclusive, state.last_result.verification.lost) == (True, 0)
    finally:
        session.quit()
        ended = await asyncio.to_thread(session.join, DEADLINE_S)
        session.abandon(5.0)
    assert ended
    assert session.crash is None
