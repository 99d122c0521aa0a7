"""The election view: one election on the whole screen, below the cluster's present state."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import ClassVar, Protocol, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Key
from textual.widgets import Static

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.elections.election import Election
from confman_tui.elections.events import EventSource
from confman_tui.elections.text.explanation import is_only_stall
from confman_tui.elections.text.of_traits import shared_text
from confman_tui.presentation.graphs.election_lanes import with_present_state
from confman_tui.presentation.graphs.of_election import election_picture, number_and_count
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.charts.palette import FAULT_GLYPH, FAULT_UNDONE_GLYPH
from confman_tui.tui.election.load_graphs import ElectionLoad
from confman_tui.tui.election.pane import ElectionPane
from confman_tui.tui.keys.availability import FAULT_ACTIONS
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.keymap import actions_of_key
from confman_tui.tui.keys.table import KeyTable
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.screens.node_logs import EventLineDialog
from confman_tui.tui.state.event_log import fault_text
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.keybar import KeyBar

_OWN_KEYS = (
    Binding("escape", "dismiss_dialog", "Back", show=False),
    Binding("q", "dismiss_dialog", "Back", show=False),
    Binding("n", "step(1)", "Next election", show=False),
    Binding("N", "step(-1)", "Previous election", show=False),
    Binding("enter", "log_line", "Log line", show=False),
    Binding("up", "move(-1)", "Earlier event", show=False),
    Binding("down", "move(1)", "Later event", show=False),
    Binding("pageup", "page(-1)", "Earlier events", show=False),
    Binding("pagedown", "page(1)", "Later events", show=False),
    Binding("home", "move(-1000000)", "First event", show=False),
    Binding("end", "move(1000000)", "Last event", show=False),
)
"""These win over any action that the settings file binds to the same key."""
_SOURCE_TEXTS = {
    EventSource.FAULT: "this program caused it",
    EventSource.POLL: "a poll showed it",
    EventSource.WRITE: "a write showed it",
    EventSource.METRICS: "the node's metrics showed it",
    EventSource.LOG: "the line was not saved",
}
_FAULT_SHOWN_S = 5.0
"""How long a fault is confirmed above the keys, in place of the dashboard's event log."""


class ElectionHost(DialogHost, Protocol):
    """What the election view needs from the app."""

    key_table: KeyTable
    state: UiState

    def current_frame(self) -> Frame: ...

    def key_hints(self) -> tuple[KeyHint, ...]: ...

    def toast(self, text: str) -> None: ...

    def has_election_ahead(self) -> bool: ...

    def skip_to_election_ahead(self) -> None: ...


