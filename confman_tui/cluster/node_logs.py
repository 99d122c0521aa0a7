"""Where the nodes' logs come from, their lines, and a store of bounded size in which important lines outlast others."""

from collections import defaultdict, deque
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import IntEnum, StrEnum
from heapq import merge

import msgspec

from confman_tui.core.node_log import LogLevel

LOG_POLL_INTERVAL_S = 0.1
_LINE_OVERHEAD_CHARS = 32
"""What a line takes besides its text, so that empty lines count too."""
_MARKED_RANK = 3
_ERROR_RANK = 4
"""The highest `NodeLogLine.rank`. The ranks below `_MARKED_RANK` are the values of `LogLevel`."""


class LogState(StrEnum):
    """Where the log of a node of the user's own comes from, or why there is none."""

    FILE = "file"
    COMMAND = "command"
    OFF = "off"
    NO_PROCESS = "no_process"
    """No process of this machine is known to be the node. It may run elsewhere, or behind a tunnel or forwarder."""
    OTHER_USER = "other_user"
    NO_FILE = "no_file"
    """Its output goes to a terminal, a pipe or a device."""
    SHARED_FILE = "shared_file"
    COMMAND_FAILED = "command_failed"
    COMMAND_SILENT = "command_silent"
    """Only of one election: the command ran, but gave no event, although the node must have logged one."""
    SAME_COMMAND = "same_command"
    """The log command's placeholders have the same values for another node."""
    NO_READER = "no_reader"
    """This program's process that reads the logs has ended."""
    NO_PLACEHOLDER_VALUE = "no_placeholder_value"
    """The log command needs a name or a position that is not known of this node, or that is not safe in a command."""


class LogSource(msgspec.Struct, frozen=True):
    node: str
    state: LogState
    paths: tuple[str, ...] = ()
    """The files that are followed, in printable form."""

    @property
    def is_followed(self) -> bool:
        return self.state in (LogState.FILE, LogState.COMMAND)


class PolledLeader(msgspec.Struct, frozen=True):
    """The leader and the term according to the latest polls; None where that is not known.

    A log command may begin by printing old lines. Lines about the election that the polls have just seen are known to
    be new (see `observer.logs.remote_clock`).
    """

    node: str | None = None
    term: int | None = None


class ElectionRelevance(IntEnum):
    """Whether an election event was taken from a line."""

    NONE = 0
    ROUTINE = 1
    """An event that can go on for as long as a node is cut off, such as a pre-vote."""
    DECISIVE = 2


class _Retention(IntEnum):
    """The order in which lines are dropped."""

    REPEAT = 0
    BELOW_WARNING = 1
    REPEATED_ROUTINE_EVENT = 2
    FROM_WARNING = 3
    EVENT = 4


@dataclass(frozen=True, slots=True)
class NodeLogLine:
    at: float
    """Seconds since the epoch on the program's clock: the line's own time if it states one, else when it was read."""
    node: str
    level: LogLevel
    """A line that states no level has that of the message which it continues."""
    text: str
    """Printable, and without our secrets."""
    marked: bool = False
    """Whether the line matches a regular expression for noteworthy lines. A launch file lists these as ``marks``;
    otherwise the system's defaults apply."""
    uncertainty_s: float = field(default=0.0, compare=False)
    """How much earlier the line may have been logged, if ``at`` is not its own time."""
    relevance: ElectionRelevance = ElectionRelevance.NONE
    message_id: int = 0
    """The same for all lines of a node's messages that differ only in times and numbers; 0 if it is unknown."""
    continues: bool = False
    """Whether the line is not the first of its message, like a stack frame."""
    dropped_repeats: int = field(default=0, compare=False)
    """How many later messages like this one were left out."""
    may_be_old: bool = False
    """Whether a log command may have printed the line long after it was logged. It is then no evidence of anything."""

    @property
    def text_with_repeats(self) -> str:
        if not self.dropped_repeats:
            return self.text
        return f"{self.text} [repeats left out: {self.dropped_repeats:,}]"

    @property
    def size_chars(self) -> int:
        return len(self.text) + _LINE_OVERHEAD_CHARS

    @property
    def is_error_or_marked(self) -> bool:
        return self.marked or self.level >= LogLevel.ERROR

    @property
    def rank(self) -> int:
        """How important the line is, from low to high: debug, info, warnings, marked lines, errors."""
        if self.level >= LogLevel.ERROR:
            return _ERROR_RANK
        return _MARKED_RANK if self.marked else int(self.level)


class LoggedError(msgspec.Struct, frozen=True):
    """The messages at ERR or worse that a node has just logged, and that differ only in their numbers."""

    node: str
    pattern: int
    """The same for all such messages."""
    level: LogLevel
    text: str
    """The first message, without its time and level."""
    whole: str
    """The first message with all its fields."""
    first_at: float
    last_at: float
    count: int = 1


