"""An exception in any background task ends a command in order. The tasks are found by running the command."""

import asyncio
import shutil
import sys
from pathlib import Path

import pytest

from confman_tui.core import event_loop
from confman_tui.core.errors import EXIT_CRASH
from confman_tui.core.supervision import report_unexpected
from confman_tui.session.events import FaultCaused, ScenarioStarted
from confman_tui.session.fresh_cluster.fresh_run import FreshRun
from confman_tui.storage.runs.run_data import load_run_data
from confman_tui.storage.runs.run_store import RunStore
from tests.support.lying_servers import Whole
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command, settings_of, simulated_session

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

FAILS_AFTER_S = 4.0


class PlantedError(Exception):
    pass


class Planter:
    """A task factory. The first task of ``target`` fails when it ends, when it is cancelled, or after a while."""

    def __init__(self, target=None):
        self.found = set()
        self.has_raised = False
        self._target = target

    def __call__(self, loop, work, **options):
        name = getattr(work, "__qualname__", "")
        if self._is_from_start_task():
            self.found.add(name)
            if name == self._target:
                self._target = None
                work = self._failing(work)
        return asyncio.Task(work, loop=loop, **options)

    @staticmethod
    def _is_from_start_task():
        frame = sys._getframe(2)
        while frame.f_globals["__name__"].startswith("asyncio"):
            frame = frame.f_back
        return frame.f_code is event_loop.start_task.__code__

    async def _failing(self, work):
        try:
            await asyncio.wait_for(work, FAILS_AFTER_S)
        finally:
            self.has_raised = True
            raise PlantedError


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("line", "known_task"),
    [
        ("drill --rounds 1 --users 3", "RegisterWorkload._read_loop"),
        ("watch --for 6s", "UnlistedMembers.check_forever"),
        ("status", "Monitor._drain_forever"),
    ],
)
async def test_an_exception_in_each_task_in_turn(line, known_task):
    async with SimulatedCluster() as cluster:
        tasks = await tasks_of(line, cluster)
        assert known_task in tasks
        for name in sorted(tasks):
            await assert_ends_in_order(line, cluster, name)


@pytest.mark.heavy
async def test_an_exception_in_each_task_that_a_trial_has_beyond_a_plain_run():
    plain = "--scenario write-1u --duration 4"
    trial = f"{plain} --faults 'pause leader @1s for 2s' --as-trial"
    async with SimulatedCluster() as cluster:
        tasks = await tasks_of(trial, cluster) - await tasks_of(plain, cluster)
        assert "ProgressMonitor._follow" in tasks
        for name in sorted(tasks):
            await assert_ends_in_order(trial, cluster, name)


async def tasks_of(line, cluster):
    cluster.begin_anew(None)
    asyncio.get_running_loop().set_task_factory(discovery := Planter())
    assert (await run_command(line, cluster)).exit_code == 0
    return discovery.found


async def assert_ends_in_order(line, cluster, failing_task):
    cluster.begin_anew(None)
    for folder in ("results", "state_home"):
        shutil.rmtree(folder, ignore_errors=True)
    asyncio.get_running_loop().set_task_factory(planter := Planter(failing_task))
    ended = await run_command(line, cluster)
    assert planter.has_raised, failing_task
    assert ended.exit_code == EXIT_CRASH, failing_task
    assert "PlantedError" in saved_traceback(), failing_task
    assert await is_no_node_paused(cluster), failing_task


async def is_no_node_paused(cluster):
    await asyncio.sleep(2 * cluster.return_s)
    return all(running.is_set() for running in cluster.running.values())


def saved_traceback():
    (path,) = Path().rglob("traceback-*.txt")
    return path.read_text()


def failing_after(kind, seconds):
    recorded = RecordedEvents()
    later = asyncio.get_running_loop().call_later
    recorded.when(lambda event: isinstance(event, kind), lambda: later(seconds, report_unexpected, PlantedError()))
    return recorded


@pytest.mark.heavy
async def test_the_run_ends_its_keys_are_removed_and_it_is_saved_as_failed():
    async with Whole() as cluster:
        ended = await run_command("--scenario write-1u --duration 60", cluster, failing_after(ScenarioStarted, 2))
        assert not any(node.entries for node in cluster.nodes)
    assert ended.exit_code == EXIT_CRASH
    assert ended.result.duration_s < 3
    assert 130 not in [reason.code for reason in ended.session.result.verdict.reasons]
    assert load_run_data(RunStore(Path("results")).find("latest")).verdict.exit_code == EXIT_CRASH


@pytest.mark.heavy
async def test_a_fault_is_undone():
    async with SimulatedCluster() as cluster:
        line = "--scenario write-1u --duration 60 --faults 'pause leader @1s for 50s'"
        ended = await run_command(line, cluster, failing_after(FaultCaused, 2))
        assert await is_no_node_paused(cluster)
    assert ended.exit_code == EXIT_CRASH


async def test_a_trial_or_sample_ends_its_whole_command(tmp_path):
    async with SimulatedCluster() as cluster:
        settings = settings_of("--scenario write-1u --duration 60", cluster)
        recorded = failing_after(ScenarioStarted, 2)
        fresh = FreshRun(settings, recorded, None, tmp_path, lambda *given: simulated_session(*given[:2], cluster))
        with pytest.raises(PlantedError):
            await fresh.take()
    assert not fresh.session.is_open
