"""Splits the nodes' log lines into messages. A message is a line with those that continue it, such as its exception."""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby

import msgspec

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import continues_message, level_of, without_time
from confman_tui.core.text.stack_traces import find_frames


class ParsedLine(msgspec.Struct, frozen=True):
    is_frame: bool
    text_without_time: str


class LogMessage(msgspec.Struct, frozen=True):
    lines: Sequence[NodeLogLine]
    parsed: Sequence[ParsedLine]
    """One for each line."""


def messages_of(lines: Iterable[NodeLogLine]) -> Iterator[LogMessage]:
    """Yield the messages of lines that are in order of time."""
    # The lines of a message have one time. The time also keeps an exception from a message that is not its own.
    for _, same_time in groupby(lines, key=lambda line: (line.node, line.at)):
        batch = list(same_time)
        start = 0
        for parsed in _parse(tuple(line.text for line in batch)):
            yield LogMessage(batch[start : start + len(parsed)], parsed)
            start += len(parsed)


def message_with(line: NodeLogLine, lines: Iterable[NodeLogLine]) -> Sequence[NodeLogLine]:
    """Return all lines of the message that has this line; only the line itself if ``lines`` lacks it."""
    same_time = (other for other in lines if other.at == line.at)
    return next((message.lines for message in messages_of(same_time) if line in message.lines), (line,))


@lru_cache(maxsize=2**14)  # a full log is listed again each second, in the interpreter of the load
def _parse(texts: tuple[str, ...]) -> list[list[ParsedLine]]:
    """Split lines of one time into messages.

    A line continues a message if it looks like a part of an exception. In a log whose messages begin with a time, so
    does any line without a time or a level, such as ``Object name: 'NetworkStream'.``
    """
    messages: list[list[ParsedLine]] = []
    began_with_time = False
    for text, is_frame in zip(texts, find_frames(texts), strict=True):
        parsed = ParsedLine(is_frame, without_time(text))
        has_time = parsed.text_without_time != text
        lacks_prefix = began_with_time and not has_time and level_of(text) is None
        if not (messages and (is_frame or lacks_prefix or continues_message(text))):
            messages.append([])
            began_with_time = has_time
        messages[-1].append(parsed)
    return messages
