"""What the terminal around the screen can do, beyond what Textual asks it: its colours, and its clipboard."""

from __future__ import annotations

import os
import subprocess
from collections.abc import MutableMapping

from confman_tui.core.signs import LIMITED_TERMINALS

_COPIES = (("tmux", "load-buffer", "-w", "-"), ("tmux", "load-buffer", "-"))
"""Into the buffer of tmux, and into the clipboard of the terminal around it, which tmux from 3.2 on can reach."""
_WITHIN_S = 2.0


def drop_misleading(environ: MutableMapping[str, str]) -> None:
    """Remove variables that would give wrong colours: an empty ``NO_COLOR``, which means nothing (no-color.org), and a
    ``COLORTERM`` of the terminal around GNU screen, which takes 24-bit colours for others. Also ``COLUMNS`` and
    ``LINES``, which go stale when the window is resized, unless the terminal reports no size."""
    if not os.isatty(1) or all(os.get_terminal_size(1)):
        environ.pop("COLUMNS", None)
        environ.pop("LINES", None)
    if not environ.get("NO_COLOR"):
        environ.pop("NO_COLOR", None)
    term = environ.get("TERM", "")
    in_gnu_screen = "STY" in environ or (term.startswith("screen") and "TMUX" not in environ)
    if in_gnu_screen or term in LIMITED_TERMINALS:
        environ.pop("COLORTERM", None)


def copied_by_tmux(text: str) -> bool:
    """Give the text to the tmux around the screen, which by default drops what programs send for the clipboard. False
    where there is none."""
    if not os.environ.get("TMUX"):
        return False
    try:
        return any(
            subprocess.run(
                command, input=text.encode(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=_WITHIN_S
            ).returncode
            == 0
            for command in _COPIES
        )
    except (OSError, subprocess.TimeoutExpired):
        return False


def has_no_clipboard() -> bool:
    """Whether the terminal is known to take nothing for a clipboard."""
    return os.environ.get("TERM") in LIMITED_TERMINALS or os.environ.get("TERM_PROGRAM") == "Apple_Terminal"
