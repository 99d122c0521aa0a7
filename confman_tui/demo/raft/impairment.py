"""Impairs a node's Raft links without cutting them: messages are late or lost, in one direction or both.

The links are streams, like TCP, which lose nothing by themselves. Here whole messages are dropped, which Raft
tolerates. To silence one direction, all its messages are dropped.
"""

import asyncio
import random
from collections import deque
from collections.abc import Callable

from confman_tui.core.link_impairment import Impair
from confman_tui.demo.raft.log_matching import Message

MAX_DELAYED_MESSAGES = 10_000
"""Beyond this, messages with log entries are dropped; the follower requests the entries again."""

SendFunction = Callable[[Message], None]


class Impairment:
    """Delays and drops the messages on one node's links. Used only on the links' event loop."""

    def __init__(self, base_delay_s: float = 0.0) -> None:
        """``base_delay_s`` is the simulated one-way latency of all messages, which `heal` does not remove."""
        self._base_delay_s = base_delay_s
        self._drops_outgoing = False
        self._drops_incoming = False
        self._delay_s = 0.0
        self._loss_probability = 0.0
        self._delayed: deque[tuple[float, SendFunction, Message]] = deque()
        """Due time, send function and message, in order."""
        self._timer: asyncio.TimerHandle | None = None

    def add(self, command: Impair) -> None:
        self._drops_outgoing = self._drops_outgoing or command.mute
        self._drops_incoming = self._drops_incoming or command.deaf
        self._delay_s = command.delay_s or self._delay_s
        self._loss_probability = command.loss or self._loss_probability

    def heal(self) -> None:
        """End all impairments, and send the delayed messages in order, as soon as the base delay allows."""
        self._drops_outgoing = self._drops_incoming = False
        self._delayed = deque((due - self._delay_s, send, message) for due, send, message in self._delayed)
        self._delay_s = self._loss_probability = 0.0
        if self._delayed:
            self._send_due_messages()

    def close(self) -> None:
        self._delayed.clear()
        self._send_messages_due_by(float("inf"))

    @property
    def queue_full(self) -> bool:
        """Whether so many messages are delayed that messages with log entries should be dropped."""
        return len(self._delayed) >= MAX_DELAYED_MESSAGES

    def send(self, transmit: SendFunction, message: Message) -> None:
        """Pass an outgoing message to ``transmit`` after the current delay, or drop it if the node is muted."""
        if self._drops_outgoing:
            return
        if not (self._base_delay_s or self._delay_s or self._delayed):
            transmit(message)
            return
        loop = asyncio.get_running_loop()
        # never before an earlier message: links keep the order
        due = max(loop.time() + self._base_delay_s + self._delay_s, self._delayed[-1][0] if self._delayed else 0.0)
        self._delayed.append((due, transmit, message))
        if self._timer is None:
            self._timer = loop.call_at(due, self._send_due_messages)

    def _send_due_messages(self) -> None:
        loop = asyncio.get_running_loop()
        self._send_messages_due_by(loop.time() + 0.0005)  # timers have a resolution of milliseconds
        if self._delayed:
            self._timer = loop.call_at(self._delayed[0][0], self._send_due_messages)

    def _send_messages_due_by(self, until: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        while self._delayed and self._delayed[0][0] <= until:
            _, send, message = self._delayed.popleft()
            send(message)

    def drops_incoming_message(self, message: Message) -> bool:
        """Decide whether to drop a peer's message. Random loss never drops parts of a snapshot, because PySyncObj
        concatenates them without checking for gaps."""
        if self._drops_incoming:
            return True
        return self._loss_probability > 0 and "serialized" not in message and random.random() < self._loss_probability
