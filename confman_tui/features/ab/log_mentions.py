"""Finds the lines of the nodes' logs that name a variable, which is the only sign that a server has read it."""

import contextlib
import re
from collections.abc import Iterable
from pathlib import Path

from confman_tui.core.node_log import LOG_FILE
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import printable

_MAX_LOG_BYTES = 4 * 1024 * 1024
"""Servers log their configuration when they start."""
_CHARS_BEFORE = 120
_CHARS_AFTER = 80


def line_that_names(variable: str, node_folders: Iterable[Path]) -> str:
    """Return the first such line, or the part of a long one around the name; empty if there is none. Case is ignored,
    and ``A__B`` is also found as .NET's ``A:B``."""
    name = "(?:__|:)".join(map(re.escape, re.split("__|:", variable)))
    pattern = re.compile(rf"(?i)(?<!\w){name}(?!\w)")
    for folder in node_folders:
        with contextlib.suppress(OSError), (folder / LOG_FILE).open("rb") as log:
            for line in filter(pattern.search, log.read(_MAX_LOG_BYTES).decode(errors="replace").split("\n")):
                if found := pattern.search(text := hide(printable(line)).strip()):
                    return _excerpt(text, found.start() - _CHARS_BEFORE, found.end() + _CHARS_AFTER)
    return ""


def _excerpt(text: str, start: int, end: int) -> str:
    """Return a part of the text, with an ellipsis at each end where it was cut."""
    prefix = "…" if start > 0 else ""
    suffix = "…" if end < len(text) else ""
    return prefix + text[max(0, start) : end] + suffix
