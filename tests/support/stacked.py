"""Draws the timeline with its graphs without an app, and makes loads whose every request is known."""

from collections.abc import Iterable, Iterator

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.shown_names import NodeNames
from confman_tui.load.context import RunContext
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.targets import TargetBoard
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.sample import SecondSample
from confman_tui.tui.charts.columns import Grid, RequestColumns
from confman_tui.tui.charts.gaps import request_gaps
from confman_tui.tui.charts.graphs import PlotView
from confman_tui.tui.charts.lanes import Lanes
from confman_tui.tui.charts.rendering.drawing import draw
from confman_tui.tui.charts.stack import TimeStack
from tests.support.chart_history import NODES
from tests.support.load_runs import plan

NAMES = NodeNames({node: f":{node[-4:]}" for node in NODES})
MARGIN = 7
"""The columns of the labels."""


def cells_of(picture):
    return picture.with_series(draw(picture.spec))


class DrawnStack(TimeStack):
    def rows(self, *arguments):
        return cells_of(self.picture(*arguments))


def stack_of(*plots) -> DrawnStack:
    stack = DrawnStack(Lanes())
    stack.plots = plots
    return stack


def texts(rows) -> list[str]:
    return ["".join(glyph for glyph, _ in row).replace("\u00a0", " ") for row in rows]


def plot_of(graph, axis, history, columns=60, names=NAMES):
    """What a graph shows of this period."""
    grid = Grid.of(axis, columns)
    requests = RequestColumns().of(grid, history, axis.now)
    return graph.plot(PlotView(axis, grid, history, names, requests, request_gaps(grid, requests, history, axis.now)))


def samples_of(
    start: float, seconds: int, requests: Iterable[tuple[float, str, float, Cause | None]]
) -> Iterator[SecondSample]:
    """Count requests, given as (epoch time of the end, method, latency in ms, cause of failure), as a run does."""
    waiting = sorted(requests, key=lambda request: request[0], reverse=True)
    recorder, totals = Recorder(start, lambda: waiting.pop()[0]), RunTotals(start)
    for second in range(1, seconds + 1):
        while waiting and waiting[-1][0] < start + second:
            _, method, took_ms, cause = waiting[-1]
            recorder.on_request(method, took_ms, cause and RequestFailure(cause), node=NODES[0])
        yield totals.add(recorder.close_second(start + second, RunContext(plan(), TargetBoard()), users=10))
