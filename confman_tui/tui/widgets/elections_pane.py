"""The pane of the last elections, newest first, one line each; shown in large terminals."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election_card import election_duration_s, one_line_card
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.widgets.lines import FrameLines


class ElectionsPane(FrameLines):
    """Lists the election in progress, followed by the measured elections."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.border_title = "last elections · seconds from the fault, or from the leader's last good response"
        self._last_drawn_inputs: object = None

    def show(self, frame: Frame) -> None:
        state = frame.state
        stamp = (state.ongoing_election, state.elections[-1] if state.elections else None, len(state.elections))
        if state.ongoing_election is not None or stamp != self._last_drawn_inputs:
            self._last_drawn_inputs = stamp
            super().show(frame)

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        completed = (election for election in state.elections if not election.stalled)
        done = sorted(completed, key=lambda election: election.origin, reverse=True)[:height]
        whole_s = max(map(election_duration_s, done), default=0.0)
        lines = []
        if state.ongoing_election is not None:
            whole_s = max(whole_s, frame.now - state.ongoing_election.origin)
            lines.append(
                one_line_card(state.ongoing_election, state.names, width, look, full_bar_s=whole_s, now=frame.now)
            )
        lines += [one_line_card(election, state.names, width, look, full_bar_s=whole_s) for election in done]
        if not lines:
            kill, drill = (shown_key(action, state.keymap) for action in ("kill", "drill"))
            way = (
                ""
                if state.is_replay or state.watch_summary is not None
                else f": {kill} kills the leader, {drill} measures several in a row"
            )
            text = f"none yet{way}"
            lines.append(Content.assemble((text, look.dim)))
        return lines[:height]
