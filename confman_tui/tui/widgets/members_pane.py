"""The table of cluster members in ``confman-tui watch``; ``confman-tui status`` prints the same table."""

from collections.abc import Sequence

from textual.content import Content
from textual.events import Click

from confman_tui.presentation.tables.health_tables import SEVERITY_TONES, members_table
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import fit
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.node_selector import SELECTION_MARK, NodeSelector, node_of


class MembersPane(NodeSelector, FrameLines):
    """A row per member, with the worst health problem in the lower border."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.border_title = "members"
        self._finding = Content("")

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is not None and 1 <= spot.y <= len(self.listed_nodes):
            self.select_or_open(self.listed_nodes[spot.y - 1])

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        health = frame.state.health
        if health is None:
            return ()
        width -= len(SELECTION_MARK)
        finding = Content("")
        if health.findings:
            worst, *others = health.findings
            more = (
                f" (+{len(others)} more)" if others else ""
            ) + f" · {shown_key('members', frame.state.keymap)} for advice"
            style = theme.tone(SEVERITY_TONES[worst.severity])
            finding = Content.assemble((fit(worst.shown_text, width - len(more) - 4), style), (more, theme.dim))
        if not finding.is_same(self._finding):
            self._finding = self.border_subtitle = finding
        table = members_table(health)
        lines = table.lines(width)
        shown = [Content.assemble(" ", (heading, theme.dim)) for heading in lines[:1]]
        for member, line, tone in zip(health.members, lines[1:], table.tones, strict=True):
            if node_of(member) == self.selected_node:
                shown.append(Content.assemble(SELECTION_MARK, (line, f"reverse {theme.tone(tone)}")))
            else:
                shown.append(Content.assemble(" ", (line, theme.tone(tone))))
        return shown
