"""The form that takes other endpoints while no cluster is connected."""

from collections.abc import Iterator

from textual.app import ComposeResult
from textual.widgets import Input, Static

from confman_tui.core.text.numbers import name_list
from confman_tui.session.cluster_access import other_endpoints
from confman_tui.settings import Settings
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog


class EndpointsForm(FormDialog[Settings]):
    """Its result is the settings of the next session."""

    SUBMIT_LABEL = "connect"

    def __init__(self, settings: Settings) -> None:
        super().__init__()
        self._settings = settings

    def compose(self) -> ComposeResult:
        with Box("endpoints", ENTER_OR_ESCAPE):
            yield Static("One to nine endpoints, as URL or HOST:PORT, separated by commas.")
            yield Input(",".join(other_endpoints.endpoints_of(self._settings)), compact=True, select_on_focus=True)
            for sentence in self._consequences():
                yield Static(sentence, markup=False)
            yield from self.compose_buttons()

    def _consequences(self) -> Iterator[str]:
        if credentials := other_endpoints.credential_names(self._settings):
            unverified = ", and --insecure skips their certificates' check" if self._settings.insecure else ""
            yield f"▲ They receive your {name_list(credentials)}{unverified}."
        if flags := other_endpoints.permission_flags(self._settings):
            yield f"▲ Other endpoints turn off {name_list(flags)}: you allowed that only for these."

    def on_input_changed(self, event: Input.Changed) -> None:
        event.input.password = other_endpoints.without_secrets(event.input.value) != event.input.value

    def read_form(self) -> Settings:
        field = self.query_one(Input)
        typed = field.value
        field.value = other_endpoints.without_secrets(typed)
        return other_endpoints.with_endpoints(self._settings, typed)
