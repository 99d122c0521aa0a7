"""A run replaces no file of the user's, and survives the removal of its folder."""

import shutil
from pathlib import Path

import pytest

from confman_tui.session.events import ScenarioStarted
from confman_tui.storage.runs.run_store import RunStore
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

RESULTS = Path("results")
RUN = "--scenario write-1u --rate 5 --duration 4 --late 0"


def kept_files():
    return {path.name: path.read_text() for path in RESULTS.glob("*.kept-*")}


async def test_only_the_files_that_were_edited_are_kept_beside_the_new_ones():
    async with SimulatedCluster() as cluster:
        await run_command(RUN, cluster)
        for name in ("small-write-1u_timeline.csv", "small-write-1u_summary.json"):
            (RESULTS / name).write_text("my notes")
        ended = await run_command(RUN, cluster)
    assert kept_files() == {
        "small-write-1u_timeline.kept-1.csv": "my notes",
        "small-write-1u_summary.kept-1.json": "my notes",
    }
    assert (ended.exit_code, ended.stderr.count("is kept as")) == (0, 1)


@pytest.mark.parametrize("command", [f"{RUN} --report markdown", "drill --headless --rounds 1 --rate 20 --late 0"])
async def test_a_folder_that_is_removed_during_a_run_is_made_again(command):
    async with SimulatedCluster() as cluster:
        cluster.later(2, lambda: shutil.rmtree(RESULTS))
        ended = await run_command(command, cluster)
    assert ended.exit_code == 0, ended.stderr
    run = RunStore(RESULTS).find("latest")
    assert run.manifest.complete
    assert {"events.ndjson.gz", "history.bin.gz", "write.hlog"} <= {path.name for path in run.folder.iterdir()}
    assert (RESULTS / "small-key-registry.json").exists()


@pytest.mark.parametrize("flags", ["--scenario write-1u,read-1u", "--scenario write-1u --repeat 2"])
async def test_the_earlier_runs_of_the_command_get_their_results_back(flags):
    recorded = RecordedEvents()

    def is_second_start(event):
        return len(recorded.of(ScenarioStarted)) == 2

    async with SimulatedCluster() as cluster:
        recorded.when(is_second_start, lambda: cluster.later(1, lambda: shutil.rmtree(RESULTS)))
        ended = await run_command(f"{flags} --rate 5 --duration 3 --late 0 --report html", cluster, recorded)
    assert ended.exit_code == 0, ended.stderr
    store = RunStore(RESULTS)
    assert [run.result().outcome.requests for run in store.stored(store.runs())] == [15, 15]
