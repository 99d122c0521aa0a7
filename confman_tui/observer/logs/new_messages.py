"""Finds the messages that a node has not logged lately, whatever its system. `UnusualLineLog` picks from them.

No parser knows a line such as "the certificate has expired", but it may explain the election that follows. Messages are
compared by their "pattern", which is their level and their first words without details such as keys and numbers.
"""

import re
from collections import Counter
from collections.abc import Sequence

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import message_of
from confman_tui.core.text.stack_traces import without_frames
from confman_tui.elections.events import NewMessage, UnusualLine
from confman_tui.elections.raft_logs.reader import MAX_EVENT_LINE_CHARS
from confman_tui.systems.builtin.confman import FAILED_REQUEST_LOG_PATTERN

LEARNING_S = 2.0
"""In a log that has only just been joined, every message is new."""
MIN_PAUSE_S = 3.0
MAX_PER_S = 5
"""For each node and level."""
_MAX_REMEMBERED = 5_000
_MAX_JOINED_LINES = 4
_PATTERN_WORDS = 6
# Matches: level=warning msg="slow put" key=apple
_LOGFMT_MESSAGE = re.compile(r'(?:time|ts|level)=.*? msg="([^"]*)"')
_QUOTED = re.compile(r""""[^"]*"|'[^']*'""")
_PLAIN_WORD = re.compile(r"(?<!\S)[^\W\d_]+(?=[:;,.!]*(?:\s|$))")
"""A word of letters only: ``slow``, ``put`` and ``of`` in ``slow put of /app/pear``."""
# Matches: starting an election
# Matches: raft.node: b2 lost leader a1 at term 3
_TELLS_NOTHING = re.compile(
    # what any election or snapshot brings
    r"(?i)\belect(?:ion|ed)|vote\b|\bat term \d|\[term:? \d|\b(?:no|not|lost|new) (?:the |a |cluster )?leader"
    r"|leader(?:ship)? (?:lost|changed)|^Triggering snapshot"
    # what becomes of requests that wait
    r"|context canceled|^request stats|/health |ReadIndex|read index|^trace\["
    f"|{FAILED_REQUEST_LOG_PATTERN}"
)


class NewMessages:
    def __init__(self) -> None:
        self._followed_since: dict[str, float] = {}
        self._patterns: dict[int, int] = {}
        """By `NodeLogLine.message_id`, so that a repeated line is not parsed again."""
        self._last_logged: dict[tuple[str, int], float] = {}
        """By node and pattern, the least recent first."""
        self._second = 0
        self._counts: Counter[tuple[str, LogLevel]] = Counter()
        self._found: list[NewMessage] = []

    def follow(self, node: str, now: float) -> None:
        self._followed_since[node] = now

    def add(self, message: Sequence[NodeLogLine], now: float) -> None:
        """Record a message, which is a line with those that continue it, and keep it for `take` if it is new.

        A message is not new if the node logged its pattern within `MIN_PAUSE_S`, or if a log command may have printed
        it long after it was logged. Nor is it in the first `LEARNING_S` of a log, in which everything would seem new.
        Such messages are still recorded, so that their repeats are recognized.

        "starting an election" comes with every election, and so explains none. A fatal line is kept even if it has such
        words, as in "panic: no room for the vote".
        """
        first = message[0]
        if first.level < LogLevel.INFO or not without_frames([first.text]):
            return
        pattern = self._pattern_of(message)
        previous_at = self._last_logged.pop((first.node, pattern), None)
        self._last_logged[first.node, pattern] = first.at
        if len(self._last_logged) > _MAX_REMEMBERED:
            del self._last_logged[next(iter(self._last_logged))]
        if previous_at is not None and first.at - previous_at < MIN_PAUSE_S:
            return
        if first.may_be_old or now - self._followed_since[first.node] < LEARNING_S:
            return
        text = text_of_message(message)
        if (first.level is LogLevel.FATAL or not _TELLS_NOTHING.search(text)) and self._has_room_for(first, now):
            level = first.level.name.lower()
            line = UnusualLine(round(first.at, 6), first.node, level, hide(text)[:MAX_EVENT_LINE_CHARS])
            self._found.append(NewMessage(line, pattern, previous_at))

    def take(self) -> tuple[NewMessage, ...]:
        found = tuple(self._found)
        self._found.clear()
        return found

    def _pattern_of(self, message: Sequence[NodeLogLine]) -> int:
        """Hash the level and the first plain words, so that ``slow put: key="a" took=3s`` is like any slow put."""
        first = message[0]
        if first.message_id not in self._patterns:
            if len(self._patterns) > _MAX_REMEMBERED:
                self._patterns.clear()
            words = _PLAIN_WORD.findall(_QUOTED.sub("", text_of_message(message)))
            self._patterns[first.message_id] = hash((first.level, *words[:_PATTERN_WORDS]))
        return self._patterns[first.message_id]

    def _has_room_for(self, line: NodeLogLine, now: float) -> bool:
        if int(now) != self._second:
            self._second = int(now)
            self._counts.clear()
        self._counts[line.node, line.level] += 1
        return self._counts[line.node, line.level] <= MAX_PER_S


def text_of_message(message: Sequence[NodeLogLine]) -> str:
    """Return the message without time, level and stack trace, but with the exception that follows it."""
    first, *others = texts_without_frames(message)
    found = _LOGFMT_MESSAGE.match(first)
    start = found[1] + first[found.end() :] if found else message_of(first)
    return " ".join([start, *(text.strip() for text in others)])


def texts_without_frames(message: Sequence[NodeLogLine]) -> list[str]:
    """Return the message's first line, and those of the next few that are no stack frames."""
    first, *others = (line.text for line in message[:_MAX_JOINED_LINES])
    return [first, *without_frames(others)]
