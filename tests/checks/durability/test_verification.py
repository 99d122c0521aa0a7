"""Verification against servers that lose, alter, delay or invent writes on purpose, in a simulation."""

import asyncio
import secrets
from functools import partial
from itertools import combinations

import pytest

from confman_tui.checks.durability import node_reader, slices
from confman_tui.checks.durability import verification as verify_module
from confman_tui.checks.durability.patience import CatchUp, CatchUpStatus, NodeStanding, Patience
from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.client import ClusterClient
from confman_tui.history.log import OperationLog
from confman_tui.history.write_outcome import value_digest
from confman_tui.history.write_verdict import Breach, UnreadNode
from tests.support.operations import put
from tests.support.simulation.loop import simulated_now
from tests.support.three_servers import Trio

pytestmark = pytest.mark.usefixtures("simulation")

verify = partial(verify_module.verify, clock=simulated_now)

NAMESPACES = ("bench-small-000", "bench-small-001")


async def load(trio, http, writes=30, timeout_s=2.0):
    """This many writes through the client, in turn to each node and namespace, booked as a run books them."""
    book = HistoryRecorder()
    for number in range(writes):
        namespace, key, value = NAMESPACES[number % len(NAMESPACES)], f"key-{number:012x}", secrets.token_hex(32)
        begun = simulated_now()
        book.started(begun)
        attempt = await http.attempt_put(trio.urls[number % 3], namespace, key, value, timeout_s)
        book.ended(put(namespace, key, value_digest(value), begun, simulated_now(), attempt.node, attempt.outcome))
    return book


def lost_at(number):
    return NAMESPACES[number % len(NAMESPACES)], f"key-{number:012x}"


async def verified(harm, rule=None, reread_s=0.3, **options):
    async with Trio(rule) as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        harm(trio)
        return await verify(http, book.log, trio.urls, reread_s=reread_s, **options)  # type: ignore[arg-type]


@pytest.mark.parametrize("by_key", [False, True], ids=["listing", "key by key"])
class TestOneWriteOfThirty:
    """Each harm, to one acknowledged write, seen through a listing and key by key."""

    @pytest.fixture(autouse=True)
    def way(self, by_key, monkeypatch):
        if by_key:
            monkeypatch.setattr(node_reader, "MAX_LISTING_BYTES", 10)
            monkeypatch.setattr(slices, "MAX_SLICE_KEYS", 4)
            monkeypatch.setattr(verify_module, "MAX_SLICE_KEYS", 4)

    async def test_nothing_wrong(self):
        result = await verified(lambda trio: None)
        assert (result.acknowledged, result.checked, result.lost, result.stale) == (30, 30, 0, 0)
        assert result.passed
        assert result.note == ""

    async def test_gone_or_different_on_a_majority_is_lost_on_one_node_diverged(self):
        harms = [(how, nodes) for how in ("lose", "alter") for n in (1, 2, 3) for nodes in combinations(range(3), n)]

        def harm(trio):
            for number, (how, nodes) in enumerate(harms):
                getattr(trio, how)(*lost_at(number), *nodes)

        result = await verified(harm)
        expected = {"/".join(lost_at(number)) for number, (_, nodes) in enumerate(harms) if len(nodes) > 1}
        assert {one.key for one in result.broken if one.breach is Breach.LOST} == expected
        assert (result.lost, result.diverged, result.phantom, result.checked) == (len(expected), 6, 0, 30)
        assert (len(result.broken), result.stale) == (len(harms), 0)
        for one in result.broken:
            how, nodes = harms[int(one.key.rpartition("-")[2], 16)]
            wrong = "nothing" if how == "lose" else "another value"
            assert list(one.holds.values()) == [wrong if node in nodes else "as written" for node in range(3)]
        assert result.conclusive
        assert not result.passed

    @pytest.mark.parametrize("nodes", [(0,), (1, 2)])
    @pytest.mark.parametrize("how", ["lose", "alter"])
    async def test_one_write_alone_is_found(self, nodes, how):
        result = await verified(lambda trio: getattr(trio, how)(*lost_at(7), *nodes))
        assert (result.lost, result.diverged) == ((0, 1) if len(nodes) == 1 else (1, 0))
        assert result.conclusive
        assert not result.passed

    async def test_a_difference_that_heals_during_the_reread_is_stale_and_passes(self):
        result = await verified(lambda trio: trio.delay(*lost_at(7), 2.0, 0, 1), reread_s=60.0)
        assert (result.lost, result.diverged, result.stale, result.checked) == (0, 0, 1, 30)
        assert (result.passed, result.broken) == (True, ())
        # it did not wait for all of the time
        assert 2.0 <= result.seconds < 3.0

    async def test_delayed_by_more_is_not(self):
        assert (await verified(lambda trio: trio.delay(*lost_at(7), 600.0, 2))).diverged == 1
        assert (await verified(lambda trio: trio.delay(*lost_at(7), 600.0, 1, 2))).lost == 1


