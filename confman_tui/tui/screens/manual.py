"""The manual's viewer, over the dashboard or on its own (``confman-tui docs``)."""

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path, PurePath
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widgets import Footer, MarkdownViewer, Static

from confman_tui import docs
from confman_tui.core import signals
from confman_tui.core.errors import EXIT_CRASH, EXIT_INTERRUPTED, EXIT_OK
from confman_tui.docs.search import ManualSection
from confman_tui.tui.guards.app import GuardedApp
from confman_tui.tui.screens.choice import ChoiceDialog
from confman_tui.tui.screens.manual_search import SearchDialog
from confman_tui.tui.textual_hacks import ScreenUnderDialogs

MIN_WIDTH_FOR_CONTENTS = 140
"""In a terminal at least this wide, the table of contents is shown when the manual opens."""
_REFERENCE_TABLE_PATTERN = re.compile(r"^\| (?:flag|field|column|term) \|.*\n\|-.*\n((?:\|.*\n)+)", re.MULTILINE)
"""A Markdown table whose first column has one of these titles. Group 1 has the rows below the rule:

    | field | type | meaning |
    |---|---|---|
    | `requests`, `failures` | number | All requests, and the failed ones among them. |
"""


def compact_tables(page: str) -> str:
    """Turn reference tables into paragraphs: Textual makes a widget of each cell, and there are thousands."""

    def line(row: str) -> str:
        first, *others = (cell.strip().replace(r"\|", "|") for cell in re.split(r"(?<!\\)\|", row)[1:-1])
        return f"**{first}** {' · '.join(filter(None, others))}"

    return _REFERENCE_TABLE_PATTERN.sub(lambda table: "  \n".join(map(line, table[1].splitlines())) + "\n", page)


class PageViewer(MarkdownViewer):
    """Shows the manual's pages, follows links between them, and keeps a history for `back`."""

    def __init__(self) -> None:
        super().__init__(open_links=False)
        self.topic = ""
        self.explanation = Static(id="explanation", markup=False)
        """The glossary's line or the flag's row that led here, which is shown above the page."""
        self._back_stack: list[tuple[str, float]] = []
        self._pending_scroll: Callable[[], object] | None = None

    def on_mount(self) -> None:
        self.screen.screen_layout_refresh_signal.subscribe(self, lambda _: self._scroll_if_laid_out())

    async def go(self, location: str | PurePath) -> None:
        page, _, anchor = str(location).partition("#")
        topic = page.removesuffix(".md") or self.topic
        if topic not in docs.topics():
            self.notify(str(location), title="Not in the manual", markup=False)
            return
        self._remember_position()
        await self._open_page(topic, partial(self.document.goto_anchor, anchor))

    async def go_to_heading(self, topic: str, number: int, explanation: str = "") -> None:
        """Open a page at the heading with this number, from 0."""
        self._remember_position()
        await self._open_page(topic, partial(self._scroll_to_heading, number) if number else None, explanation)

    def _scroll_to_heading(self, number: int) -> None:
        for *_, block_id in self.document.table_of_contents[number : number + 1]:
            self.scroll_to_widget(self.document.query_one(f"#{block_id}"), top=True, animate=False, immediate=True)

    def _remember_position(self) -> None:
        if self.topic:
            self._back_stack.append((self.topic, self.scroll_y))

    async def back(self) -> None:
        if self._back_stack:
            topic, scroll_y = self._back_stack.pop()
            await self._open_page(topic, partial(self.scroll_to, y=scroll_y, animate=False, immediate=True))

    async def _open_page(self, topic: str, scroll: Callable[[], object] | None, explanation: str = "") -> None:
        self._pending_scroll = None
        self.explanation.update(explanation)
        self.explanation.display = bool(explanation)
        if topic != self.topic:
            self.topic = topic
            await self.document.update(compact_tables(docs.read_page(topic)))
            self.screen.refresh()  # Textual may not redraw by itself after the update
        self.scroll_to(y=0, animate=False, immediate=True)
        self._pending_scroll = scroll
        self._scroll_if_laid_out()

    def _scroll_if_laid_out(self) -> None:
        """The next refresh may come before a new page's layout, and scrolling then does nothing."""
        if self._pending_scroll and 0 < self.document.children[-1].virtual_region.bottom <= self.virtual_size.height:
            scroll, self._pending_scroll = self._pending_scroll, None
            scroll()


class ManualScreen(ScreenUnderDialogs[None], ModalScreen[None]):
    AUTO_FOCUS = "Markdown"
    DEFAULT_CSS = """
    ManualScreen { background: $surface; MarkdownTableOfContents { max-width: 44; } }
    ManualScreen #explanation { background: $panel; padding: 0 2; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("slash", "search", "search"),
        Binding("t", "topics", "topics"),
        Binding("s", "sections", "sections"),
        Binding("backspace", "back", "back"),
        Binding("escape,q", "close", "close"),
    ]

    def __init__(self, topic: str = docs.INDEX, heading_number: int = 0, explanation: str = "") -> None:
        super().__init__()
        self._first_place = topic, heading_number, explanation
        self.viewer = PageViewer()

    def compose(self) -> ComposeResult:
        yield self.viewer.explanation
        yield self.viewer
        yield Footer(show_command_palette=False)

    async def on_mount(self) -> None:
        self.viewer.show_table_of_contents = self.app.size.width >= MIN_WIDTH_FOR_CONTENTS
        await self.viewer.go_to_heading(*self._first_place)

    def action_search(self) -> None:
        async def on_chosen(section: ManualSection | None) -> None:
            if section is not None:
                await self.viewer.go_to_heading(section.topic, section.number, section.explanation)

        self.app.push_screen(SearchDialog(), on_chosen)

    def action_topics(self) -> None:

        async def on_chosen(topic: str | None) -> None:
            if topic is not None:
                await self.viewer.go(topic)

        topics = docs.topics()
        choices = tuple((topic, topic) for topic in topics)
        self.app.push_screen(ChoiceDialog("topics", "", choices, topics.index(self.viewer.topic)), on_chosen)

    def action_sections(self) -> None:
        """Show or hide the page's table of contents."""
        self.viewer.show_table_of_contents ^= True
        self.query_one("Tree" if self.viewer.show_table_of_contents else "Markdown").focus()

    async def action_back(self) -> None:
        await self.viewer.back()

    def action_close(self) -> None:
        if len(self.app.screen_stack) > 1:
            self.dismiss()
        else:
            self.app.exit(EXIT_OK)


class ManualApp(GuardedApp):
    """The manual without a dashboard."""

    CSS_PATH = Path(__file__).parents[1] / "styles" / "dialogs.tcss"
    ENABLE_COMMAND_PALETTE = False
    BINDINGS: ClassVar[list[BindingType]] = [Binding("ctrl+c", "quit", show=False, priority=True)]

    def __init__(self, topic: str, theme: str | None = None, heading_number: int = 0, explanation: str = "") -> None:
        super().__init__()
        self._first_place = topic, heading_number, explanation
        self.theme = theme or self.theme

    def get_default_screen(self) -> ManualScreen:
        return ManualScreen(*self._first_place)

    def copy(self, text: str, label: str) -> None:
        self.copy_to_clipboard(text)

    def run_until_exit(self) -> int:

        def leave(signal_name: str) -> None:
            self.exit(EXIT_INTERRUPTED)

        with signals.handle_exit_signals(leave, leave):
            code = self.run()
        if self.crash is not None:
            self.print_bug()
            return EXIT_CRASH
        return code or EXIT_OK
