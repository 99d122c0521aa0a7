"""Apps that paint only the frames that a test can see.

One key makes Textual lay out and paint the screen several times, and a headless app throws each frame away: that is a
third of a test's time. An app given to `skip_passing_frames` notes which regions have changed, and paints them once it
is at rest. So its widgets still keep their lines from one step of a test to the next, and one that forgets to refresh
is still found.
"""

from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from textual._compositor import Compositor
from textual._context import active_app, visible_screen_stack
from textual.app import App
from textual.geometry import Region
from textual.screen import Screen

_skipping_apps: WeakSet[App[Any]] = WeakSet()
_unpainted: WeakKeyDictionary[Compositor, set[Region]] = WeakKeyDictionary()
_textuals_render_update = Compositor.render_update


def skip_passing_frames(app: App[Any]) -> None:
    """Let this app paint only in `paint_skipped_regions`. Not for a test of what is written to the terminal."""
    _skipping_apps.add(app)


def paint_skipped_regions(app: App[Any]) -> None:
    """Paint what has changed on the top screen since the last call."""
    if not (app._running and app.screen_stack):
        return
    compositor = app.screen._compositor
    if regions := _unpainted.pop(compositor, None):
        compositor._dirty_regions |= regions
        _textuals_render_update(compositor, screen_stack=app._background_screens)


def _render_update(
    self: Compositor, full: bool = False, screen_stack: list[Screen[Any]] | None = None, simplify: bool = False
) -> Any:
    """In the place of `Compositor.render_update`. A skipped frame is an empty text, which counts as drawn."""
    if full or not self._dirty_regions or active_app.get() not in _skipping_apps:
        return _textuals_render_update(self, full, screen_stack, simplify)
    visible_screen_stack.set(screen_stack or [])
    _unpainted.setdefault(self, set()).update(self._dirty_regions)
    self._dirty_regions.clear()
    return ""


Compositor.render_update = _render_update  # type: ignore[method-assign]
