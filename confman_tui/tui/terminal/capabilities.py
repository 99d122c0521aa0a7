"""Handles the terminal's colours and clipboard where Textual's own detection falls short."""

import os
import subprocess
from collections.abc import MutableMapping, Sequence

from confman_tui.core.text.glyphs import LIMITED_TERMINALS

_TMUX_COPY_COMMANDS = (("tmux", "load-buffer", "-w", "-"), ("tmux", "load-buffer", "-"))
"""Tried in order: ``-w`` also sets the outer terminal's clipboard, but needs tmux 3.2."""
_COPY_TIMEOUT_S = 2.0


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
    return bool(os.environ.get("TMUX")) and any(_pipe_to(command, text) for command in _TMUX_COPY_COMMANDS)


def copy_via_pbcopy(text: str) -> bool:
    """Copy in Terminal.app, which ignores clipboard escape codes; return False elsewhere, or if that fails."""
    is_in_terminal_app = (
        os.environ.get("TERM_PROGRAM") == "Apple_Terminal"
        or os.environ.get("__CFBundleIdentifier") == "com.apple.Terminal"  # noqa: SIM112 (tmux leaves this one)
    )
    # It decodes its input by the locale.
    return is_in_terminal_app and _pipe_to(("/usr/bin/env", "LC_ALL=en_US.UTF-8", "pbcopy"), text)


def _pipe_to(command: Sequence[str], text: str) -> bool:
    try:
        ended = subprocess.run(
            command, input=text.encode(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=_COPY_TIMEOUT_S
        )
    except OSError, subprocess.TimeoutExpired:
        return False
    return ended.returncode == 0


def has_no_clipboard() -> bool:
    """Return whether the terminal is known not to support copying through escape codes."""
    return os.environ.get("TERM") in LIMITED_TERMINALS or os.environ.get("TERM_PROGRAM") == "Apple_Terminal"
