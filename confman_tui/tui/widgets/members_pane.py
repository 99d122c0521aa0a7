"""The table of cluster members in ``confman-tui watch``; ``confman-tui status`` prints the same table."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.presentation.tables.health_tables import SEVERITY_TONES, members_table
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import fit
from confman_tui.tui.widgets.lines import FrameLines


class MembersPane(FrameLines):
    """A row per member, with the worst health problem in the lower border."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.border_title = "members"
        self._finding = Content("")

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        health = frame.state.health
        if health is None:
            return ()
        finding = Content("")
        if health.findings:
            worst, *others = health.findings
            more = (
                f" (+{len(others)} more)" if others else ""
            ) + f" · {shown_key('members', frame.state.keymap)} for advice"
            style = look.tone(SEVERITY_TONES[worst.severity])
            finding = Content.assemble((fit(worst.shown_text, width - len(more) - 4), style), (more, look.dim))
        if not finding.is_same(self._finding):
            self._finding = self.border_subtitle = finding
        table = members_table(health)
        styles = (look.dim, *map(look.tone, table.tones))
        return [Content.assemble(line) for line in zip(table.lines(width), styles, strict=True)]
