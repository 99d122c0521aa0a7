"""Settings of the monitoring commands ``watch`` and ``status``."""

from dataclasses import dataclass
from functools import partial

from confman_tui.settings import values
from confman_tui.settings.command_table import STATUS, WATCH
from confman_tui.settings.setting import setting

_option = partial(setting, "watching")


@dataclass(frozen=True, kw_only=True)
class WatchOptions:
    """``watch`` ends after ``watch_s`` (None: never). With ``compare_data``, ``status`` compares the hashes of etcd's
    members even for a large database."""

    watch_s: float | None = _option(
        "--for TIME",
        frozenset({WATCH}),
        "stop after this long: 10m, 8h, 7d (default: run until q or ^C)",
        values.seconds(0.0, 366 * 86_400.0, "more than 0 and at most a year"),
        flag_only=True,
    )
    compare_data: bool = _option(
        "--compare-data",
        frozenset({STATUS}),
        "compare hashes of etcd's data even if the database has 100 MB or more; each member reads all of it",
        flag_only=True,
    )
