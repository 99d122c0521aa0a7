"""A correct plug-in on a store that misbehaves."""

import asyncio
import itertools
import re

import pytest

from tests.support.launches import statuses_of
from tests.support.plugins import COMPLETE, MINIMAL
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin
from tests.support.workloads import finding

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]

WRITE = "--scenario write-1u --duration 1s --late 0"
OWN_COPY = """
    def get_own_copy(self, key):
        return (yield Request("POST", "/own", json={"get": key})).json().get("value")
"""


@pytest.fixture
async def store(simulation):
    async with SimulatedStore() as store:
        yield store


@pytest.mark.parametrize(("promises", "code", "status"), [(False, 0, "warning"), (True, 10, "failed")])
async def test_a_store_that_applies_late_passes_the_round_trip_and_its_reads_are_stale(store, promises, code, status):
    respond = store.respond

    def respond_early(node, path, token, call):
        if node or "put" not in call:
            return respond(node, path, token, call)
        asyncio.get_running_loop().call_later(0.6, respond, node, path, token, call)
        return 201, {}

    store.respond = respond_early
    source = f"{MINIMAL}    linearizable_reads = {promises}\n"
    ended = await run_with_plugin("--json --scenario write-1u --duration 3s --late 0 --check-reads on", store, source)
    assert ended.exit_code == code, ended.stderr
    assert statuses_of(ended.document["scenarios"][0])["reads"] == status
    assert "returned an overwritten value" in finding(ended.document["scenarios"][0], "reads")["summary"]


@pytest.mark.parametrize(("promises", "code"), [(False, 0), (True, 10)])
async def test_one_read_that_misses_a_seeded_key_is_stale_if_reads_are_linearizable(store, few_keys, promises, code):
    respond = store.respond
    reads = itertools.count()

    def miss_once(node, path, token, call):
        is_missed = not node and re.search(r"-\d{3}/key-", call.get("get", "")) and next(reads) == 5
        return (200, {}) if is_missed else respond(node, path, token, call)

    store.respond = miss_once
    source = f"{MINIMAL}    linearizable_reads = {promises}\n"
    ended = await run_with_plugin("--scenario read-1u --rate 10 --duration 1s --late 0", store, source)
    assert (ended.exit_code, ended.result.outcome.failures) == (code, 1), ended.stdout


async def test_followers_that_forward_nothing_get_no_writes(store):
    respond = store.respond
    refused = []

    def serve_only_reads(node, path, token, call):
        if node and "put" in call:
            refused.append(call)
            return 503, {}
        return respond(0 if "get" in call else node, path, token, call)

    store.respond = serve_only_reads
    ended = await run_with_plugin("--json --scenario write-1u --duration 3s --late 0 --rate 2 --probe 50ms", store)
    assert ended.exit_code == 0, ended.stderr
    (result,) = ended.document["scenarios"]
    assert result["verification"]["acknowledged"] > result["writes_ok"], "the probe has written too"
    assert refused == []


async def test_a_delete_without_effect_is_reported(store):
    store.deletes = False
    ended = await run_with_plugin(WRITE, store)
    assert ended.exit_code == 2
    assert re.search(r"get after delete: expected no value, got '.*; bench-probe/key-\w+ may stay", ended.stderr)
    assert len(store.data) == 2


async def test_a_key_that_a_plugins_store_cannot_return_fails_the_run(store):
    usual = store.respond
    written = []

    def note_write(key):
        written.append(key)
        return "store"

    def respond(node, path, token, call):
        if call.get("get") in written[:1] and written[0] in store.data:
            return 500, {"message": "checksum mismatch"}
        return usual(node, path, token, call)

    store.on_load_write = note_write
    store.respond = respond
    ended = await run_with_plugin(f"{WRITE} --wait 10s", store)
    assert ended.exit_code == 5, ended.stderr
    assert "1 acknowledged write unreadable" in ended.stdout
    assert "checksum mismatch" in " ".join(ended.stdout.split())


async def test_slow_writes_on_a_plugins_store_are_called_slow(store):
    def delay_s(call):
        is_slow = any(key.endswith(("0000003", "0000004")) for key in call.get("put", ()))
        return 1.0 if is_slow else 0.0

    store.delay_s = delay_s
    line = "--json --scenario write-1u --duration 2s --request-timeout 0.5s --probe 0 --poll-timeout 5s"
    (row,) = (await run_with_plugin(line, store)).document["scenarios"]
    assert max(row["outages"], key=lambda outage: outage["seconds"])["reason"]["kind"] == "slow", row["outages"]
    assert "slower than the timeout of 0.5 s" in finding(row, "write downtime")["summary"]


async def test_a_store_that_forgets_every_key_without_an_outage_is_not_excused_by_the_missing_claim(store):
    def forget_all(key):
        if key.endswith("0000009"):
            store.data.clear()
        return "store"

    store.on_load_write = forget_all
    ended = await run_with_plugin(f"{WRITE} --json --wait 2s", store)
    (scenario,) = ended.document["scenarios"]
    assert (ended.exit_code, statuses_of(scenario)["durability"]) == (5, "failed")
    assert scenario["verification"]["lost"] > 0


@pytest.mark.parametrize(("addition", "code"), [(OWN_COPY, 5), ("", 0)], ids=["with", "without"])
async def test_only_a_read_of_a_nodes_own_copy_shows_divergence(store, addition, code):
    respond = store.respond

    def with_an_empty_third_copy(node, path, token, call):
        if path == "/own":
            return 200, {"value": None if node == 2 else store.data.get(call["get"])}
        return respond(node, path, token, call)

    store.respond = with_an_empty_third_copy
    ended = await run_with_plugin("--json --scenario write-1u --duration 200ms --wait 2s", store, COMPLETE + addition)
    verification = ended.document["scenarios"][0]["verification"]
    assert ended.exit_code == code
    assert (verification["own_copies"], verification["diverged"] > 0) == (bool(code), bool(code))
    assert ("replicas not compared" in verification["note"]) == (not code)
