"""The read barrier: a read shows every write that any node acknowledged before the read began.

It works like Confman's. The leader reads at once while it has its lease (recent responses from a majority). A follower
requests the leader's commit index, and waits until it has applied that entry. Without a leader, or without a response
in time, the read uses the node's current data ("stale", Confman's default).
"""

from __future__ import annotations

import asyncio
from typing import Protocol

from pysyncobj.node import Node

from confman_tui.demo.links import Links
from confman_tui.demo.log_matching import Message

RPC_TIMEOUT_S = 1.5
"""How long a read waits for the leader's response, and a write for a majority; as in Confman."""

_Read = asyncio.Future[None]


class RaftView(Protocol):
    """What the barrier needs from the Raft node."""

    @property
    def leads(self) -> bool:
        """Whether this node is the leader of its term, even if it does not serve yet."""

    @property
    def leads_surely(self) -> bool:
        """Whether this node serves writes and heard from a majority so recently that no other node can lead."""

    @property
    def leader(self) -> str | None: ...

    @property
    def applied(self) -> int: ...

    def send_commit_index(self) -> int:
        """Send the followers the commit index ahead of any later message, and return the index. Leader only."""

    def wake(self) -> None: ...


class ReadBarrier:
    """Delays reads on one node until its data is recent enough."""

    def __init__(self, name: str, raft: RaftView, links: Links) -> None:
        self._name = name
        self._raft = raft
        self._links = links
        self._joining: _Read | None = None
        """Shared by the reads of one event-loop iteration, which send the leader a single request."""
        self._asked: dict[int, _Read] = {}
        """Reads that wait for the leader's commit index, by request id."""
        self._last_question = 0
        self._waiting: list[tuple[int, _Read]] = []
        self._own: list[_Read] = []
        self._unanswered: list[tuple[Node, int]] = []
        """Leader: read-index requests that wait until the lease is confirmed."""

    async def wait(self) -> None:
        """Delay one read, at most by `RPC_TIMEOUT_S`."""
        if self._raft.leads_surely:
            return
        leader = self._raft.leader
        if leader is None:
            return
        if self._joining is None:
            loop = asyncio.get_running_loop()
            self._joining = loop.create_future()
            loop.call_soon(self._ask, leader)
            loop.call_later(RPC_TIMEOUT_S, _release, self._joining)
        await self._joining

    def _ask(self, leader: str) -> None:
        read, self._joining = self._joining, None
        assert read is not None
        if leader == self._name:
            self._own.append(read)
            return
        self._last_question += 1
        self._asked[self._last_question] = read
        # If the link to the leader is down, the request is lost. As on Confman, the read then waits until this node
        # gives up its leader or the time is over.
        self._links.send(self._links.peers[leader], {"type": "read_index", "question": self._last_question})

    def on_question(self, node: Node, message: Message) -> None:
        if self._raft.leads:
            self._unanswered.append((node, message["question"]))
            self._answer()

    def on_answer(self, message: Message) -> None:
        read = self._asked.pop(message["question"], None)
        if read is None:
            return
        if self._raft.applied >= message["index"]:
            _release(read)
        else:
            self._waiting.append((message["index"], read))
            self._raft.wake()

    def after_tick(self) -> None:
        """Release the reads that need not wait any longer."""
        if self._own or self._unanswered:
            self._answer()
        if self._waiting:
            applied = self._raft.applied
            for index, read in self._waiting:
                if index <= applied:
                    _release(read)
            self._waiting = [(index, read) for index, read in self._waiting if not read.done()]
        if self._asked:
            if self._raft.leader is None:
                for read in self._asked.values():
                    _release(read)
            self._asked = {question: read for question, read in self._asked.items() if not read.done()}

    def _answer(self) -> None:
        if self._raft.leads_surely:
            index = self._raft.send_commit_index()
            for node, question in self._unanswered:
                self._links.send(node, {"type": "read_index_answer", "question": question, "index": index})
        elif self._raft.leads:
            return
        # A node that no longer leads does not respond to the others; they will soon know its successor.
        self._unanswered.clear()
        for read in self._own:
            _release(read)
        self._own.clear()


def _release(read: _Read) -> None:
    if not read.done():
        read.set_result(None)
