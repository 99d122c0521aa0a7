"""Follows one node's log through the user's command, which is started again whenever it ends."""

import sys
from collections.abc import Sequence
from math import inf

import msgspec

from confman_tui.cluster.node_logs import LogSource, LogState, NodeLogLine, PolledLeader
from confman_tui.core.clock import Clock
from confman_tui.core.text.log_lines import continues_message, time_of, whole_second_of
from confman_tui.elections.raft_logs.reader import KEYWORDS
from confman_tui.observer.logs.command_process import CommandProcess, OutputChunk
from confman_tui.observer.logs.lines import LineSplitter, UndatedLine
from confman_tui.observer.logs.remote_clock import OLD_LINES_WITHIN_S, ArrivedLine, RemoteClock, StatedTime

MAX_QUICK_FAILURES = 5
QUICK_S = 5.0
"""A command that ends sooner than this has failed, whatever its exit code."""
FIRST_RESTART_DELAY_S = 0.25
"""It doubles with each quick failure."""
MAX_PARSED_LINES_PER_S = 1000
_MAX_SAVED_UP_LINES = 3000
_BYTES_PER_LINE = 1000
"""A longer line counts as several."""
_MAX_LINES_PER_KEYWORD = 10
_FLOOD_AFTER_S = 2.0
_SHARE_PARSED_OF_FLOOD = 0.1
"""Of the usual limit. A flood has gaps anyway, and parsing it would take CPU from the load."""
_REPORTED_FAILURE = 2
"""A single end is normal, as when a node's container stops."""


class CommandTrouble(msgspec.Struct, frozen=True):
    """Never has the command's output, which may hold secrets."""

    node: str
    floods: bool = False
    exit_code: int | None = None
    """Negative for a signal."""
    start_error: str = ""
    """The system's reason why the command could not be started."""


class _LineAllowance:
    """Limits how many lines are parsed in a second. A burst can use what quiet seconds have left."""

    def __init__(self) -> None:
        self.is_flooded = False
        """Whether the lines have been too many for a while."""
        self._lines = 0.0
        self._refilled_at = -inf
        self._exceeded_since = inf

    def take(self, data: bytes, now: float) -> int:
        """Return how many of these bytes may be parsed."""
        self._lines += (now - self._refilled_at) * MAX_PARSED_LINES_PER_S
        self._refilled_at = now
        if self._lines >= _MAX_SAVED_UP_LINES:
            self._lines = _MAX_SAVED_UP_LINES
            self._exceeded_since = inf
        wanted = max(data.count(b"\n"), len(data) / _BYTES_PER_LINE)
        if wanted <= self._lines:
            self._lines -= wanted
            return len(data)
        share = self._lines / wanted
        self._lines = 0.0
        self._exceeded_since = min(self._exceeded_since, now)
        self.is_flooded = now - self._exceeded_since >= _FLOOD_AFTER_S
        return int(share * len(data) * (_SHARE_PARSED_OF_FLOOD if self.is_flooded else 1.0))


