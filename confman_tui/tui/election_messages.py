"""The messages with which panes and dialogs open the election view."""

from collections.abc import Callable
from dataclasses import dataclass
from math import inf

from textual.message import Message

from confman_tui.elections.election import Election
from confman_tui.tui.election_summary import election_duration_s
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.time_series.store import History


@dataclass
class ElectionChosen(Message):
    origin: float
    """The election's `Election.origin`."""
    saved_run: UiState | None = None
    """The elections and node names of a saved run; None for an election of this session."""
    saved_history: Callable[[], History | None] = lambda: None
    """Returns that run's load, once it has been read."""


@dataclass
class BandClicked(Message):
    """The user clicked on the timeline at the time ``at``. ``start`` and ``end`` are those of the band there, or else
    of the clicked column and its neighbours."""

    at: float
    start: float
    end: float

    def election_of(self, state: UiState) -> Election | None:
        """Return the band's election that is nearest to the click."""
        by_distance = {}
        for election in state.all_elections:
            ended = inf if election is state.ongoing_election else election.origin + election_duration_s(election)
            if election.origin <= self.end and self.start <= ended:
                by_distance[max(0.0, election.origin - self.at, self.at - ended)] = election
        return by_distance[min(by_distance)] if by_distance else None
