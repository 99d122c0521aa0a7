"""Draws the phases of several elections as bars on one time scale."""

from collections.abc import Sequence

from rich.cells import cell_len
from textual.content import Content

from confman_tui.core.text import numbers
from confman_tui.elections.election import Election
from confman_tui.elections.record.phases import phases_of
from confman_tui.presentation.renderers.text_rounds import PHASE_GLYPHS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import clean, pad, wrap_pieces


def bars_on_common_scale(
    labelled_elections: Sequence[tuple[str, Election]], width: int, theme: ThemeStyles
) -> list[Content]:
    rows = [
        (clean(label), phases)
        for label, election in labelled_elections
        if election.new_leader is not None and (phases := phases_of(election))
    ]
    longest_s = max((phases[-1].end_s for _, phases in rows), default=0.0)
    if longest_s <= 0:
        return []
    label_width = max(cell_len(label) for label, _ in rows) + 2
    bar_width = max(width - label_width - 10, 10)
    lines = [Content.assemble(("Elections, on one time scale", f"bold {theme.accent}"))]
    for label, phases in rows:
        bar = ""
        for phase in phases:
            bar = bar.ljust(round(phase.end_s / longest_s * bar_width), PHASE_GLYPHS[phase.kind])
        seconds = f" {numbers.short_seconds(phases[-1].end_s)}"
        lines.append(Content.assemble((pad(label, label_width), theme.text), (bar, theme.downtime_color), seconds))
    kinds = {phase.kind for _, phases in rows for phase in phases}
    legend = (Content.assemble((f"{glyph} {kind}", theme.dim)) for kind, glyph in PHASE_GLYPHS.items() if kind in kinds)
    return [*lines, *wrap_pieces(legend, width)]
