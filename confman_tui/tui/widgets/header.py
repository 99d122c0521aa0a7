"""The header's lines: program, cluster and data; what a trial or sample tries; write status, leader and activity."""

from collections.abc import Sequence

from textual.content import Content

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import ClusterHealth, Health
from confman_tui.cluster.states import ONLY_ERRORS
from confman_tui.core.text.numbers import counted
from confman_tui.presentation.tables.health_tables import failure_tolerance_text, health_tone, health_word
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.runner_status import RunnerStatus
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import GAP, Part, PartRank, clean, fit, fit_line
from confman_tui.tui.widgets import header_parts
from confman_tui.tui.widgets.lines import FrameLines

_HEALTH_GLYPHS = {"good": "●", "warn": "▲", "bad": "✕"}
_MAX_HEALTH_CHARS = 50


class Header(FrameLines):
    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        name = Part("confman-tui", f"bold {theme.accent}", rank=PartRank.PRIMARY)
        if frame.replay is not None:
            name = header_parts.replay_badge(frame.replay, theme)
        own = header_parts.generator_status(frame, theme) if state.watch_summary is None else []
        health = [] if state.is_unreachable else _health_parts(state, theme)  # the second line says it
        first = fit_line(
            width,
            [name, *health, *header_parts.cluster_summary(state, theme), *header_parts.polling_interval(state, theme)],
            own,
        )
        right = header_parts.activity_parts(frame, theme, width)
        if frame.events_behind is not None:
            behind = counted(frame.events_behind, "event", grouped=False)
            frozen = f" ‖ view held · {behind} behind · {shown_key('hold', frame.state.keymap)} resumes "
            right = [Part(frozen, theme.badge(theme.warn), rank=PartRank.PRIMARY, short=f" ‖ held · {behind} behind ")]
        left = [header_parts.writes_badge(frame, theme), header_parts.leader_status(state, theme)]
        if state.watch_summary is not None:
            left = [header_parts.leader_badge(state.watch_summary, frame, theme)]
            right = [header_parts.election_counts(state.watch_summary, theme)]
        is_away = state.view is not None and state.view.is_away
        if not is_away and (blocked := _unavailable_badge(state.health, theme)) is not None:
            left = [blocked] if state.is_unreachable else [blocked, header_parts.leader_status(state, theme)]
        left += header_parts.failed_nodes(frame, theme)
        if height == 1 and frame.replay is not None:
            left = [name, *left]
        second = fit_line(width, left, right)
        if state.runner is not None and height > 2:
            return first, fit_line(width, _step_parts(state.runner, width, theme)), second
        return (first, second) if height > 1 else (second,)


def _step_parts(runner: RunnerStatus, width: int, theme: ThemeStyles) -> list[Part]:
    name = Part(f" {runner.name.upper()} ", theme.badge(theme.accent))
    if runner.is_stopping:
        return [
            name,
            Part("stopping the cluster and saving", f"bold {theme.warn}"),
            Part("^C quits at once", theme.dim, rank=PartRank.PRIMARY),
        ]
    title = clean(runner.step_title)
    room = width - len(f"{name.text}{GAP}{title}{GAP}")
    return [name, Part(title, theme.strong), Part(fit(clean(runner.aim), room), theme.text, rank=PartRank.PRIMARY)]


def _health_parts(state: UiState, theme: ThemeStyles) -> list[Part]:
    health = state.health
    if health is None:
        return []
    if health.state is Health.HEALTHY and header_parts.failed_node_views(state):
        # a failed poll is shown at once, but the health waits until it is certain that the node is to blame
        return [Part("▲ checking health", theme.warn)]
    if health.why_unknown:
        return [Part(f"▲ health {health_word(health)}", theme.warn)]
    tone = health_tone(health)
    word = f"{_HEALTH_GLYPHS[tone]} {clean(health_word(health), _MAX_HEALTH_CHARS)}"
    style = theme.tone(tone)
    if health.state is Health.UNAVAILABLE:
        return [Part(word, style)]
    if any(finding.problem is Problem.DATA_DIFFERS for finding in health.findings):
        word += " (data differs)"
    return [Part(f"{word}, {failure_tolerance_text(health)}", style, short=word, short_rank=PartRank.DETAIL)]


def _unavailable_badge(health: ClusterHealth | None, theme: ThemeStyles) -> Part | None:
    """Return a badge if the cluster is unavailable although it has a leader, else None."""
    leaderless = (Problem.NO_LEADER, Problem.NO_QUORUM, Problem.LEADER_NOT_LISTED)
    if health is None or health.state is not Health.UNAVAILABLE or health.findings[0].problem in leaderless:
        return None
    if (kind := health.findings[0].problem) is Problem.UNREACHABLE:
        if health.findings[0].returns_errors:
            return Part(f" ✕ {ONLY_ERRORS} ", theme.badge(theme.alarm), short=" ✕ only errors ")
        return Part(" ✕ unreachable from here ", theme.badge(theme.alarm), short=" ✕ unreachable ")
    if kind is not Problem.ALARM:
        return Part(f" ✕ {kind.label.upper()} ", theme.badge(theme.alarm))
    alarms = ", ".join(health.alarms)
    return Part(f" ✕ WRITES BLOCKED: {alarms} alarm ", theme.badge(theme.alarm), short=f" ✕ {alarms} ")
