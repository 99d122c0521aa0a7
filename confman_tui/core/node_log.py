"""Where a node's log is, and the levels of its lines. `confman_tui.core.text.log_lines` parses them."""

from enum import IntEnum

LOG_FILE = "node.log"
"""The file in a local node's folder that gets its standard output and standard error."""


class LogLevel(IntEnum):
    DEBUG = 0
    INFO = 1
    WARNING = 2
    ERROR = 3
    FATAL = 4