@pytest.mark.heavy
async def test_a_node_that_lags_in_many_namespaces_is_waited_for_once(monkeypatch):
    monkeypatch.setattr(f"{__name__}.NAMESPACES", tuple(f"bench-small-{at:03}" for at in range(30)))

    def harm(trio):
        trio.nodes[2].entries.clear()

    result = await verified(harm, reread_s=1.2)
    assert (result.diverged, result.lost, result.checked) == (30, 0, 30)
    # once, and not thirty times
    assert 1.2 <= result.seconds < 2 * 1.2


def nth(number, verdict, keep):
    def rule(trio, count, namespace, key, value):
        if count != number:
            return None
        if not keep:
            trio.lose(namespace, key, 0, 1, 2)
        return verdict

    return rule


@pytest.mark.parametrize("verdict", ["unknown", "reset", "hang"])
async def test_unknown_and_present_is_recovered_and_absent_is_nothing(verdict):
    async with Trio(nth(5, verdict, keep=True)) as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http, timeout_s=2.0)
        result = await verify(http, book.log, trio.urls, reread_s=0.2)
    assert (result.acknowledged, result.unknown, result.recovered, result.lost) == (29, 1, 1, 0)
    assert result.passed
    async with Trio(nth(5, verdict, keep=False)) as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http, timeout_s=2.0)
        result = await verify(http, book.log, trio.urls, reread_s=0.2)
    assert (result.unknown, result.recovered, result.lost, result.stale) == (1, 0, 0, 0)


async def test_refused_but_present_is_a_phantom_and_absent_is_well():
    result = await verified(lambda trio: None, nth(5, "refuse", keep=True))
    assert (result.acknowledged, result.refused, result.phantom, result.lost) == (29, 1, 1, 0)
    assert result.lost_keys == ("/".join(lost_at(4)),)
    assert not result.passed
    result = await verified(lambda trio: None, nth(5, "refuse", keep=False))
    assert (result.refused, result.phantom) == (1, 0)
    assert result.passed


async def test_a_phantom_on_one_node_only_is_one_too():
    result = await verified(lambda trio: trio.lose(*lost_at(4), 0, 1), nth(5, "refuse", keep=True))
    assert result.phantom == 1


async def test_a_lying_leader_is_caught_at_every_place():
    """Each write of thirty in turn is acknowledged and dropped."""

    def rule(trio, count, namespace, key, value):
        if count % 3 == 0:
            trio.lose(namespace, key, 0, 1, 2)
        return

    result = await verified(lambda trio: None, rule)
    assert result.lost == 10
    assert len(result.lost_keys) == 10


async def test_without_acknowledged_writes_there_is_nothing_to_check():
    result = await verified(lambda trio: None, lambda *_: "unknown")
    assert (result.acknowledged, result.unknown, result.recovered) == (0, 30, 30)
    assert not result.conclusive
    assert not result.passed
    assert "nothing to check" in result.note
    async with Trio() as trio, ClusterClient("x", nodes=trio.urls) as http:
        result = await verify(http, OperationLog(), trio.urls)
    assert not result.passed
    assert "nothing to check" in result.note


async def test_off_reads_nothing_and_a_sample_reads_its_number():
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        off = await verify(http, book.log, trio.urls, mode="off")
        assert sum(node.listings + node.reads for node in trio.nodes) == 0
        assert (off.acknowledged, off.checked) == (30, 0)
        assert (off.conclusive, off.inconclusive) == (False, False)
        some = await verify(http, book.log, trio.urls, mode="sample", sample=7)
        assert (some.acknowledged, some.checked) == (30, 7)
        for number in range(30):
            trio.lose(*lost_at(number), 0, 1, 2)
        some = await verify(http, book.log, trio.urls, mode="sample", sample=7, reread_s=0.1)
        assert some.lost == some.checked == 7
        many = await verify(http, book.log, trio.urls, mode="sample", sample=1000, reread_s=0.1)
        assert many.lost == 30


