"""The help dialog: one screen of the keys that matter, and then the others."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import ClassVar, cast

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Static

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.border import CLOSE
from confman_tui.tui.keys.table import DASHBOARD_KEYS, RUN_ACTION_PREFIX, KeyTable
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import wrap

FirstSteps = tuple[tuple[str, str], ...]
"""The keys that most people need, as (action ID, text)."""
_GAP = ("", "")
_NEXT_PANE = "tab"
"""A key of the panes, which has no action."""
_BENCHMARK_STEPS: FirstSteps = (
    ("suite", "Run the five default scenarios"),
    ("compare", "Compare them with the last time"),
    ("run.write-10u", "Run write-10u: ten users who write"),
    ("stop", "Stop the run"),
    ("overrides", "Change the settings: users, rate, duration"),
    ("capacity", "Find the cluster's limit"),
    _GAP,
    ("kill", "Kill the leader, and watch the election"),
    ("revive", "Restart it, and undo any other fault"),
    ("election", "Open the election: who won, and why"),
    ("drill", "Measure several elections in a drill"),
    _GAP,
    (_NEXT_PANE, "Select a node, or go to the next pane"),
    ("details", "Open the run, or the node: memory, CPU"),
    ("graphs", "Show the next graph, or the table"),
    ("failures", "See why requests fail"),
    ("history", "Open, replay or compare saved runs"),
    ("palette", "Find any command by name"),
    ("quit", "Quit, and print the summary"),
)
_RUNNER_STEPS: FirstSteps = (
    ("rounds", "Show the result so far"),
    ("details", "Open the finished trial or sample that ↑ ↓ select"),
    ("election", "Open the last election: who won, and why"),
    ("stop", "Stop, and keep the result so far"),
    ("quit", "The same, and quit"),
)
_WATCH_STEPS: FirstSteps = (
    ("members", "Members, their health, and what to do"),
    ("election", "Open the last election: who won, and why"),
    ("filter", "Open or filter the events"),
    ("graphs", "Show the next graph"),
    ("back", "Go back in time"),
    ("forward", "Go forward in time"),
    ("zoom_in", "Show less time"),
    ("zoom_out", "Show more time"),
    ("hold", "Freeze the view"),
    ("history", "Open, replay or compare saved runs"),
    ("palette", "Find any command by name"),
    ("quit", "Quit, and print the verdict"),
)
_REPLAY_STEPS: FirstSteps = (
    ("replay.pause", "Pause or resume"),
    ("replay.next", "Go to the next election"),
    ("replay.previous", "Go to the election before"),
    ("election", "Open the election: who won, and why"),
    ("replay.back", "Go back by 5 s"),
    ("replay.forward", "Go forward by 5 s"),
    ("replay.slower", "Half the speed"),
    ("replay.faster", "Twice the speed"),
    ("details", "Open the selected run or node (tab)"),
    ("graphs", "Show the next graph"),
    ("palette", "Find any command by name"),
    ("quit", "Leave the replay"),
)

_PANE_KEYS = (
    ("tab", "The next pane; the last line has its keys"),
    ("← →", "Select a node, or move the graphs' cursor"),
    ("↑ ↓", "Select a run, round, trial or event"),
    ("n N", "In an election: the next, the previous"),
    ("esc", "Back: to all panes, to no selection, to the present"),
    ("mouse", "A click selects, a second one opens"),
)

KEY_INDENT = 11


def first_steps_of(state: UiState) -> FirstSteps:
    if state.is_replay:
        return _REPLAY_STEPS
    if state.is_step_of_runner:
        return _RUNNER_STEPS
    return _BENCHMARK_STEPS if state.watch_summary is None else _WATCH_STEPS


class HelpDialog(Dialog[None]):
    """Lists each key of a key table once."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("question_mark", "dismiss_dialog", "Close", show=False, id="help"),
        Binding("d", "app.manual", "Manual", show=False),
    ]

    def __init__(
        self,
        shown_key: Callable[[str], str],
        table: KeyTable = DASHBOARD_KEYS,
        *,
        unavailable: Collection[str] = (),
        unsupported: Collection[str] = (),
        first_steps: FirstSteps = (),
    ) -> None:
        """The actions whose IDs are ``unavailable`` are greyed out, and the ``unsupported`` scenarios are left out."""
        super().__init__()
        self._unavailable = unavailable
        self._first_steps = first_steps
        self._actions = [
            action for action in table.actions if action.id.removeprefix(RUN_ACTION_PREFIX) not in unsupported
        ]
        self._shown_key = shown_key
        self._table = table

    def compose(self) -> ComposeResult:
        keys = (("↑ ↓", "all keys"), ("d", "manual and glossary"), (self._copy_key, "copy"), CLOSE)
        with Box("help", keys, wide=True, id="help-text"):
            if self._first_steps:
                yield Static(id="help-first", markup=False)
            yield Static(id="help-keys", markup=False)

    @property
    def _copy_key(self) -> str:
        return cast(DialogHost, self.app).shown_key("copy")

    def on_mount(self) -> None:
        self.app.clear_notifications()  # toasts would cover its first rows
        self.query_one("#help-text").focus()

    def on_resize(self) -> None:
        self.call_after_refresh(self._render_help)

    def _render_help(self) -> None:
        for pane in self.query_one(Box).query(Static):
            columns = _DefinitionList(self.theme_styles, pane.content_size.width or 60, KEY_INDENT)
            if pane.id == "help-first":
                self._add_first_steps(columns)
            else:
                self._add_other_keys(columns)
            pane.update(Content("\n").join(columns.lines))

    def _add_first_steps(self, columns: _DefinitionList) -> None:
        columns.add_heading("Start here")
        for action_id, text in self._first_steps:
            if (action_id, text) == _GAP:
                columns.add_gap()
            elif action_id == _NEXT_PANE:
                columns.add_entry(_NEXT_PANE, text, self.theme_styles.strong)
            else:
                self._add_key(columns, action_id, text)

    def _add_other_keys(self, columns: _DefinitionList) -> None:
        listed = {action_id for action_id, _ in self._first_steps}
        section = ""
        for action in self._actions:
            if action.id in listed:
                continue
            if action.section != section:
                section = action.section
                columns.add_heading(section)
            self._add_key(columns, action.id, action.help)
        if "zoom_in" in self._table.by_id:
            columns.add_heading("In the panes")
            for keys, meaning in _PANE_KEYS:
                if keys not in listed:
                    columns.add_entry(keys, meaning, self.theme_styles.strong)

    def _add_key(self, columns: _DefinitionList, action: str, text: str) -> None:
        if action in self._unavailable:
            columns.add_entry(self._shown_key(action), text, self.theme_styles.disabled, self.theme_styles.disabled)
        else:
            columns.add_entry(self._shown_key(action), text, self.theme_styles.strong)


class _DefinitionList:
    """Builds help lines: headings, and entries with a key on the left and its wrapped text on the right."""

    def __init__(self, theme: ThemeStyles, width: int, indent: int) -> None:
        self._theme = theme
        self._width = width
        self._indent = indent
        self.lines: list[Content] = []

    def add_gap(self) -> None:
        self.lines.append(Content(""))

    def add_heading(self, text: str) -> None:
        if self.lines:
            self.add_gap()
        self.lines.append(Content.assemble((text, f"bold {self._theme.accent}")))

    def add_entry(self, left: str, right: str, style: str, right_style: str = "") -> None:
        indent = self._indent
        right_style = right_style or self._theme.text
        if cell_len(left) + 3 > indent:
            self.lines.append(Content.assemble("  ", (left, style)))
            left = ""
        texts = wrap(right, self._width - indent, 4)
        pad = " " * (indent - 2 - cell_len(left))
        self.lines.append(Content.assemble("  ", (left, style), pad, (texts[0] if texts else "", right_style)))
        self.lines.extend(Content.assemble(" " * indent, (text, right_style)) for text in texts[1:])
