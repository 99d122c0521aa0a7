"""What a system or a workload does not allow is refused by name, before anything is written."""

import pytest

from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin
from tests.support.simulation.session import run_command
from tests.support.workloads import workload_flags

pytestmark = pytest.mark.usefixtures("simulation")


@pytest.mark.parametrize(
    ("line", "named"),
    [
        ("clean --yes", "clean needs a plug-in with `keys`"),
        ("--no-cleanup", "--no-cleanup needs a plug-in with `keys`"),
        ("--read-only --namespace mine", "--namespace is not available"),
        ("--scenario cas-10u", "needs cas"),
    ],
)
async def test_what_a_plugin_lacks_is_refused_by_name(line, named):
    async with SimulatedStore() as store:
        ended = await run_with_plugin(line, store)
    assert (ended.exit_code, list(store.data)) == (2, ["mine"]), ended.stderr
    assert named in ended.stderr


@pytest.mark.parametrize("line", ["--scenario read-1u,cas-10u", "drill --scenario watch-10u"])
async def test_a_scenario_that_the_demo_cluster_lacks_is_refused_before_seeding(line):
    async with SimulatedCluster() as cluster:
        ended = await run_command(line, cluster)
    assert (ended.exit_code, cluster.servers.accepted) == (2, 0)
    assert "Confman's API has no such operation" in ended.stderr
    assert "seeding" not in ended.stderr


async def test_a_drill_with_too_few_writes_is_refused_at_once(tmp_path):
    flags = " ".join(workload_flags(tmp_path, ["get", "overwrite"], rate=4))
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"drill {flags}", cluster)
    assert ended.exit_code == 2
    assert "at least 5 writes per second, but mix sends 2" in ended.stderr
