"""The base of dialogs that show a run's result, with the same tables and graphs as its report."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import chain, repeat
from typing import ClassVar, get_args

from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Resize
from textual.widgets import Static

from confman_tui.presentation.graphs.model import Graph
from confman_tui.presentation.overview.building import Overview
from confman_tui.presentation.overview.layout import overview_lines
from confman_tui.presentation.tables.model import Table, Tone
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.text import clean, wrap
from confman_tui.tui.widgets.graphs.graph import ResultGraph

SIDE_BY_SIDE_WIDTH, LOW_HEIGHT = 104, 32
"""From this terminal width on, the dialog has two columns; below this terminal height, graphs get fewer rows."""
_MAX_WRAPPED_LINES = 12

Block = Table | Callable[[int, ThemeStyles], list[Content]]
"""A table, or a function that renders lines for a width."""


class ResultDialog(Dialog[None]):
    """Base of dialogs that show a live-updating result. Subclasses compose `Static`s and a ``#graphs`` container."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("q,enter", "dismiss_dialog", "Close", show=False)]

    def __init__(self, renderer: ChartRenderer) -> None:
        super().__init__()
        self._renderer = renderer
        self._last_drawn_inputs: object = None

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
        stamp = (self.content_version(), [text.size.width for text in self.query(Static)])
        if stamp != self._last_drawn_inputs and self.is_attached:
            self._last_drawn_inputs = stamp
            self.update_content()

    def write(self, id: str, *blocks: Block) -> None:
        """Show the blocks below one another in the `Static` with this id."""
        text, look = self.query_one(f"#{id}", Static), self.look
        width = text.content_size.width or 60
        parts = [list(table_lines(one, width, look)) if isinstance(one, Table) else one(width, look) for one in blocks]
        text.update(Content("\n\n").join(Content("\n").join(lines) for lines in parts if lines))

    def draw(self, graphs: Sequence[Graph | None]) -> None:
        """Show the graphs in the ``graphs`` container, skipping None."""
        place, shown = self.query_one("#graphs"), list(filter(None, graphs))
        widgets = list(place.query(ResultGraph))
        more = [ResultGraph(self._renderer) for _ in shown[len(widgets) :]]
        place.mount(*more)
        for widget, graph in zip([*widgets, *more], chain(shown, repeat(None)), strict=False):
            widget.show_graph(graph)


def text_block(*sentences: tuple[str, Tone], title: str = "") -> Table:
    """Return (sentence, tone) pairs as a table without headings."""
    return Table.of_pairs(title, *(("", text, tone) for text, tone in sentences))


def overview_block(overview: Overview) -> Block:
    """Return the verdict, tiles and warnings that every result starts with."""

    def lines(width: int, look: ThemeStyles) -> list[Content]:
        styles = {"dim": look.dim, "strong": look.strong, "title": f"bold {look.accent}"}
        styles |= {tone: look.tone(tone) for tone in get_args(Tone)}
        return [
            Content.assemble(*((text, styles[style]) for text, style in line))
            for line in overview_lines(overview, width)
        ]

    return lines


def table_lines(table: Table, width: int, look: ThemeStyles) -> Iterator[Content]:
    styles = chain(map(look.tone, table.tones), repeat(look.text))
    if table and table.title:
        yield Content.assemble((clean(table.title), f"bold {look.accent}"))
    if table.heading:
        yield from map(Content.assemble, zip(table.lines(width), chain([look.dim], styles), strict=False))
    else:
        longest = max(0.6 * width, width - 1 - max((len(row[1]) for row in table.rows), default=0))
        left = max((len(row[0]) + 2 for row in table.rows if 0 < len(row[0]) < longest), default=0)
        for (name, value), style in zip(table.rows, styles, strict=False):
            name, value, at = (name, value, left) if len(name) < longest else ("", f"{name}: {value}", 0)
            for number, part in enumerate(wrap(clean(value), width - at, _MAX_WRAPPED_LINES)):
                yield Content.assemble((("" if number else name).ljust(at), look.dim), (part, style))
    for note in table.notes:
        yield from (Content.assemble((part, look.dim)) for part in wrap(clean(note), width, _MAX_WRAPPED_LINES))
