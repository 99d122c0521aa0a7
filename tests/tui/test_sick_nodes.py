"""What the dashboard says of a node that keeps logging an error, and of one whose data differs."""

import re
from dataclasses import replace

import pytest

from confman_tui.cluster.health.findings.of_members import DataDiffers, ErrorRepeats, MemberStalled
from confman_tui.cluster.health.model import ClusterHealth, MemberEvidence, MemberHealth, Role
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.core.node_log import LogLevel
from confman_tui.session.events import HealthChanged, UnsavedLinesRead
from tests.support.health import URLS
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy


async def test_the_card_and_the_header_say_so_and_only_the_view_has_the_unsaved_text(tmp_path):
    members = tuple(MemberHealth(f"n{place}", url, Role.FOLLOWER, True) for place, url in enumerate(URLS[:3]))
    repeats = ErrorRepeats(members=("n0",), level="ERROR", count=34, seconds=10.0, pattern=7)
    error = LoggedError(URLS[0], 7, LogLevel.ERROR, "page 20 is missing", "", 0.0, 0.0)
    async with open_screen(tmp_path, (160, 40)) as screen:
        health = ClusterHealth(screen.clock.now, members, (DataDiffers(members=("n1",)), repeats))
        await screen.emit(UnsavedLinesRead(errors=(error,)), HealthChanged(health, news=True))
        header, _, _, cards, *_ = screen.lines()
        assert "degraded (data differs)" in header
        assert cards.index("repeats an error") < cards.index("data differs")
        assert "page 20" not in screen.text()
        await screen.press("tab", "enter")
        assert "logged the same ERROR line 34 times in 10 s: page 20 is missing" in screen.text()


async def test_a_small_terminal_shows_which_node_has_a_problem(tmp_path):
    n0, n1, n2 = (MemberHealth(f"n{place}", url, Role.FOLLOWER, True) for place, url in enumerate(URLS[:3]))
    n2 = replace(n2, evidence=MemberEvidence(responds=True, catching_up=True))
    async with open_screen(tmp_path, (80, 24)) as screen:
        health = ClusterHealth(screen.clock.now, (n0, n1, n2), (DataDiffers(members=("n1",)),))
        await screen.emit(HealthChanged(health, news=True))
        chips = screen.lines()[2]
        assert chips.index("data differs") < chips.index("catching up")


@pytest.mark.parametrize("progresses", [False, True])
async def test_a_nodes_log_is_called_stalled_only_if_it_does_not_move(tmp_path, progresses):
    n0, *others = (MemberHealth(f"n{place}", url, Role.FOLLOWER, True) for place, url in enumerate(URLS[:3]))
    n0 = replace(n0, evidence=MemberEvidence(responds=True, serves=False, progresses=progresses))
    async with open_screen(tmp_path, (160, 40)) as screen:
        health = ClusterHealth(screen.clock.now, (n0, *others), (MemberStalled(members=("n0",), condition="ill"),))
        await screen.emit(HealthChanged(health, news=True))
        await screen.press("tab", "enter")
        assert bool(re.search(r"log +▲ stalled", screen.text())) != progresses
