"""The line below the header with the last run's result."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.tui import verdict
from confman_tui.tui.charts.axis import clock_words
from confman_tui.tui.colours import Look
from confman_tui.tui.frame import Frame
from confman_tui.tui.text import Part, line
from confman_tui.tui.widgets.lines import FrameLines


class LastRun(FrameLines):
    """One line, shown from a run's end until something new runs."""

    def lines_of(self, frame: Frame, width: int, height: int, look: Look) -> Sequence[Content]:
        state = frame.state
        if state.last is None:
            return ()
        said = verdict.parts(state.last_drill or state.last, state.last.name, look)
        series = state.series
        if series is not None and series.capacity is not None and series.points:
            is_last = series.points[-1].results[0].outcome.started == state.last.outcome.started
            said = verdict.parts(series, "capacity", look) if is_last and not state.searching else said
        span = state.last_span
        when = [Part(f"{clock_words(span[0])} to {clock_words(span[1])}", look.dim, 99)] if span is not None else []
        return (line(width, said, when, gap=" · "),)
