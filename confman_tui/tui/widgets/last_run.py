"""The line below the header with the last run's result."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.core.errors import EXIT_OK, ExitReason, Reason
from confman_tui.presentation.headline import overall_verdict, verdict_prefix
from confman_tui.results.headline_metric import HeadlineTopic
from confman_tui.results.verdict import State
from confman_tui.tui import verdict
from confman_tui.tui.charts.axis import format_clock
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, clean, fit_line
from confman_tui.tui.widgets.lines import FrameLines


def batch_parts(state: UiState, look: ThemeStyles) -> list[Part]:
    """Return the text parts with the overall verdict and metrics of scenarios started together; empty until all end."""
    batch = state.batch
    if not (batch.finished and batch.results):
        return []
    whole = batch.ended_count == len(batch.names)
    found, names, metrics = overall_verdict(
        batch.results, () if whole else [ExitReason(EXIT_OK, "", Reason.STOPPED_EARLY)]
    )
    count = f"all {batch.ended_count}" if whole else f"{batch.ended_count} of {len(batch.names)}"
    head = f"{verdict.verdict_glyph(found)} {count} scenarios" + (":" if found.state is not State.PASSED else "")
    warned = found.state is State.PASSED_WITH_WARNINGS and whole
    short = f"{head} {'passed (warnings)' if warned else verdict_prefix(found)}"
    parts = [
        Part(
            clean(f"{head} {verdict_prefix(found, names)}"),
            verdict.verdict_style(found, look),
            0,
            short,
            HeadlineTopic.OTHER,
        )
    ]
    for one in metrics:
        rank = HeadlineTopic.LOST_WRITES if one.topic is HeadlineTopic.DOWNTIME else one.topic
        parts.append(Part(clean(one.text), look.text, rank, clean(one.short), HeadlineTopic.OTHER + 1))
    return parts


class LastRun(FrameLines):
    """The last run's verdict in one line, shown until the next run starts."""

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        if state.last_result is None:
            return ()
        if together := batch_parts(state, look):
            return (fit_line(width, together, gap=" · "),)
        parts = verdict.verdict_parts(state.last_drill or state.last_result, state.last_result.name, look)
        series = state.series
        if series is not None and series.capacity is not None and series.points:
            is_last = series.points[-1].results[0].outcome.started == state.last_result.outcome.started
            parts = (
                verdict.verdict_parts(series, "capacity", look) if is_last and not state.searching_capacity else parts
            )
        span = state.last_run_span
        when = [Part(f"{format_clock(span[0])} to {format_clock(span[1])}", look.dim, 99)] if span is not None else []
        return (fit_line(width, parts, when, gap=" · "),)
