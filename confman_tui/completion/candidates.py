"""Decides what the word at the cursor may become, from the tables of commands and settings.

A candidate is a whole word: ``--scenario=read-1u,cas`` gives ``--scenario=read-1u,cas-10u``. Where a name or a path
may stand, as after ``--workload``, paths are offered if no name matches."""

import os
from collections.abc import Iterable, Mapping, Sequence

from click.shell_completion import CompletionItem

from confman_tui import docs
from confman_tui.completion.user_files import context_names, paths_beside, run_ids
from confman_tui.settings import scenarios
from confman_tui.settings.command_line import NON_SETTING_FLAGS, ParsedCommandLine, parse_unfinished
from confman_tui.settings.command_table import COMMANDS, REPORT_FORMATS, SUBCOMMANDS, CommandTraits
from confman_tui.settings.help import short_flag_row
from confman_tui.settings.options import BY_FLAG, BY_NAME
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.setting import Setting
from confman_tui.settings.values.strings import ChoiceParser
from confman_tui.systems import SYSTEMS, registry

_FILES = CompletionItem("", type="file")
_FOLDERS = CompletionItem("", type="dir")
_HELP = "help"
_BY_FLAG = {flag: setting for flag, setting in BY_FLAG.items() if not setting.env_only}
_METAVARS_OF_FILES = {"FILE", "SPEC", "SYSTEM"}


def candidates(before: Sequence[str], typed: str) -> list[CompletionItem]:
    """Return the candidates for the partly ``typed`` word, which follows the arguments ``before``."""
    before = [os.path.expandvars(word) for word in before]
    if "--" in before:
        line = parse_unfinished(before)
        if line.command in BY_NAME["locust-args"].commands:
            return []  # Locust's options
        return _arguments(line, typed)
    if typed.startswith("-"):
        line = parse_unfinished(before)
        flag, equals, value = typed.partition("=")
        if equals and flag in _BY_FLAG:
            return _values(line, _BY_FLAG[flag], value, lead=flag + equals)
        return _described(_flags(line), typed)
    if before and before[-1] in _BY_FLAG and not _BY_FLAG[before[-1]].switch:
        return _values(parse_unfinished(before[:-1]), _BY_FLAG[before[-1]], typed)
    return _arguments(parse_unfinished(before), typed)


def _matching(words: Iterable[str], typed: str, lead: str = "") -> list[CompletionItem]:
    """Return ``lead`` with each word that starts with ``typed``. A folder's name may have control characters, which
    must not reach the terminal."""
    return [CompletionItem(lead + word) for word in words if word.startswith(typed) and word.isprintable()]


def _described(descriptions: Mapping[str, str], typed: str) -> list[CompletionItem]:
    return [CompletionItem(word, help=text) for word, text in descriptions.items() if word.startswith(typed)]


def _flags(line: ParsedCommandLine) -> dict[str, str]:
    """Return the description of each flag of the command. ``docs`` looks up the flags of all commands."""
    flags = {}
    for flag, setting in _BY_FLAG.items():
        if COMMANDS[line.command].searches_manual or _takes(line, setting):
            _, description = short_flag_row(setting, line.command)
            flags[flag] = description.partition("; ")[0]
    return flags | dict.fromkeys(NON_SETTING_FLAGS, "")


def _takes(line: ParsedCommandLine, setting: Setting) -> bool:
    actions = [action for action, names in COMMANDS[line.command].actions.items() if setting.name in names]
    if actions and line.words:
        return line.words[0] in actions
    return line.command in setting.commands


def _values(line: ParsedCommandLine, setting: Setting, typed: str, lead: str = "") -> list[CompletionItem]:
    """Return the candidates for a flag's value. ``lead`` is what its word has before the value: ``--flag=``."""
    # Without a command, any flag may belong to one that is still to come.
    if line.command in SUBCOMMANDS and not _takes(line, setting):
        return []
    if setting.name == "faults" and typed.startswith("@"):
        return _paths_within_word(typed.removeprefix("@"), lead + "@")
    listed: list[str] = []
    if (setting.many and not setting.keeps_commas) or setting.name == "locustfile":
        *listed, typed = typed.split(",")
        lead += "".join(f"{value}," for value in listed)
    unlisted = [name for name in _value_names(line, setting) if name not in listed]
    if names := _matching(unlisted, typed, lead):
        return names
    if setting.metavar == "DIR":
        return [_FOLDERS]
    if _METAVARS_OF_FILES.isdisjoint(setting.metavar.split("|")):
        return []
    if listed:
        return _paths_within_word(typed, lead)
    return [_FILES]


