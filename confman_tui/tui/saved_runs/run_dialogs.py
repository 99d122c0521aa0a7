"""The dialogs that show one saved run: a scenario, a ``confman-tui watch`` session or a series."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from threading import Event as Stop
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Resize
from textual.widgets import Static

from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.member_names import display_names
from confman_tui.commands import run_listing as listing
from confman_tui.commands.saved_runners import OpenedHistoryRun
from confman_tui.core.event_loop import in_daemon_thread
from confman_tui.core.reading_progress import listening_to_progress
from confman_tui.core.text.bars import bar_text
from confman_tui.feature import feature_of_saved
from confman_tui.presentation.building.saved import saved_page
from confman_tui.printing.reading_bar import SHOWN_AFTER_S
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.storage.runs.run_data import RunData, saved_verdict
from confman_tui.storage.runs.run_store import StoredRun
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.charts.graphs import LatencyPlot, StreamPlot, ThroughputPlot
from confman_tui.tui.charts.lanes import Lanes
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.dashboard_feature import dashboard_of
from confman_tui.tui.election_messages import BandClicked, ElectionChosen
from confman_tui.tui.keys.border import CLOSE, BorderKeys
from confman_tui.tui.saved_runs.reading import GraphData, load_graph_data
from confman_tui.tui.screens.details import DetailsDialog
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.screens.result_dialog import Block
from confman_tui.tui.screens.series_curves import SeriesDialog
from confman_tui.tui.state.rows import STAND_IN_SCENARIO, Row
from confman_tui.tui.state.ui_state import UiState, initial_state
from confman_tui.tui.text import clean
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline

GRAPH_ROWS, LOW_GRAPH_ROWS = 8, 5
"""The rows of each graph, and in a low terminal."""
_AXIS_AND_BORDER_ROWS = 3


@dataclass(frozen=True, slots=True)
class SavedRunActions:
    write_report: Callable[[tuple[StoredRun, ...]], None]
    start_replay: Callable[[StoredRun], None]


class SavedRunDialog(Dialog[None]):
    """Mixin that adds the report and replay keys. List it as the last base, since Textual styles by the first base."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("o", "report", "Report", show=False),
        Binding("p", "replay", "Replay", show=False),
    ]
    saved_run: OpenedRun
    run_actions: SavedRunActions

    @property
    def border_keys(self) -> BorderKeys:
        return (("p", "replay"), ("o", "report"), ("↑ ↓", ""), ("c", "copy"), CLOSE)

    def action_report(self) -> None:
        self.run_actions.write_report((self.saved_run.stored,))

    def action_replay(self) -> None:
        self.run_actions.start_replay(self.saved_run.stored)


