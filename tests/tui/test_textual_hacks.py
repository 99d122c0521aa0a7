"""The private parts of Textual that are reached into are as expected; what is put in their place does its work."""

import importlib
import inspect
import pkgutil
import re
from functools import cache
from pathlib import Path
from random import Random
from typing import Any

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st
from rich.cells import cell_len
from rich.color import ColorSystem
from rich.console import Console
from rich.segment import Segment
from rich.style import Style
from textual.events import Key, Paste
from textual.geometry import Region
from textual.message_pump import MessagePump
from textual.strip import Strip

from confman_tui import tui
from confman_tui.tui import textual_hacks
from confman_tui.tui.terminal.escape_codes import SegmentWriter
from confman_tui.tui.textual_hacks import CellsUpdate
from tests.support import screen_story
from tests.support.screen import open_screen

PLAIN = Console(color_system=None)
TRUE = Console(color_system="truecolor", force_terminal=True)


A_PRIVATE_NAME = re.compile(
    r"^ {4}(?:(?:async )?def )?(_[a-z]\w*)(?=\(|:| =)|\bself\.(_[a-z]\w*)(?:: .+)? = ", re.MULTILINE
)
"""As a class defines it, or sets it on itself."""


@cache
def private_names(module):
    """Those of the module's classes."""
    text = Path(importlib.import_module(module).__file__ or "").read_text(encoding="utf-8")
    return frozenset("".join(found) for found in A_PRIVATE_NAME.findall(text))


def test_no_other_module_replaces_a_private_name_of_textual():
    """Also not by chance: Textual says nothing when a widget's own attribute takes the place of one of its own."""
    replaced = {}
    for found in pkgutil.walk_packages(tui.__path__, f"{tui.__name__}."):
        owners = [one for one in vars(importlib.import_module(found.name)).values() if inspect.isclass(one)]
        widgets = [one for one in owners if one.__module__ == found.name and issubclass(one, MessagePump)]
        bases = {base.__module__ for one in widgets for base in one.__mro__ if base.__module__.startswith("textual.")}
        replaced[found.name] = private_names(found.name) & frozenset[str]().union(*map(private_names, bases))
    assert "_handle_exception" in replaced.pop(textual_hacks.__name__)
    assert {name: names for name, names in replaced.items() if names} == {}


@given(st.lists(st.text("ab ä界", min_size=1, max_size=4), max_size=6), st.data())
def test_a_line_is_cut_as_textual_cuts_it(texts, data):
    line = Strip([Segment(text, Style(bold=bool(at % 2))) for at, text in enumerate(texts)])
    begin = data.draw(st.integers(0, line.cell_length))
    end = data.draw(st.integers(begin, line.cell_length))
    assume(begin < end)
    cut = Strip(textual_hacks._crop_segments(line, begin, end))
    assert cut.simplify() == line.crop(begin, end).simplify()


def test_each_run_is_written_at_its_place_and_a_shared_background_stated_once():
    segments = [Segment("a", Style.parse("#ff0000 on #101010")), Segment("b", Style.parse("#00ff00 on #101010"))]
    update = CellsUpdate([(0, 4, segments), (2, 0, [Segment("cd")])])
    assert update.render_segments(PLAIN) == "\x1b[1;5Hab\x1b[3;1Hcd"
    colours = "\x1b[38;2;255;0;0;48;2;16;16;16ma\x1b[38;2;0;255;0mb"
    assert update.render_segments(TRUE) == f"\x1b[1;5H{colours}\x1b[3;1H\x1b[39;49mcd"


styles = st.builds(
    Style,
    color=st.sampled_from([None, "default", "red", "#123456", "color(200)"]),
    bgcolor=st.sampled_from([None, "default", "blue", "#654321"]),
    bold=st.sampled_from([None, True]),
    dim=st.sampled_from([None, True]),
    reverse=st.sampled_from([None, True, False]),
    underline=st.sampled_from([None, True]),
)


Cells = dict[tuple[int, int], tuple[str, tuple[str, ...]]]


