"""A writing scenario that the dashboard starts alone begins with the seeded data, so that its runs can be compared."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.results.comparison.comparability import shown_comparison
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.session.events import Phase, PhaseChanged
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.runs.run_store import RunStore
from tests.support.lying_servers import Whole
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.session import open_session, request_scenarios, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]
WRITE = ("write-10u",)


@pytest.mark.parametrize(("flags", "is_fresh"), [("", True), ("--no-cleanup", False)])
async def test_a_change_is_shown_only_if_compare_accepts_the_runs(flags, is_fresh):
    async with Whole() as cluster, open_session(f"--duration 2 {flags}", cluster, interactive=True) as opened:
        first, second = await request_scenarios(*opened, WRITE, WRITE)
    store = RunStore(Path("results"))
    comparison = compare_runs([store.find(first.run_id)], [store.find(second.run_id)], anyway=True)
    assert (second.entries_before == FEW_KEYS) == is_fresh
    assert (not comparison.not_comparable) == is_fresh
    assert second.comparison.comparable == is_fresh
    of_a_release = replace(second, comparison=replace(second.comparison, comparable=None))
    assert [shown_comparison(one) is not None for one in (second, of_a_release)] == [is_fresh] * 2


@pytest.mark.parametrize("queued", [False, True])
async def test_only_a_writing_scenario_of_its_own_key_resets_the_data(queued):
    async with Whole() as cluster, open_session("--duration 1", cluster, interactive=True) as opened:
        results = await request_scenarios(
            *opened, ("write-1u", "write-10u"), ("read-1u",), ("mixed-10u",), queued=queued
        )
    assert [result.entries_before == FEW_KEYS for result in results] == [True, False, False, True]


async def test_nothing_is_reset_if_nothing_was_written():
    async with Whole() as cluster, open_session("--duration 1", cluster, interactive=True) as (session, recorded):
        await request_scenarios(session, recorded, ("read-1u",), WRITE)
        assert Phase.CLEANING not in [event.phase for event in recorded.of(PhaseChanged)]


async def test_the_first_run_does_not_start_with_what_an_earlier_session_left_in_the_tier():
    async with Whole() as cluster:
        await run_command("--scenario write-10u --duration 1 --no-cleanup", cluster)
        for node in cluster.nodes:
            node.entries["theirs", "key-1"] = "kept"
        async with open_session("--duration 1", cluster, interactive=True) as opened:
            (result,) = await request_scenarios(*opened, WRITE)
    assert result.entries_before == FEW_KEYS
    assert cluster.nodes[0].entries["theirs", "key-1"] == "kept"


@pytest.mark.parametrize("lost", [0, 1])
async def test_the_reset_does_not_hide_a_seeded_key_that_a_fault_between_the_runs_lost(lost):
    async with SimulatedCluster() as cluster, open_session("--duration 3", cluster, interactive=True) as opened:
        session, _ = opened
        await request_scenarios(*opened, WRITE)
        faults = session.cluster.incidents.fault_tracker
        faults.inject(FaultKind.KILL, cluster.leader, BY_USER)
        await asyncio.sleep(3)
        faults.undo_all(by=BY_USER)
        await asyncio.sleep(3)
        for place in session.cluster.dataset.keys[:lost]:
            cluster.servers.lose(*place, 0, 1, 2)
        (result,) = await request_scenarios(*opened, WRITE)
    assert result.entries_before == FEW_KEYS - lost
    assert result.verification.lost_seeded == lost
