"""Two programs on one cluster and tier: the second refuses and names the first. With real processes."""

import asyncio
import json
import os
import socket
import sys
from contextlib import asynccontextmanager
from dataclasses import asdict, replace
from pathlib import Path

import psutil
import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.core.tiers import PROBE_NAMESPACE, owner_namespace
from confman_tui.workloads.data import claims, removal
from confman_tui.workloads.data import lease as lease_module
from confman_tui.workloads.data.claims import expired_owners, tier_owners
from confman_tui.workloads.data.lease import LeaseHeldError, TierLease, TierOwner
from tests.support.waiting import DEADLINE_S, until
from tests.support.watched_cluster import watched_client

ROOT = Path(__file__).parents[3]


@asynccontextmanager
async def holder(tier, folder, nodes):
    """A second program; ended when the block is left."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "tests.support.lease_holder",
        tier,
        str(folder),
        *nodes,
        cwd=ROOT,
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


def locks(folder):
    """The lock files that are there."""
    return list(folder.glob("*.lock"))


async def line(process):
    assert process.stdout is not None
    return (await asyncio.wait_for(process.stdout.readline(), DEADLINE_S)).decode().strip()


async def present(client, watch, tier):
    leader = watch.leader()
    assert leader is not None
    paths = [one.path for one in await client.list_namespaces(leader)]
    entries = await client.list_entries(leader, owner_namespace(tier))
    assert (owner_namespace(tier) in paths) or not entries
    return owner_namespace(tier) in paths


@pytest.mark.heavy
@pytest.mark.parametrize("same_folder", [True, False], ids=["by-the-file", "by-the-cluster"])
async def test_the_second_program_refuses_and_names_the_first(demo, tmp_path, same_folder):
    theirs = tmp_path if same_folder else tmp_path / "elsewhere"
    theirs.mkdir(exist_ok=True)
    async with watched_client(demo.urls) as (client, watch), holder("small", theirs, demo.urls) as other:
        assert await line(other) == "held"
        with pytest.raises(LeaseHeldError) as caught:
            await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        assert f"pid {other.pid}," in str(caught.value)
        assert socket.gethostname() in str(caught.value)
        # Another tier is free, and what the other one uses is no leftover.
        mine = await TierLease.acquire(client, watch.leader, demo.urls, "large", tmp_path)
        leader = watch.leader()
        assert leader is not None
        await client.put_namespace(leader, "bench-small-000")
        await client.put_entry(leader, PROBE_NAMESPACE, "p", "x")
        assert (await removal.take_inventory(client, leader)).unclaimed_namespaces == (owner_namespace("large"),)
        assert set(await tier_owners(client, leader, ("small", "large", "xlarge"))) == {"small", "large"}
        # The probe's namespace is everybody's: it stays while the other program writes there.
        go_on = asyncio.Event()
        await removal.remove_namespaces(client, watch.leader, (PROBE_NAMESPACE,), lambda *_: None, go_on)
        assert len(await client.list_entries(leader, PROBE_NAMESPACE)) == 1
        assert await mine.release()
        assert not await present(client, watch, "large")

        assert other.stdin is not None
        other.stdin.close()
        assert await line(other) == "released: True"
        assert await other.wait() == 0
        mine = await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        assert await mine.release()
        assert not await present(client, watch, "small")
        found = (await removal.take_inventory(client, leader)).unclaimed_namespaces
        assert found == (PROBE_NAMESPACE, "bench-small-000")
        await removal.remove_namespaces(client, watch.leader, found, lambda *_: None, go_on)
        assert (await removal.take_inventory(client, leader)).unclaimed_namespaces == ()
        assert locks(tmp_path) == []


@pytest.mark.heavy
async def test_a_killed_programs_lease_is_a_leftover(demo, tmp_path):
    async with watched_client(demo.urls) as (client, watch):
        async with holder("small", tmp_path, demo.urls) as other:
            assert await line(other) == "held"
            other.kill()
            await other.wait()
        leader = watch.leader()
        assert leader is not None
        assert (await removal.take_inventory(client, leader)).unclaimed_namespaces == (owner_namespace("small"),)
        mine = await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        assert await mine.release()
        assert (await removal.take_inventory(client, leader)).unclaimed_namespaces == ()


async def test_an_earlier_version_on_another_machine_is_refused_with_a_way_out(demo, tmp_path):
    async with watched_client(demo.urls) as (client, watch):
        leader = watch.leader()
        assert leader is not None
        far = asdict(replace(TierOwner.this_program(), user="ann", host="far-away", pid=17))
        del far["process_table"]
        space = owner_namespace("small")
        await client.put_namespace(leader, space)
        await client.put_entry(leader, space, "owner-1", json.dumps(far))
        with pytest.raises(LeaseHeldError, match=r"ann@far-away, pid 17, .*`confman-tui clean --force`"):
            await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        assert (await removal.take_inventory(client, leader)).unclaimed_namespaces == ()
        assert (await removal.take_inventory(client, leader, force=True)).unclaimed_namespaces == (space,)
        await removal.remove_namespaces(client, watch.leader, (space,), lambda *_: None, asyncio.Event())
        await (await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)).release()


async def acquire_in_a_container(client, watch, folder, monkeypatch):
    """The owner has this machine's name, and a pid that means nothing here."""
    boxed = replace(TierOwner.this_program(), pid=-1, process_table="another")
    (folder / "box").mkdir()
    with monkeypatch.context() as patch:
        patch.setattr(TierOwner, "this_program", lambda: boxed)
        return boxed, await TierLease.acquire(client, watch.leader, ["box"], "small", folder / "box")


