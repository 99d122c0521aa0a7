"""Opens the election view: by its key, from an event, or from a band of the timeline."""

from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.election.screen import ElectionScreen
from confman_tui.tui.election_messages import BandClicked, ElectionChosen


class ElectionActions(BaseApp):
    def action_election(self) -> None:
        self._open_election(ElectionScreen())

    def on_election_chosen(self, message: ElectionChosen) -> None:
        self._open_election(ElectionScreen(message.origin, message.saved_run, message.saved_history))

    def on_band_clicked(self, message: BandClicked) -> None:
        if (election := message.election_of(self.state)) is not None:
            self._open_election(ElectionScreen(election.origin))

    def _open_election(self, view: ElectionScreen) -> None:
        if self.election_view is None and self.quit_started_at is None:
            self.clear_notifications()
            self.push_screen(view)

    def has_election_ahead(self) -> bool:
        """Return whether an election is known to come later, as it can be in a replay."""
        return False

    def skip_to_election_ahead(self) -> None:
        """Go forward in time to the end of that election."""
