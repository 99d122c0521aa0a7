"""Counts the errors that the nodes log, by their text without its numbers. `RepeatedErrors` decides which matter."""

import re
import zlib
from collections.abc import Sequence

from msgspec import structs

from confman_tui.cluster.node_logs import LoggedError, NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import continues_message
from confman_tui.observer.logs.new_messages import text_of_message, texts_without_frames

MAX_ERRORS_PER_NODE = 50
"""How many different errors are counted between two calls of `ErrorCounter.take`."""
_MAX_TEXT_CHARS = 200
_MAX_WHOLE_CHARS = 1000
_WORD_WITH_NUMBER = re.compile(r"\b(?:[^\W\d]*\d\w*|[a-f]{4,}\b)")
"""A word with a digit, such as ``12ms`` or ``bca98a42``, or an ID in hex that has only letters, such as ``bcaf``."""
_SEVERAL_NUMBERS = re.compile(r"0(?:[.,:]0)+")


class ErrorCounter:
    def __init__(self) -> None:
        self._errors: dict[str, dict[int, LoggedError]] = {}
        """By node and pattern."""

    def add(self, message: Sequence[NodeLogLine]) -> None:
        """``message`` is a line with those that continue it. Its exception is part of the error, since Confman begins
        all of them with the same line."""
        first = message[0]
        if first.level < LogLevel.ERROR or first.may_be_old or continues_message(first.text):
            return
        whole = " ".join(texts_without_frames(message))
        pattern = zlib.crc32(_SEVERAL_NUMBERS.sub("0", _WORD_WITH_NUMBER.sub("0", whole)).encode())
        errors = self._errors.setdefault(first.node, {})
        if (known := errors.get(pattern)) is not None:
            errors[pattern] = structs.replace(known, last_at=first.at, count=known.count + 1)
        elif len(errors) < MAX_ERRORS_PER_NODE:
            errors[pattern] = LoggedError(
                node=first.node,
                pattern=pattern,
                level=first.level,
                text=hide(text_of_message(message))[:_MAX_TEXT_CHARS],
                whole=whole[:_MAX_WHOLE_CHARS],
                first_at=first.at,
                last_at=first.at,
            )

    def take(self) -> tuple[LoggedError, ...]:
        found = tuple(error for errors in self._errors.values() for error in errors.values())
        self._errors.clear()
        return found
