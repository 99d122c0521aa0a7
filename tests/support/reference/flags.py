"""The tables of flags and of threshold metrics."""

from itertools import groupby

from confman_tui.results.thresholds.metrics import METRICS
from confman_tui.settings.help import HELP_OVERRIDES, flag_row
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.setting import BENCH, EVERY_COMMAND, LOAD_COMMANDS, SUBCOMMANDS, Setting
from tests.support.reference.blocks import MANUAL, replace_blocks, table

PAGES = (MANUAL / "settings.md", MANUAL / "metrics.md")
GROUPS = {name: tuple(settings) for name, settings in groupby(SETTINGS, key=lambda setting: setting.group)}


def updated(text: str) -> str:
    """A page with its tables as the code has them."""
    text = replace_blocks(text, "flags", lambda group, _: table(_HEADING, map(_row, GROUPS[group])))
    rows = [
        (f"`{one.name}`", one.description, ", ".join(f"`{name}`" for name in one.aggregation_labels)) for one in METRICS
    ]
    return replace_blocks(text, "thresholds", lambda *_: table(("metric", "meaning", "aggregations"), rows))


_HEADING = ("flag", "description", "commands", "in JSON")


def _row(setting: Setting) -> tuple[str, ...]:
    usage, text = flag_row(setting, BENCH)
    others = [f"{command}: {texts[setting.name]}" for command, texts in HELP_OVERRIDES.items() if setting.name in texts]
    description = "<br>".join(one.replace("<", "&lt;") for one in (text, *others))
    stored = "" if setting.secret else f"`{setting.field}`"
    return f"`{usage}`" + " †" * setting.flag_only, description, _commands(setting.commands), stored


def _commands(commands: frozenset[str]) -> str:
    if commands == EVERY_COMMAND:
        return "all"
    load = commands >= LOAD_COMMANDS
    named = [name for name in (BENCH, *SUBCOMMANDS) if name in commands and not (load and name in LOAD_COMMANDS)]
    return ", ".join(["*load*"] * load + ["*run*" if name == BENCH else name for name in named])