def on_terminal(ansi):
    """By line and column, each character that a terminal shows, with the SGR codes that hold for it."""
    codes: dict[str, str] = {}
    cells: Cells = {}
    y = x = 1
    for line, column, sequence, character in re.findall(r"\x1b\[(\d+);(\d+)H|\x1b\[([0-9;]*)m|(.)", ansi):
        if line:
            y, x = int(line), int(column)
            continue
        if character:
            kept = {place: code for place, code in codes.items() if code not in ("39", "49")}
            cells[y, x] = (character, tuple(sorted(kept.values())))
            x += cell_len(character)
            continue
        rest = sequence.split(";")
        while rest:
            head = rest.pop(0)
            if head in ("0", ""):
                codes.clear()
            elif head in ("38", "48"):
                count = 4 if rest[0] == "2" else 2
                codes["fore" if head == "38" else "back"] = ";".join([head, *rest[:count]])
                del rest[:count]
            elif re.fullmatch(r"[34]\d|9\d|10\d", head):
                codes["fore" if head[0] in "39" else "back"] = head
            else:
                codes[head] = head
    return cells


@given(st.lists(st.tuples(st.text("abc ", min_size=1, max_size=3), st.one_of(st.none(), styles)), max_size=12))
@pytest.mark.parametrize("system", [ColorSystem.STANDARD, ColorSystem.EIGHT_BIT, ColorSystem.TRUECOLOR])
def test_it_looks_as_rich_would_have_it(system, parts):
    segments = [Segment(text, style) for text, style in parts]
    writer = SegmentWriter(system)
    writer.write(segments)
    rich = "".join(text if style is None else style.render(text, color_system=system) for text, style in parts)
    assert on_terminal(writer.finish()) == on_terminal(rich)


@pytest.mark.heavy
@pytest.mark.parametrize("key", ["", "question_mark", "enter"], ids=["dashboard", "help", "details"])
async def test_the_changed_cells_are_written_and_look_as_textual_would_have_them(key, tmp_path):
    """Regions anywhere: in one pane, over several, over borders, under a toast, all at once."""
    random = Random(1)
    async with open_screen(tmp_path) as board:
        await board.play(screen_story.election_run(screen_story.START))
        board.app.toast("a note over the panes")
        if key:
            await board.press(key)
        await board.pilot.pause()
        compositor: Any = board.app.screen._compositor
        ours: Any = type(compositor).render_partial_update
        for _ in range(60):
            regions = {
                Region(random.randrange(110), random.randrange(39), random.randrange(1, 60), random.randrange(1, 9))
                for _ in range(random.randrange(1, 5))
            }
            written = []
            for render in (ours, ours.__wrapped__):
                compositor._dirty_regions = {region.intersection(compositor.size.region) for region in regions}
                written.append(on_terminal(render(compositor).render_segments(TRUE)))
                assert not compositor._dirty_regions
            wanted = {
                (y, x): cell
                for (y, x), cell in written[1].items()
                if any(region.contains(x - 1, y - 1) for region in regions)
            }
            assert written[0] == wanted


def test_textuals_partial_updates_are_as_expected():
    assert textual_hacks.write_only_changes()
    assert textual_hacks.write_only_changes(), "twice is fine"


def test_a_paste_without_its_end_is_over_after_a_while(monkeypatch):
    now = 100.0
    monkeypatch.setattr(textual_hacks.time, "monotonic", lambda: now)
    pasted = "\x1b[200~some text"
    for cut in range(1, len(pasted)):
        parser = textual_hacks.PasteTimeoutParser()
        assert [*parser.feed(pasted[:cut]), *parser.feed(pasted[cut:]), *parser.tick()] == []
        now += parser.QUIET_S + 0.1
        assert [event.text for event in parser.tick() if isinstance(event, Paste)] == ["some text"]
        assert [event.key for event in parser.feed("q") if isinstance(event, Key)] == ["q"]
        now += parser.QUIET_S + 0.1
        assert list(parser.tick()) == [], "once"
        whole = list(parser.feed(f"{pasted}\x1b[201~x"))
        assert [type(event) for event in whole] == [Paste, Key]


@pytest.mark.heavy
async def test_the_dashboard_looks_the_same_if_textual_renames_what_partial_updates_use(tmp_path, monkeypatch):
    async def rows(folder):
        async with open_screen(folder, every_frame=True) as board:
            await board.play(screen_story.election_run(screen_story.START))
            await board.drawn()
            return [list(row.simplify()) for row in textual_hacks.shown_rows(board.app)]

    expected = await rows(tmp_path)
    compositor = textual_hacks.Compositor
    monkeypatch.setattr(compositor, "render_partial_update", compositor.render_partial_update.__wrapped__)
    monkeypatch.setitem(textual_hacks._PARTIAL_UPDATE_NAMES, compositor, ("_renamed_meanwhile",))
    monkeypatch.setattr(
        textual_hacks, "_partial_updates_possible", cache(textual_hacks._partial_updates_possible.__wrapped__)
    )
    assert not textual_hacks.write_only_changes()
    assert await rows(tmp_path) == expected
