"""The menu of scenarios, which has the place of the graphs and the table until the first run."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from math import ceil

from rich.cells import cell_len
from textual.content import Content
from textual.events import Click

from confman_tui.settings.scenarios import Scenario, default_scenarios
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import NO_KEY, dashboard_keys, describe_load, describe_mix, shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import GAP, clean, fit, pad
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.scenario_table import ScenarioTable


@dataclass(frozen=True, slots=True)
class MenuEntry:
    key: str
    name: str
    description: str
    starts: str | None
    """The scenario or action that a click starts; None stands for the default scenarios."""
    is_available: bool = True


def menu_entries(state: UiState) -> tuple[MenuEntry, list[MenuEntry], list[MenuEntry]]:
    """Return (the entry of the default scenarios, those of each scenario, those of the other kinds of run)."""
    keys = " ".join(state.rows[scenario.name].scenario.key for scenario in default_scenarios())
    suite = MenuEntry(shown_key("suite", state.keymap), "all defaults", f"start here: runs {keys} in turn", None)
    scenarios = [_scenario_entry(row.scenario, state) for row in state.supported_rows]
    others = _entries_of_features(state)
    workload = MenuEntry(shown_key("workload", state.keymap), "workload", "a preset mix of operations", "workload")
    has_workload_file = any(entry.key == workload.key for entry in scenarios)
    return suite, scenarios, others if has_workload_file else [*others, workload]


def _entries_of_features(state: UiState) -> list[MenuEntry]:
    entries = []
    for action in dashboard_keys().feature_actions.values():
        if not action.menu_text:
            continue
        entry = MenuEntry(shown_key(action.id, state.keymap), action.label, action.menu_text, action.id)
        if (obstacle := state.feature(action.feature_name).obstacle(action.id, state)) is not None:
            entry = replace(entry, description=clean(obstacle.short_text), is_available=False)
        entries.append(entry)
    return entries


def _scenario_entry(scenario: Scenario, state: UiState) -> MenuEntry:
    """Leave out the scenario's own users and duration if the settings replace them: the header has those."""
    config = state.config
    is_replaced = config is not None and any(
        (config.users, config.user_steps, config.rate, config.rate_steps, config.duration_s, config.count)
    )
    description = describe_mix(scenario) if is_replaced else describe_load(scenario)
    return MenuEntry(scenario.key, clean(scenario.name, 40), description, scenario.name)


@dataclass(frozen=True, slots=True)
class _MenuLine:
    entries: Sequence[MenuEntry]
    columns: int = 1
    """Only a line of one column has room for a description."""


class ScenarioMenu(FrameLines):
    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.border_title = "scenarios"
        self._last_drawn_inputs: object = None
        self._lines: list[_MenuLine] = []

    @property
    def shows_all_entries(self) -> bool:
        return self.display and len(self._lines) <= self.content_size.height

    def show(self, frame: Frame) -> None:
        if (inputs := (frame.state.config, _entries_of_features(frame.state))) != self._last_drawn_inputs:
            self._last_drawn_inputs = inputs
            super().show(frame)

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is not None and spot.y < len(self._lines):
            line = self._lines[spot.y]
            if (column := spot.x * line.columns // self.content_size.width) < len(line.entries):
                self.post_message(ScenarioTable.RowStarted(line.entries[column].starts))

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        suite, scenarios, others = menu_entries(frame.state)
        entries = (suite, *scenarios, *others)
        key_width = max(cell_len(entry.key) for entry in entries) + len(GAP)
        name_width = max(cell_len(entry.name) for entry in entries) + len(GAP)
        max_columns = max(width // (key_width + name_width), 1)
        # Where not all entries fit, the scenarios without a key give way. The command palette still has them.
        with_key = [entry for entry in scenarios if entry.key != NO_KEY]
        layouts = [*_layouts(suite, scenarios, others, max_columns), *_layouts(suite, with_key, others, max_columns)]
        self._lines = next((lines for lines in layouts if len(lines) <= height), layouts[-1])

        def cell(entry: MenuEntry, columns: int) -> Content:
            room = max(width // columns - key_width - name_width, 0)
            line = Content.assemble(
                (pad(entry.key, key_width), f"bold {theme.accent}"),
                (pad(entry.name, name_width), theme.strong if entry is suite else theme.text),
                (pad(fit(entry.description, room) if columns == 1 else "", room), theme.dim),
            )
            return line if entry.is_available else Content.assemble((line.plain, theme.disabled))

        return [Content.assemble(*(cell(entry, line.columns) for entry in line.entries)) for line in self._lines]


def _layouts(
    suite: MenuEntry, scenarios: Sequence[MenuEntry], others: Sequence[MenuEntry], max_columns: int
) -> Iterator[list[_MenuLine]]:
    """Yield the ways to arrange the entries, the one with the most lines first."""
    first = _MenuLine([suite])
    blank = _MenuLine([])
    yield [first, blank, *_in_columns(scenarios, 1), blank, *_in_columns(others, 1)]
    yield [first, *_in_columns([*scenarios, *others], 1)]
    yield [first, *_in_columns(scenarios, 1), *_in_columns(others, min(len(others), max_columns) or 1)]
    for columns in range(2, max_columns + 1):
        yield [first, *_in_columns([*scenarios, *others], columns)]


def _in_columns(entries: Sequence[MenuEntry], columns: int) -> list[_MenuLine]:
    lines = ceil(len(entries) / columns)
    return [_MenuLine(entries[line::lines], columns) for line in range(lines)]
