"""The rate of a run, changed while it goes on by the session as the TUI does it: in events, files and result."""

import asyncio
import csv
import json
from itertools import pairwise

import pytest

from confman_tui.session.events import Level, NoticeGiven, RateChanged, SampleRecorded, ScenarioStarted
from confman_tui.session.running import changes
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.settings.options.run_parameters import NextRuns
from tests.support.lying_servers import Whole
from tests.support.simulation.session import open_session

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]


async def test_the_rate_changes_while_it_runs_and_all_of_them_say_so(tmp_path):
    async with Whole() as cluster, open_session("--duration 2 --rate 100", cluster) as (session, recorded):
        changes.change_rate(session, 1.1)
        assert [notice.level for notice in recorded.of(NoticeGiven)] == [Level.WARNING]
        series = asyncio.create_task(run_scenarios_in_turn(session, ["read-1u"]))
        await recorded.until(lambda: bool(recorded.of(SampleRecorded)))
        # up and down again is where it was, to the digit
        for factor in (1.1, 1 / 1.1, 2.0):
            changes.change_rate(session, factor)
        [result] = await series
    [started] = recorded.of(ScenarioStarted)
    # two seconds of requests, since the number of users was not said
    assert (started.rate, started.users) == (100.0, 200)
    assert [(event.before, event.rate) for event in recorded.of(RateChanged)] == [
        (100.0, 110.0),
        (110.0, 100.0),
        (100.0, 200.0),
    ]
    assert result.rate == 100.0
    assert [change.rate for change in result.rate_changes] == [110.0, 100.0, 200.0]
    assert all(change.after_s > 0.9 for change in result.rate_changes)
    document = json.loads((tmp_path / "results" / "small-read-1u_summary.json").read_text())
    assert [change["rate"] for change in document["rate_changes"]] == [110.0, 100.0, 200.0]
    with (tmp_path / "results" / "small-read-1u_timeline.csv").open(newline="") as stream:
        rows = list(csv.DictReader(stream))
    assert [row["marks"] for row in rows] == ["", "rate 110/s; rate 100/s; rate 200/s"]
    assert [row["rate"] for row in rows] == ["100", "200"]
    since = [0.0, *(change.after_s for change in result.rate_changes), 2.0]
    due = sum(rate * (b - a) for rate, (a, b) in zip((100, 110, 100, 200), pairwise(since), strict=True))
    assert result.outcome.requests == pytest.approx(due, abs=2)


async def test_the_rate_stops_at_its_limits():
    async with Whole() as cluster, open_session("--rate 0.5 --users 3", cluster) as (session, recorded):
        series = asyncio.create_task(run_scenarios_in_turn(session, ["read-1u"]))
        await recorded.until(lambda: bool(recorded.of(ScenarioStarted)))
        changes.change_rate(session, 1 / 1.1)
        assert [notice.level for notice in recorded.of(NoticeGiven)] == [Level.WARNING]
        session.stop()
        await series
        # a closed loop has none
        changes.configure(session, NextRuns(users=1, duration_s=1.0))
        series = asyncio.create_task(run_scenarios_in_turn(session, ["read-1u"]))
        await recorded.until(lambda: len(recorded.of(ScenarioStarted)) == 2)
        changes.change_rate(session, 1.1)
        assert [notice.level for notice in recorded.of(NoticeGiven)] == [Level.WARNING] * 2
        session.stop()
        await series
    assert [(event.rate, event.users) for event in recorded.of(ScenarioStarted)] == [(0.5, 3), (None, 1)]
    assert recorded.of(RateChanged) == []
