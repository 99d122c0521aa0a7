"""Each figure of a run agrees with the log of a server whose speed is set by a rule."""

import random
from pathlib import Path

import pytest

from confman_tui.results.series_text import series_headline_texts
from confman_tui.session.events import SeriesEnded
from confman_tui.session.running import changes
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.runs.result_files import read_summary
from tests.support.simulation import engine
from tests.support.simulation.session import open_session, run_command
from tests.support.timed_cluster import TimedCluster, all_fail, all_hang, constant, every, figures_in, one_hangs, queue

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]
SERVERS = ("constant", "long tail", "queue", "hang", "outage", "fast errors")
NETWORK_US = 10_000
"""The simulated network's share of a latency, with a new connection and a redirect."""


@pytest.fixture(autouse=True)
def no_delay_in_users(monkeypatch):
    monkeypatch.setattr(engine, "REQUEST_S", 0.0)


async def run_on(takes, line, *others):
    async with TimedCluster(takes, *others) as cluster:
        return await run_command(f"--json --poll 1s --poll-alert 500ms --no-cleanup {line}", cluster), cluster.log


def random_server(kind, chance, *, rate, warmup_s, duration_s):
    """Return (its rule, the limits of what it can deliver)."""
    usual_s = chance.uniform(0.05, 0.3)
    end_s = warmup_s + duration_s
    match kind:
        case "constant":
            return constant(chance.choice([usual_s, 5 * usual_s])), {}
        case "long tail":
            return lambda at_s, number: min(2.0, usual_s * chance.lognormvariate(0, 1)), {}
        case "queue":
            max_rps = chance.choice([0.75, 0.9, 1.3]) * (rate or 40)
            return queue(max_rps), {"max_rps": max_rps}
        case "hang":
            return one_hangs(chance.uniform(0, end_s), chance.choice([2.5, 6]), otherwise=usual_s), {}
        case "outage" if chance.random() < 0.5:
            from_s = end_s - chance.uniform(1, 3)
            return all_hang(from_s, end_s + 1, otherwise=usual_s), {"hangs_from_s": from_s}
        case "outage":
            return chance.choice([all_hang, all_fail])(0.5, 2.5, otherwise=usual_s), {}
        case "fast errors":
            return lambda at_s, number: -0.001 if chance.random() < 0.2 else usual_s, {}


@pytest.mark.parametrize(
    "seed",
    [0, 1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3))],
)
@pytest.mark.parametrize("loop", ["open", "closed"])
@pytest.mark.parametrize("server", SERVERS)
async def test_a_random_load_on_a_random_server_has_the_figures_of_the_servers_log(server, loop, seed):
    chance = random.Random(f"{server} {loop} {seed}")
    rate = chance.randint(20, 50) if loop == "open" else None
    times = {"warmup_s": chance.choice([0, 2]), "duration_s": chance.randint(5, 7)}
    takes, limits = random_server(server, chance, rate=rate, **times)
    users = chance.randint(2, 80 if server == "queue" else 10)
    load = f"--rate {rate} --users 250" if rate else f"--users {users}"
    scenario = chance.choice(["write-stress-10u", "read-10u", "mixed-10u --writes leader"])
    line = f"--scenario {scenario} {load} --warmup {times['warmup_s']} --duration {times['duration_s']}"
    ended, log = await run_on(takes, f"{line} --request-timeout 5s")

    expected = figures_in(log, timeout_s=5, **limits, **times)
    tolerance = 0.03
    if server == "outage":  # the requests that were in flight at its edge may count for either side
        tolerance += min(entry.took_s for entry in log if not entry.is_error) / times["duration_s"]
    saved, _ = read_summary(Path(ended.result.files[-1]))
    for reported in (*ended.document["scenarios"], scenario_document(saved)):
        assert reported["window_s"] == pytest.approx(times["duration_s"], abs=1e-3)
        assert (reported["requests"], reported["failures"]) == (expected["requests"], expected["failures"])
        for name in ("rps", "read_rps", "write_rps"):
            assert reported[name] == pytest.approx(expected[name], abs=tolerance * expected["rps"]), name
        for name in ("p50_us", "p99_us", "max_us"):
            assert reported[name] == pytest.approx(expected[name], abs=NETWORK_US), name
        for parts in (reported["by_node"], reported["operations"].values()):
            assert sum(part["rps"] for part in parts) == pytest.approx(reported["rps"], abs=0.01)


@pytest.mark.parametrize(
    ("server", "load", "true_rps"),
    [
        (lambda: one_hangs(5, 6, otherwise=0.049), "--duration 6 --request-timeout 8s", 198),
        (lambda: constant(1.5), "--rate 50 --duration 5", 50),
        (lambda: every(2, 1.5, otherwise=0.005), "--rate 50 --duration 5", 50),
        (lambda: queue(50), "--rate 100 --duration 5 --request-timeout 10s", 50),
        (lambda: queue(48), "--rate 50 --duration 5", 48),
        (lambda: queue(50), "--rate 100 --duration 3 --warmup 2 --request-timeout 10s", 50),
        (lambda: queue(50), "--rate 100 --duration 3 --warmup 2 --users 10", 50),
        (lambda: queue(50), "--users 80 --duration 4 --request-timeout 8s", 50),
        (lambda: queue(50), "--users 100 --duration 15 --request-timeout 8s", 50),
        (lambda: queue(50, refuses_after_s=1), "--rate 100 --duration 4", 50),
        (lambda: all_hang(0.5, 3, otherwise=0.005), "--rate 50 --duration 5 --warmup 3", 50),
        (lambda: all_hang(0.5, 3, otherwise=0.015), "--rate 50 --duration 5 --warmup 3 --users 1", 50),
    ],
    ids=[
        "last hangs",
        "slow",
        "half slow",
        "queue",
        "slight overload",
        "warm queue",
        "few users",
        "80 users",
        "100 users",
        "sheds load",
        "warm-up hung",
        "warm-up unsent",
    ],
)
async def test_the_edges_of_the_window_change_no_throughput_and_make_no_trend(server, load, true_rps):
    ended, _ = await run_on(server(), f"--scenario read-10u {load}")
    assert ended.result.outcome.rps == pytest.approx(true_rps, rel=0.03)
    assert ended.result.trend is None


