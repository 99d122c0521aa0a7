"""The base of widgets that show rows of coloured cells, and rewrite only the cells that changed."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Self

from rich.style import Style
from textual.content import Content
from textual.geometry import Region, Size
from textual.strip import Strip
from textual.style import Style as VisualStyle

from confman_tui.tui.charts.palette import faint_colors, role_colors
from confman_tui.tui.charts.strips import Row, StripCache
from confman_tui.tui.textual_hacks import DirectCellsWidget

TitlePart = tuple[str, str]
"""A piece of a border's title, as (text, colour role). The empty role stands for the border's own colour."""


class ChartWidget(DirectCellsWidget):
    """Base of the graphs and the timeline: shows rows of (text, role number) in the theme's colours. A role is a style
    name: a colour from `palette.role_colors`, any of ``bold`` and ``reverse``, and ``on`` with a background colour."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._strip_cache = StripCache()
        self._role_numbers: dict[str, int] = {}
        self._rows: list[Row] = []
        self._styles: list[Style] = []
        self._last_style_cache_key: tuple[object, ...] = ()
        self._titles: tuple[tuple[TitlePart, ...], tuple[TitlePart, ...]] | None = None
        self._suppress_refresh = False

    def on_mount(self) -> None:
        # Textual calls the handler of each class, also where a subclass has one.
        self.app.theme_changed_signal.subscribe(self, lambda _: self._recolour_borders())

    def _recolour_borders(self) -> None:
        if self._titles is not None:
            titles, self._titles = self._titles, None
            self.set_border_titles(*titles)

    @property
    def is_drawable(self) -> bool:
        """Whether the widget is visible and not below a dialog, where a change would rewrite the whole screen."""
        return self.is_attached and bool(self.size) and self.is_on_screen and self.screen.is_current

    def role_number(self, role: str) -> int:
        """Return the number that stands for a colour role in rows, assigning one on first use."""
        return self._role_numbers.setdefault(role, len(self._role_numbers))

    def paint(self, rows: Sequence[Row], roles: Sequence[str] | None = None, size: Size | None = None) -> None:
        """Show ``rows``, unless ``size``, for which they were drawn, is no longer the widget's size. Role numbers in
        the rows are indexes into ``roles`` if that is given, and otherwise come from `role_number`."""
        if size is not None and size != self.size:
            return
        if roles is not None:
            numbers = [self.role_number(role) for role in roles]
            rows = [[numbers[int(part)] if at % 2 else part for at, part in enumerate(row)] for row in rows]
        self._rows = list(rows)
        changed = self._strip_cache.update(self._rows, self._current_styles(), self.size.width)
        if changed is None:
            super().refresh()
        elif changed:
            self.repaint(*changed)
        if roles is not None:
            self.on_painted()

    def on_painted(self) -> None:
        """Hook for subclasses, called after `paint` has shown a drawing from the renderer process."""

    def render_line(self, y: int) -> Strip:
        self.forget_dirty_regions()
        self._restyle()
        strip = self._strip_cache.line(y)
        return Strip.blank(self.size.width, self.visual_style.rich_style) if strip is None else strip

    @property
    def dark(self) -> bool:
        return self.app.current_theme.dark

    def color(self, role: str) -> str:
        colors = role_colors(self.dark) | faint_colors(self.dark)
        return colors.get(role.split()[0], colors["text"])

    def _restyle(self) -> None:
        if self._rows and self._last_style_cache_key != self._style_cache_key():
            self._strip_cache.update(self._rows, self._current_styles(), self.size.width)

    def _style_cache_key(self) -> tuple[object, ...]:
        return (self.app.theme, self.visual_style.rich_style, len(self._role_numbers))

    def _current_styles(self) -> list[Style]:
        cache_key = self._style_cache_key()
        if cache_key != self._last_style_cache_key:
            base = self.visual_style.rich_style
            self._styles = [base + self._role_style(role) for role in self._role_numbers]
            self._last_style_cache_key = cache_key
        return self._styles

    def _role_style(self, role: str) -> Style:
        foreground, _, background = role.partition(" on ")
        words = foreground.split()
        return Style(
            color=self.color(foreground),
            bgcolor=self.color(background) if background else None,
            bold="bold" in words or None,
            reverse="reverse" in words or None,
        )

    def set_border_titles(self, title: Sequence[TitlePart], subtitle: Sequence[TitlePart]) -> None:
        titles = (tuple(title), tuple(subtitle))
        if titles == self._titles:
            return
        before, self._titles = self._titles, titles
        self._suppress_refresh = True
        try:
            self.border_title = self._border_content(title)
            self.border_subtitle = self._border_content(subtitle)
        finally:
            self._suppress_refresh = False
        if not self.is_attached:
            return
        width = self.outer_size.width
        left, top = self.content_offset
        if before is None or before[0] != titles[0]:
            self.repaint(Region(-left, -top, width, 1))
        if before is None or before[1] != titles[1]:
            self.repaint(Region(-left, self.outer_size.height - top - 1, width, 1))

    def _border_content(self, parts: Sequence[TitlePart]) -> Content:
        return Content.assemble(
            *((text, VisualStyle.parse(self.color(role))) if role else text for text, role in parts)
        )

    def refresh(self, *regions: Region, **options: Any) -> Self:
        if self._suppress_refresh:
            return self
        return super().refresh(*regions, **options)
