"""The panel shown while there is no cluster: connection attempts, their errors, and what the user can do."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.cluster.states import STATE_TEXT
from confman_tui.session.events import Phase
from confman_tui.tui import numbers
from confman_tui.tui.charts.palette import STATE_GLYPHS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.node_names import name_of
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean, fit, wrap
from confman_tui.tui.widgets.header_parts import unlisted_leader_text
from confman_tui.tui.widgets.lines import FrameLines


def is_offline(state: UiState) -> bool:
    return state.phase is Phase.OFFLINE or (not state.cluster_found and state.phase in (Phase.STARTING, Phase.FINDING))


class OfflinePanel(FrameLines):
    keys_and_labels: tuple[tuple[str, str], ...] = ()

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        offline = state.phase is Phase.OFFLINE
        leads = state.view is not None and state.view.leader is not None
        waited = numbers.minutes_and_seconds(frame.now - state.phase_since)
        heading = {
            # If there is a leader, something else is wrong, usually a refused API key; the detail says what.
            Phase.OFFLINE: "This cluster can't be used" if leads else "No cluster connected",
            Phase.STARTING: f"Starting the nodes · {waited}",
        }.get(state.phase, f"Looking for the cluster and its leader · {waited}")
        lines = [Content.assemble((fit(heading, width), f"bold {look.alarm if offline else look.accent}"))]
        keys = [
            Content.assemble((f"{key:>6}", f"bold {look.accent}"), (f"  {fit(label, width - 8)}", look.text))
            for key, label in self.keys_and_labels
        ]
        room = max(0, height - 1 - len(keys) - 1)
        airy = room >= 4
        texts = wrap(clean(state.phase_detail), width, max(1, min(5, room - airy))) if state.phase_detail else []
        middle = [Content.assemble((text, look.text)) for text in texts]
        if not offline and state.view is not None and state.view.unconfigured_leader is not None:
            note = unlisted_leader_text(state.view.unconfigured_leader, state)
            middle.append(Content.assemble((fit(note, width), f"bold {look.warn}")))
        if state.view is not None and len(state.view.nodes) + 1 + len(middle) + airy <= room:
            if middle:
                middle.append(Content(""))
            for node in state.view.nodes:
                head = f"{STATE_GLYPHS[node.state]} {name_of(node.node, state.names)}  {STATE_TEXT[node.state]}"
                detail = clean(node.detail, 200)
                note = f" · {detail}" if detail else ""
                middle.append(Content.assemble((fit(head + note, width), look.state(node.state))))
        if airy:
            middle.insert(0, Content(""))
        return [*lines, *middle[: max(0, room)], Content(""), *keys]