@pytest.mark.parametrize(("outage", "timeout"), [(all_hang, "10s"), (all_hang, "2s"), (all_fail, "2s")])
async def test_an_outage_in_the_second_half_halves_the_throughput(outage, timeout):
    line = f"--scenario read-10u --rate 50 --duration 10 --request-timeout {timeout} --threshold 'read.rps[2s]>1'"
    ended, _ = await run_on(outage(5, 10.2, otherwise=0.005), line)
    assert ended.result.outcome.rps == pytest.approx(25, rel=0.03)
    assert ended.exit_code == 9


async def test_the_last_window_has_the_latency_of_the_last_responses_but_not_their_wait():
    limits = "--threshold 'read.max[2s]<1s' --threshold 'read.rps[1s]>8' --threshold 'read.rps>9.9'"
    ended, _ = await run_on(every(40, 1.9, otherwise=0.05), f"--scenario read-10u --rate 10 --duration 4 {limits}")
    slowest, *rates = ended.result.thresholds
    assert (slowest.state, slowest.why) == ("broken", "in 1 of 3 windows, first after 4 s")
    assert [rate.state for rate in rates] == ["held", "held"]


async def test_a_last_window_that_fails_with_abort_ends_the_repeats():
    line = "--scenario read-10u --rate 10 --duration 2 --repeat 2 --threshold 'read.max[1s]<1s abort'"
    ended, log = await run_on(every(20, 1.5, otherwise=0.05), line)
    assert (ended.result.aborted, len(log)) == (True, 20)


async def test_requests_of_the_warm_up_that_end_late_fail_no_limit():
    def takes(at_s, number):
        return {9: 1.5, 10: -1.5}.get(number, 0.05)

    limits = "--threshold 'read.max[1s]<1s' --threshold 'failures.count==0 abort'"
    ended, _ = await run_on(takes, f"--scenario read-10u --rate 10 --warmup 1 --duration 3 {limits}")
    assert (ended.result.outcome.requests, ended.result.outcome.ok_from_warmup) == (30, 1)
    assert ended.session.result.verdict.reasons == ()


@pytest.mark.parametrize("last_takes_s", [1.5, 60, -0.01])
async def test_the_wait_for_the_last_write_is_no_downtime(last_takes_s):
    line = "--scenario write-10u --rate 10 --duration 3 --probe 0 --threshold 'downtime.count==0'"
    ended, _ = await run_on(every(30, last_takes_s, otherwise=0.02), line)
    assert (ended.result.outages, ended.exit_code) == ((), 0)


@pytest.mark.parametrize(("rates", "begins"), [("40, 53", "keeps up with 40 req/s"), ("60, 70", "60/s achieved ")])
async def test_a_series_keeps_up_only_with_what_the_server_can_serve(rates, begins):
    ended, _ = await run_on(queue(50), f"--scenario read-10u --rate '{rates}' --step 3s")
    (event,) = ended.recorded.of(SeriesEnded)
    (text,) = series_headline_texts(event.series)
    assert text.startswith(begins)


async def test_a_capacity_search_with_a_generous_limit_sustains_no_more_than_the_server_can_serve():
    async with TimedCluster(queue(50)) as cluster:
        ended = await run_command("capacity --scenario read-10u --rate 60 --step 2s --threshold 'p99<2s'", cluster)
    (event,) = ended.recorded.of(SeriesEnded)
    assert 45 <= event.series.capacity.rps <= 52


@pytest.mark.parametrize(
    ("second_takes_s", "flags", "stored_writes"), [(60, "", 40), (-0.01, "", 20), (60, "--verify off", None)]
)
async def test_written_bytes_are_those_that_the_server_stored(second_takes_s, flags, stored_writes):
    line = f"--scenario write-10u --rate 20 --duration 2 --payload 1000 {flags}"
    ended, _ = await run_on(every(2, second_takes_s, otherwise=0.02), line)
    assert ended.result.written_bytes == (stored_writes and 1000 * stored_writes)


async def test_reads_get_values_of_a_payload_that_was_changed_after_seeding():
    async with TimedCluster(constant(0.05)) as cluster, open_session("--duration 1", cluster) as (session, _):
        await run_scenarios_in_turn(session, ["read-1u"])
        changes.configure(session, NextRuns(duration_s=1.0, payload_bytes=3000))
        (result,) = await run_scenarios_in_turn(session, ["read-1u"])
        sizes = {len(cluster.nodes[0].entries[key]) for key in session.cluster.dataset.keys}
    assert (sizes, result.payload_bytes, result.outcome.failures) == ({3000}, 3000, 0)
