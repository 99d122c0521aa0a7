"""The TUI's colour themes, and saving the last chosen theme."""

import contextlib
from pathlib import Path

from confman_tui.core import paths
from confman_tui.core.limits import SETTINGS_FILE, read_within
from confman_tui.core.machine.atomic_file import atomic_write

THEMES = (
    "textual-dark",
    "textual-light",
    "nord",
    "gruvbox",
    "catppuccin-mocha",
    "dracula",
    "tokyo-night",
    "monokai",
    "flexoki",
    "catppuccin-latte",
    "catppuccin-frappe",
    "catppuccin-macchiato",
    "solarized-light",
    "solarized-dark",
    "rose-pine",
    "rose-pine-moon",
    "rose-pine-dawn",
    "atom-one-dark",
    "atom-one-light",
    "ansi-dark",
    "ansi-light",
)
"""Textual's own themes, listed here so that a wrong name is refused before the TUI opens."""


def last_chosen_theme(file: Path | None = None) -> str | None:
    file = file or paths.theme_file()
    try:
        # reading a pipe would block
        name = read_within(SETTINGS_FILE, file).decode().strip() if file.is_file() else ""
    except OSError, UnicodeDecodeError:
        return None
    return name if name in THEMES else None


def save_chosen_theme(name: str, file: Path | None = None) -> None:
    """Remember the theme for the next start. File errors are ignored: the choice still applies to this start."""
    file = file or paths.theme_file()
    with contextlib.suppress(OSError):
        paths.ensure_folder(file.parent)
        with atomic_write(file, fsync=False) as saved:
            saved.write(f"{name}\n".encode())
