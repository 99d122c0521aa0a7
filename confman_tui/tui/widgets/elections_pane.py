"""The line below the timeline, on which the last election stays until the next."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.tui import numbers
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election_card import headline_parts, headline_text
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import Part, fit_line
from confman_tui.tui.widgets.lines import FrameLines


class ElectionsPane(FrameLines):
    """Shows the election in progress, or else the last one: until elected, write downtime and client stall."""

    _last_drawn_inputs: object = None

    def show(self, frame: Frame) -> None:
        state = frame.state
        stamp = (state.ongoing_election, state.elections[-1:], tuple(state.names.values()))
        if state.ongoing_election is not None or stamp != self._last_drawn_inputs:
            self._last_drawn_inputs = stamp
            super().show(frame)

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        completed = (election for election in state.elections if not election.stalled)
        election = state.ongoing_election or max(completed, key=lambda one: one.origin, default=None)
        if election is None:
            return (fit_line(width, [Part("no election yet", look.dim)]),)
        now = frame.now if state.ongoing_election is not None else None
        label = "last election" if now is None else "election"
        head = headline_text(election, state.names, ongoing=now is not None)
        parts = [
            Part(f"{label} {numbers.time_of_day(election.origin, 0)}", look.dim, 5, label, 7),
            Part(head, look.strong, 2, head.rpartition(", ")[0] or head, 4),
            *headline_parts(election, look, now),
        ]
        return (fit_line(width, parts, gap=" · "),)
