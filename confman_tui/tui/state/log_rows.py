"""Turns the nodes' log lines into the rows that are shown: without stack frames, and with repeats folded.

A *message* is a line with those that continue it, such as its exception. A message *repeats* an earlier one only if the
same node logged the same text, apart from the time. So another term, peer or error always has a row of its own.
Only a message of several lines may also differ in the durations in its first line, of which its row has the longest:
"failed after 3ms" and "failed after 5ms" with the same exception are one failure, seen twice.

Repeats are counted in the row of the first. So that the rows still tell what happened in which order, a message begins
a new row in four cases:

- It was last logged more than `MAX_PAUSE_S` ago.
- A step of an election was logged since.
- Its row is more than `_MAX_MESSAGES_BACK` messages up, where nobody who follows the log would see it count.
- The node logged something else in between, and the message is one line that comes only a few times. "Leader A, no
  leader, leader A" is a story, while two warnings that take turns a hundred times are not.
"""

import re
from collections.abc import Callable, Iterator, Sequence

import msgspec

from confman_tui.cluster.node_logs import ElectionRelevance, NodeLogLine
from confman_tui.core.text import numbers
from confman_tui.tui.state.log_messages import messages_of

MAX_PAUSE_S = 10.0
_MAX_MESSAGES_BACK = 30
_MIN_INTERRUPTED_REPEATS = 5
_UNKNOWN_MESSAGE_ID = 0
_DURATION = re.compile(r"(?<![^\s(=])\d+(?:\.\d+)?(?= ?(?:[nµum]?s)(?![\w/-]))")
"""The number in ``after 22ms``, ``(3 ms)`` or ``took=1.5s``."""


class LogRow(msgspec.Struct, frozen=True):
    lines: Sequence[NodeLogLine]
    """The line and its repeats, in order of time."""
    continues: bool = False
    """Whether it belongs to the message of the row above, which has the count."""
    may_be_more: bool = False
    """Whether the log lacks lines that may have been repeats too."""

    @property
    def line(self) -> NodeLogLine:
        return self.lines[0]

    @property
    def text(self) -> str:
        """The line's text. A duration in which its repeats differ is replaced, as in ``after up to 27ms``."""
        durations_by_place = zip(*(_DURATION.findall(line.text) for line in self.lines), strict=False)

        def longest(found: re.Match[str]) -> str:
            durations = set(next(durations_by_place))
            return f"up to {max(durations, key=float)}" if len(durations) > 1 else found[0]

        return _DURATION.sub(longest, self.line.text)

    @property
    def count_text(self) -> str:
        """Such as ``×12`` or, for a lower bound, ``×12+``; empty for a single line."""
        if self.continues or not (self.may_be_more or len(self.lines) > 1):
            return ""
        return f"×{len(self.lines):,}{'+' if self.may_be_more else ''}"

    @property
    def until_text(self) -> str:
        return f"until {numbers.time_of_day(self.lines[-1].at, 2)}" if len(self.lines) > 1 else ""

    @property
    def repeats_text(self) -> str:
        """Such as ``12 times until 04:52:02.36``; empty for a single line."""
        texts = []
        if len(self.lines) > 1:
            texts.append(f"{'at least ' if self.may_be_more else ''}{len(self.lines):,} times {self.until_text}")
        if left_out := sum(line.dropped_repeats for line in self.lines):
            texts.append(f"{left_out:,} like it left out")
        return ", ".join(texts)


class _Message(msgspec.Struct, frozen=True):
    position: int
    shown_lines: list[NodeLogLine]
    identity: tuple[object, ...]
    """Equal for a message and its repeats. It also covers the lines that a search leaves out."""
    stands_alone: bool


class _Repeats(msgspec.Struct):
    messages: list[_Message]
    index: int
    """Its place among all `_Repeats`."""
    is_interrupted: bool = False


