"""The tables of flags and of threshold metrics. Run this module to update only them, which is quick."""

from itertools import groupby

from confman_tui.results.thresholds.metrics import METRICS
from confman_tui.settings.command_table import BENCH, EVERY_COMMAND, LOAD_COMMANDS, SUBCOMMANDS
from confman_tui.settings.help import HELP_OVERRIDES, flag_row
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.setting import Setting
from confman_tui.settings.workload import OperationKind
from tests.support.reference.blocks import MANUAL, replace_blocks, table

PAGES = (MANUAL / "settings.md", MANUAL / "metrics.md")
GROUPS = {name: tuple(settings) for name, settings in groupby(SETTINGS, key=lambda setting: setting.group)}


def update_pages() -> None:
    for page in PAGES:
        page.write_text(updated(page.read_text(encoding="utf-8")), encoding="utf-8")


def updated(text: str) -> str:
    """A page with its tables as the code has them."""
    text = replace_blocks(text, "flags", lambda group, _: table(_HEADING, map(_row, GROUPS[group])))
    return replace_blocks(text, "thresholds", lambda *_: table(("metric", "meaning", "aggregations"), _metric_rows()))


_HEADING = ("flag", "description", "commands")
_DISTRIBUTION = "`avg`, `min`, `med`, `max`, `p(N)`"


def _metric_rows() -> list[tuple[str, ...]]:
    """Return a row for each metric, where those that differ only in their operation are one."""
    rows = []
    for one in METRICS:
        name, meaning = one.name, one.description
        if isinstance(one.selection, OperationKind):
            name, meaning = (text.replace(one.selection, "OPERATION") for text in (name, meaning))
        labels = ", ".join(f"`{label}`" for label in one.aggregation_labels)
        rows.append((f"`{name}`", meaning, labels.replace(_DISTRIBUTION, "*distribution*")))
    return list(dict.fromkeys(rows))


def _row(setting: Setting) -> tuple[str, ...]:
    usage, text = flag_row(setting, BENCH)
    others = [f"{command}: {texts[setting.name]}" for command, texts in HELP_OVERRIDES.items() if setting.name in texts]
    description = "<br>".join(part.replace("<", "&lt;") for part in (text, *others))
    if not setting.secret and setting.field != setting.name.replace("-", "_"):
        description += f"<br>JSON: `{setting.field}`"
    flag = f"`{usage}` †" if setting.flag_only else f"`{usage}`"
    return flag, description, _commands(setting.commands)


def _commands(commands: frozenset[str]) -> str:
    if commands == EVERY_COMMAND:
        return "all"
    load = commands >= LOAD_COMMANDS
    named = [name for name in (BENCH, *SUBCOMMANDS) if name in commands and not (load and name in LOAD_COMMANDS)]
    labels = ["*run*" if name == BENCH else name for name in named]
    return ", ".join(["*load*", *labels] if load else labels)


if __name__ == "__main__":
    update_pages()
