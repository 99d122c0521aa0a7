"""The base of dialogs with input fields, and the forms that start a drill or a sweep."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.containers import Container, Horizontal
from textual.content import Content
from textual.widgets import Button, Input, Label, OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.settings import from_fields
from confman_tui.settings.fault_kinds import ROLLING_RESTART
from confman_tui.tui.screens.dialog import Box, Dialog, Result
from confman_tui.tui.screens.fault import FAULT_DESCRIPTIONS

_ELECTION_DRILL_DESCRIPTION = (
    "Each round injects this fault on the leader under write load, waits for a new leader and undoes it."
)
_ROLLING_RESTART_DESCRIPTION = (
    "Each round restarts one member under write load, and waits until it has caught up and votes."
)


class FormDialog(Dialog[Result]):
    """A form: a dialog with a text, validated fields and two buttons."""

    SUBMIT_LABEL = "start"
    CANCEL_LABEL = "cancel"

    def compose_field(self, name: str, value: str, hint: str, placeholder: str = "") -> ComposeResult:
        with Horizontal(classes="field"):
            yield Label(name)
            yield Input(value, placeholder, id=name, compact=True, select_on_focus=True)
            yield Label(hint, classes="hint")

    def compose_buttons(self) -> ComposeResult:
        yield Static("", id="wrong", markup=False)
        with Container(classes="buttons"):
            yield Button(f"enter  {self.SUBMIT_LABEL}", id="yes", variant="primary", compact=True)
            yield Button(f"esc  {self.CANCEL_LABEL}", id="no", compact=True)

    def read_form(self) -> Result:
        """Return the dialog's result, or raise ValueError with a sentence for the user."""
        raise NotImplementedError

    def on_input_submitted(self) -> None:
        self._submit()

    def on_option_list_option_selected(self) -> None:
        self._submit()

    def on_button_pressed(self, event: Button.Pressed) -> None:
        if event.button.id == "yes":
            self._submit()
        else:
            self.dismiss(None)

    def _submit(self) -> None:
        try:
            wanted = self.read_form()
        except ValueError as error:
            self.query_one("#wrong", Static).update(Content(f"▲ {error}"))
            return
        self.dismiss(wanted)


class DrillDialog(FormDialog[tuple[str, int]]):
    """The form that starts an election drill; its result is (fault kind, number of rounds)."""

    SUBMIT_LABEL = "start the drill"

    def __init__(self, fault_kinds: tuple[str, ...], initial_kind: str, rounds: int) -> None:
        super().__init__()
        self._kinds = fault_kinds
        self._initial_kind = initial_kind
        self._rounds = rounds

    def compose(self) -> ComposeResult:
        with Box("drill", "↑ ↓ fault · tab rounds · enter · esc"):
            yield Static(id="about", markup=False)
            width = max(map(len, self._kinds), default=0)
            yield OptionList(*(Option(Content(f"{kind:<{width}}  {FAULT_DESCRIPTIONS[kind]}")) for kind in self._kinds))
            yield from self.compose_field("rounds", str(self._rounds), "1 to 1000")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        faults = self.query_one(OptionList)
        faults.highlighted = self._kinds.index(self._initial_kind) if self._initial_kind in self._kinds else 0
        faults.focus()

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        rolling = self._kinds[event.option_index] == ROLLING_RESTART
        self.query_one("#about", Static).update(
            _ROLLING_RESTART_DESCRIPTION if rolling else _ELECTION_DRILL_DESCRIPTION
        )
        self.query_one(".field").visible = not rolling

    def read_form(self) -> tuple[str, int]:
        kind = self._kinds[self.query_one(OptionList).highlighted or 0]
        if kind == ROLLING_RESTART:
            return kind, self._rounds
        return kind, from_fields({"rounds": self.query_one("#rounds", Input).value}).rounds


class SweepDialog(FormDialog[tuple[int, ...]]):
    """The form for the key counts at which a sweep measures."""

    SUBMIT_LABEL = "start the sweep"

    def __init__(self, sizes: tuple[int, ...], seeded_keys_note: str) -> None:
        super().__init__()
        self._sizes = sizes
        self._seeded_text = seeded_keys_note

    def compose(self) -> ComposeResult:
        with Box("key-count sweep", "enter · esc"):
            yield Static(
                "Reads and writes are measured at each of these key counts on the cluster." + self._seeded_text,
                markup=False,
            )
            yield from self.compose_field("entries", ", ".join(map(str, self._sizes)), "ascending, with commas")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        self.query_one(Input).focus()

    def read_form(self) -> tuple[int, ...]:
        return from_fields({"entries": self.query_one("#entries", Input).value}).entries
