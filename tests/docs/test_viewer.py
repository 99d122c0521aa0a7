"""The manual's viewer, on its own and over the dashboard."""

import re

import pytest
from textual._slug import TrackedSlugs

from confman_tui import docs
from confman_tui.docs.search import search, sections_of
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.screens.manual import ManualApp, ManualScreen
from confman_tui.tui.textual_hacks import shown_rows
from tests.support import screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until

pytestmark = pytest.mark.heavy


async def shown(app, text):
    """Wait until the text is on the screen, and return its position."""
    await until(lambda: any(text in row.text for row in shown_rows(app)), text)
    return next((row.text.index(text), y) for y, row in enumerate(shown_rows(app)) if text in row.text)


async def test_links_lead_to_their_section_and_backspace_leads_back(small_manual):
    app = ManualApp("index")
    async with app.run_test(size=(80, 24)) as pilot:
        await pilot.click(offset=await shown(app, "Faults"))
        await shown(app, "the top")
        await pilot.wait_for_scheduled_animations()
        await pilot.click(offset=await shown(app, "the top"))
        await shown(app, "Faults")
        await pilot.wait_for_scheduled_animations()
        await pilot.press("backspace")
        await shown(app, "Drills")
        await pilot.press("backspace", "backspace")
        await pilot.click(offset=await shown(app, "a site"))
        await until(
            lambda: [note.message for note in app._notifications] == ["https://example.com/a.md"], "the address"
        )
        assert app.screen.viewer.topic == "index"
    assert app.crash is None


async def test_a_word_of_the_glossary_is_explained_above_its_section_until_the_reader_moves_on():
    app = ManualApp("start")
    async with app.run_test(size=(80, 24)) as pilot:
        await pilot.press("slash", *"phantom", "enter")
        await until(lambda: app.screen is app.screen_stack[0], "the page")
        _, explained_at = await shown(app, "Rejected writes")
        _, section_at = await shown(app, "After a run, its writes are read back")
        assert explained_at < section_at
        await pilot.press("backspace")
        await until(lambda: not any("Rejected writes" in row.text for row in shown_rows(app)), "no explanation")
    assert app.crash is None


async def test_a_flags_row_and_its_explanation_fit_a_small_terminal():
    best = search("--warmup")[0]
    app = ManualApp(best.topic, None, best.number, best.explanation)
    async with app.run_test(size=(80, 24)):
        _, row_at = await shown(app, "--warmup TIME: ")
        _, section_at = await shown(app, "first runs the load without measuring it")
        assert row_at == 0 < section_at


async def test_keys_alone_reach_every_topic(small_manual):
    app = ManualApp("index")
    async with app.run_test(size=(80, 24)) as pilot:
        await shown(app, "Faults")
        await pilot.press("t", "c", "question_mark", "f2", "down", "down", "enter")
        await shown(app, "--a p99<5 | drills; b")
        await pilot.press("q")
    assert (app.crash, app.return_value) == (None, 0)


async def test_the_help_opens_the_manual_and_its_keys_do_not_reach_the_cluster(small_manual, tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("question_mark")
        assert "d manual" in board.text()
        await board.press("d")
        await shown(board.app, "a site")
        assert isinstance(board.app.screen, ManualScreen)
        calls = list(board.session.calls)
        await board.press("k", "2", "escape")
        assert board.at_home()
        assert board.session.calls == calls


async def test_the_manual_does_not_open_while_it_would_slow_the_load(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.play(screen_story.election_run(screen_story.START), until=screen_story.START + 35)
        assert board.app.state.loads_in_process
        await board.press("question_mark", "d")
        assert isinstance(board.app.screen, HelpDialog)
        assert "confman-tui docs" in board.toasts()[-1]


def linked_anchors():
    """Return, by topic, the anchors that the manual's links lead to."""
    anchors = {topic: set() for topic in docs.topics()}
    for topic in anchors:
        for page, anchor in re.findall(r"\]\((?:([a-z-]+)\.md)?#([\w-]+)\)", docs.read_page(topic)):
            anchors[page or topic].add(anchor)
    return anchors


def test_every_link_has_the_anchor_that_textual_gives_its_heading():
    for topic, wanted in linked_anchors().items():
        slugs = TrackedSlugs()
        known = {slugs.slug(section.heading) for section in sections_of(topic)}
        assert wanted - known == set(), topic


@pytest.mark.parametrize(
    "topics",
    [
        pytest.param(["start", "glossary", "commands"], id="code, reference tables and other tables"),
        pytest.param(docs.topics(), id="every page", marks=pytest.mark.slow),
    ],
)
async def test_the_viewer_shows_a_page_and_finds_its_linked_sections(topics):
    anchors = linked_anchors()
    app = ManualApp("index")
    app.animation_level = "none"
    async with app.run_test(size=(120, 40)):
        viewer = app.screen.viewer
        for topic in topics:
            await viewer.go(topic)
            await shown(app, docs.read_page(topic).partition("\n")[0].removeprefix("# "))
            assert [anchor for anchor in anchors[topic] if not viewer.document.goto_anchor(anchor)] == [], topic
    assert app.crash is None


async def test_slash_searches_all_pages_and_opens_the_section(small_manual):
    app = ManualApp("index")
    async with app.run_test(size=(80, 24)) as pilot:
        await shown(app, "Manual")
        await pilot.press("slash", *"quux")
        await shown(app, "nothing found")
        await pilot.press("enter", "down", *["backspace"] * 4, *"drill")
        await shown(app, "faults: Drills")
        await pilot.press("enter")
        await shown(app, "the top")
        await pilot.press("backspace")
        await shown(app, "Manual")


async def test_the_viewer_opens_at_a_section(small_manual):
    app = ManualApp("faults", heading_number=1)
    async with app.run_test(size=(80, 24)):
        await shown(app, "the top")


async def test_a_section_is_reached_although_its_page_is_laid_out_late(small_manual):
    app, refreshes = ManualApp("index"), []
    async with app.run_test(size=(80, 24)):
        await shown(app, "Manual")
        with app.batch_update():
            await app.screen.viewer.go_to_heading("faults", 1)
            app.screen.viewer.call_after_refresh(refreshes.append, True)
            await until(lambda: refreshes, "a refresh without a layout")
        app.screen.refresh()
        await shown(app, "the top")