def _paths_within_word(typed: str, lead: str) -> list[CompletionItem]:
    """Return the paths after a comma or ``@``, where the shells don't look for one."""
    return _matching(paths_beside(typed), typed, lead)


def _value_names(line: ParsedCommandLine, setting: Setting) -> Sequence[str]:
    traits = COMMANDS[line.command]
    match setting.name:
        case "scenario":
            return _scenario_names(traits)
        case "workload":
            return [preset.name for preset in scenarios.PRESETS]
        case "system":
            return [AUTO, *SYSTEMS, *registry.installed()]
        case "context":
            return context_names(line.flags)
        case "report":
            return REPORT_FORMATS
        case "format" if traits.formats:
            return traits.formats
    if setting.switch:
        return ["yes", "no"]
    if isinstance(setting.parse, ChoiceParser):
        return setting.parse.choices
    return [word for word in setting.metavar.split("|") if word.islower()]  # as in auto|off|TIME


def _scenario_names(traits: CommandTraits) -> list[str]:
    names = [scenario.name for scenario in (*scenarios.CATALOGUE, *scenarios.PRESETS)]
    if traits.filters_by_scenario:
        return [*names, scenarios.DRILL_NAME]
    if traits.runs_fault_rounds or traits.searches_rate:
        return names  # they take a single scenario
    return [*names, *scenarios.GROUPS]


def _arguments(line: ParsedCommandLine, typed: str) -> list[CompletionItem]:
    """Return the candidates for a word that is neither a flag nor a flag's value.

    ``line.words`` are such words before the cursor, without the command. So ``confman-tui runs <TAB>`` has none and
    gets the actions of ``runs``, while ``confman-tui runs show <TAB>`` has one and gets the IDs of saved runs. ``help``
    is not one of `SUBCOMMANDS`, so it is parsed as a word.
    """
    traits = COMMANDS[line.command]
    has_command = line.command in SUBCOMMANDS
    if not has_command and not line.words:
        return _described(_commands_that_take(list(line.flags)), typed)
    if not has_command and line.words == (_HELP,):
        return _described(dict.fromkeys(docs.topics(), "") | SUBCOMMANDS, typed)
    if traits.searches_manual and not line.words:
        return _matching(docs.topics(), typed) or _matching(SUBCOMMANDS, typed)
    if traits.actions and not line.words:
        return _matching(traits.actions, typed)
    if traits.launches_arguments and len(line.words) < 2:
        return [_FILES]
    if _expects_run(line):
        return _runs(line, typed)
    return []


def _commands_that_take(flag_names: Sequence[str]) -> dict[str, str]:
    commands = SUBCOMMANDS | {_HELP: "show a command's flags"}
    return {
        command: summary
        for command, summary in commands.items()
        if all(command in BY_NAME[name].commands for name in flag_names)
    }


def _expects_run(line: ParsedCommandLine) -> bool:
    traits = COMMANDS[line.command]
    if traits.actions:
        return line.words[0] == "rm" or line.words in (("show",), ("label",))
    return traits.max_runs is None or len(line.words) < traits.max_runs


def _runs(line: ParsedCommandLine, typed: str) -> list[CompletionItem]:
    """Return the matching run IDs, or else a run's folder, or a history file for ``check``."""
    traits = COMMANDS[line.command]
    lead = ""
    first_side, dots, second_side = typed.rpartition("..")
    if first_side and "/" not in typed and traits.takes_two_sides:
        lead = first_side + dots
        typed = second_side
    unnamed = [run_id for run_id in run_ids(line.flags) if run_id not in line.words]
    if ids := _matching(unnamed, typed, lead):
        return ids
    if traits.takes_history_file:
        return [_FILES]
    return [_FOLDERS]
