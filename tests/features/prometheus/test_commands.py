"""Each command's counters against its results, in the simulation. `scraping` also checks that they never fall."""

import asyncio
import re
from dataclasses import replace
from functools import partialmethod

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.features.ab.runner import ExperimentRunner
from confman_tui.measurement.histogram import decode
from confman_tui.session.events import NoticeGiven, RequestsCounted, SampleRecorded, ScenarioEnded
from confman_tui.session.fresh_cluster.fresh_run import FreshRun
from confman_tui.session.running import warming
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.settings.repeat_command import repeat_command
from tests.support.experiments import plan_of
from tests.support.scrapes import assert_equals_results, scraping
from tests.support.screen_story import sample
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.connection import SimulatedConnection
from tests.support.simulation.locustfile import SimulatedLocustfile
from tests.support.simulation.new_nodes import NewNodes
from tests.support.simulation.session import open_session, run_command, settings_of, simulated_session

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

DOWNTIME = "write_downtime_seconds_total"


async def scraped_command(line, outage_s=0.8):
    with scraping() as scraper:
        async with SimulatedCluster(outage_s=outage_s) as cluster:
            return scraper, await run_command(line, cluster)


@pytest.mark.parametrize(
    "line",
    [
        "--scenario write-1u --duration 3 --repeat 2 --faults 'kill leader @1s for 1s'",
        "--scenario write-1u --scenario read-1u --duration 1",
        "--scenario ycsb-a --users 1,2 --duration 1",
        "drill --rounds 1 --users 1",
        "sweep --entries 20,40 --duration 1",
    ],
)
async def test_the_counters_end_at_the_results(line):
    scraper, ended = await scraped_command(line)
    assert_equals_results(scraper.last, ended.session.result.runs)


async def test_a_long_downtime_counts_while_it_lasts():
    line = "--scenario write-1u --duration 14 --faults 'kill leader @1s for 12s'"
    scraper, ended = await scraped_command(line, outage_s=11.0)
    before_its_end = scraper.series(DOWNTIME)[: 2 * 11]  # two scrapes a second
    assert 2 < before_its_end[-1] < 10
    assert (max(scraper.series("load_users")), max(scraper.series("write_downtime_measured"))) == (1, 1)
    assert scraper.last.total("load_requests_total", outcome="failed") > 0
    assert_equals_results(scraper.last, [ended.result])


async def test_a_run_that_is_stopped_in_a_downtime_counts():
    with scraping() as scraper:
        line = "--scenario write-1u --duration 60 --faults 'pause leader @1s for 30s'"
        async with SimulatedCluster(outage_s=30.0) as cluster, open_session(line, cluster) as (session, recorded):
            running = asyncio.create_task(run_scenarios_in_turn(session, ["write-1u"]))
            await recorded.until(lambda: len(recorded.of(SampleRecorded)) >= 9)
            session.stop()
            await running
    (run,) = session.result.runs
    assert run.outcome.stopped_early
    assert run.outages[0].seconds > 7
    assert_equals_results(scraper.last, [run])


async def test_without_writes_the_downtime_is_unknown_and_without_a_cluster_its_state():
    scraper, _ = await scraped_command("--scenario read-1u --duration 2")
    assert (set(scraper.series(DOWNTIME)), set(scraper.series("write_downtime_measured"))) == ({None}, {0})
    assert (scraper.scrapes[0].total("node_up"), scraper.last.total("node_up")) == (3, None)


async def test_the_histogram_has_the_latencies_of_the_result_and_the_probe_is_left_out():
    scraper, ended = await scraped_command("--scenario read-1u --duration 2 --probe 100ms")
    assert ended.result.watch.probe_writes > 0
    assert_equals_results(scraper.last, [ended.result])
    latencies = decode(ended.result.outcome.histogram)
    count = latencies.get_total_count()
    assert 15_000 < latencies.get_min_value() <= latencies.get_max_value() < 25_000
    assert [scraper.last.total("load_latency_seconds_bucket", le=le) for le in ("0.015", "0.025")] == [0, count]
    sum_s = count * latencies.get_mean_value() / 1e6
    assert scraper.last.total("load_latency_seconds_sum") == pytest.approx(sum_s, rel=0.002)