class LogCommand:
    def __init__(
        self, node: str, argv: Sequence[str], marks: Sequence[str], remote_clock: RemoteClock, clock: Clock
    ) -> None:
        self.argv = argv
        """Takes effect at the next start."""
        self.leader = PolledLeader()
        self.node_responds = True
        """While the node does not, its command is neither started again nor blamed for its end."""
        self.starts = 0
        self.troubles: list[CommandTrouble] = []
        """For the caller to take."""
        self._node = node
        self._clock = clock
        self._remote_clock = remote_clock
        self._splitter = LineSplitter(marks, KEYWORDS, _MAX_LINES_PER_KEYWORD)
        self._process: CommandProcess | None = None
        self._started_at = -inf
        self._start_due_at = -inf
        self._failures = 0
        self._quick_failures = 0
        self._allowance = _LineAllowance()
        self._has_flooded = False
        self._time_of_message: StatedTime | None = None
        self._latest_stated = -inf
        self._seen_until = -inf
        """The latest time that a line of an earlier run stated, until this run has passed it."""

    @property
    def source(self) -> LogSource:
        has_failed = self._quick_failures >= MAX_QUICK_FAILURES
        return LogSource(self._node, LogState.COMMAND_FAILED if has_failed else LogState.COMMAND)

    @property
    def skipped(self) -> int:
        return self._splitter.skipped

    def mark_end(self) -> None:
        """Nothing to do: each line is dated as it arrives."""

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        process = self._process
        if process is None:
            lines = self._remote_clock.take(now, self.leader, is_last_call=self._is_start_due(now))
            if self._is_start_due(now):
                self._start(now)
            return lines
        exit_code = process.exit_code
        chunks = process.take_output()
        if exit_code is not None:
            chunks.append(OutputChunk(now, b"\n"))
            self._process = None
            self._note_end(now, CommandTrouble(self._node, exit_code=exit_code))
        self._receive(chunks, now, wall_clock_lead_s)
        return self._remote_clock.take(now, self.leader)

    def begin_ending(self) -> None:
        if self._process is not None:
            self._process.begin_ending()

    def wait_until_ended(self, timeout_s: float) -> None:
        if self._process is not None:
            self._process.wait_until_ended(timeout_s)

    # -- starts and ends

    def _is_start_due(self, now: float) -> bool:
        return now >= self._start_due_at and (self.node_responds or not self.starts)

    def _start(self, now: float) -> None:
        self.starts += 1
        self._started_at = now
        self._seen_until = self._latest_stated
        self._time_of_message = None
        self._remote_clock.begin(now, self.leader)
        try:
            self._process = CommandProcess(self.argv, self._clock)
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or "it has a character that no command can have"
            self._note_end(now, CommandTrouble(self._node, start_error=reason))

    def _note_end(self, now: float, trouble: CommandTrouble) -> None:
        is_quick = now - self._started_at < QUICK_S
        if not is_quick:
            self._quick_failures = 0
        if self.node_responds and (is_quick or trouble.exit_code):
            self._failures += 1
            if is_quick:
                self._quick_failures += 1
            if self._failures == _REPORTED_FAILURE:
                self.troubles.append(trouble)
        else:
            self._failures = 0
        delay_s = FIRST_RESTART_DELAY_S * 2**self._quick_failures
        self._start_due_at = now + delay_s if self._quick_failures < MAX_QUICK_FAILURES else inf

    # -- output

    def _receive(self, chunks: Sequence[OutputChunk], now: float, wall_clock_lead_s: float) -> None:
        if not chunks:
            return
        is_backed_up = chunks[-1].is_backed_up
        data = b"".join(chunk.data for chunk in chunks)
        max_bytes = self._allowance.take(data, now)
        if max_bytes < len(data):  # the limit on lines with keywords applies to each piece
            chunks = [OutputChunk(chunks[-1].arrived_at, data)]
        else:
            max_bytes = sys.maxsize
        arrived = []
        for chunk in chunks:
            for line in self._splitter.split(chunk.data, max_bytes):
                stated = self._stated_time(line)
                if stated is not None and self._is_repeated(stated, now):
                    continue
                dated = NodeLogLine(chunk.arrived_at, self._node, line.level, line.text, line.marked)
                if stated is not None:
                    stated = StatedTime(stated.at - wall_clock_lead_s, stated.step_s)
                arrived.append(ArrivedLine(dated, stated))
        self._remote_clock.add(arrived, is_backed_up=is_backed_up)
        if self._allowance.is_flooded and not self._has_flooded:
            self._has_flooded = True
            self.troubles.append(CommandTrouble(self._node, floods=True))

    def _stated_time(self, line: UndatedLine) -> StatedTime | None:
        """Return the time of the line's message: its own, else its collector's."""
        if continues_message(line.text):
            return self._time_of_message
        self._time_of_message = None
        for read, step_s in ((time_of, 0.0), (whole_second_of, 1.0)):
            for text in dict.fromkeys((line.text, line.as_collected)):
                if (stated := read(text)) is not None:
                    self._time_of_message = StatedTime(stated, step_s)
                    self._latest_stated = max(self._latest_stated, stated)
                    return self._time_of_message
        return None

    def _is_repeated(self, stated: StatedTime, now: float) -> bool:
        """Return whether a command that was started again only prints what it has printed before."""
        if stated.at > self._seen_until or now - self._started_at >= OLD_LINES_WITHIN_S:
            self._seen_until = -inf
        return self._seen_until > -inf
