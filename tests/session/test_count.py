"""Runs with ``--count``, from the settings to the verdict. The oracle is the server's log."""

import json
from pathlib import Path

import pytest

from confman_tui.commands.compare import sides_of
from confman_tui.load.metrics import totals
from confman_tui.presentation.building.count_time import time_tile
from confman_tui.presentation.building.series_page import series_page
from confman_tui.results.comparison.model import ComparisonVerdict, SidesFlaw
from confman_tui.results.series_text import series_headline_texts
from confman_tui.session.events import SeriesEnded
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.result_files import read_summary
from confman_tui.storage.runs.run_store import RunStore
from tests.support.simulation import engine
from tests.support.simulation.session import run_command
from tests.support.timed_cluster import TimedCluster, all_hang, constant, every, queue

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


@pytest.mark.parametrize(
    ("server", "rate", "count"),
    [
        (lambda: constant(0.05), 50, 100),
        (lambda: constant(0.05), 30, 200),
        (lambda: constant(0.05), 100, 7),
        (lambda: constant(0.001), 10, 1),
        (lambda: constant(1.5), 50, 100),
        (lambda: every(100, 1.9, otherwise=0.05), 50, 100),
    ],
    ids=["keeps up", "endless fraction", "short", "one", "slow", "last hangs"],
)
@pytest.mark.parametrize("warmup_s", [0, 1])
async def test_a_server_that_keeps_up_reaches_the_rate(server, rate, count, warmup_s):
    line = f"--scenario read-10u --rate {rate} --count {count} --warmup {warmup_s} --threshold 'read.rps>={rate}'"
    ended, _ = await run_on(server(), line)
    assert ended.exit_code == 0
    assert ended.result.outcome.rps == pytest.approx(rate, abs=0.001)


@pytest.mark.parametrize(
    ("server", "load", "true_rps", "time_s"),
    [
        (lambda: queue(100), "--users 50 --count 100 --warmup 2", 100, 1),
        (lambda: queue(100), "--users 300 --count 100 --warmup 2", 100, 3),
        (lambda: constant(0.1), "--users 10 --count 10 --warmup 1", 100, 0.1),
        (lambda: constant(0.09), "--users 1 --count 1 --warmup 1", 11.1, 0.09),
        (lambda: queue(100), "--rate 200 --count 100 --warmup 2", 100, 2.5),
        (lambda: queue(100), "--rate 200 --count 100 --warmup 2 --users 50", 100, 1),
        (lambda: queue(25), "--rate 50 --count 100", 25, 4),
        (lambda: queue(5), "--rate 1000 --count 20", 5, 4),
        (lambda: queue(700), "--rate 1000 --count 100", 700, 0.143),
        (lambda: constant(0.2), "--rate 1000 --count 10 --users 1", 5, 2),
        (lambda: constant(1), "--rate 50 --count 1", 1, 1),
    ],
)
async def test_the_throughput_is_what_the_server_can_deliver(server, load, true_rps, time_s):
    ended, _ = await run_on(server(), f"--scenario read-10u --request-timeout 10s {load}")
    assert ended.result.outcome.rps == pytest.approx(true_rps, rel=0.03)
    shown = time_tile(ended.result).number
    assert shown.value / (1000 if shown.unit == "ms" else 1) == pytest.approx(time_s, rel=0.03)


async def test_the_warm_ups_responses_make_no_server_faster_than_it_was():
    def takes(at_s, number):  # 600 a second in rounds of 300, of which one ends just after the warm-up
        return 0.505 if at_s < 1 else 0.167

    ended, _ = await run_on(takes, "--scenario read-10u --users 300 --count 100 --warmup 1")
    assert ended.result.outcome.rps == pytest.approx(600, rel=0.2)


async def test_a_rate_that_meets_an_outage_has_the_throughput_of_its_duration():
    line = "--scenario read-10u --rate 50 --request-timeout 10s"
    by_count, _ = await run_on(all_hang(2, 9, otherwise=0.005), f"{line} --count 200")
    by_duration, _ = await run_on(all_hang(2, 9, otherwise=0.005), f"{line} --duration 4")
    assert by_count.result.outcome.rps == by_duration.result.outcome.rps == pytest.approx(25, rel=0.03)


