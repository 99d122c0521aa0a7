"""The dashboard's line below the graphs: the verdict, what faults cost the clients, and whether writes were lost.

An *incident* is an election, a write downtime or a client stall that no verdict covers yet; `so_far` words those. A
*tile* is one of the main metrics in a result's `Headline`. The *row* is the run's line in the scenario table.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from operator import is_

from textual.content import Content

from confman_tui.core.errors import EXIT_OK, Reason
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.headline import scenarios_headline
from confman_tui.presentation.building.result_kinds import headline_of
from confman_tui.presentation.page import Headline, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.series import RunSeries
from confman_tui.settings.scenarios import distinct_run_names
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.run_names import distinct_name
from confman_tui.tui.state.runner_status import RunnerStatus
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, PartRank, clean, fit, fit_line
from confman_tui.tui.verdict import LOST_TILE, LOST_WRITES_RANK, verdict_parts
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.so_far import incident_parts, incidents_since

_TILES_OF_THE_ROW = ("throughput", "p99", "failed")
"""The tiles whose numbers are in the run's row, right below the verdict."""
_SUMMARY_WIDTHS = (116, 96, 76, 56, 36)
_last_built: list[tuple[Sequence[object], Headline]] = []


def _headline(build: Callable[[], Headline], *sources: object) -> Headline:
    """Return what ``build`` makes of the ``sources``. It is built only if they have changed, not for each frame."""
    if not any(len(known) == len(sources) and all(map(is_, known, sources, strict=True)) for known, _ in _last_built):
        _last_built[:] = [(sources, build())]
    return _last_built[0][1]


def _unchecked_writes_part(why: str, theme: ThemeStyles) -> Part:
    return Part(
        f"lost writes: {why}",
        theme.dim,
        rank=LOST_WRITES_RANK,
        short=f"lost: {why}",
        short_rank=HeadlineTopic.OTHER + 1,
    )


def _parts_with_lost_writes(head: Headline, name: str, theme: ThemeStyles) -> list[Part]:
    parts = verdict_parts(head, name, theme)
    lost = next((tile for tile in head.tiles if tile.name == LOST_TILE), None)
    if lost is not None and lost.phrase is not None:
        return parts
    why = lost.details[0] if lost is not None and lost.details else "not checked"
    return [*parts, _unchecked_writes_part(why, theme)]


def _without_numbers_of_the_row(head: Headline) -> Headline:
    in_row = [tile.phrase.text for tile in head.tiles if tile.phrase and tile.name in _TILES_OF_THE_ROW]
    return replace(head, phrases=tuple(phrase for phrase in head.phrases if phrase.text not in in_row))


def batch_parts(state: UiState, theme: ThemeStyles) -> list[Part]:
    """Return the text parts with the overall verdict and metrics of scenarios started together; empty until all end."""
    batch = state.batch
    if not (batch.finished and batch.results):
        return []
    whole = batch.ended_count == len(batch.names)
    outside = () if whole else [Finding.of_reason(EXIT_OK, Reason.STOPPED_EARLY, "")]
    names = [result.shown_name for result in batch.results]
    labels = distinct_run_names(names, [result.catalogue_name for result in batch.results])
    head = _headline(lambda: scenarios_headline(batch.results, outside, labels), *batch.results, whole)
    name = f"all {batch.ended_count} scenarios" if whole else f"{batch.ended_count} of {len(batch.names)} scenarios"
    if head.badge.reason:
        name += ":"
    phrases = tuple(phrase for phrase in head.phrases if phrase.topic is not HeadlineTopic.RUN_COUNT)
    return _parts_with_lost_writes(replace(head, phrases=phrases), name, theme)


def result_parts(state: UiState, result: ScenarioResult, theme: ThemeStyles) -> list[Part]:
    """Return the text parts with the verdict and metrics of a run, or of the result whose load it was."""
    feature = state.feature_of_last_run
    if feature is not None and feature.result is not None:
        return feature.verdict_parts(state, theme)
    return _run_parts(result, result.shown_name, theme)


def _run_parts(result: ScenarioResult, name: str, theme: ThemeStyles) -> list[Part]:
    head = _headline(lambda: headline_of(result), result)
    if len(result.repeats) < 2:  # the row has only the last repeat
        head = _without_numbers_of_the_row(head)
    return _parts_with_lost_writes(head, name, theme)


def parts_above_row(result: ParentResult, name: str, theme: ThemeStyles) -> list[Part]:
    """Return the verdict and metrics of a result whose load has a row in the table."""
    head = _without_numbers_of_the_row(_headline(lambda: headline_of(result), result))
    return _parts_with_lost_writes(head, name, theme)


def _ended_search(state: UiState) -> RunSeries | None:
    """Return the search that the last run has ended, if any."""
    series = state.series
    if series is None or not series.points or series.is_searching or series.answer is None:
        return None
    last = state.last_result
    return series if last is not None and series.results[-1].outcome.started == last.outcome.started else None


