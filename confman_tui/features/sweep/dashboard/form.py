"""The form of a sweep, and what the dashboard says if its sizes are refused."""

from textual.app import ComposeResult
from textual.widgets import Static

from confman_tui.core.text import numbers
from confman_tui.features.sweep.dashboard import SweepDashboard
from confman_tui.features.sweep.events import SweepRefused
from confman_tui.features.sweep.lines import sweep_refusal_text
from confman_tui.features.sweep.request import SweepRequest
from confman_tui.session.events import FeatureEvent
from confman_tui.settings import from_fields
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog
from confman_tui.tui.text import clean


class SweepDialog(FormDialog[tuple[int, ...]]):
    """The form that starts a sweep, which benchmarks at several numbers of stored keys; returns these numbers."""

    SUBMIT_LABEL = "start the sweep"

    def __init__(self, sizes: tuple[int, ...], seeded_keys_note: str) -> None:
        super().__init__()
        self._sizes = sizes
        self._seeded_text = seeded_keys_note

    def compose(self) -> ComposeResult:
        with Box("key-count sweep", ENTER_OR_ESCAPE):
            yield Static(
                "Reads and writes are measured at each of these key counts on the cluster." + self._seeded_text,
                markup=False,
            )
            yield from self.compose_field("entries", ", ".join(map(str, self._sizes)), "ascending, with commas")
            yield from self.compose_buttons()

    def read_form(self) -> tuple[int, ...]:
        return from_fields(self.field_texts()).entries


def ask_for_sweep(sweep: SweepDashboard, app: ConfmanApp) -> None:
    def on_chosen(sizes: tuple[int, ...]) -> None:
        sweep.last_choice = sizes
        app.session.begin(SweepRequest(sizes))
        app.window.go_live()

    app.ask(SweepDialog(sweep.last_choice or app.options.settings.entries, _seeded_keys_text(app)), on_chosen)


def _seeded_keys_text(app: ConfmanApp) -> str:
    config = app.state.config
    if config is None:
        return ""
    keys = numbers.count(config.namespaces * config.keys_per_namespace)
    return f" The tier seeds {keys}; {app.shown_key('put_back')} removes what runs have written since."


def refusal_text(event: FeatureEvent, app: ConfmanApp) -> str:
    """Say that the cluster already has more keys than the sweep was to reach, and what the user can do."""
    assert isinstance(event, SweepRefused)
    hint = f"{app.shown_key('sweep')} takes larger sizes"
    would_reset_remove_keys = event.seeded < event.held  # a reset leaves only the seeded keys
    if would_reset_remove_keys:
        hint = f"{app.shown_key('put_back')} resets the data, {hint}"
    return f"{clean(sweep_refusal_text(event)).capitalize()}: {hint}."
