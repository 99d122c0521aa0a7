"""The form of an experiment."""

from textual.app import ComposeResult
from textual.widgets import Static

from confman_tui.features.ab.command import AbCommand
from confman_tui.features.ab.plan import ExperimentPlan
from confman_tui.settings.options.experiment import DEFAULT_PAIRS, DEFAULT_SCENARIO
from confman_tui.settings.resolution import Flags
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import KEYS_OF_FIELDS, FormDialog


class ExperimentForm(FormDialog[ExperimentPlan]):
    """The form that starts what ``confman-tui ab`` does. Each field accepts what its argument or flag accepts."""

    SUBMIT_LABEL = "start the experiment"

    def __init__(self, dashboard_flags: Flags, launch: str) -> None:
        super().__init__()
        self._dashboard_flags = dashboard_flags
        self._launch = launch

    def compose(self) -> ComposeResult:
        with Box("did my change help?", KEYS_OF_FIELDS):
            about = "Cleans up, measures A and B in turn on new local clusters, and returns here."
            yield Static(about, id="about", markup=False)
            yield from self.compose_field("A", self._launch, "a build or a launch file", "the demo cluster")
            yield from self.compose_field("B", "", "another one, or:")
            yield from self.compose_field("vary", "" if self._launch else "demo-rtt=0,20ms", "NAME=V1,V2 on A")
            yield from self.compose_field("scenario", "", "", DEFAULT_SCENARIO)
            yield from self.compose_field("duration", "", "of each sample", "per scenario")
            yield from self.compose_field("pairs", "", "3 to 500", str(DEFAULT_PAIRS))
            yield from self.compose_buttons()

    def read_form(self) -> ExperimentPlan:
        return AbCommand().plan_of_form(self._dashboard_flags, self.field_texts())
