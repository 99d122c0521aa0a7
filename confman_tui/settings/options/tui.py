"""Settings of the TUI."""

from dataclasses import dataclass
from functools import partial

from confman_tui.settings import values
from confman_tui.settings.command_table import BENCH_ONLY, CAPACITY, DRILL, EXPORT, REPLAY, WATCH
from confman_tui.settings.setting import setting
from confman_tui.settings.themes import THEMES

_option = partial(setting, "dashboard")


@dataclass(frozen=True, kw_only=True)
class TuiOptions:
    headless: bool = _option(
        "--headless", BENCH_ONLY | {CAPACITY, DRILL, WATCH}, "no dashboard: progress on stderr, summary on stdout"
    )
    theme: str | None = _option(
        "--theme NAME",
        BENCH_ONLY | {CAPACITY, DRILL, REPLAY, EXPORT, WATCH},
        "colour theme (default: the last one chosen, else textual-dark)",
        values.choice(THEMES),
    )
    """The name of the colour theme; None if the user has never chosen one."""
    size: tuple[int, int] = _option(
        "--size COLSxROWS",
        frozenset({EXPORT}),
        "terminal size of the recording, 60x20 to 250x100",
        values.parse_terminal_size,
        "120x40",
        flag_only=True,
    )
    """The terminal size of an exported recording, as (columns, rows)."""
