"""The read-back reaches each server's own data, though followers forward consistent reads to the leader."""

import asyncio
import re

import httpx
import pytest

from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.clients.client import ClusterClient
from confman_tui.systems.interface import Access
from tests.support.consul import consul_cluster
from tests.support.hosted_program import hosted_document
from tests.support.light_runs import BRIEF_RUN
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.consul


def queries(url):
    text = httpx.get(f"{url}/v1/agent/metrics?format=prometheus", trust_env=False).text
    return sum(map(float, re.findall(r"(?m)^consul_rpc_query (\S+)", text)))


def test_every_follower_serves_its_part_of_the_read_back(consul, tmp_path):
    before = {one.url: queries(one.url) for one in consul.followers()}
    document = hosted_document([*BRIEF_RUN, *consul.flags, "--scenario", "write-10u"], tmp_path)
    verification = document["scenarios"][0]["verification"]
    assert (verification["passed"], verification["nodes_read"]) == (True, 3)
    assert all(queries(url) >= count + 5 for url, count in before.items()), "a listing for each of five namespaces"


async def test_a_follower_is_read_without_its_leader_and_a_dead_one_is_named():
    with consul_cluster() as cluster:
        leader, (follower, dead) = cluster.leader(), cluster.followers()
        async with ClusterClient("", nodes=cluster.urls, access=Access("consul")) as client:
            await client.put_entry(leader.url, "space", "key", "value")
            dead.kill()
            reader = ReplicaReader(client)
            assert set(await reader.request_indexes(cluster.urls)) == {leader.url, follower.url}
            async with asyncio.timeout(DEADLINE_S):
                while await reader.get_entry(follower.url, "space", "key", 10) is None:  # noqa: ASYNC110
                    await asyncio.sleep(0.05)
            leader.kill()
            assert (await reader.get_entry(follower.url, "space", "key", 10)).value == "value"
            assert [entry.key async for entry in reader.each_entry(follower.url, "space")] == ["key"]
