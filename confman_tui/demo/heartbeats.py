"""Measures how long followers take to respond to the leader's heartbeats.

Messages and responses carry their round's number, because they can be lost or late.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Final

from pysyncobj.node import Node

from confman_tui.demo.log_matching import Message
from confman_tui.demo.metrics import NodeMetrics
from confman_tui.demo.pysyncobj_hacks import clock
from confman_tui.systems import confman_metrics as names

MOST_ROUNDS: Final = 200
ROUND: Final = "heartbeat_round"


@dataclass(slots=True)
class _Round:
    began: float
    asked: dict[str, float] = field(default_factory=dict)
    answers: int = 0


class HeartbeatRounds:
    """Times heartbeat rounds: from the leader's messages to all nodes until a majority has responded."""

    def __init__(self, metrics: NodeMetrics, nodes: int) -> None:
        self._metrics = metrics
        self._wanted = nodes // 2
        self._number = 0
        self._rounds: dict[int, _Round] = {}

    def sent(self, node: Node, message: Message) -> Message:
        """Record when the leader sends a message, and return the message with its round's number."""
        present = self._rounds.get(self._number)
        if present is None or node.id in present.asked:
            self._number += 1
            present = self._rounds[self._number] = _Round(clock())
            if len(self._rounds) > MOST_ROUNDS:
                del self._rounds[next(iter(self._rounds))]
        present.asked[node.id] = clock()
        return {**message, ROUND: self._number}

    def answered(self, node: Node, message: Message) -> None:
        answered = self._rounds.get(message.get(ROUND, 0))
        if answered is None or node.id not in answered.asked:
            return
        now = clock()
        self._metrics.response(names.APPEND, node.id, now - answered.asked[node.id])
        answered.answers += 1
        if answered.answers == self._wanted:
            self._metrics.heartbeat_round(now - answered.began)
