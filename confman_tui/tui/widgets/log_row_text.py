"""Words a line of a node's log for one row, in the log view, the node view and the election view."""

import contextlib
import re

from textual.content import Content

from confman_tui.core.nesting import parse_json
from confman_tui.core.text.log_lines import message_of, without_time
from confman_tui.tui.state.log_rows import LogRow
from confman_tui.tui.text import clean

_FIELDS_LEFT_OUT = frozenset(
    ("msg", "message", "error", "level", "ts", "time", "timestamp", "logger", "module", "caller", "stacktrace")
)
_EXCEPTION_NAMESPACE = re.compile(r"^(---> |Caused by: )?(?:\w+\.)+(?=\w*(?:Exception|Error)\b)")
"""Such as ``System.Net.Sockets.`` in ``---> System.Net.Sockets.SocketException (111): Connection refused``."""
_ETCD_LEVEL = re.compile(r"^(?:[DINWEC] \| |raft [A-Z]+: )")
"""What is left of etcd 3.4's prefixes without the time: ``W | `` or ``raft INFO: ``."""


def short_message(text: str, width: int) -> str:
    """Return what the line says, cut at the last of ``width`` cells. A cut at a space would leave only ``at …`` of a
    stack frame, or nothing of an address."""
    if text.startswith("raft"):
        text = without_time(text)
    message = _EXCEPTION_NAMESPACE.sub(r"\1", _ETCD_LEVEL.sub("", message_of(text)))
    whole = clean(message + _other_fields_text(text), max(width, 0) + 1)
    return Content(whole).truncate(width, ellipsis=True).plain if width > 0 else ""


def row_text(row: LogRow, width: int) -> str:
    """Return the row's level, count and message. The rows that continue a message are indented instead."""
    start = "  "
    if not row.continues:
        start = f"{row.line.level.name.lower():<7} "
    if row.count_text:
        start += f"{row.count_text} "
    return start + short_message(row.text, width - len(start))


def _other_fields_text(text: str) -> str:
    """Return the further fields of a JSON line, such as the peer, in which two rows may differ."""
    if text.startswith("{"):
        with contextlib.suppress(ValueError):
            fields = {name.lstrip("@"): value for name, value in parse_json(text).items()}
            if "msg" in fields or "message" in fields:  # else the whole line is its message
                return "".join(f" {name}={value}" for name, value in fields.items() if name not in _FIELDS_LEFT_OUT)
    return ""