class OpenedScenario(DetailsDialog, SavedRunDialog):
    """The dialog of a saved scenario or watch: its timeline, graphs and metrics."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("plus,equals_sign", "zoom(True)", "Zoom in", show=False),
        Binding("minus", "zoom(False)", "Zoom out", show=False),
    ]

    def __init__(self, run: OpenedRun, renderer: ChartRenderer, actions: SavedRunActions) -> None:
        manifest = run.stored.manifest
        super().__init__(scenario_row_of(run), NodeNames(short_names(manifest.cluster.nodes)), renderer)
        self.saved_run, self.run_actions = run, actions
        self._window = TimeWindow()
        self.graph_data: GraphData | None = None
        self._reading_bar = ""
        """How far the events are read; written by the thread that reads them."""
        self._stop = Stop()
        self._timeline = ClusterTimeline(
            self._window, renderer, lanes=Lanes(writes=manifest.kind is not RunKind.WATCH), id="kept-timeline"
        )
        self._timeline.display = False

    def compose_above_metrics(self) -> ComposeResult:
        yield Static(id="kept-head", markup=False)
        yield self._timeline

    def on_mount(self) -> None:
        # (Textual also calls the handlers of the base classes)
        self.query_one(Box).border_title = Content(dialog_title(self.saved_run.stored.manifest))
        self._show_head()
        self.run_worker(self._load_graphs(), group="course", exclusive=True)

    def on_resize(self, event: Resize) -> None:
        self.call_after_refresh(self._draw_graphs)

    def on_unmount(self) -> None:
        self._stop.set()

    def on_cluster_timeline_view_changed(self) -> None:
        self._draw_graphs()

    def saved_elections(self) -> UiState:
        return UiState({}, names=self._names, elections=list(self.elections))

    def saved_history(self) -> History | None:
        return None if self.graph_data is None else self.graph_data.history

    def on_band_clicked(self, message: BandClicked) -> None:
        message.stop()
        saved = self.saved_elections()
        if (election := message.election_of(saved)) is not None:
            self.post_message(ElectionChosen(election.origin, saved, self.saved_history))

    def action_zoom(self, zoom_in: bool) -> None:
        if self._window.zoom_in() if zoom_in else self._window.zoom_out():
            self._draw_graphs()

    def content_version(self) -> object:
        return self.graph_data is None

    def update_content(self) -> None:
        if self.saved_run.result is not None:
            super().update_content()
            return
        manifest = self.saved_run.stored.manifest
        events = self.graph_data.history.timeline if self.graph_data is not None else RunTimeline()
        data = RunData(
            manifest.id, manifest.kind, run_timeline=events, ended=manifest.ended, saved_verdict=saved_verdict(manifest)
        )
        page = saved_page(data)
        self.show_page(replace(page, sections=tuple(replace(one, brief=one.table) for one in page.sections)))

    def last_blocks(self) -> list[Block]:
        return [listing.run_details_table(self.saved_run.stored)]

    async def _load_graphs(self) -> None:
        progress_timer = self.set_interval(SHOWN_AFTER_S, self._show_head)
        found = await in_daemon_thread(self._read_graph_data, "saved run")
        progress_timer.stop()
        self._reading_bar = ""
        self.graph_data = found
        if (health := found.history.health_store.latest) is not None:
            self._names = NodeNames(display_names(found.history.nodes, health))
        if found.span is not None:
            self._window.fit(self.saved_run.stored.manifest.shown_name, *found.span)
        self._show_head()
        self._draw_graphs()

    def _read_graph_data(self) -> GraphData:
        def note_progress(activity: str, share_done: float) -> None:
            self._reading_bar = bar_text(activity, share_done)

        with listening_to_progress(note_progress):
            return load_graph_data(self.saved_run.stored, self.saved_run.result, self._stop)

    def _show_head(self) -> None:
        problems = list(self.saved_run.problems)
        if self.graph_data is not None and self.graph_data.problem:
            problems.append(self.graph_data.problem)
        lines = [Content.assemble((f"▲ {clean(text, 400)}", self.theme_styles.warn)) for text in problems]
        if self._reading_bar:
            lines.append(Content(self._reading_bar))
        head = self.query_one("#kept-head", Static)
        head.display = bool(lines)
        head.update(Content("\n").join(lines))

    def _draw_graphs(self) -> None:
        found = self.graph_data
        if found is None or found.span is None:
            return
        history, timeline = found.history, self._timeline
        if not timeline.plots and timeline.lanes.writes:
            timeline.plots = (ThroughputPlot(), LatencyPlot(), *map(StreamPlot, history.stream_graphs))
        graph_rows = LOW_GRAPH_ROWS if self.has_class("low") else GRAPH_ROWS
        timeline.styles.height = (
            timeline.lanes.count(history) + len(timeline.plots) * graph_rows + _AXIS_AND_BORDER_ROWS
        )
        timeline.display = True
        timeline.show(self._window.axis(found.span[1]), history)


class SavedSeriesDialog(SeriesDialog, SavedRunDialog):
    def __init__(self, run: OpenedRun, renderer: ChartRenderer, actions: SavedRunActions) -> None:
        super().__init__(initial_ui_state(run), renderer)
        self.saved_run, self.run_actions = run, actions


def dialog_for(run: OpenedHistoryRun, renderer: ChartRenderer, actions: SavedRunActions) -> SavedRunDialog:
    feature = dashboard_of(feature_of_saved(run.stored.manifest))
    if (dialog := feature.saved_dialog(run, renderer, actions)) is not None:
        return dialog
    if run.parent is not None:
        return SavedSeriesDialog(run, renderer, actions)
    return OpenedScenario(run, renderer, actions)


def dialog_title(run: Manifest) -> str:
    when = f"{datetime.fromtimestamp(run.started):%Y-%m-%d %H:%M:%S}"
    label = f" · {run.label}" if run.label else ""
    return clean(f"{run.shown_name} · {when}{label}", 100)


def initial_ui_state(run: OpenedRun) -> UiState:
    state = initial_state(CATALOGUE)
    state.names = NodeNames(short_names(run.stored.manifest.cluster.nodes))
    if isinstance(run.parent, RunSeries):
        state.series = run.parent
    return state


def scenario_row_of(run: OpenedRun) -> Row:
    """Build the row that the dashboard's results table would show for a saved run."""
    manifest = run.stored.manifest
    known = next((scenario for scenario in CATALOGUE if scenario.name == manifest.of_scenario), STAND_IN_SCENARIO)
    row = Row(replace(known, name=clean(manifest.scenario or manifest.kind, 60)))
    if run.result is not None:
        row.end(run.result)
        row.rate = run.result.rate
    return row