def folded_rows(
    lines: Sequence[NodeLogLine],
    matches: Callable[[str], bool] | None = None,
    *,
    kept_apart: NodeLogLine | None = None,
    lacks_start: bool = False,
    has_gaps: bool = False,
) -> list[LogRow]:
    """Return the rows of lines that are in order of time.

    With ``matches``, only the lines that a search finds are shown, be they frames or not. The line ``kept_apart`` is
    neither hidden as a frame nor folded. A count is only a lower bound in three cases:

    - Repeats were left out of the log. Those may differ in their numbers, so it is unknown which row lacks them.
    - The log ``has_gaps``, and the lines have no `NodeLogLine.message_id` to tell what was left out.
    - The log ``lacks_start``, and the repeats may have begun before it.
    """
    groups: list[list[_Message]] = []
    for repeats in _group_repeats(_messages(lines, matches, kept_apart)):
        is_one_line = len(repeats.messages[0].shown_lines) == 1
        if repeats.is_interrupted and is_one_line and len(repeats.messages) < _MIN_INTERRUPTED_REPEATS:
            groups += [[message] for message in repeats.messages]
        else:
            groups.append(repeats.messages)
    groups.sort(key=lambda messages: messages[0].position)

    incomplete_ids = {line.message_id for line in lines if line.dropped_repeats}
    if has_gaps:
        incomplete_ids.add(_UNKNOWN_MESSAGE_ID)
    rows = []
    for messages in groups:
        same_lines = zip(*(message.shown_lines for message in messages), strict=True)
        for index, same in enumerate(same_lines):
            may_be_cut = lacks_start and same[0].at - lines[0].at <= MAX_PAUSE_S
            if len(same) > 1:
                may_be_more = may_be_cut or any(line.message_id in incomplete_ids for line in same)
            else:
                may_be_more = same[0].dropped_repeats > 0
            rows.append(LogRow(same, continues=index > 0, may_be_more=may_be_more))
    return rows


def unfolded_rows(lines: Sequence[NodeLogLine]) -> list[LogRow]:
    return [LogRow((line,), may_be_more=line.dropped_repeats > 0) for line in lines]


def last_rows(rows: Sequence[LogRow], room: int) -> Sequence[LogRow]:
    """Return the latest rows that fit, beginning with a message's first. A message that is too long loses its end."""
    starts = [index for index, row in enumerate(rows) if not row.continues]
    first = next((index for index in starts if len(rows) - index <= room), max(starts, default=0))
    return rows[first : first + room]


def _group_repeats(messages: Iterator[_Message]) -> list[_Repeats]:
    groups: list[_Repeats] = []
    open_groups: dict[tuple[object, ...], _Repeats] = {}
    latest_by_node: dict[str, _Repeats] = {}
    for message in messages:
        if message.stands_alone:
            open_groups.clear()
        if not message.shown_lines:
            continue
        first = message.shown_lines[0]
        group = open_groups.get(message.identity)
        if (
            group is not None
            and first.at - group.messages[-1].shown_lines[0].at <= MAX_PAUSE_S
            and len(groups) - group.index <= _MAX_MESSAGES_BACK
        ):
            group.messages.append(message)
            group.is_interrupted |= latest_by_node[first.node] is not group
        else:
            group = _Repeats([message], index=len(groups))
            groups.append(group)
        if not message.stands_alone:
            open_groups[message.identity] = group
        latest_by_node[first.node] = group
    return groups


def _messages(
    lines: Sequence[NodeLogLine], matches: Callable[[str], bool] | None, kept_apart: NodeLogLine | None
) -> Iterator[_Message]:
    for position, message in enumerate(messages_of(lines)):
        shown_lines = []
        identity: list[object] = [message.lines[0].node]
        stands_alone = False
        has_several_lines = sum(not parsed.is_frame for parsed in message.parsed) > 1
        for line, parsed in zip(message.lines, message.parsed, strict=True):
            is_kept_apart = kept_apart is not None and line == kept_apart
            is_shown = (is_kept_apart or not parsed.is_frame) if matches is None else matches(line.text)
            if is_shown:
                shown_lines.append(line)
            if is_shown or not parsed.is_frame:
                text = parsed.text_without_time
                if has_several_lines and line is message.lines[0]:
                    text = _DURATION.sub("0", text)
                identity.append((text, line.level, is_shown))
            if is_kept_apart or line.relevance is ElectionRelevance.DECISIVE:
                stands_alone = True
        yield _Message(position, shown_lines, tuple(identity), stands_alone)
