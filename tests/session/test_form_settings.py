"""The label, the request timeout and the nodes of reads, as the dashboard's form sets them for the next runs."""

import asyncio
import shlex

import pytest

from confman_tui.session.events import NoticeGiven, ScenarioStarted
from confman_tui.session.running import changes
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.settings import from_fields
from confman_tui.storage.runs.run_store import RunStore
from tests.support.lying_servers import Whole
from tests.support.simulation.session import open_session

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]


async def test_they_apply_to_the_next_run_only_and_are_saved_and_repeated_with_it(tmp_path):
    chosen = {"duration": "1", "reads": "leader", "request-timeout": "5", "label": "new cache"}
    async with Whole() as cluster, open_session("--duration 1", cluster) as (session, recorded):
        results = []
        for count, fields in enumerate((chosen, {"duration": "1", "routing": "pinned"}, chosen), start=1):
            running = asyncio.create_task(run_scenarios_in_turn(session, ["read-1u"]))
            await recorded.until(lambda count=count: len(recorded.of(ScenarioStarted)) == count)
            changes.configure(session, from_fields(fields))
            results += await running
    assert not [notice for notice in recorded.of(NoticeGiven) if "routing" in notice.text]
    saved = [RunStore(tmp_path / "results").find(result.run_id).manifest for result in results]
    assert [(run.label, run.request_timeout_s, run.reads, run.routing) for run in saved] == [
        ("", 2.0, "all", "healthy"),
        ("new cache", 5.0, "leader", "healthy"),
        ("", 2.0, "all", "pinned"),
    ]
    for flag in ("--reads leader", "--request-timeout 5s"):
        assert [flag in shlex.join(result.reproduce) for result in results] == [False, True, False]
    assert "--label" not in results[1].reproduce  # or a repetition on other code would join that label's runs
