"""The base of dialogs that show a run's result, with the same tables and graphs as its report.

The content comes from a `ResultPage`. A dialog has named "places", one below the other. A subclass fills each with
`Block`s, which are laid out only when the place's width is known. Twice a second, and after a resize, the dialog is
filled again if its data or its width has changed.

A page begins with its verdict and its *tiles*, which are its key metrics. It is first shown *folded*: without the
evidence ("proof") for its warnings, and without its lesser notes. Enter unfolds the page, and then closes the dialog.
"""

from collections.abc import Callable, Iterable, Sequence
from itertools import zip_longest
from typing import ClassVar, cast, get_args

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.content import Content
from textual.events import Resize
from textual.widgets import Static

from confman_tui.presentation.graphs.graph import Graph
from confman_tui.presentation.page import OtherViolation, Remark, ResultPage, Section, Table, Tone
from confman_tui.presentation.renderers import plain_text as text
from confman_tui.presentation.tables.terminal import StyledLine
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.widgets.graphs.graph import ResultGraph

SIDE_BY_SIDE_WIDTH = 104
"""From this terminal width on, the dialog has two columns."""
LOW_HEIGHT = 32
"""Below this terminal height, graphs get fewer rows."""
_WIDTH_BEFORE_LAYOUT = 60

Block = Table | Section | Callable[[int, ThemeStyles], list[Content]]
"""A table, a section of a page, or a function that renders lines for a width."""


class ResultDialog(Dialog[None]):
    """Base of dialogs that show a live-updating result. Subclasses name their `PLACES`, and fill them."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q", "dismiss_dialog", "Close", show=False),
        Binding("enter", "unfold_or_close", "Proof", show=False),
    ]
    PLACES: ClassVar[Sequence[str]] = ("verdict", "rest")
    """The IDs of the dialog's parts, from the top down: ``graphs`` is filled by `draw`, any other by `write`."""

    def __init__(self, renderer: ChartRenderer, title: str = "") -> None:
        super().__init__()
        self._title = title
        self._renderer = renderer
        self._last_drawn_inputs: object = None
        self._has_folded_text = False
        self._is_unfolded = False

    def compose(self) -> ComposeResult:
        with Box(self._title, self.border_keys, wide=True):
            for place in self.PLACES:
                yield Container(id=place) if place == "graphs" else Static(id=place, markup=False)

    def content_version(self) -> object:
        """Return any value that changes with the shown data. When it changes, `update_content` is called again."""

    def update_content(self) -> None:
        """Fill the dialog; subclasses do so with `write` and `draw`."""

    def on_mount(self) -> None:
        self.query_one(Box).focus()
        self.set_interval(0.5, self._update_if_changed)

    def on_resize(self, event: Resize) -> None:
        self.set_class(event.size.width >= SIDE_BY_SIDE_WIDTH, "beside")
        self.set_class(event.size.height < LOW_HEIGHT, "low")
        self.call_after_refresh(self._update_if_changed)

    def _update_if_changed(self) -> None:
        place_widths = [place.size.width for place in self.query(Static)]
        inputs = (self.content_version(), self.size.width, place_widths)
        if inputs != self._last_drawn_inputs and self.is_attached:
            self._last_drawn_inputs = inputs
            self.update_content()

    def write(self, id: str, *blocks: Block) -> None:
        """Show the blocks below one another in the `Static` with this id."""
        place = self.query_one(f"#{id}", Static)
        theme = self.theme_styles
        box = place.parent if isinstance(place.parent, Box) else None
        width = place.content_size.width if box is None else box.scrollable_content_region.width
        width = width or _WIDTH_BEFORE_LAYOUT

        lines: list[Content] = []
        for block in blocks:
            block_lines = block(width, theme) if callable(block) else table_lines(block, width, theme)
            if lines and block_lines:
                lines.append(Content())
            lines += block_lines

        if box is not None:
            # a command or a row that is too wide is not wrapped: the box scrolls sideways
            widest = max((line.cell_length for line in lines), default=0)
            place.styles.min_width = widest if widest > width else None
        place.update(Content("\n").join(lines))

    def action_unfold_or_close(self) -> None:
        if self._has_folded_text and not self._is_unfolded:
            self._is_unfolded = True
            self.update_content()
        else:
            self.action_dismiss_dialog()

    def as_shown(self, page: ResultPage) -> ResultPage:
        """Return the page folded until enter is pressed, and without diagnostics; with ``--verbose``, whole."""
        host = cast(DialogHost, self.app)
        if key := host.shown_key("capacity"):
            page = page.with_capacity_key(key)
        if host.is_verbose:
            return page
        page = page.without_diagnostics()
        if self._is_unfolded:
            return page
        page = page.folded("enter")
        self._has_folded_text |= bool(page.folded_hint)
        return page

    def draw(self, graphs: Sequence[Graph | None]) -> None:
        """Show the graphs in the ``graphs`` container, skipping None. Its widgets are reused; spare ones get none."""
        place = self.query_one("#graphs")
        shown = list(filter(None, graphs))
        widgets = list(place.query(ResultGraph))
        added = [ResultGraph(self._renderer, id=f"graph-{index + 1}") for index in range(len(widgets), len(shown))]
        place.mount(*added)
        for widget, graph in zip_longest(widgets + added, shown):
            widget.show_graph(graph)


