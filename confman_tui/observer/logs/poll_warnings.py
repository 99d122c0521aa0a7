"""Finds the warnings that this program's polls and probes cause in the nodes' logs.

While there is no leader, a node logs each of our health checks that fails. That repeats what the dashboard shows, and
buries the lines that explain it. A message counts as such a warning only if both of these hold:

- It reports a failed or slow request, and names a key that only our monitoring uses.
- It gives no cause other than a missing leader. A health check that fails with "WAL page 20 doesn't exist" is news.
"""

from collections.abc import Sequence

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.systems.builtin.poll_logs import only_tells_of_missing_leader, reports_our_poll


def is_poll_warning(message: Sequence[NodeLogLine]) -> bool:
    """``message`` is a line with those that continue it, but without stack frames."""
    if not (message and reports_our_poll(message[0].text)):
        return False
    if any(line.relevance or line.level is LogLevel.FATAL for line in message):
        return False
    return all(only_tells_of_missing_leader(line.text) for line in message[1:])