async def test_the_cheaper_of_listing_and_single_reads_is_used():
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http, writes=6)
        await verify(http, book.log, trio.urls)
        assert [node.listings for node in trio.nodes] == [2, 2, 2]
        assert [node.reads for node in trio.nodes] == [0, 0, 0]
        await verify(http, book.log, trio.urls, entries_before=10_000)
        assert [node.reads for node in trio.nodes] == [6, 6, 6]
        await verify(http, book.log, trio.urls, payload_bytes=70_000)
        assert [node.listings for node in trio.nodes] == [2, 2, 2]
        assert [node.reads for node in trio.nodes] == [12, 12, 12]


async def test_a_node_that_answers_again_is_waited_for_and_one_that_does_not_is_named(
    monkeypatch,
):
    monkeypatch.setattr(node_reader, "RETRY_DELAYS_S", (0.05, 0.1, 0.2))
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        trio.nodes[1].down = True
        asyncio.get_running_loop().call_later(0.3, setattr, trio.nodes[1], "down", False)
        assert (await verify(http, book.log, trio.urls)).note == ""
        trio.nodes[1].down = True
        result = await verify(http, book.log, trio.urls)
        assert trio.urls[1] in result.note
        assert [one.node for one in result.without] == [trio.urls[1]]
        assert (result.checked, result.lost) == (30, 0)
        assert (result.nodes_read, result.nodes, result.passed) == (2, 3, True)
        trio.lose(*lost_at(3), 0)
        assert (await verify(http, book.log, trio.urls, reread_s=0.1)).diverged == 1
        trio.lose(*lost_at(3), 0, 2)
        result = await verify(http, book.log, trio.urls, reread_s=0.1)
        assert result.lost == 1
        assert list(result.broken[0].holds.values()) == ["nothing", "not read", "nothing"]
        for node in trio.nodes:
            node.down = True
        result = await verify(http, book.log, trio.urls)
        assert (result.checked, result.lost) == (0, 0)
        assert not result.conclusive
        assert (result.inconclusive, result.unread, result.nodes_read, result.nodes) == (True, 30, 0, 3)
        assert "no node was left" in result.note


class Behind(CatchUpStatus):
    """A node that is behind until it has been asked about ``asked`` times."""

    def __init__(self, node, asked=1_000_000, *, worth=False):
        self.node = node
        self.left = asked
        self.worth = worth

    async def standings(self, nodes):
        standings = await super().standings(nodes)
        if self.node in nodes and self.left > 0:
            self.left -= 1
            standings[self.node] = NodeStanding(CatchUp.BEHIND, "not ready for 30 s", self.worth)
        return standings


async def test_writes_read_from_only_one_of_three_nodes_are_inconclusive():
    """Both ways of not reading them: left out from the beginning, and given up."""
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        for number in range(30):
            trio.lose(*lost_at(number), 1, 2)
        gone = [UnreadNode(node, "refused for 9 s") for node in trio.urls[1:]]
        result = await verify(http, book.log, trio.urls[:1], skipped_nodes=gone, reread_s=0.1)
        assert (result.checked, result.lost, result.diverged, result.unproven) == (30, 0, 0, 30)
        assert (result.nodes_read, result.nodes) == (1, 3)
        assert (result.conclusive, result.passed, result.failed, result.inconclusive) == (False, False, False, True)
        assert result.note.endswith("1 of 3 nodes were read, which is not a majority")
        # what one node alone shows is enough for what is wrong on it
        trio.lose(*lost_at(3), 0)
        result = await verify(http, book.log, trio.urls[:1], skipped_nodes=gone, reread_s=0.1)
        assert (result.diverged, result.unproven, result.failed, result.inconclusive) == (1, 29, True, True)
        # of four nodes two are no majority either
        more = [*gone, UnreadNode("http://127.0.0.1:1", "refused")]
        result = await verify(http, book.log, trio.urls[1:], skipped_nodes=more[1:], reread_s=0.1)
        assert (result.nodes_read, result.nodes, result.conclusive) == (2, 4, False)


