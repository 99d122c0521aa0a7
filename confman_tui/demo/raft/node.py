"""One Raft node: runs PySyncObj in the HTTP server's event loop.

With PySyncObj's own tick thread, a write waits for up to three ticks, so the node is either slow or always busy. Here a
tick happens only when there is something to do (a message, a write, a deadline), so responses are quick and an idle
node uses no CPU.
"""

import asyncio
import logging
import os
import random
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

from pysyncobj import SyncObj, SyncObjConf
from pysyncobj.node import Node

from confman_tui.demo.node_contract import NodeCommand, NodeOptions
from confman_tui.demo.raft import log_matching, pysyncobj_hacks
from confman_tui.demo.raft.election_log import ElectionLog
from confman_tui.demo.raft.heap_trimmer import HeapTrimmer
from confman_tui.demo.raft.heartbeats import ROUND_FIELD, HeartbeatRounds
from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.log_matching import Message
from confman_tui.demo.raft.metrics import RaftMetrics
from confman_tui.demo.raft.pending_writes import CommitCallback, PendingWrites
from confman_tui.demo.raft.prevote import PreVote
from confman_tui.demo.raft.pysyncobj_hacks import SyncObjInternals, clock
from confman_tui.demo.raft.read_barrier import ReadBarrier
from confman_tui.demo.raft.replication import Replicator
from confman_tui.demo.raft.values import LogGapError, RaftStatus, WriteResult
from confman_tui.demo.storage.journal import JOURNAL_FILE
from confman_tui.demo.storage.startup import SNAPSHOT_FILE, open_storage
from confman_tui.demo.storage.store import Store
from confman_tui.launch.exit_codes import EXIT_DISK
from confman_tui.systems.builtin import confman_metrics as names

log = logging.getLogger(__name__)

DEFAULT_HEARTBEAT_S = 0.1
BATCH_BYTES = 4 * 1024 * 1024
"""Approximate size limit of one message to a follower; both nodes hold the message in memory. The limit is raised above
the largest log entry's size, because PySyncObj would split a larger entry and mark its last part wrongly."""
COMPACT_AT_JOURNAL_BYTES = 64 * 1024 * 1024
"""The journal is held in memory, so it is compacted once it exceeds both this size and half the size of all values."""
STALL_THRESHOLD_S = 0.5
"""After this long without a tick the node itself was stalled, so its timeouts say nothing about its peers."""


