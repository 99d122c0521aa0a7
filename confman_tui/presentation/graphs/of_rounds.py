"""Builds a small graph of write throughput for each round of an election drill."""

from collections.abc import Sequence
from math import ceil, floor

from confman_tui.presentation.graphs.graph import Axis, Graph, Line, Mark
from confman_tui.results.model import DrillRound


def round_graphs(rounds: Sequence[DrillRound]) -> list[Graph]:
    """Plot acknowledged writes per 0.1 s around each fault, over the period that all rounds cover."""
    rounds = [one for one in rounds if one.ok_per_tenth]
    start = min(max((one.ok_per_tenth[0][0] for one in rounds), default=0.0), 0.0)
    end = max(min((one.ok_per_tenth[-1][0] for one in rounds), default=0.0) + 0.1, 1.0)
    x = Axis(start, end, fixed_ticks=tuple((second, f"{second}s") for second in range(ceil(start), floor(end) + 1)))
    graphs = []
    for one in rounds:
        tenths = [(at, count) for at, count in one.ok_per_tenth if count and start <= at < end]
        bars = Line("ok", "", [corner for at, count in tenths for corner in ((at, 0), (at + 0.1, count))], "bars")
        y = Axis.up_to(max((count for _, count in tenths), default=1), 2)
        graphs.append(Graph(f"Round {one.number}: writes per 0.1 s", "", x, y, (bars,), (Mark(0.0, "fault", "warn"),)))
    return graphs
