"""The glyphs of the marked lines of the nodes' logs, on a node's lane and in the view of the logs."""

from __future__ import annotations

from confman_tui.cluster.node_logs import LogLine
from confman_tui.core.log_lines import LogLevel

LOG_MARK, LOG_ERROR = "•", "!"


def mark_glyph(line: LogLine) -> str:
    return LOG_ERROR if line.level >= LogLevel.ERROR else LOG_MARK
