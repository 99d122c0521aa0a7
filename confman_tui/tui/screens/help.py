"""The help dialog: the keys to start with, all other keys, and the graphs' symbols. It fits 120×40."""

from collections.abc import Callable, Collection
from typing import ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Static

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.states import NodeState
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.tui.charts import marks
from confman_tui.tui.charts.gaps import GAP_CELLS
from confman_tui.tui.charts.lanes import PROBE_GLYPH
from confman_tui.tui.charts.palette import CAUSE_GLYPHS, FAULT_GLYPH, FAULT_UNDONE_GLYPH, LANE_GLYPHS
from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.border import CLOSE, border_line
from confman_tui.tui.keys.feature_actions import OPEN_RESULT, FeatureAction
from confman_tui.tui.keys.table import CORE_KEYS, RUN_ACTION_PREFIX, KeyTable, dashboard_keys
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.screens.help_columns import HelpEntry, HelpSection, help_lines
from confman_tui.tui.state.ui_state import UiState

FirstSteps = tuple[tuple[str, str], ...]
"""The keys that most people need, as (action ID, text)."""
_GAP = ("", "")
_NEXT_PANE = "tab"
"""A key of the panes, which has no action."""
_BENCHMARK_STEPS: FirstSteps = (
    ("suite", "Run the five default scenarios"),
    ("compare", "Compare with the last time"),
    ("run.write-10u", "Run write-10u, a write load"),
    ("stop", "Stop the run"),
    ("overrides", "Set users, rate, duration"),
    _GAP,
    ("kill", "Kill the leader"),
    ("revive", "Restart it; undo any fault"),
    ("election", "Open the election: who won?"),
    _GAP,
    (_NEXT_PANE, "Select a node; the next pane"),
    ("details", "Open the run, or the node"),
    ("graphs", "Next graph, or the table"),
    ("failures", "See why requests fail"),
    ("history", "Open or compare saved runs"),
    ("palette", "Find any command by name"),
    ("quit", "Quit, and print the summary"),
)
_RUNNER_STEPS: FirstSteps = (
    (OPEN_RESULT.id, "Show the result so far"),
    ("details", "Open the finished trial or sample that ↑ ↓ select"),
    ("election", "Open the election: who won?"),
    ("stop", "Stop; keep the result so far"),
    ("quit", "The same, and quit"),
)
_WATCH_STEPS: FirstSteps = (
    ("members", "Members, health and advice"),
    ("election", "Open the election: who won?"),
    ("filter", "Open or filter the events"),
    ("graphs", "Show the next graph"),
    ("back", "Go back in time"),
    ("forward", "Go forward in time"),
    ("zoom_in", "Show less time"),
    ("zoom_out", "Show more time"),
    ("hold", "Freeze the view"),
    ("history", "Open or compare saved runs"),
    ("palette", "Find any command by name"),
    ("quit", "Quit, and print the verdict"),
)
_REPLAY_STEPS: FirstSteps = (
    ("replay.pause", "Pause or resume"),
    ("replay.next", "Go to the next election"),
    ("replay.previous", "Go to the election before"),
    ("election", "Open the election: who won?"),
    ("replay.back", "Go back by 5 s"),
    ("replay.forward", "Go forward by 5 s"),
    ("replay.slower", "Half the speed"),
    ("replay.faster", "Twice the speed"),
    ("details", "Open the run, or the node"),
    ("graphs", "Show the next graph"),
    ("palette", "Find any command by name"),
    ("quit", "Leave the replay"),
)

