"""With ``--demo-fsync``, data is on the disk before a message about it is sent; without, nothing is synced."""

import os
import stat
from contextlib import asynccontextmanager

import pytest
from pysyncobj.node import Node

from confman_tui.core.machine import disk
from confman_tui.demo.node_contract import NodeOptions
from confman_tui.demo.raft.node import RaftNode
from confman_tui.demo.raft.values import WriteResult
from confman_tui.demo.storage.journal import NodeJournal
from confman_tui.demo.storage.snapshot import Snapshots
from confman_tui.demo.storage.store import Store
from tests.support.demo_snapshots import command, written
from tests.support.waiting import until

TIMEOUTS_MS = (50, 100)


@pytest.fixture
def happened(monkeypatch):
    """Records the sequence of writes, syncs and sent messages, and also carries them out."""
    events: list[str] = []

    def noting(function, what):
        def work(fd, *arguments):
            function(fd, *arguments)
            events.append(f"folder {what}" if stat.S_ISDIR(os.fstat(fd).st_mode) else what)

        return work

    monkeypatch.setattr(disk, "write_all", noting(disk.write_all, "written"))
    for name in {"fsync", "fdatasync"} & vars(os).keys():
        monkeypatch.setattr(os, name, noting(getattr(os, name), "synced"))
    return events


def test_entries_are_synced_once_for_all_that_came_together(tmp_path, happened):
    journal = NodeJournal(tmp_path, fsync=True)
    happened.clear()
    for index in range(1, 4):
        journal.add(command("v"), index, 1)
    assert journal.needs_fsync
    journal.sync()
    assert happened == ["written", "written", "written", "synced"]
    journal.sync()
    assert len(happened) == 4, "there was nothing to do"


def test_term_and_vote_are_synced_before_the_call_returns(tmp_path, happened):
    journal = NodeJournal(tmp_path, fsync=True)
    happened.clear()
    journal.setCurrentTerm(2, "node-1")
    assert happened == ["written", "synced", "folder synced"]


def test_the_mark_never_runs_ahead_of_the_disk(tmp_path, happened):
    """A loss of power takes an entry that was not synced: the file without it must be a whole one."""
    journal = NodeJournal(tmp_path, fsync=True)
    journal.add(command("a"), 1, 1)
    journal.sync()
    size = journal.file_size_bytes
    journal.add(command("b"), 2, 1)
    file = tmp_path / "journal"
    file.write_bytes(file.read_bytes()[:size])
    assert [entry[1] for entry in NodeJournal(tmp_path, fsync=True)[:]] == [1]


def test_a_shortened_journal_is_synced_before_it_takes_the_old_ones_place(tmp_path, happened):
    journal = NodeJournal(tmp_path, fsync=True)
    for index in range(1, 6):
        journal.add(command("v"), index, 1)
    journal.sync()
    happened.clear()
    journal.deleteEntriesTo(2)
    assert happened[-2:] == ["synced", "folder synced"]
    happened.clear()
    journal.deleteEntriesFrom(2)
    assert happened == ["synced"], "the mark goes back before the file becomes shorter"


async def test_a_snapshot_is_synced_before_it_takes_the_old_ones_place(tmp_path, happened):
    store = Store()
    store._COMMANDS["put_entry"](store, "n", "k", "v", "string", "t", "me")
    snapshots = Snapshots(store, tmp_path / "s", fsync=True)
    snapshots.serialize((None, (command("y"), 2, 1), (command("x"), 1, 1), None), 1)
    await written(snapshots)
    assert happened == ["synced", "folder synced"]
    data = (tmp_path / "s").read_bytes()
    happened.clear()
    assert not snapshots.setTransmissionData((data, 0, False))
    assert snapshots.setTransmissionData((b"", len(data), True))
    assert happened == ["synced", "folder synced"]


@asynccontextmanager
async def raft_node(folder, monkeypatch, *, fsync, peers=()):
    """A real node in this process; its peers are not there."""
    monkeypatch.chdir(folder)
    node = RaftNode(
        NodeOptions("node-1", dict.fromkeys(("node-1", *peers), ""), TIMEOUTS_MS, 1000, True, fsync), Store()
    )
    await node.open()
    try:
        yield node
    finally:
        node.close()


