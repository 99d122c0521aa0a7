"""The menu of scenarios that the throughput graph shows before the first run."""

from __future__ import annotations

from rich.cells import cell_len

from confman_tui.tui.keys.table import describe_load, shown_key
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import pad

_COLUMNS = 3


def menus(state: UiState, scenario_keys: str) -> tuple[str, ...]:
    """Return the menu's forms, the largest first. ``scenario_keys`` names the hotkeys in a heading."""
    grid = short_menu(state)
    return long_menu(state), f"{scenario_keys} start a scenario\n{grid}", grid


def _name_width(state: UiState) -> int:
    return max(cell_len(row.scenario.name) for row in state.supported_rows)


def long_menu(state: UiState) -> str:
    """Return the menu with a line per scenario (hotkey, name and load), and a last line for other kinds of run."""
    entries = [(row.scenario.key, row.scenario.name, describe_load(row.scenario)) for row in state.supported_rows]
    width = _name_width(state)
    lines = [f"{key}  {pad(name, width)}  {about}" for key, name, about in entries]
    return _join_padded_to_same_width(
        [*lines, "   ".join(f"{key}  {name}" for key, name in other_run_menu_entries(state))]
    )


def other_run_menu_entries(state: UiState) -> list[tuple[str, str]]:
    """Return (key, label) for the runs that are not single scenarios: suite, drill, capacity search and workload."""
    names = {"suite": "all defaults", "drill": "drill", "capacity": "capacity", "workload": "workload"}
    return [(shown_key(action, state.keymap), name) for action, name in names.items()]


def short_menu(state: UiState) -> str:
    """Return the menu as a grid of hotkeys and names."""
    width = _name_width(state)
    cells = [f"{row.scenario.key} {pad(row.scenario.name, width)}" for row in state.supported_rows]
    rows = [" ".join(cells[first : first + _COLUMNS]).rstrip() for first in range(0, len(cells), _COLUMNS)]
    return _join_padded_to_same_width(rows)


def _join_padded_to_same_width(lines: list[str]) -> str:
    width = max(map(cell_len, lines))
    return "\n".join(pad(line, width) for line in lines)
