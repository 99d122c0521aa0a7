"""Handles the terminal's colours and clipboard where Textual's own detection falls short."""

from __future__ import annotations

import os
import subprocess
from collections.abc import MutableMapping

from confman_tui.core.text.glyphs import LIMITED_TERMINALS

_TMUX_COPY_COMMANDS = (("tmux", "load-buffer", "-w", "-"), ("tmux", "load-buffer", "-"))
"""Tried in order: ``-w`` also sets the outer terminal's clipboard, but needs tmux 3.2."""
_TMUX_TIMEOUT_S = 2.0


def drop_misleading_variables(environ: MutableMapping[str, str]) -> None:
    """Remove ``NO_COLOR`` if empty (see no-color.org), and ``COLORTERM`` where 24-bit colours are misread (GNU screen).
    Also remove ``COLUMNS`` and ``LINES``, which go stale, unless the terminal itself reports no size."""
    if not os.isatty(1) or all(os.get_terminal_size(1)):
        environ.pop("COLUMNS", None)
        environ.pop("LINES", None)
    if not environ.get("NO_COLOR"):
        environ.pop("NO_COLOR", None)
    term = environ.get("TERM", "")
    in_gnu_screen = "STY" in environ or (term.startswith("screen") and "TMUX" not in environ)
    if in_gnu_screen or term in LIMITED_TERMINALS:
        environ.pop("COLORTERM", None)


def copy_via_tmux(text: str) -> bool:
    """Copy through tmux, which by default drops clipboard escape codes; return False if that is not possible."""
    if not os.environ.get("TMUX"):
        return False
    try:
        return any(
            subprocess.run(
                command,
                input=text.encode(),
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                timeout=_TMUX_TIMEOUT_S,
            ).returncode
            == 0
            for command in _TMUX_COPY_COMMANDS
        )
    except (OSError, subprocess.TimeoutExpired):
        return False


def has_no_clipboard() -> bool:
    """Return whether the terminal is known not to support copying through escape codes."""
    return os.environ.get("TERM") in LIMITED_TERMINALS or os.environ.get("TERM_PROGRAM") == "Apple_Terminal"