class RaftNode:
    """Replicates the store's writes, and makes reads wait for fresh data.

    Not thread-safe: it runs in the event loop that makes it. The working directory must be the node's folder. Raises
    DamagedError if the stored data is damaged, and OSError if it can't be read or written.
    """

    def __init__(self, settings: NodeOptions, store: Store) -> None:
        low, high = settings.election_timeout_s
        peers = tuple(name for name in settings.nodes if name != settings.name)
        self._settings = settings
        self._store = store
        self._links = Links(settings.name, peers, silence_timeout_s=high, rtt_s=settings.rtt_ms / 1000)
        self._links.on_message = self._on_message
        self._links.before_sending = self._prepare_outgoing
        self._heartbeat_interval_s = (
            settings.heartbeat_ms / 1000 if settings.heartbeat_ms else min(DEFAULT_HEARTBEAT_S, low / 5)
        )
        self._ping_every = min(0.5, low / 2)
        self._metrics = metrics = RaftMetrics()
        self._heartbeat_rounds = HeartbeatRounds(metrics, len(settings.nodes))
        self._round_to_echo = 0
        """The number of the heartbeat round in the leader's current message, to be sent back in the response."""
        self._writes = PendingWrites()
        self._heap_trimmer = HeapTrimmer()
        self._reads = ReadBarrier(settings.name, self, self._links)
        self._timer: asyncio.TimerHandle | None = None
        self._tick_scheduled = False
        self._last_tick = clock()
        self._next_ping = 0.0
        self._may_start_first_election = settings.first_election
        self._closed = False
        self._loop = asyncio.get_running_loop()

        self._journal, self._snapshots = journal, snapshots = open_storage(Path(), store, fsync=settings.fsync)
        self._links.on_link_lost = snapshots.cancelTransmisstion
        journal.on_synced, journal.on_compacted = metrics.record_fsync, metrics.record_compaction
        store.on_applied = metrics.record_apply
        pysyncobj_hacks.install_storage(journal, snapshots)
        self._core = SyncObj(
            self._links.node,
            list(self._links.peers.values()),
            SyncObjConf(
                autoTick=False,
                appendEntriesPeriod=self._heartbeat_interval_s,
                raftMinTimeout=low,
                raftMaxTimeout=high,
                connectionTimeout=high,
                leaderFallbackTimeout=high,
                commandsWaitLeader=False,
                appendEntriesBatchSizeBytes=max(BATCH_BYTES, journal.largest_command_bytes + 1),
                logCompactionMinEntries=settings.compact_after,
                logCompactionMinTime=3600,
                journalFile=JOURNAL_FILE,
                fullDumpFile=SNAPSHOT_FILE,
                onStateChanged=self._on_state_change,
            ),
            consumers=[store],
            transport=self._links,
        )
        self._internals = SyncObjInternals(self._core)
        journal.on_largest_command = self._raise_batch_size_limit
        self._replicator = Replicator(self._core, self._internals, self._links)
        self._pre_vote = PreVote(self._internals, self._links, settings.election_timeout_s, settings.rtt_ms / 1000)
        self._pre_vote.on_response_time = partial(metrics.record_response_time, names.PRE_VOTE)
        self._election_log = ElectionLog(settings.name, self._internals)
        self._pre_vote.on_timeout = self._election_log.on_timeout
        self._pre_vote.on_rejected = self._election_log.on_pre_vote_rejected

    async def open(self) -> None:
        """Start listening to the other nodes, and start ticking. Raises OSError."""
        await self._links.open()
        self._tick()

    def close(self) -> None:
        self._closed = True
        if self._timer is not None:
            self._timer.cancel()
        self._core.destroy()

    def apply_fault(self, command: NodeCommand) -> None:
        self._links.apply_fault(command)

    # -- state

    @property
    def status(self) -> RaftStatus:
        term: int = self._core.raftCurrentTerm
        if self._internals.is_leader:
            return RaftStatus(term, self._settings.name, self._accepts_writes)
        leader = self._internals.leader
        if (
            leader is None
            or self._pre_vote.in_progress
            or self._internals.election_deadline < clock()
            or self.has_log_gap
        ):
            return RaftStatus(term, None, False)
        return RaftStatus(term, leader.id, False)

    def prometheus_text(self, addresses: Mapping[str, str]) -> str:
        _, last_index, _ = self._internals.log[-1]
        return self._metrics.prometheus_text(self._settings.name, addresses, self.applied_index, last_index)

    @property
    def _accepts_writes(self) -> bool:
        first = self._internals.first_index_of_term
        return self.leads and first is not None and self.applied_index >= first

    @property
    def has_log_gap(self) -> bool:
        """Whether the node lacks entries that only a snapshot can supply, because the last snapshot was damaged."""
        return bool(self._snapshots.rejection_reason)

    @property
    def leads(self) -> bool:
        """Whether this node is the leader of its term, even if it does not accept writes yet."""
        return self._internals.is_leader

    @property
    def has_leader_lease(self) -> bool:
        """Whether this node serves writes and heard from a majority so recently that no other node can lead."""
        if not self._accepts_writes:
            return False
        since = clock() - self._settings.election_timeout_s[0]
        fresh = sum(1 for at in self._internals.last_response_at.values() if at > since)
        return 1 + fresh > (1 + len(self._links.peers)) / 2

    @property
    def leader(self) -> str | None:
        return self.status.leader

    @property
    def applied_index(self) -> int:
        index: int = self._core.raftLastApplied
        return index

    def send_commit_index(self) -> int:
        """Send the followers the commit index ahead of any later message, and return the index. Leader only."""
        return self._replicator.send_commit_index()

    async def read_barrier(self) -> None:
        """Wait until every write that any node has acknowledged can be read here. Raises LogGapError."""
        if self.has_log_gap:
            raise LogGapError
        await self._reads.wait()

    # -- writes

    async def write(self, command: str, *args: Any) -> WriteResult:
        """Replicate a store command, and wait at most `RPC_TIMEOUT_S` for its commit. Requires `status.serving`."""

        def replicate(done: CommitCallback) -> None:
            self._store.apply(command, *args, callback=done)
            self.schedule_tick()

        return await self._writes.result_of(replicate)

    # -- messages

    def _on_message(self, node: Node, message: Message) -> None:
        try:
            self._dispatch_message(node, message)
        except OSError:
            self._exit_on_disk_error()
        except Exception:
            log.exception("a message of type %s from %s failed", message.get("type"), node.id)
        self.schedule_tick()

    def _dispatch_message(self, node: Node, message: Message) -> None:
        self._election_log.before_receiving(node.id, message)
        current = message["type"] == "append_entries" and message["term"] >= self._core.raftCurrentTerm
        if current:
            self._pre_vote.on_leader_message(clock())
        match message["type"]:
            case "append_entries" if not current:
                self._links.send(node, log_matching.newer_term_response(self._core.raftCurrentTerm))
            case "newer_term" if message["term"] > self._core.raftCurrentTerm:
                self._links.deliver(node, log_matching.step_down_message(message["term"]))
            case "read_index":
                self._reads.on_read_index_request(node, message)
            case "read_index_answer":
                self._reads.on_read_index_response(message)
            case "pre_vote":
                self._pre_vote.on_request(node, message, clock(), leads=self.leads)
            case "pre_vote_granted":
                self._pre_vote.on_granted(node, message)
            case "append_entries" if "prevLogIdx" in message:
                self._on_append_entries(node, message)
            case "append_entries" if "serialized" in message:
                self._on_snapshot_chunk(node, message)
            case "snapshot_refused":
                # Only the file on this node's disk was damaged, not the store.
                self._core.forceLogCompaction()
            case "next_node_idx":
                self._on_append_response(node, message)
            case _:
                self._links.deliver(node, message)

    def _on_append_entries(self, node: Node, message: Message) -> None:
        self._round_to_echo = message.get(ROUND_FIELD, 0)
        deliver, reply = log_matching.without_known_entries(self._internals.log, message)
        self._links.deliver(node, deliver)
        if reply is not None:
            self._links.send(node, reply)

    def _on_snapshot_chunk(self, node: Node, message: Message) -> None:
        self._links.deliver(node, message)
        part = message["serialized"]
        if self.has_log_gap and part is not None and part[2]:
            self._links.send(node, {"type": "snapshot_refused"})

    def _prepare_outgoing(self, node: Node, message: Message) -> Message:
        self._election_log.before_sending(node.id, message)
        if message["type"] == "append_entries" and "prevLogIdx" in message:
            return self._heartbeat_rounds.stamp_outgoing(node, message)
        if message["type"] == "next_node_idx":
            # The leader relies on this response.
            self._journal.sync()
            echoed, self._round_to_echo = self._round_to_echo, 0
            return {**message, "term": self._core.raftCurrentTerm, ROUND_FIELD: echoed}
        return message

    def _on_append_response(self, node: Node, message: Message) -> None:
        # A response to entries of an earlier term must not count; PySyncObj's own responses carry no term.
        if message["term"] != self._core.raftCurrentTerm or not self._internals.is_leader:
            return
        self._heartbeat_rounds.record_response(node, message)
        sent = self._internals.next_index.get(node, 0)
        self._links.deliver(node, message)
        if not message["reset"]:
            # Further entries may already be in transit: don't send them twice.
            self._internals.next_index[node] = max(sent, self._internals.next_index[node])

    # -- ticks

    def schedule_tick(self) -> None:
        if not self._tick_scheduled and not self._closed:
            self._tick_scheduled = True
            self._loop.call_soon(self._tick)

    def _tick(self) -> None:
        if self._closed:
            return
        if self._timer is not None:
            self._timer.cancel()
        try:
            self._run_tick()
        except OSError:
            self._exit_on_disk_error()
        except Exception:
            log.exception("a tick failed")
        self._tick_scheduled = False
        self._timer = self._loop.call_later(self._seconds_to_next_tick(), self._tick)

    def _run_tick(self) -> None:
        now = clock()
        stalled = now - self._last_tick > STALL_THRESHOLD_S
        self._last_tick = now
        if stalled and not self.leads and not self._pre_vote.in_progress:
            # There are unread messages: first take what the leader has sent in the meantime.
            self._internals.election_deadline = max(
                self._internals.election_deadline, now + self._internals.election_timeout()
            )
        if now >= self._next_ping or stalled:
            self._next_ping = now + self._ping_every
            self._links.disconnect_silent_peers(reset_timers=stalled)
            self._links.ping_peers()
        if self._may_start_first_election:
            self._schedule_early_first_election(now)
        if not self.leads:
            self._pre_vote.before_tick(now)
        self._core.conf.logCompactionMinEntries = self._entries_before_compaction()
        self._heap_trimmer.tick(self._internals.log.file_size_bytes + self._store.total_value_chars, now)
        sent_at = self._internals.next_heartbeat_at
        # A leader counts itself for every entry in its log, so they must be stored first. Those of the last tick are
        # already in transit to the others.
        self._journal.sync()
        self._internals.tick(may_start_election=self._internals.election_deadline <= now)
        if self._internals.is_leader:
            if self._internals.next_heartbeat_at != sent_at:
                self._replicator.record_entries_sent()
            self._replicator.tick(now)
        else:
            self._writes.abandon_all()
        self._reads.after_tick()
        self._election_log.note_leader(self.leader)
        if self._journal.needs_fsync:
            self.schedule_tick()

    def _on_state_change(self, old_state: int, new_state: int) -> None:
        self._metrics.record_transition(pysyncobj_hacks.TRANSITIONS[new_state])
        self._election_log.on_state_change(old_state, new_state)

    def _entries_before_compaction(self) -> int:
        """Return the log length that triggers compaction. It grows with the store, like a snapshot's cost, so that the
        cost per write stays constant."""
        if self._internals.log.file_size_bytes > max(COMPACT_AT_JOURNAL_BYTES, self._store.total_value_chars // 2):
            return 0
        return max(self._settings.compact_after, len(self._store))

    def _raise_batch_size_limit(self, largest_entry_bytes: int) -> None:
        self._core.conf.appendEntriesBatchSizeBytes = max(BATCH_BYTES, largest_entry_bytes + 1)

    def _schedule_early_first_election(self, now: float) -> None:
        if self._core.raftCurrentTerm or self._internals.leader is not None:
            self._may_start_first_election = False
        elif len(self._links.connected) == len(self._links.peers):
            self._may_start_first_election = False
            if self._internals.is_leader:
                return
            self._internals.election_deadline = now + random.uniform(
                0.0, min(0.3, self._settings.election_timeout_s[0] / 2)
            )

    def _seconds_to_next_tick(self) -> float:
        now = clock()
        due = [min(self._heartbeat_interval_s, DEFAULT_HEARTBEAT_S), self._next_ping - now]
        if self._internals.is_leader:
            due.append(self._internals.next_heartbeat_at - now)
            if self._replicator.commit_notice_at is not None:
                due.append(self._replicator.commit_notice_at - now)
        else:
            due.append(self._pre_vote.next_tick_at() - now)
        seconds: float = max(min(due), 0.001)
        return seconds

    def _exit_on_disk_error(self) -> None:
        log.exception("the journal can't be written: this node ends, because it can't keep what it promises")
        logging.shutdown()
        os._exit(EXIT_DISK)