@pytest.mark.heavy
async def test_a_claim_from_another_container_lives_while_it_is_renewed(demo, tmp_path, monkeypatch):
    monkeypatch.setattr(claims, "RENEW_EVERY_S", 0.05)
    async with watched_client(demo.urls) as (client, watch):
        boxed, theirs = await acquire_in_a_container(client, watch, tmp_path, monkeypatch)
        with pytest.raises(LeaseHeldError, match=r"pid -1, .*use another tier$"):
            await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        assert await expired_owners(client, LeaderRequests(watch.leader), ["small"]) == set()
        assert (await removal.take_inventory(client, watch.leader())).unclaimed_namespaces == ()
        assert theirs.removals == []

        async with theirs._busy:  # as if killed between two renewals
            theirs.release_local_lock()
        monkeypatch.setattr(claims, "EXPIRY_S", 0.5)
        expired = await expired_owners(client, LeaderRequests(watch.leader), ["small"])
        assert expired == {boxed}
        inventory = await removal.take_inventory(client, watch.leader(), expired=expired)
        assert inventory.unclaimed_namespaces == (owner_namespace("small"),)
        mine = await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)

        # The first one was only frozen: it learns who has the tier, and leaves its keys alone.
        await theirs.check()
        assert [one.taken_by.pid for one in theirs.removals] == [os.getpid()]
        with pytest.raises(LeaseHeldError):
            await theirs.require_not_taken()
        await until(lambda: mine._renewals > 1)
        assert await mine.release()
        assert not await present(client, watch, "small")


async def test_renewals_do_not_hide_a_removed_claim_and_claim_the_tier_again(demo, tmp_path, monkeypatch):
    monkeypatch.setattr(claims, "RENEW_EVERY_S", 0.05)
    async with watched_client(demo.urls) as (client, watch):
        mine = await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        await until(lambda: mine._renewals > 1)
        await client.delete_namespace(watch.leader(), owner_namespace("small"))
        await until(lambda: mine.removals)
        await mine.check()
        await mine.require_not_taken()
        assert [one.taken_by for one in mine.removals] == [None]
        assert set(await tier_owners(client, watch.leader(), ["small"])) == {"small"}
        assert await mine.release()
        assert not await present(client, watch, "small")


