"""The marks of the nodes' log lines."""

import re
from collections.abc import Iterable
from functools import lru_cache

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.log_lines import message_of

LOG_MARK, LOG_ERROR = "•", "!"
_TOPICS = (
    ("snapshot", LOG_MARK, "snapshot"),
    ("compact", "▾", "compaction"),
    ("defragment", "▼", "defragmentation"),
    ("leader|candidate|election", "◆", "election"),
)
"""(pattern in the message, glyph, name) of what a marked line is usually about."""
_OTHER_MARK, _WORDS_PER_NAME = "▸", 3
_CELLS_PER_MARK = 3
"""A lane has at most one mark in this many cells, so that constant snapshots don't hide the node's role."""


@lru_cache(maxsize=1024)
def mark_look(line: NodeLogLine) -> tuple[str, str]:
    """Return the glyph of a marked line and its name in the legend: its topic, or else its first words."""
    if line.level >= LogLevel.ERROR:
        return LOG_ERROR, "log error"
    message = message_of(line.text).lower()
    known = ((glyph, name) for pattern, glyph, name in _TOPICS if re.search(pattern, message))
    words = " ".join(re.findall(r"\b[a-z]{2,16}\b", message)[:_WORDS_PER_NAME])
    return next(known, (_OTHER_MARK, words or "log mark"))


def mark_glyph(line: NodeLogLine) -> str:
    return mark_look(line)[0]


def lane_marks(lines: Iterable[NodeLogLine], cell_s: float) -> list[tuple[float, str, str]]:
    """Return (time, glyph, colour role) of one node's marked lines. Of those that are close, the first error or else
    the first line is shown."""
    shown: dict[float, NodeLogLine] = {}
    for line in sorted(lines, key=lambda line: line.rank, reverse=True):
        shown.setdefault(line.at // (_CELLS_PER_MARK * cell_s), line)
    marks = sorted(shown.values(), key=lambda line: line.rank)
    return [(line.at, mark_glyph(line), "alarm" if line.level >= LogLevel.ERROR else "text") for line in marks]
