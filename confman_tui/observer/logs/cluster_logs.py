"""Follows the logs of all nodes. It finds election events and repeated messages here, in the reader's process, so
that the load's interpreter never has to look at a line's text."""

import hashlib
import re
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Protocol

from confman_tui.cluster.node_logs import BoundedLog, ElectionRelevance, NodeLogLine
from confman_tui.core.clock import Clock
from confman_tui.core.text.log_lines import continues_message
from confman_tui.elections.events import ElectionEventKind, LoggedEvent
from confman_tui.elections.raft_logs.event_limit import EventLimit, is_routine
from confman_tui.elections.raft_logs.reader import KEYWORDS, RaftLogReader
from confman_tui.observer.logs.error_counter import ErrorCounter
from confman_tui.observer.logs.log_tail import LogTail
from confman_tui.observer.logs.new_messages import NewMessages
from confman_tui.observer.logs.snapshot_timer import SnapshotTimer

_NUMBER = re.compile(r"\b[0-9a-f]{4,}\b|[0-9][0-9.]*(?:[nµm]?s\b)?")
"""A number, an ID in hex such as ``bca98a42d68bca8f``, or a duration with its unit such as ``12ms``."""
_MESSAGE_ID_BYTES = 6
_POSSIBLE_CAUSES = (ElectionEventKind.DISK_ERROR, ElectionEventKind.SLOW_FSYNC, ElectionEventKind.DEFRAGMENTATION)
"""The lines of all other events are an election's own steps, or routine like a snapshot."""


class FollowedLog(Protocol):
    """See `LogTail`."""

    @property
    def skipped(self) -> int: ...

    def mark_end(self) -> None: ...

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]: ...


class ClusterLogs:
    def __init__(self, paths: Mapping[str, Path], marks: Sequence[str], max_chars: int, clock: Clock) -> None:
        """``paths``, by base URL, are read from their start. ``max_chars`` limits what `take_lines` returns at once."""
        self._tails: list[FollowedLog] = [LogTail(node, path, marks, KEYWORDS) for node, path in paths.items()]
        self._reader = RaftLogReader(list(paths))
        self._limit = EventLimit()
        self._clock = clock
        self._max_chars = max_chars
        self._log = BoundedLog(max_chars)
        self._reported_skips = 0
        self._is_first_poll = bool(paths)
        self._without_leader: list[str] = []
        """The nodes whose logs were joined in the middle, until their parsers have been told the leader."""
        self.new_messages = NewMessages()
        self.errors = ErrorCounter()
        self.snapshots = SnapshotTimer()
        for node in paths:
            self.new_messages.follow(node, clock())

    def add(self, node: str, log: FollowedLog) -> None:
        """Also read a log that begins in the middle."""
        self._tails.append(log)
        self._reader.add_node(node)
        self.new_messages.follow(node, self._clock())
        self._without_leader.append(node)

    def set_names(self, names: Mapping[str, Collection[str]]) -> None:
        self._reader.set_names(names)

    def set_leader(self, leader: str | None) -> None:
        """Pass on what the polls show to the parsers that have missed the lines about it."""
        while leader is not None and self._without_leader:
            self._reader.assume_leader(self._without_leader.pop(), leader)

    def note_missed_lines(self, node: str) -> None:
        self._reader.assume_leader(node, "")
        self.snapshots.forget_start(node)

    def poll(self) -> tuple[LoggedEvent, ...]:
        """Read the new lines, and return their election events.

        The same lines also feed `new_messages`, `errors`, `snapshots` and the log that `take_lines` returns. Some are
        left out:

        - The first poll of the files in ``paths`` reads lines of any age. They tell the parsers the nodes' names and
          roles, but give no events, errors or snapshots.
        - In a flood, `EventLimit` drops events: of 100 pre-votes and a win in one second, five pre-votes and the win
          remain.
        - A line that is an election's step, such as a vote, is no new message. A disk error is both an event and a new
          message, since it may be the cause.
        """
        for tail in self._tails:
            tail.mark_end()
        now = self._clock()
        wall_clock_lead_s = time.time() - now
        lines = [line for tail in self._tails for line in tail.read(now, wall_clock_lead_s)]
        events = []
        relevance: dict[int, ElectionRelevance] = {}
        steps = set()
        for line, event in self._reader.read_with_lines(line for line in lines if not line.may_be_old):
            self.snapshots.add(event)
            if event.kind not in _POSSIBLE_CAUSES:
                steps.add(id(line))
            if self._is_first_poll or not self._limit.admits(event, now):
                continue
            events.append(event)
            if is_routine(event):
                relevance.setdefault(id(line), ElectionRelevance.ROUTINE)
            else:
                relevance[id(line)] = ElectionRelevance.DECISIVE
        classified: list[NodeLogLine] = []
        for message in _messages(lines):
            with_id = list(_classified(message, relevance))
            classified += with_id
            if id(message[0]) not in steps:
                self.new_messages.add(with_id, now)
            if not self._is_first_poll:
                self.errors.add(message)
        if self._is_first_poll:
            self.snapshots.take()
        self._is_first_poll = False
        self._log.extend(classified)
        return tuple(events)

    def take_lines(self) -> tuple[tuple[NodeLogLine, ...], int]:
        """Return the lines since the last call in order of time, and how many others were left out."""
        log = self._log
        self._log = BoundedLog(self._max_chars)
        new_skips = sum(tail.skipped for tail in self._tails) - self._reported_skips
        self._reported_skips += new_skips
        return tuple(log.lines()), log.dropped + new_skips


def _classified(message: Sequence[NodeLogLine], relevance: Mapping[int, ElectionRelevance]) -> Iterator[NodeLogLine]:
    """Yield the message's lines with what a `BoundedLog` decides by. ``relevance`` is by the `id` of a line."""
    pattern = message[0].node + _NUMBER.sub("0", "\n".join(line.text for line in message))
    message_id = int.from_bytes(hashlib.blake2b(pattern.encode(), digest_size=_MESSAGE_ID_BYTES).digest())
    for line in message:
        yield replace(
            line,
            relevance=relevance.get(id(line), ElectionRelevance.NONE),
            message_id=message_id,
            continues=line is not message[0],
        )


def _messages(lines: Sequence[NodeLogLine]) -> list[list[NodeLogLine]]:
    messages: list[list[NodeLogLine]] = []
    for line in lines:
        if messages and messages[-1][0].node == line.node and continues_message(line.text):
            messages[-1].append(line)
        else:
            messages.append([line])
    return messages
