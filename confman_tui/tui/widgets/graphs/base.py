"""The base of widgets that show rows of coloured cells, and rewrite only the cells that changed.

A picture takes a round trip: `show_picture` sends its series to the renderer process, and `_on_series_drawn` paints the
result. Newer pictures may come meanwhile, so the widget knows the latest picture, the series that it has requested, and
the series that were last drawn. If only the cursor has moved, the drawn series still fit, and it paints at once.

A cell has a glyph and a *role*, such as ``p99`` or ``warn bold``, which the theme turns into a style. Painted rows hold
the roles as numbers, and ``_styles`` has the style for each number, so a new theme needs no new picture.
"""

import time
from collections.abc import Sequence
from functools import partial
from itertools import count
from typing import Any, NamedTuple, Self

from rich.cells import cell_len
from rich.style import Style
from textual.content import Content
from textual.geometry import Region, Size
from textual.strip import Strip
from textual.style import Style as VisualStyle

from confman_tui.tui.charts.cells import with_whole_wide_glyphs, write_text
from confman_tui.tui.charts.palette import faint_colors, role_colors
from confman_tui.tui.charts.picture import Picture
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.rendering.spec import GraphSpec, Rows
from confman_tui.tui.charts.strips import Row, StripCache, row_of
from confman_tui.tui.text import BORDER_LABEL_MARGIN
from confman_tui.tui.textual_hacks import DirectCellsWidget

TitlePart = tuple[str, str]
"""A piece of a border's title, as (text, colour role). The empty role stands for the border's own colour."""
MAX_SERIES_WAIT_S = 2.0
"""If the renderer takes longer than this, pictures are shown without their series, so that the lanes go on."""
_NO_SERIES_TEXT = " drawing … "

_graph_numbers = count(1)


class _TitledPicture(NamedTuple):
    """A picture with its border's titles, and the size of the widget for which it was laid out."""

    picture: Picture
    size: Size
    title: Sequence[TitlePart]
    subtitle: Sequence[TitlePart]


class _DrawnSeries(NamedTuple):
    spec: GraphSpec
    rows: Rows


