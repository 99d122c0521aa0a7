"""Adds up the errors that nodes log, for a result that says how many there were and quotes the worst. No I/O."""

import msgspec
from msgspec import structs

from confman_tui.cluster.node_logs import LoggedError
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.numbers import counted
from confman_tui.systems.interface import line

_MAX_PATTERNS = 200
_MAX_FATAL_PATTERNS = 20
"""Room that is kept for fatal errors, which come last."""
_MAX_TEXT_CHARS = 200
_MIN_REPEATS = 3
_MAX_SILENCE_S = 5.0
"""An error that was logged `_MIN_REPEATS` times, and last no longer ago than this, is still being logged."""


class NodeErrors(msgspec.Struct, frozen=True):
    """The messages at ERROR or worse that a node logged in a run, or since its restart."""

    node: str
    count: int
    level: str
    """Of the worst message, which is the most frequent one of the highest level."""
    message: str
    """The worst message; empty if the node's lines may be neither printed nor saved."""
    after_restart: bool = False
    is_serious: bool = False
    """Whether the worst message is fatal, or was still being logged in the end."""

    @property
    def text(self) -> str:
        """What follows the node's name, such as ``logged 3 errors, such as: disk full``."""
        is_fatal = self.level == LogLevel.FATAL.name
        if self.count == 1:
            text = "logged a fatal error" if is_fatal else "logged 1 error"
        else:
            text = f"logged {counted(self.count, 'error')}"
        if self.after_restart:
            text += " after its restart"
        if self.count > 1 and is_fatal:
            text += ", among them a fatal one"
        elif self.count > 1 and self.message:
            text += ", such as"
        return f"{text}: {self.message}" if self.message else f"{text} (--logs save shows the text)"


class ErrorTally:
    """The errors of one node, in bounded memory."""

    def __init__(self) -> None:
        self._count = 0
        self._by_pattern: dict[int, LoggedError] = {}

    def add(self, error: LoggedError, *, may_quote: bool) -> None:
        self._count += error.count
        known = self._by_pattern.get(error.pattern)
        if known is not None:
            total = known.count + error.count
            self._by_pattern[error.pattern] = structs.replace(known, count=total, last_at=error.last_at)
        elif len(self._by_pattern) < _MAX_PATTERNS + (_MAX_FATAL_PATTERNS if error.level is LogLevel.FATAL else 0):
            self._by_pattern[error.pattern] = error if may_quote else structs.replace(error, text="", whole="")

    def summary(self, now: float, *, after_restart: bool = False) -> NodeErrors | None:
        """Return None if the node has logged no error."""
        worst = max(self._by_pattern.values(), key=lambda error: (error.level, error.count), default=None)
        if worst is None:
            return None
        goes_on = worst.count >= _MIN_REPEATS and now - worst.last_at <= _MAX_SILENCE_S
        return NodeErrors(
            worst.node,
            self._count,
            worst.level.name,
            line(worst.text, _MAX_TEXT_CHARS),
            after_restart,
            is_serious=goes_on or worst.level is LogLevel.FATAL,
        )
