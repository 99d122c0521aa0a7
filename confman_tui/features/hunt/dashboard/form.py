"""The form of a hunt."""

from textual.app import ComposeResult
from textual.widgets import Static

from confman_tui.features.hunt.command import HuntCommand
from confman_tui.features.hunt.search.plan import HuntPlan
from confman_tui.settings.resolution import Flags
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import KEYS_OF_FIELDS, FormDialog


class HuntForm(FormDialog[HuntPlan]):
    """The form that starts what ``confman-tui hunt`` does. Each field accepts what its flag accepts."""

    SUBMIT_LABEL = "start the hunt"

    def __init__(self, dashboard_flags: Flags, launch: str) -> None:
        super().__init__()
        self._dashboard_flags = dashboard_flags
        self._launch = launch

    def compose(self) -> ComposeResult:
        with Box("does it break a rule of Raft?", KEYS_OF_FIELDS):
            about = "Cleans up, tries faults on new local clusters, and returns here."
            yield Static(about, id="about", markup=False)
            yield from self.compose_field("launch", self._launch, "a build or a launch file", "the demo cluster")
            yield from self.compose_field("for", "", "limit of the search", "5m or more")
            yield from self.compose_field("pattern", "", "such as power-cuts", "all")
            yield from self.compose_field("seed", "", "of an earlier hunt", "random")
            yield from self.compose_field("skip", "", "such as delete, pause", "nothing")
            yield from self.compose_field("keep-going", "", "yes: past a violation", "no")
            yield from self.compose_buttons()

    def read_form(self) -> HuntPlan:
        return HuntCommand().plan_of_form(self._dashboard_flags, self.field_texts())
