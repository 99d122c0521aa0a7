"""``--reads``: who is sent what, and where that is reported."""

import csv
from pathlib import Path

import pytest

from confman_tui.commands.results_only import results_only
from tests.support.lying_servers import Whole
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]

PLACES = ("first", "leader", "last")


@pytest.fixture
async def cluster(simulation):
    """The leader is in second place, so that the entry is a follower."""
    async with Whole() as cluster:
        cluster.leader = 1
        yield cluster


async def figures(scenario, reads, cluster):
    """A short run's document; each node's entry by its place among the nodes."""
    ended = await run_command(f"--json --scenario {scenario} --duration 400ms --reads {reads}", cluster)
    assert ended.exit_code == 0, ended.stderr
    (outcome,) = ended.document["scenarios"]
    assert outcome["failures"] == 0
    assert ("reads from" in ended.stderr) == (reads != "all")
    assert sum(held["requests"] for held in outcome["by_node"]) == outcome["requests"]
    assert sum(held["rps"] for held in outcome["by_node"]) == pytest.approx(outcome["rps"], abs=0.01)
    return {**outcome, "nodes": {PLACES[cluster.urls.index(held["node"])]: held for held in outcome["by_node"]}}


@pytest.mark.parametrize("leader", [0, 1])
async def test_one_reader_reads_from_the_entry_and_the_table_names_it(cluster, leader, tmp_path):
    cluster.leader = leader
    outcome = await figures("read-1u", "all", cluster)
    (held,) = outcome["by_node"]
    assert (held["node"], outcome["reads"]) == (cluster.urls[0], "all")
    assert [held[name] for name in ("p50_us", "p99_us")] == [outcome["p50_us"], outcome["p99_us"]]
    timeline = (tmp_path / "results" / "small-read-1u_timeline.csv").read_text().splitlines()
    assert sum(int(row["sent 127.0.0.1:6100"]) for row in csv.DictReader(timeline)) == outcome["requests"]
    assert "read-1u: reads from :6100" in results_only(Path("results"), as_json=False, verbose=False)


async def test_with_followers_reads_leave_the_leader_alone_and_writes_go_to_it(cluster):
    outcome = await figures("mixed-10u", "followers", cluster)
    nodes = outcome["nodes"]
    assert set(nodes) == set(PLACES)
    assert (nodes["leader"]["reads"], nodes["leader"]["writes"]) == (0, outcome["writes_ok"])
    assert nodes["first"]["writes"] == nodes["last"]["writes"] == outcome["redirected"] == 0
    assert min(nodes["first"]["reads"], nodes["last"]["reads"]) > 0
