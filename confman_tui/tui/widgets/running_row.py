"""The pane that replaces the scenario table in a small terminal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from textual.content import Content

from confman_tui.presentation.building.headline import badge_of
from confman_tui.session.events import Phase
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.numbers import counted
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, fit_line, wrap_pieces
from confman_tui.tui.verdict import verdict_style
from confman_tui.tui.widgets.last_run import batch_parts, result_parts
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.row_fields import change_style, row_fields, shown_users, throughput_change_of
from confman_tui.tui.widgets.scenario_menu import other_run_menu_entries


def running_or_last_row(state: UiState) -> Row | None:
    return state.running_row or state.last_ended_row


class RunningRow(FrameLines):
    """Two lines with the current or last run's metrics; before the first run, how to start one."""

    def __init__(self, scenario_keys: str, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.scenario_keys = scenario_keys
        """The hotkeys that start scenarios, as text to display."""
        self.lists_scenarios = True
        """Whether the hotkeys shown before the first run are the scenarios', or those of the other kinds of run."""

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        row = running_or_last_row(frame.state)
        if row is None and (frame.state.is_replay or frame.state.command):
            return (fit_line(width, [Part("no scenario has run yet", look.dim)]),)
        if row is None:
            return self._start_hotkey_lines(frame.state, width, height, look)
        fields = row_fields(frame, row)
        running = row.status is RowStatus.RUNNING
        style = f"bold {look.accent}" if running else look.text
        marked = f"{'▸' if running else ' '} {row.scenario.name}"
        users = counted(shown_users(row), "user")
        time_style = look.text if row.verdict is None else verdict_style(badge_of(row.verdict), look)
        head = [Part(marked, style), Part(fields["time"], time_style, 1), Part(users, look.dim, 3)]
        if rate := fields.get("rate"):
            head.append(Part(f"at {rate}", look.text, 2, rate))
        right = _count_parts(row, fields, look)
        metrics = _metric_parts(row, fields, style, look)
        if running and frame.state.phase is Phase.VERIFYING:
            text = f"{fields['requests']} requests; results follow after verification"
            return (fit_line(width, head, right), fit_line(width, [Part(" "), Part(text, look.dim)], gap=""))[:height]
        if row.result is not None:
            summary = fit_line(
                width, batch_parts(frame.state, look) or result_parts(frame.state, row.result, look), gap=" · "
            )
            return (summary, fit_line(width, [*head[1:], *metrics, Part("ms", look.dim, 5)], right))[:height]
        if not metrics:
            return (fit_line(width, head, right),)
        return (fit_line(width, head, right), fit_line(width, [Part(" "), *metrics, Part("ms", look.dim, 5)]))[:height]

    def _start_hotkey_lines(self, state: UiState, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        scenarios = [(row.scenario.key, row.scenario.name) for row in state.supported_rows]
        entries = [
            Content.assemble((key, f"bold {look.accent}"), (f" {name}", look.text))
            for key, name in (scenarios if self.lists_scenarios else other_run_menu_entries(state))
        ]
        lines = wrap_pieces(entries, width)
        if len(lines) > height or (lines and lines[-1].cell_length > width):
            return (fit_line(width, [Part(f"{self.scenario_keys} start a scenario", look.text)]),)
        return lines


def _count_parts(row: Row, fields: Mapping[str, str], look: ThemeStyles) -> list[Part]:
    failed = f"{fields['failed']} failed"
    right = [Part(failed, f"bold {look.alarm}" if row.failures else look.dim, 2)] if fields["failed"] else []
    if waiting := fields.get("waiting"):
        word = "waiting" if row.status is RowStatus.RUNNING else "never sent"
        right.insert(0, Part(f"{waiting} {word}", f"bold {look.warn}", 2))
    if entries := fields.get("keys"):
        right.insert(0, Part(f"{entries} keys at start", look.dim, 4))
    return right


def _metric_parts(row: Row, fields: Mapping[str, str], style: str, look: ThemeStyles) -> list[Part]:
    metrics = [
        Part(f"{fields[title]} req/s" if title == "req/s" else f"{title} {fields[title]}", style, rank)
        for title, rank in (("req/s", 0), ("p50", 2), ("p95", 4), ("p99", 1), ("max", 3))
        if title in fields
    ]
    if metrics and (change := throughput_change_of(row.result)) is not None:
        metrics.insert(1, Part(fields["change"], change_style(change, look), 2))
    if metrics and (reply := fields.get("reply")):
        metrics.append(Part(f"p99 reply time {reply}", look.text, 3, f"reply {reply}"))
    return metrics
