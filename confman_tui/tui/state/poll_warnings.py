"""Leaves the warnings that this program's own polls cause out of the views of the nodes' logs."""

from collections.abc import Iterable

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text import numbers
from confman_tui.observer.logs.poll_warnings import is_poll_warning
from confman_tui.tui.state.log_messages import messages_of


def without_poll_warnings(lines: Iterable[NodeLogLine]) -> tuple[list[NodeLogLine], int]:
    """Return the other lines, and the number of messages that were left out. ``lines`` are in order of time."""
    kept: list[NodeLogLine] = []
    hidden = 0
    for message in messages_of(lines):
        pairs = zip(message.lines, message.parsed, strict=True)
        if is_poll_warning([line for line, parsed in pairs if not parsed.is_frame]):
            hidden += 1
        else:
            kept += message.lines
    return kept, hidden


def poll_warnings_text(count: int) -> str:
    return f"{numbers.counted(count, 'warning')} caused by our own polls"