async def test_an_unreadable_claim_is_respected(demo, tmp_path):
    async with watched_client(demo.urls) as (client, watch):
        leader = watch.leader()
        assert leader is not None
        space = owner_namespace("small")
        await client.put_namespace(leader, space)
        await client.put_entry(leader, space, "owner-1", "\x1b[2Jhello")
        with pytest.raises(LeaseHeldError, match="an unidentified program"):
            await TierLease.acquire(client, watch.leader, demo.urls, "small", tmp_path)
        await client.delete_namespace(leader, space)


@pytest.mark.heavy
async def test_of_two_that_begin_at_once_at_most_one_stays(demo, tmp_path, monkeypatch):
    """As from two machines: each with a lock folder of its own, and none of the claims of a process here."""
    monkeypatch.setattr(TierOwner, "has_exited", property(lambda owner: False))
    monkeypatch.setattr(TierOwner, "is_this_program", property(lambda owner: False))
    async with watched_client(demo.urls) as (client, watch):
        kept = 0
        for attempt in range(6):
            folders = [tmp_path / f"{attempt}-{number}" for number in range(3)]
            for folder in folders:
                folder.mkdir()
            results = await asyncio.gather(
                *(TierLease.acquire(client, watch.leader, demo.urls, "small", folder) for folder in folders),
                return_exceptions=True,
            )
            leases = [result for result in results if isinstance(result, TierLease)]
            assert len(leases) <= 1
            assert all(isinstance(result, TierLease | LeaseHeldError) for result in results)
            kept += len(leases)
            for lease in leases:
                assert await lease.release()
            assert not await present(client, watch, "small")
        leader = watch.leader()
        assert leader is not None
        assert await client.list_entries(leader, owner_namespace("small")) == []


async def test_a_lease_is_given_back_here_even_when_the_cluster_is_gone(demo, tmp_path, monkeypatch):
    monkeypatch.setattr(lease_module, "_RELEASE_RETRY_FOR_S", 0.1)
    async with watched_client(demo.urls) as (client, watch):
        leaders = [watch.leader]
        mine = await TierLease.acquire(client, lambda: leaders[-1](), demo.urls, "small", tmp_path)
        leaders.append(lambda: None)
        assert not await mine.release()
        assert locks(tmp_path) == []
        mine.release_local_lock()
        leader = watch.leader()
        assert leader is not None
        await client.delete_namespace(leader, owner_namespace("small"))


def test_an_owner_is_known_by_its_process_and_not_by_its_pid_alone():
    me = TierOwner.this_program()
    assert me.on_this_machine
    assert me.is_this_program
    assert not me.has_exited
    assert TierOwner.parse(json.dumps(asdict(me))) == me
    assert replace(me, identity="another", started=me.started - 1000).has_exited
    assert not replace(me, identity="", started=me.started - 1000).is_this_program
    free = next(pid for pid in range(2**22 - 1, 0, -1) if not psutil.pid_exists(pid))
    assert replace(me, pid=free).has_exited
    assert replace(me, pid=-1).has_exited
    far = replace(me, host="far-away", pid=free)
    assert not far.has_exited
    assert not replace(me, pid=free, process_table="of another container").has_exited
    assert not replace(me, process_table="of another container").is_this_program
    assert str(os.getpid()) in str(me)


@given(st.text(max_size=50) | st.dictionaries(st.text(max_size=5), st.integers() | st.text()).map(json.dumps))
def test_any_text_is_an_owner_or_none(text):
    assert TierOwner.parse(text) is None


@pytest.mark.heavy
@given(
    st.fixed_dictionaries(
        {name: st.text(max_size=9) | st.integers() | st.none() for name in ("user", "host", "pid", "started", "since")}
    )
)
def test_an_owner_of_any_values_can_be_shown(item):
    owner = TierOwner.parse(json.dumps(item))
    if owner is not None:
        assert str(owner).isprintable()
        assert isinstance(owner.has_exited, bool)
