"""An endpoint that was guessed from a system's ports gets credentials only as a node of the cluster."""

import asyncio
from urllib.parse import urlsplit

import pytest

from confman_tui.session.cluster_access.identify import find_cluster
from confman_tui.settings import resolve
from tests.support.lying_servers import Whole
from tests.support.simulation.model import NODES

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

KEY = "example-key-4711"


class WithAnotherProgram(Whole):
    """A web application listens on the second port."""

    def __init__(self):
        super().__init__()
        self.heads = []

    async def _answer(self, node, method, path, body):
        if node is not self.nodes[1]:
            return await super()._answer(node, method, path, body)
        self.heads.append(node.latest_head)
        return 404, b"<h1>Not found</h1>", None


def settings():
    return resolve("bench", {"host": NODES[0], "api-key": KEY}, {}).settings


async def test_another_program_is_left_out_and_the_others_keep_their_numbers():
    async with WithAnotherProgram() as cluster:
        found = await find_cluster(settings())
    assert found.nodes == (NODES[0], NODES[2])
    assert found.numbered(found.nodes) == NODES
    assert cluster.heads
    assert not any(KEY in head for head in cluster.heads)


async def test_a_silent_endpoint_of_confman_stays():
    async with Whole():
        asyncio.get_running_loop().listeners[urlsplit(NODES[1]).port].accepts = False
        found = await find_cluster(settings())
    assert (found.nodes, found.guesses.unverified) == (NODES, (NODES[1],))


async def test_all_nodes_of_the_cluster_are_verified():
    async with Whole():
        found = await find_cluster(settings())
    assert (found.nodes, found.guesses.not_verified) == (NODES, ())
