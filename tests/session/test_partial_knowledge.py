"""Commands on a store that tells little, or whose plug-in gets the IDs wrong."""

import pytest

from tests.support.plugins import MINIMAL
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin

pytestmark = pytest.mark.usefixtures("simulation")

WITH_IDS = """
    def status(self):
        node = (yield Request("GET", "/status")).json()
        return NodeStatus(id=node["id"], leader=node["leader"], term=2)
"""
MEMBERS = """
    def members(self):
        yield Request("GET", "/status")
        return %s
"""
PAUSE = "--fault-cmd 'touch got-{signal}-{number}' --yes"
RUN = "--scenario write-1u --duration 2s --rate 5"


@pytest.fixture
async def store(simulation):
    async with SimulatedStore() as store:
        yield store


async def test_the_only_voter_is_not_paused(store, tmp_path):
    source = MINIMAL + MEMBERS % "[Member(), Member(voter=False), Member(voter=False)]"
    ended = await run_with_plugin(f"drill --fault pause {PAUSE}", store, source)
    assert (ended.exit_code, list(tmp_path.glob("got-*"))) == (2, [])
    assert "this cluster has 1 and 2 without a vote" in ended.stderr


@pytest.mark.parametrize("are_addresses", [False, True], ids=["names as IDs", "client addresses as IDs"])
async def test_a_server_that_is_dead_from_the_start_is_listed_once(store, are_addresses):
    store.urls[2] = "http://127.0.0.1:9"
    ids = [url.removeprefix("http://") for url in store.urls] if are_addresses else ["a", "b", "c"]
    store.tell_status(lambda node: {"id": ids[node], "leader": ids[0]})
    source = MINIMAL + WITH_IDS + MEMBERS % f"[Member(id=id) for id in {ids}]"
    ended = await run_with_plugin("status --json", store, source)
    status = ended.document
    assert [(member["id"], member["endpoint"]) for member in status["members"]] == [*zip(ids, store.urls, strict=True)]
    assert (ended.exit_code, status["max_failure_tolerance"], "--nodes" in ended.stdout + ended.stderr) == (
        14,
        0,
        False,
    )


async def test_a_leader_that_matches_no_id_is_named(store):
    store.tell_status(lambda node: {"id": f"web-{node}", "leader": "raft-0"})
    ended = await run_with_plugin("status", store, MINIMAL + WITH_IDS)
    assert ended.exit_code == 2
    assert "to be a node's id (web-0, web-1, web-2), got raft-0" in " ".join(ended.stderr.split())


@pytest.mark.heavy
async def test_nobody_is_paused_as_the_follower_of_a_leader_that_matches_no_id(store, tmp_path):
    store.tell_status(lambda node: {"id": f"web-{node}", "leader": "raft-0"})
    ended = await run_with_plugin(f"{RUN} --faults 'pause follower @0.5s for 1s' {PAUSE}", store, MINIMAL + WITH_IDS)
    assert (ended.exit_code, list(tmp_path.glob("got-*"))) == (11, [])
    assert "matches no endpoint" in ended.stdout


@pytest.mark.parametrize(("prefix", "line", "code"), [("raft", "status", 2), ("raft", RUN, 2), ("web", "status", 0)])
async def test_the_members_must_have_the_nodes_ids(store, prefix, line, code):
    store.tell_status(lambda node: {"id": f"web-{node}", "leader": "web-0"})
    source = MINIMAL + WITH_IDS + MEMBERS % f"[Member(id=f'{prefix}-{{n}}') for n in range(3)]"
    ended = await run_with_plugin(line, store, source)
    assert ended.exit_code == code, ended.stderr
    assert ("one of members() (raft-0, raft-1, raft-2), got web-0" in " ".join(ended.stderr.split())) == bool(code)


@pytest.mark.heavy
async def test_a_node_that_still_names_the_old_leader_is_no_second_cluster(store):
    store.tell_status(lambda node: {"leader": store.urls[1 if node == 2 else 0], "leads": node == 0})
    ended = await run_with_plugin("status --json", store)
    assert ended.exit_code == 14, ended.stderr
    status = ended.document
    assert (status["health"], [one["kind"] for one in status["findings"]]) == ("degraded", ["member_not_ready"])