class BoundedLog:
    """Holds lines of up to ``max_chars`` characters in all.

    To stay within, it drops lines in the order of `_Retention`, then of their rank, then of their age. A message is a
    repeat if an earlier one with its ``message_id`` is held. That one gets the count of the repeats that are dropped.

    Example: a node logs "became leader", and then 1,000 times one error with a stack trace. With room for ten errors,
    the log has "became leader", the first error with ``dropped_repeats=990``, and the last nine.
    """

    def __init__(self, max_chars: int) -> None:
        self.dropped = 0
        self.added = 0
        self._free_chars = max_chars
        self._queues: defaultdict[tuple[_Retention, int], deque[tuple[int, NodeLogLine]]] = defaultdict(deque)
        """The lines with their serial numbers, by retention and rank."""
        self._first_serials: dict[int, int] = {}
        """The serial number of each message's first occurrence, by message ID."""
        self._dropped_repeats: dict[int, int] = {}
        """By the serial number of the first occurrence."""
        self._repeat_ranks: dict[str, int | None] = {}
        """By node, the rank of its latest message if that is a repeat."""

    def extend(self, lines: Iterable[NodeLogLine]) -> None:
        for line in lines:
            if not line.continues:
                self._begin_message(line)
            self._queues[self._queue_key(line)].append((self.added, line))
            self.added += 1
            self._free_chars -= line.size_chars
        for (retention, _), queue in sorted(self._queues.items()):
            if self._free_chars >= 0:
                break
            while queue and self._free_chars < 0:
                self._drop(*queue.popleft())
            # If only the beginning of a repeated message was dropped, drop its other lines too, such as stack frames.
            while queue and retention is _Retention.REPEAT and queue[0][1].continues:
                self._drop(*queue.popleft())

    def _begin_message(self, line: NodeLogLine) -> None:
        if line.message_id in self._first_serials:
            self._repeat_ranks[line.node] = line.rank
            return
        self._repeat_ranks[line.node] = None
        if line.message_id:
            self._first_serials[line.message_id] = self.added

    def _queue_key(self, line: NodeLogLine) -> tuple[_Retention, int]:
        repeat_rank = self._repeat_ranks.get(line.node)
        if line.relevance:
            # Election events of any level share a queue, so that the oldest election goes first, and as a whole. That
            # queue has the highest rank, because it may hold errors, which `lines` must find.
            if repeat_rank is not None and line.relevance is ElectionRelevance.ROUTINE:
                return _Retention.REPEATED_ROUTINE_EVENT, _ERROR_RANK
            return _Retention.EVENT, _ERROR_RANK
        if repeat_rank is not None:
            return _Retention.REPEAT, max(repeat_rank, line.rank)
        rank = line.rank
        if rank < LogLevel.WARNING:
            return _Retention.BELOW_WARNING, rank
        return _Retention.FROM_WARNING, rank

    def _drop(self, serial: int, line: NodeLogLine) -> None:
        self._free_chars += line.size_chars
        self.dropped += 1
        if line.continues:
            return
        first = self._first_serials.get(line.message_id)
        if first == serial:
            del self._first_serials[line.message_id]
            self._dropped_repeats.pop(serial, None)
        elif first is not None:
            self._dropped_repeats[first] = self._dropped_repeats.get(first, 0) + 1 + line.dropped_repeats

    def lines(self, min_rank: int = 0) -> list[NodeLogLine]:
        """Return the lines in order of time; those of the same time in the order in which they were added."""
        lines = []
        for serial, line in merge(*(queue for (_, rank), queue in self._queues.items() if rank >= min_rank)):
            if min_rank and line.rank < min_rank:  # a queue of events or repeats also holds lines below its own rank
                continue
            if repeats := self._dropped_repeats.get(serial):
                lines.append(replace(line, dropped_repeats=line.dropped_repeats + repeats))
            else:
                lines.append(line)
        return sorted(lines, key=lambda line: line.at)

    def copy(self) -> BoundedLog:
        other = BoundedLog(self._free_chars)
        other.dropped = self.dropped
        other.added = self.added
        other._queues.update((key, queue.copy()) for key, queue in self._queues.items())
        other._first_serials = self._first_serials.copy()
        other._dropped_repeats = self._dropped_repeats.copy()
        other._repeat_ranks = self._repeat_ranks.copy()
        return other


def most_important(lines: Iterable[NodeLogLine], max_chars: int) -> tuple[NodeLogLine, ...]:
    """Return the lines that a `BoundedLog` of this size keeps."""
    log = BoundedLog(max_chars)
    log.extend(lines)
    return tuple(log.lines())
