"""Colours of states, messages and terms are readable on dark and light backgrounds, and colour-blind people can
distinguish them."""

from itertools import combinations

import pytest
from rich.color import ColorSystem

from confman_tui.cluster.states import NodeState
from confman_tui.tui.colours import ThemeStyles
from tests.support import screen_story
from tests.support.colour_vision import EYES, GROUNDS, contrast, distance
from tests.support.screen import open_screen

LEAST_DISTANCE = 14.0
"""Least distance in CIELAB (CIE76); 2.3 is just noticeable side by side."""
READABLE = 3.0
"""Least contrast of text (WCAG 2.1, large or bold text)."""

FRAME = set("╭╮╰╯─│▁▔▎▊")


@pytest.mark.parametrize("eye", EYES)
@pytest.mark.parametrize("dark", [True, False])
def test_important_colours_can_be_distinguished(eye, dark):
    theme = ThemeStyles(dark)
    meanings = {
        "serves": theme.state(NodeState.LEADER),
        "follows": theme.state(NodeState.FOLLOWER),
        "refused": theme.state(NodeState.REFUSED),
        "not ready": theme.state(NodeState.NOT_READY),
        "elected": theme.state(NodeState.ELECTED),
        "silent": theme.state(NodeState.SILENT),
    }
    for (name, color), (other, another) in combinations(meanings.items(), 2):
        apart = distance(color, another, eye)
        assert apart >= LEAST_DISTANCE, f"{name} and {other} are {apart:.1f} apart to {eye}, dark {dark}"


@pytest.mark.parametrize("dark", [True, False])
def test_every_colour_can_be_read_on_its_ground(dark):
    theme = ThemeStyles(dark)
    colors = {theme.state(state) for state in NodeState} | {theme.dim, theme.text, theme.good, theme.warn, theme.alarm}
    for color in colors:
        assert contrast(color, GROUNDS[dark]) >= READABLE, f"{color} on {GROUNDS[dark]}"
    for color in (theme.good, theme.alarm, theme.warn, theme.dim):
        ground, ink = theme.badge(color).split(" on ")[1], theme.badge(color).split()[1]
        assert contrast(ink, ground) >= READABLE, f"pill of {color}"


@pytest.mark.heavy
async def test_without_colour_everything_is_still_said(tmp_path, monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    async with open_screen(tmp_path) as board:
        await board.play(screen_story.election_run(screen_story.START))
        await board.drawn()
        text = board.text()
        for words in ("✕ :6100  down", "★ :6200  LEADER", "○ :6300  follower", "● writes succeed", "⚑ killed"):
            assert words in text
        colors = {
            segment.style.color.triplet
            for strip in board.app.screen._compositor.render_strips()
            for segment in strip.apply_filter(board.app.get_line_filters()[-1], board.app.background_colors[1])
            if segment.style is not None and segment.style.color is not None and segment.style.color.triplet is not None
        }
        assert all(color.red == color.green == color.blue for color in colors)


@pytest.mark.heavy
@pytest.mark.parametrize("theme", ["ansi-dark", "ansi-light", "textual-light", "solarized-dark"])
async def test_every_kind_of_theme_shows_the_same_words(tmp_path, theme):
    async with open_screen(tmp_path, theme=theme) as board:
        await board.play(screen_story.election_run(screen_story.START))
        await board.drawn()
        assert board.app.theme == theme
        assert "★ :6200  LEADER" in board.text()


@pytest.mark.heavy
@pytest.mark.parametrize("theme", ["textual-dark", "textual-light"])
async def test_sixteen_colours_leave_no_text_on_its_own_colour(tmp_path, theme):
    async with open_screen(tmp_path, theme=theme) as board:
        await board.play(screen_story.election_run(screen_story.START))
        await board.drawn()
        assert not hidden_texts(board, board.app.screen.region)
        for key in ("question_mark", "f", "u"):  # help, fault, overrides
            await board.press(key)
            assert not hidden_texts(board, board.app.screen.query_one(".box").region), key
            await board.press("escape")
            assert board.at_home()


def hidden_texts(board, box):
    """The texts in that part of the screen that have the colour of their ground where there are sixteen."""
    hidden = []
    for strip in board.app.screen._compositor.render_strips()[box.y : box.bottom]:
        for text, style, _ in strip.crop(box.x, box.right):
            letters = [character for character in text if character not in FRAME and not character.isspace()]
            if style is not None and "@mouse.down" in style.meta:
                continue  # a scrollbar
            if letters and style is not None and style.color is not None and style.bgcolor is not None:
                ink, ground = (c.downgrade(ColorSystem.STANDARD).number for c in (style.color, style.bgcolor))
                if ink == ground:
                    hidden.append(f"{text!r} in {style}")
    return hidden
