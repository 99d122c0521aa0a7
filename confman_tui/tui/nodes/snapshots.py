"""What the node view says of a node's snapshots."""

from confman_tui.core.sizes import format_size
from confman_tui.core.text import numbers
from confman_tui.tui.state.frame import Frame


def shortest_election_timeout_ms(frame: Frame, node: str) -> int | None:
    """Return the timeout that this program gave the nodes, or that they logged. A system's default is no evidence."""
    config = frame.state.config
    if config is not None and config.election_timeout_ms is not None:
        return config.election_timeout_ms[0]
    longest = frame.history.inside_nodes.snapshots.longest.get(node)
    return None if longest is None else longest.election_timeout_ms


def snapshots_text(frame: Frame, node: str) -> str:
    """Return ``12 · longest 4.33 s, 127.3 MB · election timeout from 1 s``; empty if the log has shown none."""
    snapshots = frame.history.inside_nodes.snapshots
    if not snapshots.counts[node]:
        return ""
    count = numbers.count(snapshots.counts[node])
    longest = snapshots.longest.get(node)
    if longest is None or longest.seconds is None:
        return f"{count} · duration unknown"
    text = f"{count} · longest {_duration_text(longest.seconds)}"
    if longest.size_bytes is not None:
        text += f", {format_size(longest.size_bytes)}"
    if (timeout_ms := shortest_election_timeout_ms(frame, node)) is not None:
        text += f" · election timeout from {numbers.short_interval(timeout_ms / 1000)}"
    return text


def _duration_text(seconds: float) -> str:
    return numbers.short_seconds(seconds) if seconds >= 1 else numbers.rough_seconds(seconds)
