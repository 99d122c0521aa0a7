"""The graph of the nodes' health check latency, for periods without load."""

from __future__ import annotations

from confman_tui.results.graphs.model import Line, Point
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.graphs import TimePlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of

_MAX_NODES = 5
"""The maximum number of nodes drawn; more lines would be unreadable."""


class HealthPlot(TimePlot):
    """A line per node: each second's slowest health check, in milliseconds on a logarithmic axis."""

    TITLE = "health check latency · ms, log"

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        leader = history.account.roles.leader.last
        lines = []
        for place, node in enumerate(history.nodes[:_MAX_NODES]):
            points: list[Point | None] = []
            for at, seconds in history.slowest_polls(node, axis.start, axis.end):
                x = at + 0.5 - axis.start
                points += [None] if points and points[-1] and x - points[-1][0] > 1.6 else []
                points.append((x, seconds * 1000))
            role, sign = member_role(place), "★ " * (node == leader)
            lines.append(Line(role, sign + name_of(node, self.names), points))
        return self._log_ms_spec(lines, axis, history, width, height)
