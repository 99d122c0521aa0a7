"""General settings: confirmation, the settings file, contexts and key bindings."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from confman_tui.settings import values
from confman_tui.settings.command_table import CLEAN, EVERY_COMMAND, LOAD_COMMANDS, RUNS
from confman_tui.settings.setting import setting

_option = partial(setting, "general")


@dataclass(frozen=True, kw_only=True)
class GeneralOptions:
    yes: bool = _option(
        "--yes",
        LOAD_COMMANDS | {CLEAN, RUNS},
        "confirm running your fault commands, seeding over 2 GB per node, or filling over 80 % of etcd's quota",
        flag_only=True,
    )
    """Whether to go ahead without confirmation: large seeding, fault commands and removals."""
    clean_tier: str | None
    """The only tier that ``clean`` removes; None: all tiers."""
    config: Path | None = _option(  # noqa: RUF009 (it makes a field)
        "--config FILE",
        EVERY_COMMAND,
        "settings file to read instead of the default one",
        values.parse_file_path,
        flag_only=True,
    )
    context: str | None = _option(
        "--context NAME",
        EVERY_COMMAND,
        "use the cluster defined under [contexts.NAME] in the settings file",
        values.parse_label,
    )
    print_config: bool = _option(
        "--print-config", EVERY_COMMAND, "show the effective settings and where each comes from", flag_only=True
    )
    keys: Mapping[str, str]
    """The settings file's key bindings: comma-separated keys by binding ID."""
