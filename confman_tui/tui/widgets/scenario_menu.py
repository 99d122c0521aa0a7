"""The menu of scenarios, which has the place of the graphs and the table until the first run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import ceil

from rich.cells import cell_len
from textual.content import Content
from textual.events import Click

from confman_tui.settings.scenarios import Scenario, default_scenarios
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import describe_load, describe_mix, shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import GAP, clean, fit, pad
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.scenario_table import ScenarioTable

_OTHER_RUNS = (
    ("drill", "election drill", "measures failover in several rounds"),
    ("capacity", "capacity", "finds the highest rate that the cluster sustains"),
    ("workload", "workload", "a preset mix of operations"),
)
"""(action, name, description) of the runs that are not scenarios."""


@dataclass(frozen=True, slots=True)
class MenuEntry:
    key: str
    name: str
    description: str
    starts: str | None
    """The scenario or action that a click starts; None stands for the default scenarios."""


def menu_sections(state: UiState) -> list[list[MenuEntry]]:
    """Return the default scenarios as one entry, then each scenario, then the other kinds of run."""
    keys = [state.rows[scenario.name].scenario.key for scenario in default_scenarios()]
    suite = MenuEntry(shown_key("suite", state.keymap), "all defaults", f"{' '.join(keys)} in turn: start here", None)
    scenarios = [row.scenario for row in state.supported_rows]
    has_workload_file = any(scenario.key == shown_key("workload", state.keymap) for scenario in scenarios)
    return [
        [suite],
        [_scenario_entry(scenario, state) for scenario in scenarios],
        [
            MenuEntry(shown_key(action, state.keymap), name, description, action)
            for action, name, description in _OTHER_RUNS
            if not (action == "workload" and has_workload_file)
        ],
    ]


def _scenario_entry(scenario: Scenario, state: UiState) -> MenuEntry:
    """Leave out the scenario's own users and duration if the settings replace them: the header has those."""
    config = state.config
    chosen = (config.users, config.user_steps, config.rate, config.rate_steps, config.duration_s) if config else ()
    description = describe_mix(scenario) if any(chosen) else describe_load(scenario)
    return MenuEntry(scenario.key, clean(scenario.name, 40), description, scenario.name)


class ScenarioMenu(FrameLines):
    """A line per entry if there is room, else columns of keys and names."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.border_title = "scenarios"
        self._last_drawn_inputs: object = None
        self._entries_by_line: list[Sequence[MenuEntry]] = []
        self._column_width = 1

    def show(self, frame: Frame) -> None:
        if (inputs := (frame.state.config, len(frame.state.rows))) != self._last_drawn_inputs:
            self._last_drawn_inputs = inputs
            super().show(frame)

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is not None and spot.y < len(self._entries_by_line):
            entries = self._entries_by_line[spot.y]
            if (column := spot.x // self._column_width) < len(entries):
                self.post_message(ScenarioTable.RowStarted(entries[column].starts))

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        sections = menu_sections(frame.state)
        entries = [entry for section in sections for entry in section]
        key_width = max(cell_len(entry.key) for entry in entries)
        name_width = max(cell_len(entry.name) for entry in entries)
        self._entries_by_line = _arranged(sections, height, width // (key_width + name_width + 2 * len(GAP)))
        self._column_width = max(width // max(map(len, self._entries_by_line)), 1)
        has_descriptions = self._column_width == width

        def cell(entry: MenuEntry) -> Content:
            is_suite = entry.starts is None
            head = Content.assemble(
                (pad(entry.key, key_width) + GAP, f"bold {look.accent}"),
                (pad(entry.name, name_width) + GAP, look.strong if is_suite else look.text),
            )
            room = max((width if is_suite else self._column_width) - head.cell_length, 0)
            description = fit(entry.description, room) if has_descriptions or is_suite else ""
            return head + Content.assemble((pad(description, room), look.dim))

        return [Content.assemble(*map(cell, line)) for line in self._entries_by_line]


def _arranged(sections: Sequence[Sequence[MenuEntry]], height: int, max_columns: int) -> list[Sequence[MenuEntry]]:
    """Return the entries of each line: one each, if possible with an empty line between sections, or else the first
    entry above the others in as few columns as fit the height."""
    spaced = [line for section in sections for line in ([], *([entry] for entry in section))][1:]
    if len(spaced) <= height:
        return list(spaced)
    first, *others = (entry for section in sections for entry in section)
    columns = max(min(ceil(len(others) / max(height - 1, 1)), max_columns), 1)
    lines = ceil(len(others) / columns)
    return [[first], *(others[line::lines] for line in range(lines))]
