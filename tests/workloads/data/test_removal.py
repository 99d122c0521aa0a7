"""What may be removed from a cluster that other programs use too, and what is said of a removal."""

import asyncio

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.workloads.data import removal, removal_marks
from confman_tui.workloads.data.claims import TierOwner
from tests.support.health import view_of
from tests.support.keys import ADMIN
from tests.support.lying_servers import Whole

OTHER = TierOwner("ci", "elsewhere", 7, 1.0, "2027-01-01T12:00:00+00:00", "its process table")
OF_LARGE = {"bench-large-000", "bench-large-910", "bench-large-920", "bench-large-owner"}
SHARED = {"bench-probe", "bench-registers"}
UNCLAIMED = {"bench-small-000", "bench-large-1mb-000"}
FOREIGN = {"prod", "bench-marks"}
OURS = OF_LARGE | SHARED | UNCLAIMED


@pytest.fixture
async def cluster(simulation):
    """A cluster on which `OTHER` has claimed the tier ``large``."""
    async with Whole() as cluster:
        cluster.namespaces.update(dict.fromkeys(OURS | FOREIGN, ""))
        cluster.store("bench-large-owner", "claim", OTHER.claim_text())
        yield cluster


@pytest.fixture
async def client(cluster):
    async with ClusterClient(ADMIN, nodes=cluster.urls) as client:
        yield client


@pytest.mark.parametrize(
    ("options", "removable", "used_tiers"),
    [({}, UNCLAIMED, ["large"]), ({"force": True}, OURS, ["large"]), ({"expired": [OTHER]}, OURS, [])],
    ids=["claimed", "forced", "expired"],
)
async def test_a_claim_protects_its_whole_tier_and_the_shared_namespaces(
    cluster, client, options, removable, used_tiers
):
    inventory = await removal.take_inventory(client, cluster.urls[0], **options)
    assert set(inventory.unclaimed_namespaces) == removable
    assert [used.tier for used in inventory.used_tiers] == used_tiers
    assert inventory.other_data_text == "2 namespaces"


async def test_our_own_claim_does_not_hide_that_of_another_program(cluster, client):
    for key in ("before", "later"):
        cluster.store("bench-large-owner", key, TierOwner.this_program().claim_text())
    inventory = await removal.take_inventory(client, cluster.urls[0])
    assert [used.owner for used in inventory.used_tiers] == [OTHER]


@pytest.mark.parametrize(
    ("asked", "left"),
    [(UNCLAIMED | SHARED, OF_LARGE | SHARED), (OURS, set())],
    ids=["another tier stays in use", "that tier goes too"],
)
async def test_the_shared_namespaces_stay_while_another_tier_is_in_use(cluster, client, asked, left):
    await removal.remove_namespaces(client, lambda: cluster.urls[0], sorted(asked), lambda *_: None, asyncio.Event())
    assert set(cluster.namespaces) == FOREIGN | left


async def test_only_the_chosen_keys_of_our_own_namespaces_are_deleted(cluster, client):
    for namespace in ("bench-probe", "prod"):
        cluster.store(namespace, "mine", "v")
        cluster.store(namespace, "theirs", "v")

    async def remove_mine(namespace):
        await removal.remove_keys(client, lambda: cluster.urls[0], namespace, "mine".__eq__, asyncio.Event())

    await remove_mine("bench-probe")
    with pytest.raises(ValueError, match="not this program's namespaces: prod"):
        await remove_mine("prod")
    left = set(cluster.nodes[0].entries) - {("bench-large-owner", "claim")}
    assert left == {("bench-probe", "theirs"), ("prod", "mine"), ("prod", "theirs")}


@pytest.mark.parametrize(
    ("members", "namespace", "text"),
    [
        ("Lff", "bench-xlarge-000", "removed"),
        ("Lfx", "bench-xlarge-000", "removed on n1, n2; not checked on n3"),
        ("Lf?", "bench-xlarge-000", "removed on n1, n2; not checked on n3"),
        ("Lxx", "bench-small-000", "deleted through the leader; still present on n1; not checked on n2, n3"),
    ],
)
async def test_data_is_called_removed_only_if_every_member_confirms_it(client, members, namespace, text):
    assert await removal.removal_text(client, view_of(members), [namespace]) == text


async def test_a_mark_is_found_and_removed_only_by_the_program_that_it_is_for(cluster, client):
    requests = LeaderRequests(lambda: cluster.urls[0], asyncio.Event())
    me = TierOwner.this_program()
    assert not await removal_marks.leave_marks(client, requests, "small")
    assert await removal_marks.leave_marks(client, requests, "large")
    assert not await removal_marks.is_marked(client, requests, "large", me)

    cluster.store("bench-large-920", "mine", me.claim_text())
    await removal_marks.remove_marks(client, requests, "large", me)
    assert not await removal_marks.is_marked(client, requests, "large", me)
    assert await removal_marks.is_marked(client, requests, "large", OTHER)

    await removal_marks.remove_marks(client, requests, "large", OTHER)
    assert "bench-large-920" not in cluster.namespaces
