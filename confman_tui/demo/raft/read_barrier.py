"""The read barrier: a read shows every write that any node acknowledged before the read began. It works like Confman's.
The leader reads at once while it has its lease (recent responses from a majority). A follower requests the leader's
commit index, and waits until it has applied that entry. Without a leader, or without a response in time, the read uses
the node's current data ("stale", Confman's default)."""

import asyncio
from typing import Protocol

from pysyncobj.node import Node

from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.log_matching import Message

RPC_TIMEOUT_S = 1.5
"""How long a read waits for the leader's response, and a write for a majority; as in Confman."""

_PendingRead = asyncio.Future[None]


class RaftView(Protocol):
    """What the barrier needs from `RaftNode`, which describes these members."""

    @property
    def leads(self) -> bool: ...

    @property
    def has_leader_lease(self) -> bool: ...

    @property
    def leader(self) -> str | None: ...

    @property
    def applied_index(self) -> int: ...

    def send_commit_index(self) -> int: ...

    def schedule_tick(self) -> None: ...


class ReadBarrier:
    """Delays reads on one node until its data is recent enough."""

    def __init__(self, name: str, raft: RaftView, links: Links) -> None:
        self._name = name
        self._raft = raft
        self._links = links
        self._batch: _PendingRead | None = None
        """Shared by the reads of one event-loop iteration, which send the leader a single request."""
        self._awaiting_index: dict[int, _PendingRead] = {}
        """Reads that wait for the leader's commit index, by request id."""
        self._last_request_id = 0
        self._awaiting_apply: list[tuple[int, _PendingRead]] = []
        self._awaiting_lease: list[_PendingRead] = []
        self._follower_requests: list[tuple[Node, int]] = []
        """Leader: read-index requests that wait until the lease is confirmed."""

    async def wait(self) -> None:
        """Wait until this node's data is recent enough for a read, but no longer than `RPC_TIMEOUT_S`."""
        if self._raft.has_leader_lease:
            return
        leader = self._raft.leader
        if leader is None:
            return
        if self._batch is None:
            loop = asyncio.get_running_loop()
            self._batch = loop.create_future()
            loop.call_soon(self._request_read_index, leader)
            loop.call_later(RPC_TIMEOUT_S, _unblock_read, self._batch)
        await self._batch

    def _request_read_index(self, leader: str) -> None:
        read, self._batch = self._batch, None
        assert read is not None
        if leader == self._name:
            self._awaiting_lease.append(read)
            return
        self._last_request_id += 1
        self._awaiting_index[self._last_request_id] = read
        # If the link to the leader is down, the request is lost. As on Confman, the read then waits until this node
        # gives up its leader or the time is over.
        self._links.send(self._links.peers[leader], {"type": "read_index", "question": self._last_request_id})

    def on_read_index_request(self, node: Node, message: Message) -> None:
        if self._raft.leads:
            self._follower_requests.append((node, message["question"]))
            self._serve_leader_reads()

    def on_read_index_response(self, message: Message) -> None:
        read = self._awaiting_index.pop(message["question"], None)
        if read is None:
            return
        if self._raft.applied_index >= message["index"]:
            _unblock_read(read)
        else:
            self._awaiting_apply.append((message["index"], read))
            self._raft.schedule_tick()

    def after_tick(self) -> None:
        """Unblock the reads that can be served after a Raft tick.

        A read waits for one of three things:

        - On the leader, for its lease. The followers' requests for the commit index wait for the lease too.
        - On a follower, first for the leader's commit index. If the follower loses its leader meanwhile, the read goes
          ahead with the node's current data, as on Confman.
        - Then for that index to be applied: if the leader has named 42, until the follower has applied entry 42.

        A read that has run into `RPC_TIMEOUT_S` is already done, and is only removed here.
        """
        if self._awaiting_lease or self._follower_requests:
            self._serve_leader_reads()
        if self._awaiting_apply:
            applied = self._raft.applied_index
            for index, read in self._awaiting_apply:
                if index <= applied:
                    _unblock_read(read)
            self._awaiting_apply = [(index, read) for index, read in self._awaiting_apply if not read.done()]
        if self._awaiting_index:
            if self._raft.leader is None:
                for read in self._awaiting_index.values():
                    _unblock_read(read)
            self._awaiting_index = {
                request_id: read for request_id, read in self._awaiting_index.items() if not read.done()
            }

    def _serve_leader_reads(self) -> None:
        if self._raft.has_leader_lease:
            index = self._raft.send_commit_index()
            for node, request_id in self._follower_requests:
                self._links.send(node, {"type": "read_index_answer", "question": request_id, "index": index})
        elif self._raft.leads:
            return
        # A node that no longer leads does not respond to the others; they will soon know its successor.
        self._follower_requests.clear()
        for read in self._awaiting_lease:
            _unblock_read(read)
        self._awaiting_lease.clear()


def _unblock_read(read: _PendingRead) -> None:
    if not read.done():
        read.set_result(None)
