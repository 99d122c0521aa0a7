"""The keys that a dialog or a pane offers in its lower border. A click on one presses it."""

from collections.abc import Sequence

from textual.content import Content
from textual.style import Style

from confman_tui.tui.keys.keymap import name_of_shown_key

BorderKeys = Sequence[tuple[str, str]]
"""(key as it is displayed, label) pairs, such as ``("esc", "close")``. ``("↑ ↓", "scroll")`` has two keys."""

CLOSE = ("esc", "close")
SCROLL = ("↑ ↓", "scroll")
ENTER_OR_ESCAPE = (("enter", ""), ("esc", ""))


def border_line(keys: BorderKeys) -> Content:
    return Content(" · ").join(_entry(shown, label) for shown, label in keys if shown)


def _entry(shown_keys: str, label: str) -> Content:
    *others, last = shown_keys.split()
    parts = [_clickable(key, key) for key in others]
    return Content(" ").join([*parts, _clickable(f"{last} {label}".rstrip(), last)])


def _clickable(text: str, shown_key: str) -> Content:
    action = f"app.simulate_key({name_of_shown_key(shown_key)!r})"
    return Content.styled(text, Style.from_meta({"@click": action}))