async def test_a_warm_up_counts_too():
    scraper, ended = await scraped_command("--scenario read-1u --warmup 2 --duration 1")
    outcome = ended.result.outcome
    assert outcome.opening.ok > 0
    assert scraper.last.total("load_requests_total") == outcome.requests + outcome.opening.ok + outcome.ok_from_warmup


async def test_the_trials_of_a_search_count_with_their_warm_ups():
    scraper, ended = await scraped_command("capacity --scenario read-10u --rate 5 --max-rate 10 --step 1")
    trials = [run.outcome for run in ended.session.result.runs]
    assert len(trials) > 1
    in_warm_ups = sum(trial.opening.ok + trial.ok_from_warmup for trial in trials)
    assert scraper.last.total("load_requests_total") == sum(trial.requests for trial in trials) + in_warm_ups


async def test_a_session_that_was_replaced_adds_nothing():
    with scraping() as scraper:
        async with SimulatedCluster() as cluster:
            settings = settings_of("--scenario read-1u", cluster)
            former, present = (simulated_session(settings, RecordedEvents(), cluster) for _ in range(2))
            second = RequestsCounted(replace(sample(1000.0, 0), failed={Cause.TIMEOUT: 10}))
            former.emit(second)
            assert scraper.last.total("load_failures_total") == 0
            present.emit(second)
            assert scraper.last.total("load_failures_total") == 10


async def test_the_load_that_warms_new_nodes_counts_too(monkeypatch):
    monkeypatch.setattr(warming, "WARMING_REQUESTS", 120)
    with scraping() as scraper:
        async with NewNodes() as cluster:
            monkeypatch.setattr(SimulatedConnection, "local_processes", cluster.local_processes)
            ended = await run_command("--scenario read-1u --duration 1", cluster)
    assert scraper.last.total("load_requests_total") == 120 + ended.result.outcome.requests


async def test_the_url_is_told_once_and_not_repeated_with_the_run():
    _, ended = await scraped_command("--scenario read-1u --duration 1 --repeat 2 --listen 127.0.0.1:0")
    (notice,) = (notice for notice in ended.recorded.of(NoticeGiven) if "Prometheus" in notice.text)
    assert ended.stderr.count(notice.text) == 1
    assert "--listen" not in repeat_command(ended.session.settings)


async def two_samples(line, monkeypatch):
    """Return the scraper of an experiment's first two samples, and their runs."""

    def make_session(settings, emit, make_local_cluster):
        assert settings.listen is None
        cluster.begin_anew(settings)
        return simulated_session(settings, emit, cluster)

    def stop_in_time(progress):
        if len(progress.result.experiment.samples) >= 2:
            experiment.stop()

    monkeypatch.setattr(FreshRun, "__init__", partialmethod(FreshRun.__init__, make_session=make_session))
    recorded = RecordedEvents()
    with scraping("ab") as scraper:
        async with SimulatedCluster(outage_s=0.8) as cluster:
            plan = plan_of(f"--demo --listen 127.0.0.1:0 {line}")
            experiment = ExperimentRunner(plan, lambda settings: cluster, stop_in_time)
            experiment.event_sink = recorded
            await experiment.run()
    return scraper, [event.result for event in recorded.of(ScenarioEnded)]


async def test_the_counters_go_on_through_the_sessions_of_an_experiment(monkeypatch, capsys):
    scraper, runs = await two_samples("--fault kill --warmup 0 --users 1", monkeypatch)
    assert [len(run.outages) for run in runs] == [1, 1]
    assert_equals_results(scraper.last, runs)
    assert scraper.last.total("elections_total") == 2
    assert re.fullmatch(r"metrics for Prometheus at http://127.0.0.1:\d+/metrics\n", capsys.readouterr().err)


async def test_the_separate_warm_up_of_a_locustfile_counts_too(monkeypatch):
    SimulatedLocustfile(monkeypatch)
    scraper, runs = await two_samples("-f own.py --warmup 2 --duration 1", monkeypatch)
    measured = sum(run.outcome.requests for run in runs)
    assert scraper.last.total("load_requests_total") == pytest.approx(3 * measured, rel=0.2)
