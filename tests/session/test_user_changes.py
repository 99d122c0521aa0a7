"""The users of a closed loop, changed by the session while it runs."""

import asyncio
from pathlib import Path

import pytest

from confman_tui.commands.report_files import HTML, MARKDOWN, report_text
from confman_tui.core.errors import UsageError
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import NotComparableError
from confman_tui.results.verdict import State, verdict_of
from confman_tui.session.events import RateChanged, SampleRecorded, UsersChanged
from confman_tui.session.run_part import RunPart
from confman_tui.session.run_purpose import MEASURING_LOAD, RunPurpose
from confman_tui.session.running.changes import change_rate, change_users, scaled_users
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.saving.run_load import why_load_is_fixed
from confman_tui.settings.values import MAX_USERS
from confman_tui.storage.runs.run_store import RunStore
from tests.support.load_runs import plan
from tests.support.lying_servers import Whole
from tests.support.simulation.session import open_session

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")


async def run_with_changes(session, recorded, *factors, change=change_users):
    """Run write-10u, with one change after each second."""
    running = asyncio.create_task(run_scenarios_in_turn(session, ["write-10u"]))
    try:
        for count, factor in enumerate(factors, len(recorded.of(SampleRecorded)) + 1):
            await recorded.until(lambda count=count: len(recorded.of(SampleRecorded)) >= count)
            change(session, factor)
    finally:
        results = await running
    return results


async def test_a_step_changes_at_least_one_user_and_a_step_back_undoes_it():
    for users in range(1, 2000):
        more = scaled_users(users, 1.1)
        assert more > users
        assert scaled_users(more, 1 / 1.1) == users
    assert scaled_users(MAX_USERS, 1.1) == MAX_USERS


@pytest.mark.heavy
async def test_a_run_whose_users_were_changed_and_changed_back_says_so_and_is_not_comparable():
    async with Whole() as cluster, open_session("--duration 3 --fresh", cluster) as opened:
        results = [(await run_with_changes(*opened, *factors))[0] for factors in ((), (2, 0.5), (2, 0.5), ())]
    assert [result.comparison for result in results[:3]] == [None] * 3
    assert results[3].comparison.kept_at == pytest.approx(results[0].outcome.ended, abs=0.01)
    assert verdict_of(results[1]).state is State.PASSED
    store = RunStore(Path("results"))
    plain, changed, changed_too, plain_too = ([store.find(result.run_id)] for result in results)
    assert [change.users for change in changed[0].result().user_changes] == [20, 10]
    assert changed[0].result().mean_users == pytest.approx(40 / 3, abs=0.5)
    assert not compare_runs(plain, plain_too).not_comparable
    for other in (plain, changed_too):
        with pytest.raises(NotComparableError, match="change of users"):
            compare_runs(other, changed)
    for format in (HTML, MARKDOWN):
        assert "not comparable with other runs" in report_text(store, changed, format)
        assert "not comparable with other runs" not in report_text(store, plain, format)


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("flags", "factor", "reason"),
    [
        ("--users 1", 0.9, "at least one user"),
        ("--max-connections 100", 8, "80 users would exceed"),
        ("--users 1,2", 1.1, "step of a series"),
        ("--repeat 2", 1.1, "Repeats keep"),
        ("--rate 20", 1.1, "no closed loop"),
    ],
)
async def test_a_change_is_refused_with_its_reason(flags, factor, reason):
    async with Whole() as cluster, open_session(f"--duration 2 {flags}", cluster) as (session, recorded):
        with pytest.raises(UsageError, match=reason):
            await run_with_changes(session, recorded, factor)
    assert not recorded.of(UsersChanged)


async def test_a_runs_purpose_or_one_of_its_parts_can_keep_its_users():
    part = RunPart()
    part.why_load_is_fixed = "of the part"
    parts = [RunPart(), part]
    purpose = RunPurpose(why_load_is_fixed="of the purpose")
    assert why_load_is_fixed(plan(), purpose, parts, is_step=False, is_repeat=False) == "of the purpose"
    assert why_load_is_fixed(plan(), MEASURING_LOAD, parts, is_step=False, is_repeat=False) == "of the part"


@pytest.mark.heavy
async def test_the_rate_of_a_series_step_can_be_changed():
    async with Whole() as cluster, open_session("--duration 2 --rate 10,20", cluster) as (session, recorded):
        await run_with_changes(session, recorded, 1.1, change=change_rate)
    assert [event.rate for event in recorded.of(RateChanged)] == [11.0]
