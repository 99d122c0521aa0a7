"""What a newcomer sees first: the screen without a cluster, the help and the command palette."""

from dataclasses import replace

import pytest
from textual.command import CommandPalette

from confman_tui.cluster.states import NodeState
from confman_tui.session.events import ClusterChanged, Phase, PhaseChanged
from confman_tui.tui.actions.dialogs import CommandPaletteProvider
from confman_tui.tui.colours import ThemeStyles
from tests.support import screen_story as story
from tests.support.screen import open_screen

NOT_ON_CONFMAN = ("cas-10u", "watch-10u", "lease-10u")


def no_cluster(phase):
    down = dict.fromkeys(range(3), NodeState.REFUSED)
    yield story.configuration(demo=False)
    for second in (-40, -10):
        at = story.START + second
        yield ClusterChanged(story.view(at, leader=None, states=down, detail="connection refused", since=at), 0.0)
    yield PhaseChanged(phase, story.START - 10, "no node responds: connection refused")


def colour_of(board, text):
    strips = board.app.screen._compositor.render_strips()
    return next(part.style.color.name for strip in strips for part in strip if text in part.text)


@pytest.mark.parametrize("phase", [Phase.FINDING, Phase.OFFLINE])
async def test_without_a_cluster_the_cause_is_said_once_and_only_possible_keys_are_offered(tmp_path, phase):
    async with open_screen(tmp_path, (80, 24), found=False) as board:
        await board.emit(*no_cluster(phase))
        assert board.text().count("refused") == 1
        assert "--nodes" in board.text()
        offered = {hint.action for hint in board.app.key_hints()}
        assert "demo" in offered
        assert not offered & {"choose_run", "suite", "kill", "drill", "hold", "zoom_in", "back"}
        await board.press("question_mark")
        await board.drawn()
        grey = ThemeStyles(dark=True).disabled
        assert colour_of(board, "Kill the leader") == grey != colour_of(board, "Quit, and")


@pytest.mark.parametrize("starts_demo", [True, False])
async def test_the_time_before_the_cluster_existed_is_no_downtime(tmp_path, starts_demo):
    async with open_screen(tmp_path, found=False) as board:
        board.clock.now = story.START + 3
        await board.emit(*no_cluster(Phase.OFFLINE))
        await board.emit(
            *story.found()[0 if starts_demo else 1 :], ClusterChanged(story.view(board.clock.now + 1), 0.0)
        )
        board.clock.now += 1
        await board.drawn()
        assert "━" in board.text()
        assert "░" not in board.text()
        assert ("╳" in board.text()) is not starts_demo, "only nodes that were asked for had been down"


async def test_a_demo_that_fails_to_start_says_why(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        await board.emit(*no_cluster(Phase.OFFLINE))
        await board.emit(PhaseChanged(Phase.STARTING, story.START))
        await board.emit(PhaseChanged(Phase.OFFLINE, story.START, "port 6100 is taken"))
        assert "port 6100 is taken" in board.text()


async def test_help_begins_with_a_newcomers_keys_and_leaves_out_what_the_system_lacks(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(replace(story.configuration(), unsupported=NOT_ON_CONFMAN))
        await board.press("question_mark")
        await board.drawn()
        title, *first = (line[:40].strip("│ ") for line in board.lines()[1:-1])
        first = first[: first.index("In the panes")]
        assert title == "Start here"
        assert [line.split()[0] for line in first if line] == [*"aC2suzkrWe", "tab", "enter", *"tFhoq"]
        assert "d manual and glossary" in board.lines()[-1]
        keys = str(board.app.screen.query_one("#help-keys").content)
        assert "write-stress-10u" in keys
        assert not any(name in keys for name in NOT_ON_CONFMAN)


@pytest.mark.heavy
async def test_a_colon_opens_the_palette_which_lists_impossible_actions_last(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        await board.emit(*no_cluster(Phase.OFFLINE), replace(story.configuration(), unsupported=NOT_ON_CONFMAN))
        await board.press("colon")
        assert isinstance(board.app.screen, CommandPalette)
        hits = [hit async for hit in CommandPaletteProvider(board.app.dashboard).discover()]
        has_reason = [" · " in hit.help for hit in hits]
        assert has_reason == sorted(has_reason)
        assert next(hit.help for hit in hits if "Kill the leader" in hit.text) == "key k · No cluster is connected."
        assert not any(name in hit.text for hit in hits for name in NOT_ON_CONFMAN)
