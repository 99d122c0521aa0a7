"""The dialog that starts a capacity search."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Input, OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.objective import DEFAULT_LATENCY_THRESHOLD, applies_to_trials
from confman_tui.settings import from_fields
from confman_tui.settings.scenarios import Scenario
from confman_tui.tui.keys.table import describe_mix
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog


class CapacityChoice(NamedTuple):
    scenario: str
    thresholds: tuple[str, ...]
    trial_s: float
    max_rate: float | None = None
    """Requests per second; None: the value of ``--max-rate``, if any."""


class CapacityDialog(FormDialog[CapacityChoice]):
    """The form for the scenario, the thresholds, the length of a trial and the highest rate."""

    SUBMIT_LABEL = "start the search"

    def __init__(self, scenarios: Sequence[Scenario], last: CapacityChoice, flag_rate: float | None = None) -> None:
        """Prefill from ``last`` and ``flag_rate`` (``--max-rate``). A ``--workload`` must be the last scenario."""
        super().__init__()
        self._scenarios = scenarios
        self._last = last
        self._flag_rate = flag_rate

    def compose(self) -> ComposeResult:
        with Box("find capacity", "↑ ↓ scenario · tab · enter · esc"):
            yield Static("Raises the rate until the threshold fails. This slows other clients.", markup=False)
            width = max(len(scenario.name) for scenario in self._scenarios)
            yield OptionList(*(Option(Content(f"{one.name:<{width}}  {describe_mix(one)}")) for one in self._scenarios))
            yield from self.compose_field(
                "threshold", ", ".join(self._last.thresholds) or DEFAULT_LATENCY_THRESHOLD, ""
            )
            yield from self.compose_field("step", f"{self._last.trial_s:g}s", "length of a trial")
            rate, unset = (f"{one:.10g}" if one else "" for one in (self._last.max_rate, self._flag_rate))
            yield from self.compose_field("max-rate", rate, "highest req/s to try", unset or "no limit")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        names, options = [scenario.name for scenario in self._scenarios], self.query_one(OptionList)
        options.highlighted = names.index(self._last.scenario) if self._last.scenario in names else 0
        options.focus()

    def read_form(self) -> CapacityChoice:
        scenario = self._scenarios[self.query_one(OptionList).highlighted or 0]
        typed = from_fields({str(field.id): field.value for field in self.query(Input)})
        usable = [
            text for text in typed.thresholds if applies_to_trials(parse(text, self._scenarios[-1].name), scenario)
        ]
        if typed.thresholds and not usable:
            raise ValueError(f"{scenario.name} has no results for {typed.thresholds[0]}")
        return CapacityChoice(scenario.name, typed.thresholds, typed.step_s, typed.max_rate)
