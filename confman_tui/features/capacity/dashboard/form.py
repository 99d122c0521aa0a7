"""The form of a capacity search."""

from collections.abc import Sequence
from typing import NamedTuple

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.features.capacity.dashboard import CapacityDashboard
from confman_tui.features.capacity.objective import DEFAULT_LATENCY_THRESHOLD
from confman_tui.features.capacity.request import CapacityRequest
from confman_tui.results.thresholds.fixed_rate import applies_to_trials
from confman_tui.results.thresholds.grammar import parse
from confman_tui.settings import from_fields
from confman_tui.settings.command_table import CAPACITY_TRIAL_S
from confman_tui.settings.options.load import CAPACITY_SCENARIO
from confman_tui.settings.scenarios import CATALOGUE, PRESETS, Scenario
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.keys.table import describe_mix
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog
from confman_tui.tui.start_options import UiOptions


class CapacityChoice(NamedTuple):
    scenario: str
    thresholds: tuple[str, ...]
    trial_s: float
    max_rate: float | None = None
    """Requests per second; None: the value of ``--max-rate``, if any."""


class CapacityDialog(FormDialog[CapacityChoice]):
    """The form that starts a capacity search: scenario, thresholds, seconds per trial and maximum rate."""

    SUBMIT_LABEL = "start the search"

    def __init__(self, scenarios: Sequence[Scenario], defaults: CapacityChoice, flag_rate: float | None) -> None:
        """``flag_rate`` is the value of ``--max-rate``. A ``--workload`` scenario must come last in ``scenarios``."""
        super().__init__()
        self._scenarios = scenarios
        self._last = defaults
        self._flag_rate = flag_rate

    def compose(self) -> ComposeResult:
        with Box("find capacity", (("↑ ↓", "scenario"), ("tab", ""), *ENTER_OR_ESCAPE)):
            yield Static("Raises the rate until the threshold fails. This slows other clients.", markup=False)
            width = max(len(scenario.name) for scenario in self._scenarios)
            lines = [f"{scenario.name:<{width}}  {describe_mix(scenario)}" for scenario in self._scenarios]
            yield OptionList(*(Option(Content(line)) for line in lines))
            yield from self.compose_field(
                "threshold", ", ".join(self._last.thresholds) or DEFAULT_LATENCY_THRESHOLD, ""
            )
            yield from self.compose_field("step", f"{self._last.trial_s:g}s", "length of a trial")
            rate, unset = (f"{limit:.10g}" if limit else "" for limit in (self._last.max_rate, self._flag_rate))
            yield from self.compose_field("max-rate", rate, "highest req/s to try", unset or "no limit")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        names, options = [scenario.name for scenario in self._scenarios], self.query_one(OptionList)
        options.highlighted = names.index(self._last.scenario) if self._last.scenario in names else 0

    def read_form(self) -> CapacityChoice:
        scenario = self._scenarios[self.query_one(OptionList).highlighted or 0]
        typed = from_fields(self.field_texts())
        usable = [
            text for text in typed.thresholds if applies_to_trials(parse(text, self._scenarios[-1].name), scenario)
        ]
        if typed.thresholds and not usable:
            raise ValueError(f"{scenario.name} has no results for {typed.thresholds[0]}")
        return CapacityChoice(scenario.name, typed.thresholds, typed.step_s, typed.max_rate)


def ask_for_search(capacity: CapacityDashboard, app: ConfmanApp) -> None:
    def on_chosen(choice: CapacityChoice) -> None:
        capacity.last_choice = choice
        app.session.begin(CapacityRequest(*choice))
        app.window.go_live()

    preselected = capacity.last_choice or _default_choice(app.options)
    app.ask(CapacityDialog(_offered_scenarios(app), preselected, app.options.settings.max_rate), on_chosen)


def _default_choice(options: UiOptions) -> CapacityChoice:
    scenario = options.workload.name if options.workload else CAPACITY_SCENARIO
    # The default of --step is meant for a series. A capacity search has a default of its own.
    trial_s = options.settings.step_s if "step" in options.given_settings else CAPACITY_TRIAL_S
    return CapacityChoice(scenario, options.thresholds, trial_s)


def _offered_scenarios(app: ConfmanApp) -> list[Scenario]:
    """Return the scenarios that a capacity search can use, with the user's own workload last."""
    offered = []
    for scenario in (*CATALOGUE, *PRESETS):
        # At a fixed rate, scenarios that differ only in users or think time are the same.
        is_duplicate = scenario.users <= 1 or scenario.name == "write-stress-10u"
        if not is_duplicate and scenario.name not in app.state.unsupported:
            offered.append(scenario)
    own_workload = app.options.workload
    if own_workload is not None:
        offered = [scenario for scenario in offered if scenario.name != own_workload.name]
        offered.append(own_workload)
    return offered
