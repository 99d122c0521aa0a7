"""The header's lines: program, cluster and data; what a trial or sample tries; write status, leader and activity."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from confman_tui.cluster.health.model import ClusterHealth, Health, Problem
from confman_tui.core.text.numbers import counted
from confman_tui.presentation.tables.health_tables import failure_tolerance_text, health_tone, health_word
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.runner_status import RunnerStatus
from confman_tui.tui.text import GAP, Part, clean, fit, fit_line
from confman_tui.tui.widgets import header_parts
from confman_tui.tui.widgets.lines import FrameLines


class Header(FrameLines):
    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        name = Part("confman-tui", f"bold {look.accent}", 1)
        if frame.replay is not None:
            name = header_parts.replay_badge(frame.replay, look)
        own = header_parts.generator_status(frame, look) if state.watch_summary is None else []
        health = _health_parts(state.health, look)
        first = fit_line(
            width,
            [name, *health, *header_parts.cluster_summary(state, look), *header_parts.polling_interval(state, look)],
            own,
        )
        right = header_parts.activity_parts(frame, look, width)
        if frame.events_behind is not None:
            behind = counted(frame.events_behind, "event", grouped=False)
            frozen = f" ‖ view held · {behind} behind · {shown_key('hold', frame.state.keymap)} resumes "
            right = [Part(frozen, look.badge(look.warn), 1, f" ‖ held · {behind} behind ")]
        left = [header_parts.writes_badge(frame, look), header_parts.leader_status(state, look)]
        if state.watch_summary is not None:
            left = [header_parts.leader_badge(state.watch_summary, frame, look)]
            right = [header_parts.election_counts(state.watch_summary, look)]
        is_away = state.view is not None and state.view.is_away
        if state.health is not None and not is_away and (blocked := _unavailable_badge(state.health, look)) is not None:
            left = [blocked, header_parts.leader_status(state, look)]
        left += header_parts.failed_nodes(frame, look)
        if height == 1 and frame.replay is not None:
            left = [name, *left]
        second = fit_line(width, left, right)
        if state.runner is not None and height > 2:
            return first, fit_line(width, _step_parts(state.runner, width, look)), second
        return (first, second) if height > 1 else (second,)


def _step_parts(runner: RunnerStatus, width: int, look: ThemeStyles) -> list[Part]:
    name = Part(f" {runner.name.upper()} ", look.badge(look.accent))
    if runner.is_stopping:
        return [
            name,
            Part("stopping the cluster and saving", f"bold {look.warn}"),
            Part("^C quits at once", look.dim, 1),
        ]
    title = clean(runner.step_title)
    room = width - len(f"{name.text}{GAP}{title}{GAP}")
    return [name, Part(title, look.strong), Part(fit(clean(runner.aim), room), look.text, 1)]


def _health_parts(health: ClusterHealth | None, look: ThemeStyles) -> list[Part]:
    if health is None:
        return []
    if health.why_unknown:
        return [Part(f"▲ health {health_word(health)}", look.warn)]
    glyph = {Health.HEALTHY: "●", Health.DEGRADED: "▲", Health.UNAVAILABLE: "✕"}[health.state]
    word, style = f"{glyph} {health_word(health)}", look.tone(health_tone(health))
    if health.state is Health.UNAVAILABLE:
        return [Part(word, style)]
    return [Part(f"{word}, {failure_tolerance_text(health)}", style, 0, word, 6)]


def _unavailable_badge(health: ClusterHealth, look: ThemeStyles) -> Part | None:
    """Return a badge if the cluster is unavailable although it has a leader, else None."""
    leaderless = (Problem.NO_LEADER, Problem.NO_QUORUM, Problem.LEADER_NOT_LISTED)
    if health.state is not Health.UNAVAILABLE or health.findings[0].kind in leaderless:
        return None
    if (kind := health.findings[0].kind) is not Problem.ALARM:
        return Part(f" ✕ {kind.replace('_', ' ').upper()} ", look.badge(look.alarm))
    alarms = ", ".join(health.alarms)
    return Part(f" ✕ WRITES BLOCKED: {alarms} alarm ", look.badge(look.alarm), 0, f" ✕ {alarms} ", 0)
