"""Which nodes are read back, and when the reading ends."""

import asyncio
import json
from types import SimpleNamespace

from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.late_phantoms import RefusedWrites
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.checks.durability.verification import verify
from confman_tui.clients.client import ClusterClient
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.systems.interface import Access
from confman_tui.wording.finding_text import finding_text
from tests.support.operations import log_of, put

A, B, C, D = NODES = tuple(f"http://127.0.0.1:{port}" for port in (1, 2, 3, 4))


async def test_a_server_is_read_from_its_own_copy_and_a_client_agent_is_not(monkeypatch):
    indexes = {A: 50, B: 40, C: 47}

    async def invoke(node, *_):
        index = indexes.get(node)
        raft = {} if index is None else {"raft": {"commit_index": str(index), "applied_index": str(index)}}
        return SimpleNamespace(body=json.dumps({"Stats": raft}).encode())

    async with ClusterClient("", nodes=NODES, access=Access("consul")) as client:
        monkeypatch.setattr(client, "invoke", invoke)
        monkeypatch.setattr(client, "get_entry", lambda *_, local: local)
        monkeypatch.setattr(client, "each_entry", lambda *_, local: local)
        reader = ReplicaReader(client)
        reports = await reader.request_indexes(NODES)
        assert {node: report.applied_index for node, report in reports.items()} == {**indexes, D: None}
        assert [reader.get_entry(node, "space", "key", 1) for node in NODES] == [True, True, True, False]
        assert [reader.each_entry(node, "space") for node in NODES] == [True, True, True, False]


async def test_a_replica_whose_answer_says_nothing_is_not_counted(monkeypatch):
    async def invoke(*_):
        return SimpleNamespace(body=b"[]")

    async with ClusterClient("", nodes=[A], access=Access("consul")) as client:
        monkeypatch.setattr(client, "invoke", invoke)
        assert await ReplicaReader(client).request_indexes([A]) == {}


class Store:
    """Holds 120 keys, and calls ``at_key`` with the number of each that it lists."""

    def __init__(self, at_key=lambda number: None):
        self.at_key = at_key

    async def each_entry(self, node, namespace):
        for number in range(120):
            self.at_key(number)
            yield SimpleNamespace(key=f"key-{number:012x}", value="value")


def written(refused=()):
    outcomes = [WriteOutcome.REFUSED if number in refused else WriteOutcome.ACKNOWLEDGED for number in range(120)]
    digest = value_digest("value")
    return log_of(*(put("space", f"key-{at:012x}", digest, at, at + 0.5, A, one) for at, one in enumerate(outcomes)))


async def test_a_long_listing_shows_its_progress():
    progress = []
    result = await verify(Store(), written(), [A, B], progress=lambda done, _: progress.append(done))
    assert (result.passed, progress[:3]) == (True, [50, 100, 120])


async def test_a_stop_within_a_listing_passes_nothing_and_loses_nothing():
    stop = asyncio.Event()
    result = await verify(Store(lambda number: number == 10 and stop.set()), written(), [A], stop=stop)
    assert (result.lost, result.checked, result.unread) == (0, 50, 70)
    assert durability_finding(result).status == "inconclusive"


async def test_a_phantom_is_handed_on_by_name():
    phantoms = set()
    result = await verify(Store(), written(refused={7}), [A], reread_s=0.0, phantoms=phantoms)
    assert (result.phantom, phantoms) == (1, {f"space/key-{7:012x}"})


async def test_writes_that_were_not_read_back_do_not_pass():
    finding = durability_finding(await verify(Store(), written(), [A], mode="off"))
    assert (finding.status, finding_text(finding)) == ("warning", "not verified (--verify off)")


async def test_a_refused_delete_can_not_appear_late():
    late = RefusedWrites()
    await late.add_run("run", log_of(Operation(Kind.DELETE, "space", "k", 0, 1, 2, A, WriteOutcome.REFUSED)), 1, 0, ())
    assert (len(late), late.unread_count) == (0, 0)
