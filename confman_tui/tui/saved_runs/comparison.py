"""The details of two compared runs: a verdict per metric, then latency graphs and elections on common scales."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import ClassVar, cast

from textual.binding import Binding, BindingType

from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.elections.election import Election
from confman_tui.presentation.building.comparisons import comparison_page, noise_section
from confman_tui.presentation.graphs.of_comparison import comparison_graphs
from confman_tui.presentation.tables.table import Table
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.storage.runs.run_store import StoredRun
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.election_bars import bars_on_common_scale
from confman_tui.tui.election_summary import cause_label
from confman_tui.tui.keys.border import CLOSE, SCROLL, BorderKeys
from confman_tui.tui.saved_runs.reading import ComparedRuns
from confman_tui.tui.screens.dialog import DialogHost
from confman_tui.tui.screens.result_dialog import ResultDialog, head_block

MAX_ELECTIONS_PER_SIDE = 6


class ComparisonDialog(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("o", "report", "Report", show=False)]
    PLACES = ("verdict", "graphs", "rest")

    def __init__(
        self, runs: ComparedRuns, renderer: ChartRenderer, write_report: Callable[[tuple[StoredRun, ...]], None]
    ) -> None:
        super().__init__(renderer, runs.comparison.name)
        self._runs = runs
        self._report = write_report
        problems = tuple(problem for run in (*runs.old, *runs.new) for problem in run.problems)
        reset_key = cast(DialogHost, self.app).shown_key("put_back")
        page = comparison_page([runs.comparison], reset_key=reset_key, with_graphs=False)
        self._page = replace(page, intro=(), file_problems=problems)
        self._graphs = comparison_graphs(runs.comparison, 40)

    @property
    def border_keys(self) -> BorderKeys:
        return (("o", "report"), SCROLL, ("c", "copy"), CLOSE)

    def action_report(self) -> None:
        self._report(self._runs.chosen)

    def update_content(self) -> None:
        runs = self._runs
        _overview, differed, metrics, *others = self._page.sections
        self.write("verdict", head_block(self._page), noise_section([runs.comparison]), metrics)
        self.draw(self._graphs)
        elections = {"old": _elections_of(runs.old), "new": _elections_of(runs.new)}
        shown = [
            (f"{word}: {cause_label(*one)}", one[0])
            for word, found in elections.items()
            for one in found[:MAX_ELECTIONS_PER_SIDE]
        ]
        more = [
            f"{word}: {len(found) - MAX_ELECTIONS_PER_SIDE} more: in the report"
            for word, found in elections.items()
            if len(found) > MAX_ELECTIONS_PER_SIDE
        ]
        self.write("rest", partial(bars_on_common_scale, shown), Table("", (), (), more), differed, *others)


def _elections_of(runs: Sequence[OpenedRun]) -> list[tuple[Election, NodeNames]]:
    """Return each election of the runs, with its cluster's node display names keyed by endpoint."""
    found = []
    for run in runs:
        saved_names = run.result.node_names if run.result else {}
        names = NodeNames(saved_names or short_names(run.stored.manifest.cluster.nodes))
        some = None if run.parent is None else run.parent.own_elections
        if some is None:
            some = [one for one in run.result.elections if not one.stalled] if run.result is not None else []
        found += [(election, names) for election in some]
    return found
