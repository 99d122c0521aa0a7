"""The progress bar of a command that takes long to read a saved run, such as a night's run without an overview."""

import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

from confman_tui.core.reading_progress import listening_to_progress
from confman_tui.core.text.bars import bar_text

SHOWN_AFTER_S = 0.5
_REDRAW_INTERVAL_S = 0.1
_CLEAR_LINE = "\r\x1b[K"


class _ReadingBar:
    def __init__(self) -> None:
        self._next_draw_at = time.monotonic() + SHOWN_AFTER_S
        self._is_shown = False

    def update(self, activity: str, share_done: float) -> None:
        if share_done >= 1.0:
            self.erase()
        elif sys.stderr.isatty() and time.monotonic() >= self._next_draw_at:
            self._next_draw_at = time.monotonic() + _REDRAW_INTERVAL_S
            self._is_shown = True
            _replace_line(bar_text(activity, share_done))

    def erase(self) -> None:
        if self._is_shown:
            self._is_shown = False
            _replace_line("")


def _replace_line(text: str) -> None:
    sys.stderr.write(_CLEAR_LINE + text)
    sys.stderr.flush()


@contextmanager
def reading_bar() -> Iterator[None]:
    """Show the progress of reads within this context on a terminal, and leave nothing there."""
    bar = _ReadingBar()
    try:
        with listening_to_progress(bar.update):
            yield
    finally:
        bar.erase()
