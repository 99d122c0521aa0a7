"""A node whose term rose alone finds back to the others, and a leader of an old term steps down."""

import asyncio
from typing import Any

import pytest

from confman_tui.demo.node_contract import NodeOptions
from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.node import RaftNode
from confman_tui.demo.raft.pysyncobj_hacks import clock
from confman_tui.demo.storage.store import Store
from tests.support.waiting import until


class Peers:
    """The two other nodes: they agree to everything, and follow no one but this node."""

    def __init__(self, monkeypatch):
        self.sent: list[dict[str, Any]] = []
        sent = self.sent

        def send(links, node, message):
            sent.append(message)
            answers = {
                "pre_vote": {"type": "pre_vote_granted", "round": message.get("round")},
                "request_vote": {"type": "response_vote", "term": message.get("term")},
            }
            if message["type"] in answers:
                asyncio.get_running_loop().call_soon(links.on_message, node, answers[message["type"]])
            return True

        monkeypatch.setattr(Links, "send", send)


@pytest.fixture
async def node(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    node = RaftNode(
        NodeOptions("node-1", dict.fromkeys(("node-1", "node-2", "node-3"), ""), (50, 100), 1000, False), Store()
    )
    yield node
    node.close()


async def test_a_leader_of_an_old_term_learns_that_and_steps_down(node, monkeypatch):
    peers = Peers(monkeypatch)
    await node.open()
    for peer in node._links.peers.values():
        node._links._onNodeConnected(peer)
    await until(lambda: node.leads, "it is elected")
    term = node.status.term
    other = node._links.peers["node-2"]

    peers.sent.clear()
    node._on_message(other, {"type": "append_entries", "term": term - 1, "commit_index": 1})
    assert node.leads
    assert peers.sent == [{"type": "newer_term", "term": term}]

    node._on_message(other, {"type": "newer_term", "term": term})
    assert node.leads, "its own term is no newer one"
    node._on_message(other, {"type": "newer_term", "term": term + 3})
    assert (node.leads, node.status.term) == (False, term + 3)


async def test_an_election_deadline_that_passes_within_a_tick_starts_no_election_that_nobody_agreed_to(
    node, monkeypatch
):
    Peers(monkeypatch)
    for peer in node._links.peers.values():
        node._links._onNodeConnected(peer)
    passed = node._internals.election_deadline = clock() - 1.0
    term = node.status.term
    node._internals.tick(may_start_election=False)
    assert (node.status.term, node._internals.election_deadline) == (term, passed)
    node._internals.tick(may_start_election=True)
    assert node.status.term == term + 1
