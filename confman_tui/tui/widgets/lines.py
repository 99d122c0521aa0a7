"""A pane made of lines of text that rewrites only the lines that changed."""

from collections.abc import Sequence
from typing import NamedTuple

from rich.cells import cell_len
from textual.content import Content
from textual.geometry import Region
from textual.strip import Strip
from textual.style import Style

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.textual_hacks import DirectCellsWidget


def changed_cells(old: Content, new: Content) -> tuple[int, int] | None:
    """Return (first, one past the last) of the cells that differ in character or style, or None if none does."""
    before = _styled_characters(old)
    after = _styled_characters(new)
    shorter = min(len(before), len(after))
    start = 0
    while start < shorter and before[start] == after[start]:
        start += 1
    if start == len(before) == len(after):
        return None
    first = cell_len(new.plain[:start])
    if old.cell_length != new.cell_length:
        return first, max(old.cell_length, new.cell_length)
    same = 0
    while same < shorter - start and before[-1 - same] == after[-1 - same]:
        same += 1
    return first, new.cell_length - cell_len(new.plain[len(new.plain) - same :])


def _styled_characters(content: Content) -> list[tuple[str, object]]:
    styles: list[object] = [""] * len(content.plain)
    for start, end, style in content.spans:
        for at in range(max(0, start), min(end, len(styles))):
            styles[at] = (styles[at], style) if styles[at] else style
    return list(zip(content.plain, styles, strict=True))


class _RenderedLine(NamedTuple):
    content: Content
    style: Style
    width: int
    strip: Strip


class Lines(DirectCellsWidget):
    """Shows lines that subclasses make in `build_lines`, and writes only the cells that changed. Textual's `Static`
    repaints as a whole, which delays the load in this process and resends unchanged cells."""

    ALLOW_SELECT = False

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._shown: list[Content] = []
        self._shown_width = -1
        self._strips: dict[int, _RenderedLine] = {}

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        """Return at most ``height`` lines for a content area of this size."""
        return ()

    @property
    def theme_styles(self) -> ThemeStyles:
        return ThemeStyles(self.app.current_theme.dark)

    def redraw(self) -> None:
        width, height = self.content_size
        if not self.is_attached or width < 1 or height < 1:
            return
        lines = list(self.build_lines(width, height, self.theme_styles))[:height]
        old = self._shown
        if width != self._shown_width or len(lines) != len(old):
            self._shown = lines
            self._shown_width = width
            self.refresh()
            return
        changed = []
        for index, (new, before) in enumerate(zip(lines, old, strict=True)):
            if not new.is_same(before) and (span := changed_cells(before, new)) is not None:
                start, stop = span
                changed.append(Region(start, index, min(width, stop) - start, 1))
                self._shown[index] = new  # an unchanged line keeps its object, so that its strip is reused
        if changed:
            self.repaint(*changed)

    def on_mount(self) -> None:
        self.app.theme_changed_signal.subscribe(self, lambda _: self._restyle())

    def on_resize(self) -> None:
        self.redraw()

    def _restyle(self) -> None:
        """Redraw all lines after a change of the theme."""
        self._shown_width = -1
        self.redraw()

    def render(self) -> Content:
        return Content("\n").join(self._shown)

    def render_line(self, y: int) -> Strip:
        """Return a line from a cache. Textual would lay out all lines after any change, which delays the load."""
        width = self.size.width
        style = self.visual_style
        self.forget_dirty_regions()
        content = self._shown[y] if y < len(self._shown) else Content("")
        cached = self._strips.get(y)
        if cached is not None and cached.content is content and cached.style == style and cached.width == width:
            return cached.strip
        strip = Strip(self.render_content_line(content, style), content.cell_length).adjust_cell_length(
            width, style.rich_style
        )
        self._strips[y] = _RenderedLine(content, style, width, strip)
        return strip


class FrameLines(Lines):
    """Base of panes whose lines are built from the latest `Frame`; empty before the first frame."""

    _frame: Frame | None = None

    def show(self, frame: Frame) -> None:
        self._frame = frame
        self.redraw()

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        return () if self._frame is None else self.build_frame_lines(self._frame, width, height, theme)

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        """Return at most ``height`` lines that show the frame."""
        raise NotImplementedError
