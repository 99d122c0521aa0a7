"""Finds failed writes to disk in any server's log, by the words that the operating system has for them."""

import re
from collections.abc import Iterator

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.log_lines import is_exception
from confman_tui.elections.events import DISK_FULL, ElectionEventKind
from confman_tui.elections.raft_logs.parser import LogParser, ParsedEvent

_QUOTE = r"""(?:\\{0,7}["'])?"""
"""An optional quotation mark. Each error that quotes another error escapes the quotation marks once more."""
# Matches: [ERROR] raft: failed to commit logs: error="write /d/raft.db: no space left on device"
# Matches: OSError: [Errno 30] Read-only file system: 'log'
_SYSTEM_ERROR = re.compile(
    rf"(?i)(?:: |err(?:or)?{_QUOTE}[:=]| \(|\d\] |Error\(\d+, ){_QUOTE}"
    r"(?:(?P<full>no space left on device|dis[ck] quota exceeded)"
    r"|input/output error|read-only file system|file too large)"
)
"""The system's words count only in the place of an error's cause, such as after ``error=`` or a colon. Servers also
quote their users' keys, and ``denied: key="no space left on device"`` is no disk error."""
_NO_OWN_WRITE = re.compile(r"rpc error|\bread /")
"""Marks an error that is not a failed write of this node: a follower repeats the leader's error (``rpc error``), or a
read has failed (``read /d/snap: input/output error``)."""


class DiskErrorParser(LogParser):
    library = None
    keywords = ("space left on device", "quota exceeded", "/output error", "-only file system", "ile too large")

    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        if line.level < LogLevel.WARNING or not self.has_keyword(line) or _NO_OWN_WRITE.search(line.text):
            return
        if (line.level >= LogLevel.ERROR or is_exception(line.text)) and (found := _SYSTEM_ERROR.search(line.text)):
            yield ParsedEvent(ElectionEventKind.DISK_ERROR, reason=DISK_FULL if found["full"] else "")
