"""Measures how long followers take to respond to the leader's heartbeats. Messages and responses carry their round's
number in the field `ROUND_FIELD`, because they can be lost or late."""

from typing import Final

import msgspec
from pysyncobj.node import Node

from confman_tui.demo.raft.log_matching import Message
from confman_tui.demo.raft.metrics import RaftMetrics
from confman_tui.demo.raft.pysyncobj_hacks import clock
from confman_tui.systems.builtin import confman_metrics as names

MAX_PENDING_ROUNDS: Final = 200
ROUND_FIELD: Final = "heartbeat_round"


class _Round(msgspec.Struct):
    started_at: float
    sent_at: dict[str, float] = msgspec.field(default_factory=dict)
    response_count: int = 0


class HeartbeatRounds:
    """Times heartbeat rounds: from the leader's messages to all nodes until a majority has responded."""

    def __init__(self, metrics: RaftMetrics, node_count: int) -> None:
        self._metrics = metrics
        self._responses_for_quorum = node_count // 2
        self._current_round_number = 0
        self._rounds: dict[int, _Round] = {}

    def stamp_outgoing(self, node: Node, message: Message) -> Message:
        """Record when the leader sends a message, and return the message with its round's number."""
        current = self._rounds.get(self._current_round_number)
        if current is None or node.id in current.sent_at:
            self._current_round_number += 1
            current = self._rounds[self._current_round_number] = _Round(clock())
            if len(self._rounds) > MAX_PENDING_ROUNDS:
                del self._rounds[next(iter(self._rounds))]
        current.sent_at[node.id] = clock()
        return {**message, ROUND_FIELD: self._current_round_number}

    def record_response(self, node: Node, message: Message) -> None:
        heartbeat_round = self._rounds.get(message.get(ROUND_FIELD, 0))
        if heartbeat_round is None or node.id not in heartbeat_round.sent_at:
            return
        now = clock()
        self._metrics.record_response_time(names.APPEND, node.id, now - heartbeat_round.sent_at[node.id])
        heartbeat_round.response_count += 1
        if heartbeat_round.response_count == self._responses_for_quorum:
            self._metrics.record_heartbeat_round(now - heartbeat_round.started_at)
