"""The dialogs of a hunt or an experiment on the dashboard: what they share, and that of one finished step."""

from typing import ClassVar

from textual.binding import Binding, BindingType

from confman_tui.clients.shown_names import NodeNames
from confman_tui.presentation.building.command_pages import command_pages
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Dialog
from confman_tui.tui.screens.result_dialog import Block, closing_blocks, head_block, text_block
from confman_tui.tui.screens.result_with_elections import ResultWithElections
from confman_tui.tui.state.runner_status import StepResult
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState


class RunnerDialog(Dialog[None]):
    """Mixin for a dialog that does not show the live cluster, and so stays open when the next step begins. List it as
    the last base, since Textual styles by the first base."""

    # The app's own keys are off while a dialog is open, so this passes the stop key on.
    BINDINGS: ClassVar[list[BindingType]] = [Binding("s", "app.stop", "Stop", show=False, id="stop")]


class FinishedStepDialog(ResultWithElections, RunnerDialog):
    """Shows a finished trial's or sample's summary and aim, and then the results of its runs. It reads no file."""

    def __init__(self, step: ListedStep, result: StepResult, renderer: ChartRenderer) -> None:
        super().__init__(renderer, step.name)
        self._step = step
        self._result = result
        self._pages = command_pages(result.runs)

    def saved_elections(self) -> UiState:
        """Return a state with only this step's elections and node names, for the election view."""
        runs = self._result.runs
        names = dict(runs.node_names)
        for run in runs.runs:
            names.update(run.node_names)
        return UiState({}, names=NodeNames(names), elections=list(self.elections))

    def update_content(self) -> None:
        step = self._step
        self.write("verdict", text_block((step.summary, step.tone), (self._result.aim, "plain")))
        run_id = self._result.runs.id_to_show
        blocks: list[Block] = [text_block((f"Its run, saved as {run_id}:" if run_id else "", "plain"))]
        for page in map(self.as_shown, self._pages):
            sections = (section for section in page.sections if section.place != "wide" or section.in_details)
            blocks += head_block(page), page.events, *sections, *closing_blocks(page)
        self.write("rest", *blocks)
        self.offer_elections([election for page in self._pages for election in page.elections])
