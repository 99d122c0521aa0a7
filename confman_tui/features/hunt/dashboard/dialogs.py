"""The result dialogs of a hunt."""

from collections.abc import Callable

from confman_tui.features.hunt.model import Hunt
from confman_tui.features.hunt.page import hunt_page
from confman_tui.features.hunt.result import HuntResult
from confman_tui.presentation.page import ResultPage
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import CLOSE, BorderKeys
from confman_tui.tui.runners.dialogs import RunnerDialog
from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, SavedRunDialog, dialog_title
from confman_tui.tui.screens.result_dialog import ResultDialog, closing_blocks, head_block, other_violation_block


class HuntDialog(ResultDialog):
    def __init__(self, latest: Callable[[], ResultPage], title: str, renderer: ChartRenderer) -> None:
        super().__init__(renderer, title)
        self._latest = latest

    def content_version(self) -> object:
        return self._latest()

    def update_content(self) -> None:
        page = self.as_shown(self._latest())
        self.write("verdict", head_block(page))
        others = map(other_violation_block, page.other_violations)
        self.write("rest", *others, page.events, *page.sections, *closing_blocks(page))


class SavedHuntDialog(HuntDialog, SavedRunDialog):
    def __init__(self, run: OpenedRun, hunt: Hunt, renderer: ChartRenderer, actions: SavedRunActions) -> None:
        page = hunt_page(HuntResult(hunt))
        super().__init__(lambda: page, dialog_title(run.stored.manifest), renderer)
        self.saved_run = run
        self.run_actions = actions

    @property
    def border_keys(self) -> BorderKeys:
        return (("o", "report"), ("↑ ↓", ""), ("c", "copy"), CLOSE)


class LiveHunt(HuntDialog, RunnerDialog):
    """A hunt's result, from which the hunt can be stopped."""