def _ended_parts(state: UiState, last: ScenarioResult, theme: ThemeStyles) -> list[Part]:
    if together := batch_parts(state, theme):
        return together
    if (search := _ended_search(state)) is not None:
        return _parts_with_lost_writes(_headline(lambda: headline_of(search), search), search.feature_name, theme)
    return result_parts(state, last, theme)


def is_verdict_of_last_run(frame: Frame) -> bool:
    """Return whether the line has the last run's own verdict, and not that of several runs or a later incident."""
    state = frame.state
    is_of_several = (state.batch.finished and state.batch.results) or _ended_search(state) is not None
    return state.last_result is not None and not is_of_several and not incidents_since(frame)


def _selected_parts(frame: Frame, selected: Row | ListedStep, theme: ThemeStyles) -> list[Part]:
    result = frame.selected_result
    if (feature := frame.state.feature_with_row(selected)) is not None:  # its load may have passed although it has not
        return feature.verdict_parts(frame.state, theme)
    name = distinct_name(selected, frame.state) if isinstance(selected, Row) else selected.name
    parts = [] if result is None else _run_parts(result, name, theme)
    if isinstance(selected, ListedStep) and (selected.summary or not parts):
        text = clean(": ".join(filter(None, (selected.name, selected.summary))))
        shorter = tuple(fit(text, width) for width in _SUMMARY_WIDTHS)
        return [Part(text, theme.tone(selected.tone), terse=shorter), *parts[1:]]
    return parts


def _runner_parts(runner: RunnerStatus, theme: ThemeStyles) -> list[Part]:
    answer, *phrases = verdict_parts(runner.answer, f"{runner.name}:" if runner.has_ended else "", theme)
    if runner.answer.badge.tone == "plain":
        answer = replace(answer, style=theme.text)
    return [answer, *phrases]


def verdict_line_parts(frame: Frame, theme: ThemeStyles) -> list[Part]:
    """Return the parts of the verdict line. The first of these subjects that applies is shown:

    1. The finished run or step that the user has selected in the table.
    2. In read-only monitoring, which has no verdict: the incidents.
    3. A hunt's or an experiment's answer. While the runner runs, its steps' incidents do not replace that answer. After
       its end, a new incident does.
    4. A running scenario, or a feature's load, with its incidents so far.
    5. An incident outside a run, as when the user kills the leader of an idle cluster.
    6. The verdict of what ran last.

    In 4 and 5 the line says that lost writes are not checked, so that its silence is not read as "none lost". Only a
    feature whose next step has to wait leaves that out, and says what the step waits for.
    """
    if frame.selected is not None:
        parts = _selected_parts(frame, frame.selected, theme)
        if isinstance(frame.selected, Row) and frame.selected.history is not None and frame.state.earlier is not None:
            parts.insert(0, Part(frame.state.earlier.label, theme.dim, rank=PartRank.PRIMARY))
        return parts
    state = frame.state
    incidents = incident_parts(frame, theme)
    if state.watch_summary is not None:
        return incidents or [Part("no election yet", theme.dim)]
    if (runner := state.runner) is not None and (state.is_step_of_runner or not incidents):
        return _runner_parts(runner, theme)
    if (feature := state.running_feature) is not None:
        unchecked = [] if feature.why_waiting else [_unchecked_writes_part("not checked yet", theme)]
        return [*feature.verdict_parts(state, theme), *incidents, *unchecked]
    if state.running_scenario is not None:
        waiting = Part(
            f"{state.running_name}: no verdict yet", theme.dim, rank=PartRank.PRIMARY, short="no verdict yet"
        )
        return [*(incidents or [waiting]), _unchecked_writes_part("not checked yet", theme)]
    if incidents:
        return [*incidents, _unchecked_writes_part("not checked", theme)]
    return [] if state.last_result is None else _ended_parts(state, state.last_result, theme)


class VerdictLine(FrameLines):
    """Shows the run so far, then its verdict, and then any election or downtime that follows outside a run."""

    _last_drawn_inputs: object = None

    def show(self, frame: Frame) -> None:
        state = frame.state
        stamp = (
            state.event_count,
            state.open_downtime,
            state.ongoing_election,
            tuple(state.names.by_url.values()),
            frame.selected,
            state.runner,
        )
        is_counting = state.open_downtime is not None or state.ongoing_election is not None
        if is_counting or stamp != self._last_drawn_inputs:
            self._last_drawn_inputs = stamp
            super().show(frame)

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        parts = verdict_line_parts(frame, theme)
        if frame.state.has_lost_keys_in_restart:
            parts.insert(0, Part("✗ keys lost in restart", f"bold {theme.alarm}"))
        return (fit_line(width, parts, gap=" · "),)
