"""The live graphs of key watches and leases."""

from __future__ import annotations

from typing import ClassVar

from confman_tui.results.graphs.of_streams import LEASE_GRAPH, WATCH_GRAPH, StreamGraphDefinition
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.graphs import TimePlot
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec
from confman_tui.tui.history.history import History
from confman_tui.tui.node_names import name_of
from confman_tui.tui.widgets.graphs.graph import TimeGraph

_MEMBER_COLOR_ROLES = tuple(map(member_role, range(5)))


class _WatchPlot(TimePlot):
    VIEW: ClassVar[StreamGraphDefinition] = WATCH_GRAPH
    status = ""
    """The title's status text, as of the end of the visible period."""

    def spec(self, axis: TimeAxis, history: History, width: int, height: int) -> GraphSpec | None:
        samples = [one for one in history.account.streams if axis.start <= (one.start + one.end) / 2 <= axis.end]
        self.status = next(filter(None, map(self.VIEW.status, reversed(samples))), "")
        lines = self.VIEW.lines(samples, axis.start, lambda node: name_of(node, self.names), _MEMBER_COLOR_ROLES)
        return self._log_ms_spec(lines, axis, history, width, height)


class _LeasePlot(_WatchPlot):
    VIEW = LEASE_GRAPH


class WatchGraph(TimeGraph):
    """The delay from a write to its watch event, per member. The title shows the longest time without an event."""

    PLOT = _WatchPlot
    plot: _WatchPlot

    @property
    def title(self) -> str:
        return " · ".join(filter(None, (f"{self.plot.VIEW.title} (max, ms)", self.plot.status)))


class LeaseGraph(WatchGraph):
    """Renewal latency per member, with the numbers of live and lost leases in the title."""

    PLOT = _LeasePlot
