"""The base of the result dialogs that lead to the election view."""

from collections.abc import Sequence
from typing import ClassVar, cast

from textual.binding import Binding, BindingType

from confman_tui.elections.election import Election
from confman_tui.tui.election_messages import ElectionChosen
from confman_tui.tui.keys.border import border_line
from confman_tui.tui.screens.dialog import Box, DialogHost
from confman_tui.tui.screens.result_dialog import ResultDialog
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.time_series.store import History


class ResultWithElections(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("W", "election", "Last election", show=False, id="election")]
    elections: Sequence[Election] = ()

    def saved_elections(self) -> UiState | None:
        """Return a state with the elections of a saved run; None if they are this session's."""
        return None

    def saved_history(self) -> History | None:
        """Return the load of the `saved_elections`; None if it is not at hand, or not yet."""
        return None

    def offer_elections(self, elections: Sequence[Election]) -> None:
        self.elections = elections
        if elections:
            key = cast(DialogHost, self.app).shown_key("election")
            self.query_one(Box).border_subtitle = border_line(((key, "elections"), *self.border_keys))

    def action_election(self) -> None:
        if self.elections:
            self.post_message(ElectionChosen(self.elections[-1].origin, self.saved_elections(), self.saved_history))
