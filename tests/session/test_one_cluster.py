"""Endpoints that name different leaders: one cluster if they share an ID or a member list, else a usage error."""

from types import SimpleNamespace

import pytest

from tests.support.lying_servers import Whole
from tests.support.plugins import MINIMAL
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin
from tests.support.simulation.session import run_command

pytestmark = pytest.mark.usefixtures("simulation")

WITH_ID = MINIMAL.replace('is_leader=node["leads"]', 'is_leader=node["leads"], cluster_id=node["cluster"]')
WITH_LIST = (
    MINIMAL
    + """
    def members(self):
        cluster = (yield Request("GET", "/status")).json()["cluster"]
        return [Member(name=cluster + name) for name in "abc"]
"""
)


async def with_two_leaders(source, line, clusters):
    """Run a command on a store whose third node leads too, and serves reads."""
    async with SimulatedStore() as store:
        respond = store.respond

        def two_leaders(node, path, token, call):
            if path == "/status":
                return 200, {"leader": f"node-{node // 2 * 2}", "leads": node != 1, "cluster": clusters[node]}
            return respond(0 if node == 2 else node, path, token, call)

        store.respond = two_leaders
        ended = await run_with_plugin(line, store, source)
    assert (list(store.data), store.largest_batch) == (["mine"], 0)
    return ended


@pytest.mark.parametrize("source", [WITH_ID, WITH_LIST], ids=["cluster ID", "member list"])
@pytest.mark.heavy
async def test_two_leaders_in_one_cluster_are_a_finding(source):
    ended = await with_two_leaders(source, "status --json", "xxx")
    finding = ended.document["findings"][0]
    assert (ended.exit_code, finding["kind"]) == (14, "split_brain")
    assert ":6300 claims to lead, but can't write" in finding["text"]


@pytest.mark.heavy
async def test_nothing_is_written_to_a_cluster_with_two_leaders():
    ended = await with_two_leaders(WITH_ID, "--scenario write-1u --duration 1", "xxx")
    assert (ended.exit_code, "two leaders in one cluster" in ended.stderr) == (2, True)


async def test_different_cluster_ids_are_a_usage_error():
    ended = await with_two_leaders(WITH_ID, "status", "xxy")
    assert (ended.exit_code, "belong to different clusters" in ended.stderr) == (2, True)


@pytest.mark.heavy
async def test_nodes_with_different_leaders_are_refused_before_any_write():
    """Confman has no cluster ID: nodes that each lead themselves are told apart by their leaders."""
    async with Whole() as one, Whole() as other:
        ended = await run_command("--scenario write-1u", SimpleNamespace(urls=(one.urls[0], other.urls[0])))
    assert ended.exit_code == 2, ended.stderr
    assert "different clusters" in ended.stderr
    assert (one.accepted, one.namespaces) == (other.accepted, other.namespaces) == (0, {})
