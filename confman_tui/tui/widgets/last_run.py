"""The line below the header with the last run's result."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from operator import is_

from textual.content import Content

from confman_tui.core.errors import EXIT_OK, Reason
from confman_tui.history.finding import Finding
from confman_tui.presentation.building.headline import headline_of, scenarios_headline
from confman_tui.presentation.page import Headline
from confman_tui.results.model import ScenarioResult
from confman_tui.tui.charts.axis import format_clock
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, clean, fit_line
from confman_tui.tui.verdict import verdict_parts
from confman_tui.tui.widgets.lines import FrameLines

_last_built: list[tuple[Sequence[object], Headline]] = []


def _headline(build: Callable[[], Headline], *sources: object) -> Headline:
    """Return what ``build`` makes of the ``sources``. It is built only if they have changed, not for each frame."""
    if not any(len(known) == len(sources) and all(map(is_, known, sources)) for known, _ in _last_built):
        _last_built[:] = [(sources, build())]
    return _last_built[0][1]


def batch_parts(state: UiState, look: ThemeStyles) -> list[Part]:
    """Return the text parts with the overall verdict and metrics of scenarios started together; empty until all end."""
    batch = state.batch
    if not (batch.finished and batch.results):
        return []
    whole = batch.ended_count == len(batch.names)
    outside = () if whole else [Finding.of_reason(EXIT_OK, Reason.STOPPED_EARLY, "")]
    head = _headline(lambda: scenarios_headline(batch.results, outside), *batch.results, whole)
    count = f"all {batch.ended_count}" if whole else f"{batch.ended_count} of {len(batch.names)}"
    # a headline of several starts with their number
    head = replace(head, phrases=head.phrases[len(batch.results) > 1 :])
    return verdict_parts(head, f"{count} scenarios" + ":" * bool(head.badge.reason), look)


def result_parts(state: UiState, result: ScenarioResult, look: ThemeStyles) -> list[Part]:
    """Return the text parts with the verdict and metrics of a run, or of the drill whose load it was."""
    drill = state.last_drill
    return verdict_parts(_headline(lambda: headline_of(drill or result), drill, result), result.name, look)


class LastRun(FrameLines):
    """The last run's verdict in one line, shown until the next run starts."""

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        if state.last_result is None:
            running = state.running_scenario
            text = f"{clean(running, 40)}: the verdict follows when it ends" if running else "no verdict yet"
            return (fit_line(width, [Part(text, look.dim)]),)
        if together := batch_parts(state, look):
            return (fit_line(width, together, gap=" · "),)
        series, last = state.series, state.last_result
        ends_search = series is not None and series.capacity is not None and not state.searching_capacity
        if (
            series is not None
            and ends_search
            and series.points
            and series.results[-1].outcome.started == last.outcome.started
        ):
            parts = verdict_parts(_headline(lambda: headline_of(series), series), "capacity", look)
        else:
            parts = result_parts(state, last, look)
        span = state.last_run_span
        when = [Part(f"{format_clock(span[0])} to {format_clock(span[1])}", look.dim, 99)] if span is not None else []
        return (fit_line(width, parts, when, gap=" · "),)
