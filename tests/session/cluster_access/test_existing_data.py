"""How ``--read-only`` finds the keys to read, in a simulation."""

import pytest

from tests.support.simulation.session import run_command
from tests.support.troubled_confman import TroubledConfman

pytestmark = pytest.mark.usefixtures("simulation")

READ = "--scenario read-1u --duration 0.5s --read-only --namespace tiny"


async def test_it_lists_its_namespace_once_and_nothing_else():
    async with TroubledConfman() as cluster:
        for number in range(10):
            cluster.store("tiny", f"k{number}", "v")
            cluster.store("huge", f"k{number}", "v")
        ended = await run_command(READ, cluster)
    assert ended.result.entries_before == 10
    listings = [path for _, path in cluster.requests if path.startswith("/api/") and "/config/" not in path]
    assert listings == ["/api/v1/namespaces/tiny/config"]


async def test_it_repeats_a_listing_that_was_lost():
    class LosesListings(TroubledConfman):
        losses = 2

        async def _answer(self, node, method, path, body):
            if path.endswith("/tiny/config") and self.losses:
                self.losses -= 1
                return None
            return await super()._answer(node, method, path, body)

    async with LosesListings() as cluster:
        cluster.store("tiny", "k", "v")
        ended = await run_command(READ, cluster)
    assert (ended.exit_code, cluster.losses) == (0, 0)
