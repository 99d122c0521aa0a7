"""The pane that replaces the scenario table in a small terminal."""

from collections.abc import Mapping, Sequence

from textual.content import Content

from confman_tui.presentation.building.headline import badge_of
from confman_tui.session.events import Phase
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.run_names import distinct_name
from confman_tui.tui.state.steps import ListedStep, Steps
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.table.step_lines import cell_parts, progress_parts
from confman_tui.tui.text import Part, PartRank, clean, fit_line
from confman_tui.tui.verdict import verdict_style
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.row_fields import mark_style, pace_text, row_fields, shown_users
from confman_tui.tui.widgets.scenario_table import ScenarioTable
from confman_tui.tui.widgets.verdict_line import is_verdict_of_last_run


def running_or_last_row(state: UiState) -> Row | None:
    return state.running_row or state.last_ended_row


class RunningRow(FrameLines):
    """One line with the selected, current or last run's metrics."""

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        steps = frame.state.steps
        if steps is not None and (parts := _step_parts(frame, steps, theme)):
            return (fit_line(width, parts),)
        row = frame.selected if isinstance(frame.selected, Row) else running_or_last_row(frame.state)
        if row is None:
            return (fit_line(width, [Part("no scenario has run yet", theme.dim)]),)
        fields = row_fields(frame, row)
        if row.status is RowStatus.RUNNING and frame.state.phase is Phase.VERIFYING:
            metrics = [Part(f"{fields['requests']} requests; results follow after verification", theme.dim)]
        else:
            metrics = _metric_parts(frame.state, row, fields, theme)
        return (fit_line(width, [*_head_parts(frame, row, fields, theme), *metrics], _count_parts(row, fields, theme)),)

    def on_click(self) -> None:
        if self._frame is not None and self._frame.state.table_row_count:
            self.post_message(ScenarioTable.RowOpened())

    async def on_mouse_scroll_up(self) -> None:
        await self.run_action("screen.move(-1)")

    async def on_mouse_scroll_down(self) -> None:
        await self.run_action("screen.move(1)")


def _step_parts(frame: Frame, steps: Steps, theme: ThemeStyles) -> list[Part]:
    """Return the selected step, or the progress while no load runs; nothing if the line is about a row."""
    if isinstance(step := frame.selected, ListedStep):
        return [Part(clean(step.name), theme.tone(step.tone)), *cell_parts(steps, step, theme)]
    if steps.has_ended or frame.selected is not None or frame.state.running_row is not None:
        return []
    return progress_parts(steps, frame.now, theme.accent)


def _head_parts(frame: Frame, row: Row, fields: Mapping[str, str], theme: ThemeStyles) -> list[Part]:
    """Return the start of the line: which run its metrics are of, and that run's users and rate.

    The line is short, so it does not repeat a name. The header names a running scenario, and the verdict line usually
    the last one. The name and verdict are here only if the verdict line has another subject: several runs together, or
    a later incident. A run that the user has selected is always named, and a long command shows its progress instead.
    """
    parts = []
    if frame.selected is not None:
        parts.append(Part(distinct_name(row, frame.state), theme.text))
    elif (steps := frame.state.steps) is not None and not steps.has_ended:
        parts += progress_parts(steps, frame.now, theme.accent)
    elif row.verdict is not None and not is_verdict_of_last_run(frame):
        badge = badge_of(row.verdict)
        name = f"{badge.glyph} {distinct_name(row, frame.state)}"
        style = verdict_style(badge, theme)
        parts.append(Part(f"{name} {badge.state}", style, short=name, short_rank=PartRank.SECONDARY))
    if shown_users(row):
        users = "1 user" if fields["users"] == "1" else f"{fields['users']} users"
        parts.append(Part(users, theme.dim, rank=PartRank.PRIMARY if row.changed_users else PartRank.EXTRA))
    if rate := fields.get("rate"):
        parts.append(Part(f"at {rate}", theme.text, rank=PartRank.SECONDARY, short=rate))
    return parts


def _count_parts(row: Row, fields: Mapping[str, str], theme: ThemeStyles) -> list[Part]:
    parts = []
    if keys := fields.get("keys"):
        parts.append(Part(f"{keys} keys at start", theme.dim, rank=PartRank.FINE_DETAIL))
    if waiting := fields.get("waiting"):
        word = "waiting" if row.status is RowStatus.RUNNING else "never sent"
        parts.append(Part(f"{waiting} {word}", f"bold {theme.warn}"))
    if row.failures:
        parts.append(Part(f"{fields['failed']} failed", f"bold {theme.alarm}"))
    return parts


def _metric_parts(state: UiState, row: Row, fields: Mapping[str, str], theme: ThemeStyles) -> list[Part]:
    if "req/s" not in fields:
        return []
    style = theme.accent if row.status is RowStatus.RUNNING else theme.text
    parts = [Part(f"{fields['req/s']} req/s", theme.dim if row.is_paced_by_think_time else style)]
    if row.is_paced_by_think_time:
        pace = pace_text(state, row)
        parts.append(
            Part(
                f"(paced by {pace})",
                theme.dim,
                rank=PartRank.PRIMARY,
                short=f"({pace})",
                short_rank=PartRank.SUPPORTING,
                terse=("(think time)",),
            )
        )
    if row.mark is not None:
        parts.append(Part(fields["compared"], mark_style(row.mark, theme), rank=PartRank.PRIMARY))
    parts += [
        Part(f"p50 {fields['p50']}", style, rank=PartRank.SUPPORTING),
        Part(f"p95 {fields['p95']}", style, rank=PartRank.DETAIL),
        Part(f"p99 {fields['p99']} ms", style, rank=PartRank.PRIMARY),
        Part(f"max {fields['max']}", style, rank=PartRank.CONTEXT),
    ]
    if uncorrected := fields.get("uncorrected"):
        text = f"uncorrected p99 {uncorrected}"
        short = f"uncorr. {uncorrected}"
        parts.append(Part(text, theme.text, rank=PartRank.SUPPORTING, short=short, short_rank=PartRank.HINT))
    return parts
