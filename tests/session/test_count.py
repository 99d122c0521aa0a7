"""Runs with ``--count``, from the settings to the verdict. The oracle is the server's log."""

from pathlib import Path

import pytest

from confman_tui.presentation.building.run_pages import series_page
from confman_tui.session.events import SeriesEnded
from confman_tui.storage.files.summary import read_summary
from confman_tui.storage.runs.manifest_file import read_manifest
from tests.support.simulation import engine
from tests.support.simulation.session import run_command
from tests.support.timed_cluster import TimedCluster, constant, every

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]
IN_A_ROW = "--scenario write-stress-10u --users 1"


@pytest.fixture(autouse=True)
def no_delay_in_users(monkeypatch):
    monkeypatch.setattr(engine, "REQUEST_S", 0.0)


async def run_on(takes, line):
    async with TimedCluster(takes) as cluster:
        return await run_command(f"--poll 1s --poll-alert 500ms --no-cleanup {line}", cluster), cluster.log


async def test_a_count_outlasts_the_scenarios_own_duration_and_includes_failed_requests():
    ended, log = await run_on(every(10, -0.2, otherwise=0.2), f"{IN_A_ROW} --count 100 --json")
    (run,) = ended.document["scenarios"]
    assert len(log) == run["requests"] == run["count"] == 100
    assert run["failures"] == 10
    assert run["window_s"] == pytest.approx(log[-1].arrived_s + log[-1].took_s, abs=0.02)
    assert run["window_s"] > 15
    assert run["rps"] == pytest.approx(90 / run["window_s"], abs=0.001)


async def test_the_time_is_latency_plus_think_time_and_is_saved():
    ended, log = await run_on(constant(0.02), "--scenario write-1u --count 20")
    outcome = ended.result.outcome
    assert len(log) == 20
    assert 19 * 0.05 <= outcome.think_s <= 19 * 0.1
    assert outcome.window_s == pytest.approx(outcome.think_s + 20 * outcome.p50_us / 1e6, abs=0.01)
    saved, _ = read_summary(Path("results/small-write-1u_summary.json"))
    assert (saved.count, saved.outcome.think_s) == (20, outcome.think_s)
    assert read_manifest(Path("results/runs", saved.run_id)).count == 20


async def test_a_given_duration_ends_the_run_sooner_with_a_warning():
    ended, log = await run_on(constant(0.1), f"{IN_A_ROW} --count 100 --duration 2 --json")
    (run,) = ended.document["scenarios"]
    assert (ended.exit_code, run["state"]) == (0, "marked")
    assert [reason["text"] for reason in run["reasons"]] == [f"the duration was over after {len(log)} of 100 requests"]


@pytest.mark.parametrize(
    ("threshold", "exit_code"),
    [("p99<50ms", 0), ("p99<10ms", 9), ("write.rps>25", 0), ("write.rps>60", 9), ("downtime.max<1s", 0)],
)
async def test_thresholds_are_checked_on_a_single_request(threshold, exit_code):
    ended, log = await run_on(constant(0.02), f"{IN_A_ROW} --count 1 --threshold {threshold}")
    assert (len(log), ended.exit_code) == (1, exit_code)


async def test_a_single_request_that_fails_fails_the_run():
    ended, _ = await run_on(constant(-0.02), f"{IN_A_ROW} --count 1")
    assert ended.result.outcome.failures == 1
    assert ended.exit_code != 0


async def test_each_step_and_repeat_of_a_series_sends_the_count():
    ended, log = await run_on(constant(0.02), "--scenario write-stress-10u --rate 20,40 --count 10 --repeat 2")
    (series,) = [event.series for event in ended.recorded.of(SeriesEnded)]
    assert [run.outcome.requests for step in series.results for run in step.parts] == [10] * 4
    assert len(log) == 40
    assert "each step had a count of 10" in series_page(series).caveats


@pytest.mark.parametrize(("second_count", "is_compared"), [(60, True), (70, False)])
async def test_runs_are_compared_if_their_counts_are_equal_however_long_they_took(second_count, is_compared):
    latency_s = [0.02]
    async with TimedCluster(lambda at_s, number: latency_s[0]) as cluster:
        await run_command(f"{IN_A_ROW} --count 60", cluster)
        latency_s[0] = 0.06
        ended = await run_command(f"{IN_A_ROW} --count {second_count}", cluster)
    assert (ended.result.comparison is not None) == is_compared
