"""A plug-in's store whose reads lag passes the round trip, is seeded before the load begins, and is cleaned up."""

import asyncio
from types import SimpleNamespace

import pytest

from confman_tui.clients.key_by_key import KeyByKeyClient, WrittenKeys
from confman_tui.core.errors import UsageError
from confman_tui.systems.interface import Access
from confman_tui.systems.vitals import Vitals
from confman_tui.workloads.data import removal, seeding
from confman_tui.workloads.data.round_trip import check_round_trip

pytestmark = pytest.mark.usefixtures("simulation")

NODE = "http://127.0.0.1:1"
SPACE = "bench-small-000"
CAUGHT_UP = Vitals(commit_index=9, applied_index=9)


class LaggingStore(KeyByKeyClient):
    """Shows each change ``lag_s`` after its acknowledgement."""

    def __init__(self, lag_s, vitals):
        super().__init__(WrittenKeys(), "", nodes=[NODE], access=Access("vault"))
        self.system = SimpleNamespace(facts=self.system.facts, guard=SimpleNamespace(supports=lambda method: False))
        self.max_read_lag_s = 30
        self.lag_s = lag_s
        self.vitals = vitals
        self.shown = {}

    def batch_size(self, value_bytes):
        return 1

    async def status(self, node):
        return SimpleNamespace(vitals=self.vitals)

    async def put_entries(self, node, entries):
        asyncio.get_running_loop().call_later(self.lag_s, self.shown.update, {entry.key: entry for entry in entries})

    async def delete_entry(self, node, namespace, key):
        asyncio.get_running_loop().call_later(self.lag_s, self.shown.pop, key, None)

    async def get_entry(self, node, namespace, key, **_):
        return self.shown.get(key)

    async def listed_keys(self, node, namespace):
        return set(self.shown)


@pytest.mark.parametrize(("lag_s", "vitals"), [(4, CAUGHT_UP), (20, None)])
async def test_reads_may_lag_for_the_leaders_time(lag_s, vitals):
    stop = asyncio.Event()
    async with LaggingStore(lag_s, vitals) as store:
        await check_round_trip(store, lambda: NODE)
        await seeding.seed_more_keys(store, lambda: NODE, [SPACE], 3, 20, lambda *_: None, stop)
        assert len(store.shown) == 3
        await removal.remove_namespaces(store, lambda: NODE, [SPACE], lambda *_: None, stop)
        assert store.shown == {}


@pytest.mark.parametrize(("lag_s", "vitals"), [(6, CAUGHT_UP), (31, None)])
async def test_a_longer_lag_fails_the_round_trip(lag_s, vitals):
    async with LaggingStore(lag_s, vitals) as store:
        with pytest.raises(UsageError, match="get after put"):
            await check_round_trip(store, lambda: NODE)
