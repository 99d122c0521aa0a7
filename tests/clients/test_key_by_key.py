"""Which keys the clean-up deletes on a system that deletes key by key."""

import json

import pytest

from confman_tui.clients.key_by_key import KeyByKeyClient, WrittenKeys
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.interface import Access
from confman_tui.systems.plugins.guard import PluginCallError
from tests.support.odd_servers import answering, http


async def keys_if_vault_lists(*keys):
    async with (
        answering(http(200, json.dumps({"data": {"keys": keys}}))) as node,
        KeyByKeyClient(WrittenKeys(), "", nodes=[node.url], access=Access("vault?version=2")) as client,
    ):
        return await client.listed_keys(node.url, "bench")


async def test_keys_are_listed_with_or_without_their_namespace():
    assert await keys_if_vault_lists("key-1", "bench/key-2") == {"key-1", "key-2"}


@pytest.mark.parametrize("key", ["..", "other/key-1", "key-1?recurse", ""])
async def test_a_listed_key_whose_delete_could_reach_other_data_is_refused(key):
    with pytest.raises(PluginCallError, match="expected benchmark keys"):
        await keys_if_vault_lists("key-1", key)


@pytest.mark.parametrize(
    ("outcome", "rejected", "is_deleted"),
    [
        (WriteOutcome.ACKNOWLEDGED, False, True),
        (WriteOutcome.UNKNOWN, True, True),
        (WriteOutcome.REFUSED, False, True),
        (WriteOutcome.REFUSED, True, False),
    ],
)
def test_only_a_rejected_write_without_effect_needs_no_delete(outcome, rejected, is_deleted):
    written = WrittenKeys()
    written.add_all([Operation(Kind.PUT, "bench", "key", 1, 1.0, 2.0, "node", outcome, rejected=rejected)])
    assert ("key" in written.by_namespace["bench"]) is is_deleted
