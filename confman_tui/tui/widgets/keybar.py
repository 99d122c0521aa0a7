"""The key bar: a line or two of keys, each clickable and with a tooltip."""

from collections.abc import Sequence
from dataclasses import dataclass

from rich.cells import cell_len
from textual.content import Content
from textual.events import Click, Leave, MouseEvent, MouseMove
from textual.message import Message

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.places import PlacedHint, arrange_row, side_by_side
from confman_tui.tui.text import fill_rows
from confman_tui.tui.widgets.lines import Lines


class KeyBar(Lines):
    """One or two lines of keys. Entries that don't fit are left out, the least important first. Textual's `Footer`
    would remount a widget per key at each change, and cut entries off at the edge."""

    @dataclass
    class Pressed(Message):
        action: str

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._hints: tuple[KeyHint, ...] = ()
        self._click_areas: list[tuple[int, int, int, KeyHint]] = []

    def show(self, hints: tuple[KeyHint, ...]) -> None:
        if hints != self._hints:
            self._hints = hints
            self.set_class(any(hint.side is not None for hint in hints), "with-places")
            self.redraw()

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        self._click_areas = []
        lines = []
        for number, row in enumerate(_arrange(self._hints, width, height)):
            spans: list[str | tuple[str, str]] = []
            end = 0
            for start, hint in row:
                spans.append(" " * (start - end))
                end = start + hint.width
                if hint.second is not None:
                    key = hint.key.split()[-1]
                    keys_end = start + cell_len(hint.key)
                    second = KeyHint(key, hint.label, hint.rank, hint.second.id, hint.second.help)
                    self._click_areas.append((number, keys_end - cell_len(key), keys_end + 1, second))
                self._click_areas.append((number, start, end, hint))
                if hint.is_dimmed:
                    spans.append((f"{hint.key} {hint.label}", theme.disabled))
                else:
                    spans += [(hint.key, f"bold {theme.accent}"), (f" {hint.label}", theme.text)]
            lines.append(Content.assemble(*spans))
        return lines

    def _hint_under(self, event: MouseEvent) -> KeyHint | None:
        if (spot := event.get_content_offset(self)) is None:
            return None
        areas = self._click_areas
        return next((hint for row, start, end, hint in areas if row == spot.y and start <= spot.x < end), None)

    def on_click(self, event: Click) -> None:
        hint = self._hint_under(event)
        if hint is not None and hint.presses:
            self.app.simulate_key(hint.presses)
        elif hint is not None:
            self.post_message(self.Pressed(hint.action))

    def on_mouse_move(self, event: MouseMove) -> None:
        hint = self._hint_under(event)
        tooltip = Content(f"{hint.tooltip} ({hint.key})") if hint is not None else None
        if str(tooltip) != str(self.tooltip):
            self.tooltip = tooltip

    def on_leave(self, event: Leave) -> None:
        self.tooltip = None


def _arrange(hints: Sequence[KeyHint], width: int, height: int) -> list[list[PlacedHint]]:
    """Return the rows of the bar. If it has fixed places and two rows, the places have the lower row to themselves."""
    main_keys = [hint for hint in hints if hint.side is not None]
    if not main_keys:
        return [side_by_side(row) for row in pack_rows(hints, width, height)]
    if height == 1:
        return [arrange_row(hints, width)]
    others = [hint for hint in hints if hint.side is None]
    return [arrange_row(others, width), arrange_row(main_keys, width)]


def pack_rows(hints: Sequence[KeyHint], width: int, height: int) -> list[list[KeyHint]]:
    """Arrange the entries in order in ``height`` rows of ``width`` cells, dropping the least important to fit."""
    chosen = list(hints)
    while chosen:
        rows = fill_rows(chosen, width, lambda hint: hint.width)
        if len(rows) <= height and all(hint.width <= width for hint in chosen):
            return rows
        chosen.remove(max(chosen, key=lambda hint: hint.rank))
    return []