async def test_writes_missing_on_a_node_that_is_behind_are_not_caught_up_and_it_is_named():
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        late, port = trio.urls[2], trio.urls[2].rpartition(":")[2]
        trio.lose(*lost_at(3), 2)
        trio.lose(*lost_at(4), 1, 2)
        # Of the two others one lacks the second key, which differs there for good.
        result = await verify(http, book.log, trio.urls, patience=Patience(Behind(late), asyncio.Event(), reread_s=0.1))
        assert (result.checked, result.lost, result.diverged, result.not_caught_up) == (30, 0, 1, 1)
        assert (result.conclusive, result.failed) == (False, True)
        assert result.without == (UnreadNode(late, "not ready for 30 s"),)
        assert (result.nodes_read, result.nodes) == (2, 3)
        assert result.note.startswith(f"checked without :{port} (not ready for 30 s); 1 acknowledged writes differ")
        assert list(result.broken[0].holds.values()) == ["as written", "nothing", "nothing (not caught up)"]
        # Nothing is amiss on it: what it shows counts, behind or not.
        good = await verify(
            http, book.log, trio.urls[:1], patience=Patience(Behind(trio.urls[0]), asyncio.Event(), reread_s=0.1)
        )
        assert (good.checked, good.without, good.passed) == (30, (), True)
        # It is left out from the beginning.
        left_out = (UnreadNode(late, "refused for 30 s"),)
        trio.nodes[2].reads = trio.nodes[2].listings = 0
        result = await verify(http, book.log, trio.urls[:2], reread_s=0.1, skipped_nodes=left_out)
        assert (result.diverged, result.without) == (1, left_out)
        assert (trio.nodes[2].reads, trio.nodes[2].listings) == (0, 0)
        result = await verify(http, book.log, (), skipped_nodes=left_out)
        assert not result.conclusive
        assert (result.lost, result.without) == (0, left_out)
        assert result.note.startswith(f"not read: :{port} (refused for 30 s); no node was left")


async def test_a_node_that_is_behind_is_waited_for_and_then_has_all_its_time_to_heal():
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        late = trio.urls[2]
        trio.delay(*lost_at(3), 0.8, 2)
        standing = Behind(late, 2, worth=True)  # the first two looks: longer than what it may differ while in step
        result = await verify(
            http, book.log, trio.urls, patience=Patience(standing, asyncio.Event(), reread_s=0.7, wait_s=60.0)
        )
        assert (result.stale, result.diverged, result.not_caught_up, result.passed) == (1, 0, 0, True)
        # it never comes back: no longer than it is waited for
        trio.lose(*lost_at(3), 2)
        standing = Behind(late, worth=True)
        result = await verify(
            http, book.log, trio.urls, patience=Patience(standing, asyncio.Event(), reread_s=0.1, wait_s=0.3)
        )
        assert (result.diverged, result.not_caught_up, result.inconclusive) == (0, 1, True)


@pytest.mark.heavy
async def test_progress_is_reported_and_a_stop_returns_partial_results(monkeypatch):
    monkeypatch.setattr(node_reader, "MAX_LISTING_BYTES", 10)
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http, writes=300)
        for number in range(1, 300, 2):  # the second namespace's
            trio.lose(*lost_at(number), 0)  # a key that only this node was asked for must not seem lost
        reports: list[tuple[int, int]] = []
        stop = asyncio.Event()

        def progress(done, total):
            reports.append((done, total))
            if done >= 200:
                stop.set()

        result = await verify(http, book.log, trio.urls, progress=progress, stop=stop, reread_s=0.1)
        assert {total for _, total in reports} == {300}
        assert [done for done, _ in reports] == sorted(done for done, _ in reports)
        assert 150 <= result.checked < 300
        assert result.lost == 0
        assert result.note == f"stopped after {result.checked} of 300 writes"
        assert (result.conclusive, result.inconclusive, result.unread) == (False, True, 300 - result.checked)


async def test_writes_that_a_stop_kept_from_being_reread_are_not_lost():
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http)
        trio.lose(*lost_at(3), 0, 1, 2)
        stop = asyncio.Event()
        asyncio.get_running_loop().call_later(0.5, stop.set)
        result = await verify(http, book.log, trio.urls, stop=stop, reread_s=60.0)
        assert (result.lost, result.conclusive, result.failed) == (0, False, False)
        assert result.unread == 30 - result.checked > 0


async def test_many_writes_are_checked_in_slices_from_a_listing_each(monkeypatch):
    monkeypatch.setattr(slices, "MAX_SLICE_KEYS", 10)
    async with Trio() as trio, ClusterClient("confman_dev_abc123", nodes=trio.urls) as http:
        book = await load(trio, http, writes=50)
        trio.lose(*lost_at(3), 0, 1)
        trio.lose(*lost_at(49), 0, 1, 2)
        result = await verify(http, book.log, trio.urls, reread_s=0.1)
        assert (result.checked, result.lost) == (50, 2)
        assert {key.rpartition("/")[2] for key in result.lost_keys} == {lost_at(3)[1], lost_at(49)[1]}
        first_look = 2 * 3  # 25 writes in each of two namespaces
        assert all(node.listings >= first_look for node in trio.nodes)