class ElectionScreen(Dialog[None]):
    """Shows the election that began at ``origin``, or the latest. While it shows the latest, it follows each new one.
    With a ``saved_run`` it shows that run's elections, and has nothing of the present cluster; ``saved_history``
    returns that run's load once it has been read."""

    BINDINGS: ClassVar[list[BindingType]] = [*_OWN_KEYS]

    def __init__(
        self,
        origin: float | None = None,
        saved_run: UiState | None = None,
        saved_history: Callable[[], History | None] = lambda: None,
    ) -> None:
        super().__init__()
        self.pane = ElectionPane()
        self.election: Election | None = None
        self._chosen_origin = origin
        self._saved_run = saved_run
        self._saved_history = saved_history
        self._header = Header()
        self._last_fault = Static(id="last-fault", markup=False)
        self._last_fault_text = ""
        self._key_bar = KeyBar()
        self._opened_at = 0.0
        self._last_drawn_inputs: object = None

    @property
    def _host(self) -> ElectionHost:
        return cast(ElectionHost, self.app)

    def _state(self) -> UiState:
        """Return the state to show. A replay replaces the app's state whenever it seeks."""
        return self._saved_run or self._host.state

    def compose(self) -> ComposeResult:
        if self._saved_run is None:
            yield self._header
        yield self.pane
        yield self._last_fault
        yield self._key_bar

    def on_mount(self) -> None:
        self._opened_at = self._host.current_frame().now
        self.update_content()

    def update_content(self) -> None:
        frame = self._host.current_frame()
        state = self._state()
        elections = state.all_elections
        shared_hints = [hint for hint in self._host.key_hints() if self._is_shared(hint.action)]
        index = self._chosen_index(elections)
        if index == len(elections) - 1:
            self._chosen_origin = None
        if elections:
            self._show_election(elections[index], *number_and_count(elections, index), frame.now)
            self._show_load(frame.history if self._saved_run is None else self._saved_history())
        else:
            self.election = None
            self._last_drawn_inputs = None
            self.pane.show_placeholder(self._placeholder(shared_hints))
        if self._saved_run is None:
            self._header.show(frame)
            self._show_last_fault(frame)
        self._key_bar.show(tuple(self._key_hints(index, len(elections), shared_hints)))

    def _chosen_index(self, elections: list[Election]) -> int:
        origin = self._chosen_origin
        if origin is None or not elections:
            return len(elections) - 1
        return min(range(len(elections)), key=lambda index: abs(elections[index].origin - origin))

    def _show_election(self, election: Election, number: int, count: int, now: float) -> None:
        """Draw election ``number`` of ``count``, unless nothing about it has changed.

        The state keeps only the latest elections, so the dropped ones are added to both numbers. A mere stall, in which
        the leader stayed, is numbered among the stalls instead.

        Three kinds of elections get an addition. One from before a hunt or an experiment says so in its title. A
        finished one that no fault caused says what such elections have in common. In an ongoing one, a lane without
        events shows the latest polls and writes.
        """
        state = self._state()
        ongoing_until = now if election is state.ongoing_election else None
        if not is_only_stall(election):
            number += state.elections_dropped
            count += state.elections_dropped
        inputs = (election, number, count, ongoing_until, state.names)
        if inputs == self._last_drawn_inputs:
            return
        self._last_drawn_inputs = inputs
        is_update = self.election is not None and self.election.origin == election.origin
        self.election = state.own_logs.with_lines(election)
        picture = election_picture(self.election, number, count, state.known_names, ongoing_until)
        if state.earlier is not None and election.origin < state.earlier.until:
            first, *others = picture.title_parts
            picture = replace(picture, title_parts=(f"{first}, {state.earlier.label}", *others))
        if ongoing_until is None and election.fault is None:
            shared = shared_text(state.elections, state.known_names)
            picture = replace(picture, details=tuple(filter(None, (*picture.details, shared))))
        if ongoing_until is not None:
            lanes = (with_present_state(lane, election, state.view, state.open_downtime) for lane in picture.lanes)
            picture = replace(picture, lanes=tuple(lanes))
        self.pane.show(picture, is_update=is_update)

    def _show_load(self, history: History | None) -> None:
        load = None
        if history is not None and self.election is not None and self.pane.picture is not None:
            load = ElectionLoad.around(self.election, self.pane.picture, history)
        self.pane.show_load(load)

    def _placeholder(self, shared_hints: list[KeyHint]) -> str:
        if self._has_election_ahead():
            return "No election yet. n goes to the first one."
        if self._state().is_replay:
            return "This recording has no election."
        ways = [f" {hint.key} kills the leader." for hint in shared_hints if hint.action == "kill"]
        return "".join(("No election yet. The next one appears here as it happens.", *ways))

    def _show_last_fault(self, frame: Frame) -> None:
        fault = max(frame.state.last_fault_by_node.values(), key=lambda fault: fault.at, default=None)
        text = ""
        if fault is not None and fault.at >= max(self._opened_at, frame.now - _FAULT_SHOWN_S):
            glyph = FAULT_GLYPH if fault.kind in ALL_FAULTS else FAULT_UNDONE_GLYPH
            text = f"{glyph} {fault_text(fault, frame.state.names)}"
        if text != self._last_fault_text:
            self._last_fault_text = text
            self._last_fault.update(Content.assemble((text, self.theme_styles.warn)))
            self._last_fault.display = bool(text)

    # -- keys and clicks --------------------------------------------------------------------------------------------

    def _has_election_ahead(self) -> bool:
        return self._saved_run is None and self._host.has_election_ahead()

    def _is_shared(self, action: str) -> bool:
        """Return whether an action of the app also works in this view."""
        if self._saved_run is not None or action in ("replay.next", "replay.previous"):
            return False
        return action in (*FAULT_ACTIONS, "stop") or action.startswith("replay.")

    def _key_hints(self, index: int, count: int, shared_hints: list[KeyHint]) -> Iterator[KeyHint]:
        yield KeyHint("esc", "back", 0, "dismiss_dialog", "Close this view")
        if index > 0:
            yield KeyHint("N", "previous", 0, "step(-1)", "The election before")
        if index < count - 1 or self._has_election_ahead():
            yield KeyHint("n", "next", 0, "step(1)", "The next election")
        if self.election is not None and self.election.events:
            yield KeyHint("↑ ↓", "event", 6, "move(1)", "Select an event")
        if self.election is not None and any(event.line for event in self.election.events):
            yield KeyHint("enter", "log line", 1, "log_line", "Open the selected event's line in the node logs")
        for hint in shared_hints:
            if all(hint.key != binding.key for binding in _OWN_KEYS):
                yield hint
        yield KeyHint(self._host.shown_key("copy"), "copy", 16, "copy_text", "Copy this election as text")
        yield KeyHint(self._host.shown_key("help"), "help", 7, "app.help", "Keys, glyphs and what the metrics mean")

    async def on_key(self, event: Key) -> None:
        """Pass the shared actions' keys to the app, whose own bindings are off below a modal screen."""
        if any(event.key == binding.key for binding in _OWN_KEYS):
            return
        for action in actions_of_key(event.key, self._host.key_table, self._host.state.keymap):
            if action.id == "election":
                event.stop()
                self._choose(None)
            elif self._is_shared(action.id):
                event.stop()
                await self.app.run_action(action.command)

    async def on_key_bar_pressed(self, message: KeyBar.Pressed) -> None:
        message.stop()
        if self._is_shared(message.action):
            await self.app.run_action(self._host.key_table.by_id[message.action].command)
        else:
            await self.run_action(message.action)

    def on_election_pane_event_clicked(self) -> None:
        self.action_log_line()

    def _choose(self, origin: float | None) -> None:
        self._chosen_origin = origin
        self.update_content()

    def action_step(self, direction: int) -> None:
        elections = self._state().all_elections
        index = self._chosen_index(elections) + direction
        if 0 <= index < len(elections):
            self._choose(elections[index].origin)
        elif direction > 0 and self._has_election_ahead():
            self._host.skip_to_election_ahead()
        elif elections:
            self._say("This is the latest election." if direction > 0 else "No earlier election is known.")

    def action_move(self, entries: int) -> None:
        self.pane.move_cursor(entries)

    def action_page(self, direction: int) -> None:
        self.pane.move_cursor(direction * self.pane.list_rows)

    def action_log_line(self) -> None:
        event = self.pane.selected_event
        if event is None or self.election is None:
            return
        if not event.line:
            self._say(f"This event has no log line: {_SOURCE_TEXTS[event.source]}.")
            return
        line = NodeLogLine(self.election.origin + event.at_s, event.node or "", LogLevel.INFO, event.line)
        self.app.clear_notifications()
        self.app.push_screen(EventLineDialog(self._state, line, event.peer))

    def action_copy_text(self) -> None:
        self._host.copy(self.pane.whole_text(), "this election")

    def _say(self, text: str) -> None:
        self.app.clear_notifications()  # a repeated key would fill the screen with toasts
        self._host.toast(text)
