"""Confman's cold nodes on this machine are warmed before they are measured, and no others."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.core import paths
from confman_tui.core.errors import EXIT_OK
from confman_tui.faults.local_nodes import LocalNodeProcess
from confman_tui.observer.scraper import CommitCounts
from confman_tui.results.run_kind import RunKind
from confman_tui.results.warmth import Warmth
from confman_tui.session.events import Phase, PhaseChanged, ProgressMade, ScenarioStarted
from confman_tui.session.running import warming
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.systems.launch import confman_launch
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.connection import SimulatedConnection
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.locustfile import SimulatedLocustfile
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.new_nodes import COLD_S, NewNodes
from tests.support.simulation.session import open_session, request_scenarios, run_command
from tests.support.waiting import until

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

REQUESTS = 120
READ = "--scenario read-1u --duration 1"
COLD_NOTE = "measured on cold nodes"


@pytest.fixture
async def cluster(simulation, monkeypatch):
    """New nodes on this machine, with a short warm-up."""
    monkeypatch.setattr(warming, "WARMING_REQUESTS", REQUESTS)
    async with NewNodes() as cluster:
        monkeypatch.setattr(SimulatedConnection, "local_processes", cluster.local_processes)
        yield cluster


def is_warming(event):
    return isinstance(event, PhaseChanged) and event.phase is Phase.WARMING


def warmups_in(recorded):
    return sum(map(is_warming, recorded.events))


def saved_warmth():
    runs = sorted(RunStore(Path("results")).runs(), key=lambda run: run.started)
    return [run.warmth for run in runs if run.kind not in (RunKind.SERIES, RunKind.SWEEP)]


async def test_the_run_has_the_warm_speed_and_none_of_the_requests_or_keys(cluster):
    ended = await run_command(f"{READ} --threshold 'max<{COLD_S}s' --no-cleanup", cluster)
    assert ended.exit_code == EXIT_OK
    assert (ended.result.entries_before, ended.result.outcome.writes_ok) == (FEW_KEYS, 0)
    assert ended.result.outcome.requests < 60
    assert saved_warmth() == [ended.result.warmth] == [Warmth.WARM]
    assert cluster.warming.total() == REQUESTS
    assert cluster.keys_of_warming == []
    assert ended.stderr.count("warming new nodes") == 1
    assert COLD_NOTE not in ended.stdout


async def test_ten_users_read_from_all_nodes_and_write_one_request_in_ten_whatever_the_run_does(cluster, monkeypatch):
    monkeypatch.setattr(warming, "WARMING_REQUESTS", 1000)
    ended = await run_command(f"{READ} --rate 2 --reads leader --payload 20KB", cluster)
    reads = [cluster.warming["GET", node] for node in range(3)]
    assert min(reads) > 100
    assert sum(reads) == pytest.approx(900, abs=40)
    assert 95 <= len(cluster.warming_keys) <= 100
    assert cluster.warming_value_sizes == {16}
    progress = [event for event in ended.recorded.of(ProgressMade) if event.activity is Phase.WARMING]
    assert (progress[-1].done, progress[-1].total) == (1000, 1000)
    assert {event.sample.users for event in ended.recorded.of(warming.WarmingSampled)} == {10}


@pytest.mark.parametrize(
    "line",
    [
        "--scenario write-1u,read-1u --duration 1",
        "--scenario write-1u --count 5",
        "--scenario write-1u --users 1,2 --step 1",
        "--scenario write-1u --duration 1 --repeat 2",
        "--scenario ycsb-a --users 1 --count 5 --payload 16",
        "capacity --scenario read-10u --users 1 --rate 5 --max-rate 5 --step 1 --threshold 'p99<1s'",
        "sweep --entries 20 --duration 1",
        "-f own.py --duration 1",
    ],
)
async def test_each_kind_of_run_is_warmed_once(cluster, monkeypatch, line):
    if line.startswith("-f"):
        SimulatedLocustfile(monkeypatch)
    ended = await run_command(line, cluster)
    events = ended.recorded.events
    assert warmups_in(ended.recorded) == 1
    assert not any(isinstance(event, ScenarioStarted) for event in events[: [*map(is_warming, events)].index(True)])
    assert set(saved_warmth()) == {Warmth.WARM}


@pytest.mark.parametrize("flags", ["--warmup 0", "--warmup 1", "--read-only --namespace mine"])
async def test_flags_that_replace_or_forbid_it_give_a_cold_run_that_says_so_once(cluster, flags):
    cluster.namespaces["mine"] = ""
    for node in cluster.nodes:
        node.entries["mine", "key"] = "value"
    ended = await run_command(f"--scenario read-1u,read-10u --duration 1 {flags}", cluster)
    assert not cluster.warming
    assert saved_warmth() == [Warmth.COLD] * 2
    assert (ended.stdout + ended.stderr).count("cold nodes,") == 1
    assert ended.exit_code == EXIT_OK


async def test_the_command_that_repeats_a_run_keeps_a_warm_up_of_zero(cluster):
    assert "--warmup" in (await run_command(f"{READ} --warmup 0", cluster)).result.reproduce
    assert "--warmup" not in (await run_command(READ, cluster)).result.reproduce


async def test_a_warm_up_of_the_users_own_counts(cluster):
    cluster.commits = [990.0] * 3
    await run_command("--scenario write-10u --warmup 2 --duration 1", cluster)
    cluster.restart(0)
    await run_command(f"{READ} --rate 1 --warmup 60", cluster)
    assert saved_warmth() == [Warmth.WARM] * 2


async def test_a_drill_gets_none_and_records_its_cold_nodes(monkeypatch):
    async def few_commits(connection):
        return CommitCounts(dict.fromkeys(connection.nodes, 1))

    monkeypatch.setattr(SimulatedConnection, "_commit_counts", few_commits)
    process = LocalNodeProcess("new", 1.0)
    monkeypatch.setattr(SimulatedConnection, "local_processes", lambda connection, nodes: dict.fromkeys(nodes, process))
    async with SimulatedCluster(outage_s=0.8) as cluster:
        ended = await run_command("drill --rounds 1 --users 1 --rate 8", cluster)
    assert (warmups_in(ended.recorded), saved_warmth()) == (0, [Warmth.COLD])


async def test_a_run_with_faults_gets_none(cluster):
    commands = "--fault-cmd 'true {signal} {port}' --restart-cmd 'true {port}' --yes"
    async with open_session(f"{READ} --faults 'kill follower @0.5s' {commands}", cluster) as (session, recorded):
        await warming.warm_new_nodes(session)
    assert not warmups_in(recorded)


async def test_the_sample_of_a_build_is_warmed_once_even_without_the_counter(cluster):
    cluster.commits = [None] * 3
    async with open_session("--duration 1", cluster) as (session, recorded):
        session.is_sample = True
        session.settings = replace(session.settings, launch_spec=confman_launch(Path("build")))
        await run_scenarios_in_turn(session, ["read-1u", "write-1u"])
    assert (warmups_in(recorded), cluster.warming.total()) == (1, REQUESTS)


@pytest.mark.parametrize(
    ("commits", "is_demo", "warmups", "warmth"),
    [
        ([1000, 5000, 5000], False, 0, Warmth.WARM),
        ([5000, 995, 5000], False, 1, Warmth.WARM),
        ([None, 1, None], False, 1, Warmth.WARM),
        ([None, 5000, 5000], False, 0, Warmth.UNKNOWN),
        ([None, None, None], False, 0, Warmth.UNKNOWN),
        ([1, 1, 1], True, 0, Warmth.UNKNOWN),
    ],
)
async def test_the_counters_from_before_the_seeding_decide(cluster, commits, is_demo, warmups, warmth):
    cluster.commits = commits
    cluster.is_demo = is_demo
    ended = await run_command(READ, cluster)
    assert (warmups_in(ended.recorded), saved_warmth()) == (warmups, [warmth])


async def test_nodes_elsewhere_are_not_warmed_and_their_past_is_not_taken_on_trust(cluster):
    cluster.started_at = None
    assert COLD_NOTE in (await run_command("--scenario read-1u --rate 0.5 --duration 61", cluster)).stdout
    await run_command(READ, cluster)
    cluster.commits = [1.0] * 3
    await run_command(READ, cluster)
    assert not cluster.warming
    assert saved_warmth() == [Warmth.COLD, Warmth.UNKNOWN, Warmth.COLD]


@pytest.mark.parametrize("first", [READ, "--scenario read-1u --rate 0.5 --duration 61 --warmup 0"])
async def test_a_later_command_knows_the_warm_up_or_a_minute_of_load_until_a_node_is_restarted(cluster, first):
    await run_command(first, cluster)
    assert not warmups_in((await run_command(READ, cluster)).recorded)
    cluster.started_at = simulated_now()  # its counter shows nothing
    assert warmups_in((await run_command(READ, cluster)).recorded) == 1
    assert saved_warmth()[1:] == [Warmth.WARM] * 2


@pytest.mark.parametrize(("has_state_folder", "warmups"), [(True, 0), (False, 1)])
async def test_a_command_in_another_folder_knows_the_warm_up_from_the_state_folder(cluster, has_state_folder, warmups):
    if not has_state_folder:
        paths.ensure_folder(paths.state_dir())
        paths.warmth_notes_dir().touch()
    await run_command(f"{READ} --output-dir elsewhere", cluster)
    assert max(cluster.commits) < 1000
    assert (warmups_in((await run_command(READ, cluster)).recorded), saved_warmth()) == (warmups, [Warmth.WARM])


@pytest.mark.parametrize(("later_commits", "warmups"), [(0, 1), (10, 0)])
async def test_the_seeding_of_an_earlier_command_does_not_make_nodes_warm(cluster, later_commits, warmups):
    cluster.commits = [993.0] * 3
    await run_command(f"{READ} --warmup 0", cluster)
    assert min(cluster.commits) >= 1000
    cluster.commits = [count + later_commits for count in cluster.commits]
    assert warmups_in((await run_command(READ, cluster)).recorded) == warmups


async def test_the_dashboard_warms_when_a_run_is_asked_for_and_again_after_a_restart(cluster):
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        assert not cluster.warming
        await request_scenarios(session, recorded, ("read-1u",), ("write-1u",))
        assert warmups_in(recorded) == 1
        cluster.restart(2)
        await request_scenarios(session, recorded, ("read-1u",))
        assert warmups_in(recorded) == 2
    assert saved_warmth() == [Warmth.WARM] * 3


def soon_after_it_begins(recorded, command, after_s=0.3):
    recorded.when(is_warming, lambda: asyncio.get_running_loop().call_later(after_s, command))


async def test_a_skip_begins_the_run_and_holds_for_the_next(cluster):
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        soon_after_it_begins(recorded, session.stops.warming.set)
        await request_scenarios(session, recorded, ("read-1u", "write-1u"), ("read-1u",))
        assert cluster.keys_of_warming == []
    assert warmups_in(recorded) == 1
    assert 0 < cluster.warming.total() < REQUESTS
    assert saved_warmth() == [Warmth.COLD] * 3
    assert recorded.texts().count("cold nodes") == 1
    assert "given up" not in recorded.texts()


@pytest.mark.parametrize("after_s", [0.0, 0.005, 0.3])
async def test_a_stop_leaves_no_run_and_no_key_and_the_next_run_is_warmed(cluster, after_s):
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        soon_after_it_begins(recorded, session.stop, after_s)
        assert await run_scenarios_in_turn(session, ["read-1u", "write-1u"]) == ()
        assert (cluster.keys_of_warming, saved_warmth()) == ([], [])
        assert session.result.verdict.exit_code == EXIT_OK
        await request_scenarios(session, recorded, ("read-1u",))
    assert (warmups_in(recorded), saved_warmth()) == (2, [Warmth.WARM])


@pytest.mark.parametrize(("is_skipped", "warmups", "warmth"), [(True, 1, Warmth.COLD), (False, 2, Warmth.WARM)])
async def test_the_writes_of_an_unfinished_warm_up_do_not_make_the_nodes_warm(
    cluster, monkeypatch, is_skipped, warmups, warmth
):
    monkeypatch.setattr(warming, "WARMING_REQUESTS", 10_000)
    cluster.commits = [995.0] * 3
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):

        async def end_late():
            await until(lambda: sum(cluster.warming["PUT", node] for node in range(3)) >= 30)
            monkeypatch.setattr(warming, "WARMING_REQUESTS", REQUESTS)
            (session.stops.warming.set if is_skipped else session.stop)()

        await asyncio.gather(run_scenarios_in_turn(session, ["read-1u"]), end_late())
        await request_scenarios(session, recorded, ("read-1u",))
    assert (warmups_in(recorded), set(saved_warmth())) == (warmups, {warmth})


async def test_a_dashboard_on_warm_nodes_says_nothing_of_cold_ones(cluster):
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        await request_scenarios(session, recorded, ("read-1u",))
    assert (warmups_in(recorded), saved_warmth()) == (1, [Warmth.WARM])
    assert "cold" not in recorded.texts()


@pytest.mark.parametrize(("failing", "warmth"), [({0}, Warmth.WARM), ({0, 1, 2}, Warmth.UNKNOWN)])
async def test_warm_nodes_whose_scrape_fails_are_never_cold_or_warmed(cluster, failing, warmth):
    cluster.commits = [5000] * 3
    async with open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        await request_scenarios(session, recorded, ("read-1u",))
        cluster.failing_scrapes = failing
        await request_scenarios(session, recorded, ("read-1u",))
    assert (warmups_in(recorded), saved_warmth()) == (0, [Warmth.WARM, warmth])


async def test_slow_nodes_get_ninety_seconds(cluster, monkeypatch):
    monkeypatch.setattr(warming, "WARMING_REQUESTS", 10_000)
    monkeypatch.setattr("tests.support.simulation.new_nodes.COLD_S", 1.5)
    cluster._warm_after = 10_000
    ended = await run_command(READ, cluster)
    (began,) = filter(is_warming, ended.recorded.events)
    assert ended.recorded.of(ScenarioStarted)[0].at - began.at == pytest.approx(91, abs=2)
    assert saved_warmth() == [Warmth.WARM]


async def test_failing_requests_warm_nothing_and_fail_no_run(cluster, monkeypatch):
    monkeypatch.setattr(warming, "WARMING_REQUESTS", 10_000)
    monkeypatch.setattr(warming, "_GIVE_UP_AFTER_S", 2.0)
    cluster.warming_status = 500
    ended = await run_command("--scenario read-1u,write-1u --duration 1", cluster)
    assert (ended.exit_code, warmups_in(ended.recorded), saved_warmth()) == (EXIT_OK, 1, [Warmth.COLD] * 2)
    assert ended.recorded.texts().count("given up") == 1
    (began,) = filter(is_warming, ended.recorded.events)
    assert ended.recorded.of(ScenarioStarted)[0].at - began.at == pytest.approx(3, abs=1.5)