_SHORT_TEXTS = {
    **dict(_BENCHMARK_STEPS),
    "workload": "Run a workload file or a preset",
    "rate_down": "Lower the users or rate by 10 %",
    "rate_up": "Raise the users or rate by 10 %",
    "tier": "Choose how much data is seeded",
    "put_back": "Reset to the seeded data",
    "series": "Graphs of the last series",
    "leftovers": "Remove an earlier run's leftovers",
    "pause": "Pause or resume the leader",
    "isolate": "Cut the leader's Raft links",
    "partition": "Cut the Raft link of two nodes",
    "power_cut": "Kill all nodes at once",
    "fault": "Fault on selected node or follower",
    "revive": "Undo our faults",
    "members": "Members, health and advice",
    "demo": "Start the demo cluster",
    "hold": "Freeze or resume the view",
    "percentiles": "Show p95 and maximum latency",
    "back": "Go back in time",
    "filter": "Open or filter the events",
    "logs": "Open the nodes' logs",
    "search": "Search the logs or events",
    "maximise": "Maximise a pane, or undo that",
    "copy": "Copy the selected event",
    "picture": "Save a screenshot (SVG)",
    "theme": "Choose a theme",
    "help": "This help",
}
"""For the dashboard's actions whose own text is too long for a column. The command palette shows that one."""
_PANE_KEYS = (
    HelpEntry(_NEXT_PANE, "Go to the next pane"),
    HelpEntry("← →", "Select a node, or a moment"),
    HelpEntry("↑ ↓", "Select a run, round or event"),
    HelpEntry("n N", "In an election: next, previous"),
    HelpEntry("esc", "Back: all panes, no selection, the present"),
    HelpEntry("click", "Select; a second one opens"),
    HelpEntry("shift", "Hold and drag to select text"),
)
_SYMBOLS = (
    HelpEntry(f"{LANE_GLYPHS[NodeState.LEADER]} {LANE_GLYPHS[NodeState.FOLLOWER]}", "Leader, follower"),
    HelpEntry(f"{LANE_GLYPHS[NodeState.REFUSED]} {LANE_GLYPHS[NodeState.SILENT]}", "Down, unresponsive"),
    HelpEntry(LANE_GLYPHS[NodeState.FOLLOWER_OF_DEAD], "Follows a leader that is gone"),
    HelpEntry(f"{FAULT_GLYPH} {FAULT_UNDONE_GLYPH}", "An injected fault, and its end"),
    HelpEntry(f"{marks.FAULT_LINE} {marks.LEADER_LINE}", "Time of a fault, a new leader"),
    HelpEntry(marks.CURSOR_LINE, "The moment that you point at"),
    HelpEntry(marks.LOAD_CHANGE_GLYPH, "The users or the rate changed"),
    HelpEntry(marks.DOWNTIME_GLYPH, "Write downtime, or no leader"),
    HelpEntry(marks.STALL_GLYPH, "Client stall: users are waiting"),
    HelpEntry(f"{CAUSE_GLYPHS[Cause.REFUSED]} {CAUSE_GLYPHS[Cause.RESET]}", "Requests refused, reset"),
    HelpEntry(PROBE_GLYPH, "Only the probe wrote"),
    HelpEntry(GAP_CELLS[GapReason.NO_LOAD][0], "No load; of a node: not ready"),
    HelpEntry(GAP_CELLS[GapReason.NOT_OBSERVED][0], "Not observed"),
)


def first_steps_of(state: UiState) -> FirstSteps:
    if state.is_replay:
        return _REPLAY_STEPS
    if state.is_step_of_runner:
        return _RUNNER_STEPS
    if state.watch_summary is not None:
        return _WATCH_STEPS
    of_features = [action for action in dashboard_keys().feature_actions.values() if action.first_step_after]
    steps: list[tuple[str, str]] = []
    for action_id, text in _BENCHMARK_STEPS:
        steps.append((action_id, text))
        steps += ((action.id, action.short_help) for action in of_features if action.first_step_after == action_id)
    return tuple(steps)


def _short_text(action: Action) -> str:
    if isinstance(action, FeatureAction):
        return action.short_help
    # another table may use the same ID for an action of its own
    is_of_dashboard = action == CORE_KEYS.by_id.get(action.id)
    return _SHORT_TEXTS.get(action.id, action.help) if is_of_dashboard else action.help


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
        table: KeyTable,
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
        with Box("help", wide=True, id="help-text"):
            yield Static(id="help-keys", markup=False)

    def on_mount(self) -> None:
        self.app.clear_notifications()  # toasts would cover its first rows
        self.query_one("#help-text").focus()

    def on_resize(self) -> None:
        self.call_after_refresh(self._render_help)

    def _render_help(self) -> None:
        box = self.query_one(Box)
        pane = self.query_one("#help-keys", Static)
        lines = help_lines(self._sections(), pane.content_size.width or 60, self.theme_styles)
        pane.update(Content("\n").join(lines))

        keys = [("d", "manual and glossary"), (cast(DialogHost, self.app).shown_key("copy"), "copy"), CLOSE]
        if len(lines) > self.size.height - box.gutter.height:
            keys.insert(0, ("↑ ↓", "more"))
        box.border_subtitle = border_line(keys)

    def _sections(self) -> list[HelpSection]:
        sections = []
        if self._first_steps:
            sections.append(HelpSection("Start here", [self._entry(*step) for step in self._first_steps]))
        listed = {action_id for action_id, _ in self._first_steps}
        has_panes = "zoom_in" in self._table.by_id
        if has_panes:
            sections.append(HelpSection("In the panes", [entry for entry in _PANE_KEYS if entry.key not in listed]))

        entries_by_heading: dict[str, list[HelpEntry]] = {}
        for action in self._actions:
            if action.id not in listed:
                entries_by_heading.setdefault(action.section, []).append(self._entry(action.id, _short_text(action)))
        sections += [HelpSection(heading, entries) for heading, entries in entries_by_heading.items()]

        if has_panes:
            sections.append(HelpSection("In the graphs", _SYMBOLS))
        return sections

    def _entry(self, action_id: str, text: str) -> HelpEntry:
        key = _NEXT_PANE if action_id == _NEXT_PANE else self._shown_key(action_id)
        return HelpEntry(key, text, is_available=action_id not in self._unavailable)