async def test_a_count_that_its_duration_cuts_short_leaves_out_the_backlog():
    ended, _ = await run_on(queue(50), "--scenario read-10u --users 40 --count 110 --duration 1.5")
    assert ended.result.outcome.requests == 110
    assert ended.result.outcome.rps == pytest.approx(50, rel=0.03)


@pytest.mark.parametrize(
    ("server", "count", "begins"),
    [
        (lambda: constant(0.1), 20, "too few requests to show a knee from 5 users on: that takes --count 190"),
        (lambda: queue(100), 189, "too few requests to show a knee from 19 users on"),
        (lambda: queue(100), 190, "knee at 2 users"),
    ],
)
async def test_a_knee_takes_ten_requests_for_each_user(server, count, begins):
    ended, _ = await run_on(server(), f"--scenario read-10u --users 2,5,19 --count {count}")
    (event,) = ended.recorded.of(SeriesEnded)
    (text,) = series_headline_texts(event.series)
    assert text.startswith(begins)


@pytest.mark.parametrize(
    ("load", "warnings"),
    [
        ("--count 9", ["10 users shared 9 requests, so at least 1 sent none"]),
        ("--count 10", []),
        ("--count 9 --rate 9", []),
    ],
)
async def test_fewer_requests_than_users_is_a_warning_without_a_rate(load, warnings):
    ended, _ = await run_on(constant(0.02), f"--scenario read-10u {load} --json")
    (run,) = ended.document["scenarios"]
    assert (ended.exit_code, [reason["text"] for reason in run["reasons"]]) == (0, warnings)


@pytest.mark.parametrize(
    ("load", "old", "new", "verdict"),
    [
        ("--users 4", constant(0.004), all_hang(0, 0.5, otherwise=0.004), SidesFlaw.TOO_SHORT),
        ("--users 4", all_hang(0, 0.9, otherwise=0.004), constant(0.004), SidesFlaw.TOO_SHORT),
        ("--users 4", constant(0.004), constant(0.05), ComparisonVerdict.WORSE),
        ("--users 4", constant(0.05), constant(0.004), ComparisonVerdict.BETTER),
        ("--rate 200", constant(0.004), all_hang(0, 0.5, otherwise=0.004), SidesFlaw.TOO_SHORT),
        ("--rate 100", constant(0.004), constant(0.05), ComparisonVerdict.WORSE),
    ],
)
async def test_a_hiccup_in_a_short_run_is_no_verdict(load, old, new, verdict):
    async with TimedCluster(old) as cluster:
        await run_command(f"--scenario read-10u {load} --count 100 --label old", cluster)
        cluster.begin_anew(new)
        await run_command(f"--scenario read-10u {load} --count 100 --label new", cluster)
    (comparison,), _ = compare_all(*sides_of(RunStore(Path("results")), ["old..new"]))
    rows = [row for row in comparison.metrics if row.metric.name in ("rps", "p50_us")]
    assert verdict in {row.left_out or row.verdict for row in rows}
    assert any(row.better_side for row in rows) == (verdict is not SidesFlaw.TOO_SHORT)


def mark_as_of_0_11(manifest):
    manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"schema_version": 9}))


async def test_a_run_of_0_11_is_not_slower_for_its_longer_window(monkeypatch):
    line = "--scenario read-10u --users 50 --warmup 1 --count 100"
    async with TimedCluster(queue(100)) as cluster:
        with monkeypatch.context() as patch:
            patch.setattr(totals, "counted_window", lambda recorded, *_: recorded)
            old = await run_command(f"{line} --label old", cluster)
        mark_as_of_0_11(Path("results/runs", old.result.run_id, "run.json"))
        cluster.begin_anew(queue(100))
        new = await run_command(f"{line} --label new", cluster)
    assert new.result.outcome.rps > 1.4 * old.result.outcome.rps
    (comparison,), _ = compare_all(*sides_of(RunStore(Path("results")), ["old..new"]))
    (row,) = [row for row in comparison.metrics if row.metric.name == "rps"]
    assert row.verdict is ComparisonVerdict.RULES_DIFFER