def text_block(*sentences: tuple[str, Tone]) -> Table:
    """Return (sentence, tone) pairs as a table without headings."""
    return Table.of_pairs("", *(("", sentence, tone) for sentence, tone in sentences))


def head_block(page: ResultPage, *numbers: Section, with_tiles: bool = True) -> Block:
    """Return what every result starts with: the verdict, the tiles and the tables of ``numbers``, and then the
    failures, warnings and notes. Without tiles, the key metrics follow the first table, as in printed text."""

    def lines(width: int, theme: ThemeStyles) -> list[Content]:
        shown = text.verdict_lines(page.head.above_tiles() if with_tiles else page.head, width)
        for problem in page.file_problems:
            shown += text.paragraph(problem, width, "warn", "▲ ")
        for sentence in page.intro:
            shown += text.paragraph(sentence, width, hang="  ")

        if with_tiles:
            groups = []
            for section in numbers:
                if section.round_bars is None:
                    groups.append(text.section_lines(section.beside_tiles(), width))
                else:  # a drill's rounds come directly after the verdict, before the tiles
                    shown += [[], *text.section_lines(section, width)]
            shown += text.tile_lines(page.head, width)
        else:
            groups = text.number_groups(page.head, numbers, width)

        prominent = [check for check in page.passed_checks if check.is_prominent]
        remarks = text.remark_lines((*page.warnings, *page.notes), width)
        remarks += text.paragraph(page.folded_hint, width, "dim", "  ")
        groups.append(remarks + text.remark_lines(prominent, width))
        groups.append(text.repeat_lines(page, width))
        for group in filter(None, groups):
            shown += [[], *group]
        return styled_contents(shown, theme)

    return lines


def remarks_block(remarks: Sequence[Remark]) -> Callable[[int, ThemeStyles], list[Content]]:
    return lambda width, theme: styled_contents(text.remark_lines(remarks, width), theme)


def other_violation_block(other: OtherViolation) -> Block:
    return lambda width, theme: styled_contents(text.other_violation_lines(other, width), theme)


def sections_in(page: ResultPage, place: str) -> list[Section]:
    return [section for section in page.sections if section.place == place]


def caveats_block(page: ResultPage) -> Table:
    return Table("", (), (), (*page.caveats, " · ".join(page.footer)))


def closing_blocks(page: ResultPage) -> list[Block]:
    """Return what every result ends with: the other passed checks, and how to read the numbers."""
    checks = [check for check in page.passed_checks if not check.is_prominent]
    return [remarks_block(checks), caveats_block(page)]


def table_lines(table: Table | Section, width: int, theme: ThemeStyles) -> list[Content]:
    section = table if isinstance(table, Section) else Section(table)
    return styled_contents(text.section_lines(section, width), theme)


def styled_contents(lines: Iterable[StyledLine], theme: ThemeStyles) -> list[Content]:
    """Convert lines to Textual's `Content`, with the theme's style for each of their style names."""
    styles = {"faint": theme.disabled, "dim": theme.dim, "strong": theme.strong, "title": f"bold {theme.accent}"}
    styles |= {tone: theme.tone(tone) for tone in get_args(Tone)}
    contents = []
    for line in lines:
        pieces = [(piece, styles[style_name]) for piece, style_name in line]
        contents.append(Content.assemble(*pieces))
    return contents