@pytest.fixture
def order(happened, monkeypatch):
    """The same with what the node sends to `node-2`, which takes everything."""
    from confman_tui.demo.raft.links import Links

    def send(links, node, message):
        links.before_sending(Node("node-2"), message)
        happened.append(message["type"])
        return True

    monkeypatch.setattr(Links, "send", send)
    return happened


@pytest.mark.parametrize("fsync", [True, False])
async def test_a_write_is_answered_after_the_sync(tmp_path, monkeypatch, happened, fsync):
    async with raft_node(tmp_path, monkeypatch, fsync=fsync) as node:
        await until(lambda: node.status.serving, "the only node leads")
        happened.clear()
        for number in range(3):
            assert await node.write("put_entry", "n", f"k{number}", "v", "t", "now", "me") is WriteResult.FOUND
            happened.append("answered")
        entries = [event for event in happened if event != "folder synced"]
    if fsync:
        assert "written answered" not in " ".join(entries)
        assert entries.count("synced") >= 3
        for at, event in enumerate(entries):
            assert event != "answered" or entries[at - 1] == "synced"
    else:
        assert "synced" not in happened


@pytest.mark.parametrize("fsync", [True, False])
async def test_a_follower_syncs_before_it_answers_and_before_it_votes(tmp_path, monkeypatch, order, fsync):
    async with raft_node(tmp_path, monkeypatch, fsync=fsync, peers=("node-2", "node-3")) as node:
        leader = node._links.peers["node-2"]
        order.clear()
        vote = {"type": "request_vote", "term": 5, "last_log_index": 1, "last_log_term": 0}
        node._on_message(leader, vote)
        voted = list(order)
        order.clear()
        entries = [(command(f"v{index}"), index, 5) for index in (2, 3, 4)]
        message = {"type": "append_entries", "term": 5, "commit_index": 1, "prevLogIdx": 1, "prevLogTerm": 0}
        node._on_message(leader, {**message, "entries": entries})
        answered = list(order)
    if fsync:
        stored = ["written", "synced", "folder synced"]
        assert voted == [*stored, *stored, "response_vote"], "the higher term, then the vote"
        assert answered == ["written"] * 3 + ["synced", "next_node_idx"]
    else:
        assert voted == ["written", "written", "response_vote"]
        assert answered == ["written"] * 3 + ["next_node_idx"]


async def test_a_node_that_could_not_take_the_leaders_snapshot_is_not_ready(tmp_path, monkeypatch, order):
    import httpx

    from confman_tui.demo.server.api import Api
    from tests.support.demo_client import ADMIN

    async with raft_node(tmp_path, monkeypatch, fsync=False, peers=("node-2", "node-3")) as node:
        monkeypatch.setattr(node, "_tick", lambda: None)  # it would give up the leader, which is silent
        leader = node._links.peers["node-2"]
        head = {"type": "append_entries", "term": 5, "commit_index": 1}
        names = {name: f"http://{name}" for name in ("node-1", "node-2", "node-3")}
        transport = httpx.ASGITransport(Api(node, node._store, names))
        path = "/api/v1/namespaces/n/config/k"
        async with httpx.AsyncClient(transport=transport, base_url="http://node-1", headers=ADMIN) as client:
            node._on_message(leader, head)
            assert (await client.get("/health/ready")).status_code == 200
            node._on_message(leader, {**head, "serialized": (b"confman-demo-snapshot-2\nnonsense", 0, False)})
            node._on_message(leader, {**head, "serialized": (b"", 32, True)})
            ready = await client.get("/health/ready")
            assert ready.status_code == 503
            assert ready.json()["status"] == "not_ready"
            read = await client.get(path)
            assert (read.status_code, read.json()["title"]) == (503, "Read barrier failed")
            assert read.headers["retry-after"] == "2"
            assert (await client.put(path, json={"value": "v"})).status_code == 503
