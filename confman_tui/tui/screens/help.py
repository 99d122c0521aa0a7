"""The help dialog: keys, glyphs, and what the metrics mean."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import ClassVar

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.content import Content
from textual.events import Resize
from textual.widgets import Static

from confman_tui.cluster.states import STATE_TEXT
from confman_tui.tui.charts.palette import STATE_GLYPHS
from confman_tui.tui.colours import STATE_HELP, ThemeStyles
from confman_tui.tui.keys.table import DASHBOARD_KEYS, RUN_ACTION_PREFIX, KeyTable
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import wrap

_METRIC_HELP = (
    ("write downtime", "from one acknowledged write to the next: no leader, refusals or slowness"),
    ("client stall", "the longest that one user went without a success, think time excluded"),
    ("writes succeed", "the run's writes are acknowledged; the idle check is a probe that writes once a second"),
    ("healthy, degraded", "degraded: a member is down or over a limit; unavailable: no write can succeed"),
    ("ping", "latency of a node's health check; the bars show the last polls"),
    ("lag", "entries that the leader has committed and a member has not applied"),
    ("event-loop lag", "how late the load generator's event loop runs"),
    ("req/s, p50 … p99", "of the last second while a scenario runs, of the whole run afterwards"),
    ("▲ p99", "on a card: three times the p99 of the other nodes, and 20 ms more"),
    ("latency", "in ms, of successful requests only"),
    ("rate", "open loop: requests per second, sent regardless of responses"),
    ("latency with a rate", "from when a request was due; uncorrected: from sending"),
    ("waiting", "scheduled, but no user is free; unsent requests are counted at the end"),
    ("max, failed", "of the run so far"),
    ("keys", "keys in the cluster when the run started; old→new if that may explain the change"),
    ("change", "of req/s against the last comparable run or suite; grey if it may be noise"),
    ("lost", "acknowledged writes that were missing when read back after the run"),
    ("campaign", "the node started an election as a candidate, in the last minute"),
    ("knee", "where more users stop adding throughput, or larger payloads start to cost it"),
    ("± 95 %", "half the confidence interval of the mean over repeated runs"),
    ("within the noise", "a difference no larger than the spread of repeated runs explains"),
    ("reads", "▁ fresh, ▓ stale (an overwritten value, with its age), also in its node's lane, × no node answers"),
    ("thresholds", "✔ passed, ✖ failed or unknown, … not yet, with the present value (--threshold)"),
    ("load generator", "▲ when this program or a busy machine, not the cluster, limits throughput: a warning"),
)

FirstSteps = tuple[tuple[str, str], ...]
"""The keys that most people need, as (action ID, text)."""
_BENCHMARK_STEPS: FirstSteps = (
    ("suite", "Run the five default scenarios"),
    ("compare", "Compare them with the last time"),
    ("run.write-10u", "Run a load: ten users who write"),
    ("kill", "Kill the leader, and watch the election"),
    ("election", "Open the election: who won, and why"),
    ("revive", "Restart it, and undo any other fault"),
    ("stop", "Stop the run"),
    ("details", "Open the selected run or node (tab)"),
    ("capacity", "Find the cluster's limit"),
    ("drill", "Measure several elections in a drill"),
    ("overrides", "Change the settings: users, rate, duration"),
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
    ("tab", "the next pane: nodes, graphs, table, events; the last line has its keys"),
    ("← →", "in the nodes: select one; enter opens it, and the fault key acts on it"),
    ("↑ ↓", "in the table: select a run, round or trial; the graphs follow; enter opens it"),
    ("↑ ↓ pgup pgdn", "in the events: choose a line; enter opens all of it; esc: the newest again"),
    ("n N", "in an election: the next, the previous; enter: an event's log line; fault keys work"),
    ("← →", "in the timeline: move the cursor; esc hides it"),
    ("━ ─ ╳ ⚑ ⚐", "in a node's lane: leader, follower, down, a fault and its undo; the cursor names the rest"),
    ("░ ┆ │", "through the timeline and its graphs: downtime, a fault, a new leader"),
    ("⇅", "the users or the rate were changed"),
    ("▒ · /", "other gaps in the graphs: a stall of the users, no load, not observed"),
    ("◦", "in the lane of writes: only the probe wrote, and no user"),
    ("esc", "back: to all panes, to no selection, to the present"),
    ("mouse", "a click selects, a second one opens; keys in the last line and in borders can be clicked"),
)


TWO_COLUMN_WIDTH = 110
KEY_INDENT, GLOSSARY_INDENT = 11, 26


def first_steps_of(state: UiState) -> FirstSteps:
    if state.is_replay:
        return _REPLAY_STEPS
    if state.is_step_of_runner:
        return _RUNNER_STEPS
    return _BENCHMARK_STEPS if state.watch_summary is None else _WATCH_STEPS


class HelpDialog(Dialog[None]):
    """Lists the keys of a key table, and explains metrics and node states."""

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
        with Box("help", (("d", "manual"), *self.border_keys), wide=True, id="help-text"), Container(id="help-columns"):
            yield Static(id="help-keys", markup=False)
            yield Static(id="help-meanings", markup=False)

    def on_mount(self) -> None:
        self.app.clear_notifications()  # toasts would cover its first rows
        self.query_one("#help-text").focus()

    def on_resize(self, event: Resize) -> None:
        self.query_one("#help-columns").set_class(event.size.width >= TWO_COLUMN_WIDTH, "beside")
        self.call_after_refresh(self._render_help)

    def _render_help(self) -> None:
        for name, build in (("keys", self._key_lines), ("meanings", self._glossary_lines)):
            pane = self.query_one(f"#help-{name}", Static)
            pane.update(Content("\n").join(build(pane.content_size.width or 60)))

    def _key_lines(self, width: int) -> list[Content]:
        columns = _DefinitionList(self.theme_styles, width, KEY_INDENT)
        if self._first_steps:
            columns.add_heading("Start here")
            for action_id, text in self._first_steps:
                self._add_key(columns, action_id, text)
        section = ""
        for action in self._actions:
            if action.section != section:
                section = action.section
                columns.add_heading(section)
            self._add_key(columns, action.id, action.help)
        return columns.lines

    def _add_key(self, columns: _DefinitionList, action: str, text: str) -> None:
        if action in self._unavailable:
            columns.add_entry(self._shown_key(action), text, self.theme_styles.disabled, self.theme_styles.disabled)
        else:
            columns.add_entry(self._shown_key(action), text, self.theme_styles.strong)

    def _glossary_lines(self, width: int) -> list[Content]:
        columns = _DefinitionList(self.theme_styles, width, GLOSSARY_INDENT if width >= 56 else 16)
        columns.add_heading("Metrics")
        for name, meaning in _METRIC_HELP:
            columns.add_entry(name, meaning, self.theme_styles.strong)
        if "zoom_in" in self._table.by_id:
            columns.add_heading("In the panes")
            for keys, meaning in _PANE_KEYS:
                columns.add_entry(keys, meaning, self.theme_styles.strong)
        columns.add_heading("Nodes")
        for state, meaning in STATE_HELP.items():
            columns.add_entry(f"{STATE_GLYPHS[state]} {STATE_TEXT[state]}", meaning, self.theme_styles.state(state))
        return columns.lines


class _DefinitionList:
    """Builds help lines: headings, and entries with a key or term on the left and its wrapped text on the right."""

    def __init__(self, theme: ThemeStyles, width: int, indent: int) -> None:
        self._theme = theme
        self._width = width
        self._indent = indent
        self.lines: list[Content] = []

    def add_heading(self, text: str) -> None:
        if self.lines:
            self.lines.append(Content(""))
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