class ChartWidget(DirectCellsWidget):
    """Base of the graphs and the timeline: shows a `Picture` in the theme's colours, once the renderer process has
    drawn its series. A cell's role is a colour from `palette.role_colors`, any of ``bold`` and ``reverse``, and ``on``
    with a background colour."""

    def __init__(self, renderer: ChartRenderer, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._renderer = renderer
        self._key = f"graph-{next(_graph_numbers)}"
        """Identifies this widget's requests to the renderer."""
        self._latest: _TitledPicture | None = None
        self._requested: GraphSpec | None = None
        """The series that the renderer has yet to deliver."""
        self._waits_since = 0.0
        """When the wait for the renderer began, or it last delivered something."""
        self._drawn: _DrawnSeries | None = None
        self._painted_size: Size | None = None
        self._strip_cache = StripCache()
        self._role_numbers: dict[str, int] = {}
        self._rows: list[Row] = []
        self._styles: list[Style] = []
        self._last_style_cache_key: tuple[object, ...] = ()
        self._title: tuple[TitlePart, ...] | None = None
        self._subtitle: tuple[TitlePart, ...] | None = None
        self._suppress_refresh = False

    def on_mount(self) -> None:
        # Textual calls the handler of each class, also where a subclass has one.
        self.app.theme_changed_signal.subscribe(self, lambda _: self._recolour_borders())

    def on_unmount(self) -> None:
        self._renderer.cancel(self._key)

    def _recolour_borders(self) -> None:
        title = self._title
        subtitle = self._subtitle
        if title is not None and subtitle is not None:
            # Forget the titles, since `set_border_titles` skips those that it has shown already.
            self._title = None
            self._subtitle = None
            self.set_border_titles(title, subtitle)

    @property
    def is_drawable(self) -> bool:
        """Whether the widget is visible and not below a dialog, where a change would rewrite the whole screen."""
        return self.is_attached and bool(self.size) and self.is_on_screen and self.screen.is_current

    def role_number(self, role: str) -> int:
        """Return the number that stands for a colour role in rows, assigning one on first use."""
        return self._role_numbers.setdefault(role, len(self._role_numbers))

    def show_picture(self, picture: Picture, title: Sequence[TitlePart], subtitle: Sequence[TitlePart]) -> None:
        """Show a picture with its border's titles. The previous one stays until the series are drawn, because parts of
        different pictures would not line up."""
        titled = _TitledPicture(picture, self.size, title, subtitle)
        self._latest = titled
        spec = picture.spec
        ready_series = self._series_at_hand(spec)
        if ready_series is not None:
            self._renderer.cancel(self._key)
            self._requested = None
            self._paint(titled, ready_series)
            return

        if self._requested is None:
            self._waits_since = time.monotonic()
        if spec != self._requested:
            self._requested = spec
            self._renderer.request(self._key, spec, partial(self._on_series_drawn, titled))

        is_renderer_late = time.monotonic() - self._waits_since > MAX_SERIES_WAIT_S
        is_still_waiting = self._requested is not None
        if is_still_waiting and (is_renderer_late or self._painted_size != self.size):
            self._paint(titled, series=None)

    def _series_at_hand(self, spec: GraphSpec) -> Rows | None:
        """Return the drawing of these series if it needs no renderer: there are none, or they were just drawn."""
        if not spec.layers:
            return []
        if self._drawn is not None and self._drawn.spec == spec:
            return self._drawn.rows
        return None

    def _on_series_drawn(self, titled: _TitledPicture, series: Rows) -> None:
        """Paint the series into the picture that requested them or, if the latest picture has the same, into that."""
        self._drawn = _DrawnSeries(titled.picture.spec, series)
        self._waits_since = time.monotonic()
        if self._latest is not None and self._latest.picture.spec == titled.picture.spec:
            titled = self._latest
            self._requested = None
        if titled.size == self.size and self.is_attached:
            self._paint(titled, series)

    def _paint(self, titled: _TitledPicture, series: Rows | None) -> None:
        """Write the cells that changed. ``series`` is None while the renderer has yet to draw them."""
        rows = titled.picture.with_series(series or [])
        if series is None and len(rows) > 1:
            row_above_axis = rows[-2]
            spare_columns = len(row_above_axis) - len(_NO_SERIES_TEXT)
            if spare_columns > 0:
                write_text(row_above_axis, spare_columns // 2, _NO_SERIES_TEXT, "dim")
        self._rows = [row_of(with_whole_wide_glyphs(row), self.role_number) for row in rows]
        self._painted_size = titled.size
        changed_regions = self._strip_cache.update(self._rows, self._current_styles(), self.size.width)
        if changed_regions is None:  # everything has changed
            super().refresh()
        elif changed_regions:
            self.repaint(*changed_regions)
        self.set_border_titles(titled.title, titled.subtitle)

    def render_line(self, y: int) -> Strip:
        self.forget_dirty_regions()
        self._restyle()
        strip = self._strip_cache.line(y)
        return Strip.blank(self.size.width, self.visual_style.rich_style) if strip is None else strip

    def color(self, role: str) -> str:
        dark = self.app.current_theme.dark
        colors = role_colors(dark) | faint_colors(dark)
        return colors.get(role.split()[0], colors["text"])

    def _restyle(self) -> None:
        """Give the painted rows new styles, if the theme or the widget's own style has changed."""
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

    def parts_that_fit(self, parts: Sequence[TitlePart], gap: str) -> list[TitlePart]:
        """Return the first parts that have room in the border, with ``gap`` between them."""
        fitting: list[TitlePart] = []
        free_columns = self.outer_size.width - BORDER_LABEL_MARGIN + len(gap)  # the first part needs no gap
        for text, role in parts:
            free_columns -= cell_len(gap + text)
            if free_columns < 0:
                break
            if fitting:
                fitting.append((gap, ""))
            fitting.append((text, role))
        return fitting

    def set_border_titles(self, title: Sequence[TitlePart], subtitle: Sequence[TitlePart]) -> None:
        """Set the titles, and repaint only the border's row of each that has changed. Textual by itself would refresh
        the whole widget."""
        is_new_title = tuple(title) != self._title
        is_new_subtitle = tuple(subtitle) != self._subtitle
        if not (is_new_title or is_new_subtitle):
            return
        self._title = tuple(title)
        self._subtitle = tuple(subtitle)
        self._suppress_refresh = True
        try:
            self.border_title = self._border_content(title)
            self.border_subtitle = self._border_content(subtitle)
        finally:
            self._suppress_refresh = False
        if not self.is_attached:
            return
        width = self.outer_size.width
        left, top = self.content_offset  # regions count from the content's corner, so the border is at negative offsets
        if is_new_title:
            self.repaint(Region(-left, -top, width, 1))
        if is_new_subtitle:
            self.repaint(Region(-left, self.outer_size.height - top - 1, width, 1))

    def _border_content(self, parts: Sequence[TitlePart]) -> Content:
        pieces: list[str | tuple[str, VisualStyle]] = []
        for text, role in parts:
            if role:
                pieces.append((text, VisualStyle.parse(self.color(role))))
            else:
                pieces.append(text)
        return Content.assemble(*pieces)

    def refresh(self, *regions: Region, **options: Any) -> Self:
        if self._suppress_refresh:
            return self
        return super().refresh(*regions, **options)
