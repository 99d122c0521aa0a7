"""The header says only what is true now."""

from dataclasses import replace

import pytest

from confman_tui.measurement.failure_causes import Cause
from confman_tui.session.events import Phase, PhaseChanged, SampleRecorded, ScenarioStarted
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.state.updates import apply
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.header_parts import writes_badge
from tests.support import screen_story as story
from tests.support.screen import open_screen

SECOND = story.sample(story.START, 100)


@pytest.mark.parametrize(
    ("changes", "badge"),
    [
        ({"still_stalled": 10}, "▲ client stall · 10 users"),
        ({"reads_ok": 0, "reads_failed": 5}, "✕ ALL READS FAIL"),
        ({"reads_ok": 5}, "● reads succeed"),
        ({"failed": {Cause.THROTTLED: 5}}, "▲ requests throttled or denied"),
    ],
)
@pytest.mark.parametrize(
    ("phase", "age_s", "is_shown"),
    [
        (Phase.RUNNING, 1.0, True),
        (Phase.STOPPING, 1.0, True),
        (Phase.VERIFYING, 1.0, False),
        (Phase.RUNNING, 4.0, False),
    ],
)
def test_what_the_users_saw_is_shown_only_while_they_run(changes, badge, phase, age_s, is_shown):
    state = initial_state(CATALOGUE)
    for event in (
        ScenarioStarted("mixed-10u", story.START, 10, 30.0, 100, 1024),
        SampleRecorded("mixed-10u", replace(SECOND, **changes), story.NODES[0], 7),
        PhaseChanged(phase, SECOND.end),
    ):
        apply(state, event, SECOND.end)
    shown = writes_badge(Frame(state, History(), SECOND.end + age_s), ThemeStyles(True)).text.strip()
    assert shown == (badge if is_shown else "○ no write traffic")


@pytest.mark.heavy
async def test_a_narrow_header_still_has_the_changed_settings(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(replace(story.configuration(), users=50, duration_s=4.0, warmup_s=2.0, repeat=3))
        await board.drawn()
        assert "50 users, 4 s" in board.lines()[0]
