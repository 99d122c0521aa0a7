"""Parses the command line into a command and its flags. `confman_tui.settings.resolution` parses the values."""

import re
import shlex
import sys
from collections.abc import Sequence
from itertools import pairwise, takewhile
from typing import NoReturn

import click
import msgspec
from click.core import ParameterSource

from confman_tui import __version__
from confman_tui.core.errors import UsageError
from confman_tui.core.streams import write_result
from confman_tui.settings.command_table import BENCH, COMMANDS, DOCS, SUBCOMMANDS
from confman_tui.settings.options import BY_FLAG, BY_NAME, SETTINGS
from confman_tui.settings.resolution import Flags
from confman_tui.settings.setting import PROGRAM, Setting
from confman_tui.settings.values import boolean, closest
from confman_tui.settings.values.input_text import with_suggestion


class ParsedCommandLine(msgspec.Struct, frozen=True):
    command: str
    """``bench`` (no subcommand), or one of `SUBCOMMANDS`."""
    flags: Flags
    help_keys: bool = False
    """Whether ``--help-keys`` (list the TUI's key bindings) was given; likewise `help_thresholds` for its flag."""
    words: tuple[str, ...] = ()
    """The command's positional arguments."""
    help_thresholds: bool = False


def _click_option(setting: Setting) -> click.Option:
    if setting.bare:
        return click.Option(setting.spellings, is_flag=False, flag_value=setting.bare)
    return click.Option(setting.spellings, is_flag=setting.switch or None, multiple=setting.many)


NON_SETTING_FLAGS = ("--help", "--help-all", "--help-keys", "--help-thresholds", "--version")
_SPAWN_RATE_FLAGS = ("--spawn-rate", "-r")
"""Locust's users per second. It must not become ``--rate``, which would turn a copied command into another load."""
_ENDPOINT = r"(?:https?://[^\s,]+|(?:[\w.-]+|\[[\w:.%]+\]):[0-9]{1,5}/?)"
_ENDPOINT_LIST = re.compile(rf"{_ENDPOINT}(?:,{_ENDPOINT})*,?", re.IGNORECASE)
"""Matches ``http://10.0.0.1:2379,node-2:2379,[::1]:2379``."""
COMMAND_LINE = click.Command(
    PROGRAM,
    params=[
        # Flags may come before or after the command; whether the command takes them is checked afterwards.
        *(_click_option(setting) for setting in SETTINGS if not setting.env_only),
        *(click.Option([flag, "-h"] if flag == "--help" else [flag], is_flag=True) for flag in NON_SETTING_FLAGS),
        click.Option(_SPAWN_RATE_FLAGS),
        click.Argument(["words"], nargs=-1),
    ],
    add_help_option=False,
)

_FLAG_SYNONYMS = {
    **dict.fromkeys(("time", "run-time", "length", "period"), "duration"),
    **dict.fromkeys(("clients", "concurrency", "connections", "threads", "vus"), "users"),
    **dict.fromkeys(("iterations", "number", "requests", "total"), "count"),
    **dict.fromkeys(("qps", "rps", "throughput"), "rate"),
    **dict.fromkeys(("endpoint", "servers", "url", "urls"), "nodes"),
    **dict.fromkeys(("val-size", "value-size"), "payload"),
}
"""Maps the flag names of other load generators to this program's flags, for "did you mean" hints."""


def parse(argv: Sequence[str]) -> ParsedCommandLine:
    """Parse the command line, or raise UsageError, whose message never quotes a flag's value (it may be a secret).
    ``--help``, ``--help-all`` and ``--version`` print to stdout and raise SystemExit(0)."""
    argv, locust_words = _split_off_locust_words(argv)
    if len(argv) > 1 and argv[0].lower() == DOCS and not {"-h", "--help", "--"} & set(argv):
        return ParsedCommandLine(DOCS, {}, words=tuple(argv[1:]))  # a flag is a word to look up
    argv, switched_off = _expand_switch_values(argv)
    context = _parse_with_click(argv)
    flags = {**_given_flags(context), **dict.fromkeys(switched_off, False)}
    words = list(context.params["words"])
    if _asks_for_topic_of_manual(words):
        return ParsedCommandLine(DOCS, {}, words=tuple(words[1:]))
    has_help_word = _asks_for_help(words)
    if has_help_word:
        words = [word for word in words if word.lower() in SUBCOMMANDS][:1]
    if context.params["version"] or words == ["version"]:
        _print_and_exit(f"{PROGRAM} {__version__}")
    command, words = _command_and_arguments(words)
    if has_help_word or context.params["help"] or context.params["help_all"]:
        from confman_tui.settings.help import help_text

        _print_and_exit(help_text(command, all_flags=context.params["help_all"]))
    if context.params["help_keys"]:
        # Only the TUI's package knows the keys. Settings are not read, because their [keys] table may be what is
        # wrong.
        return ParsedCommandLine(command, {}, help_keys=True)
    if context.params["help_thresholds"]:
        return ParsedCommandLine(command, {}, help_thresholds=True)
    for name in flags:
        _require_command_takes(command, f"--{name}", BY_NAME[name].commands)
    if (spawn_rate := context.params["spawn_rate"]) is not None:
        _note_ignored_spawn_rate(command, spawn_rate)
    return _with_words(command, flags, words, locust_words)


def parse_unfinished(argv: Sequence[str]) -> ParsedCommandLine:
    """Parse a line that is still being typed. Unknown flags are skipped, and nothing is checked against the command.
    Raises UsageError or click's UsageError for a flag whose value is missing."""
    argv, _ = _expand_switch_values(argv)
    context = COMMAND_LINE.make_context(PROGRAM, argv, ignore_unknown_options=True)
    flags = _given_flags(context)
    words = tuple(word for word in context.params["words"] if not word.startswith("-"))
    if words and words[0].lower() in SUBCOMMANDS:
        return ParsedCommandLine(words[0].lower(), flags, words=words[1:])
    return ParsedCommandLine(BENCH, flags, words=words)


def _parse_with_click(argv: Sequence[str]) -> click.Context:
    _refuse_long_flags_with_one_dash(argv)
    try:
        return COMMAND_LINE.make_context(PROGRAM, list(argv))
    except click.NoSuchOption as error:
        raise UsageError(_unknown_flag_message(error.option_name, argv)) from None
    except click.BadOptionUsage as error:
        raise UsageError(_wrong_value_message(error.option_name)) from None


def _asks_for_topic_of_manual(words: Sequence[str]) -> bool:
    """Return whether the words are ``help TOPIC``, where the topic is not a command."""
    return len(words) > 1 and words[0].lower() == "help" and words[1].lower() not in (*SUBCOMMANDS, "help")


def _asks_for_help(words: list[str]) -> bool:
    """Return whether the words are ``help``, ``help COMMAND`` or ``COMMAND help``."""
    first = words[0].lower() if words else ""
    return first == "help" or (first in SUBCOMMANDS and first != DOCS and words[1:] == ["help"])


def _print_and_exit(text: str) -> NoReturn:
    write_result(text)
    raise SystemExit(0)


def _with_words(command: str, flags: Flags, words: Sequence[str], locust_words: Sequence[str]) -> ParsedCommandLine:
    """Turn the words for Locust, and those that are endpoints, into flags. Other words stay arguments."""
    flags = dict(flags)
    if locust_words:
        flags["locust-args"] = shlex.join(locust_words)
    if words and COMMANDS[command].needs_cluster:
        flags["nodes"] = ",".join(str(endpoints).strip(",") for endpoints in (flags.get("nodes"), *words) if endpoints)
        return ParsedCommandLine(command, flags)
    return ParsedCommandLine(command, flags, words=tuple(words))


def _require_command_takes(command: str, flag: str, takers: frozenset[str]) -> None:
    if command not in takers:
        owners = _owners_text([owner for owner in COMMANDS if owner in takers])
        raise UsageError(f"{flag} can't be used with {_command_display_name(command)}; it belongs to {owners}")


def _owners_text(commands: Sequence[str]) -> str:
    """Name one or two commands in full. Of more, the program's name is said once."""
    if len(commands) <= 2:
        return " and ".join(map(_command_display_name, commands))
    *others, last = (word for command in commands for word in COMMANDS[command].words)
    listed = f"commands {', '.join(others)} and {last}"
    return f"{PROGRAM} and its {listed}" if BENCH in commands else f"the {listed}"


def _note_ignored_spawn_rate(command: str, value: str) -> None:
    _require_command_takes(command, "-r", BY_NAME["users"].commands)
    if not re.fullmatch(r"[0-9]*\.?[0-9]+", value):
        raise UsageError(_wrong_value_message("-r"))
    note = "Locust's spawn rate (-r) has no effect, as all users start at once; --rate sets requests per second"
    sys.stderr.write(f"{PROGRAM}: {note}\n")


def _refuse_long_flags_with_one_dash(argv: Sequence[str]) -> None:
    """Raise UsageError for a word such as ``-users``, which click would read as ``-u sers``."""
    with_value = {flag for flag, setting in BY_FLAG.items() if not setting.switch}
    for before, word in pairwise(["", *takewhile(lambda word: word != "--", argv)]):
        flag = word.partition("=")[0]
        is_long = re.match("-[rtu][a-z]", flag) or (flag.startswith("-") and flag[1:] in BY_NAME)
        if is_long and before not in with_value:
            raise UsageError(_unknown_flag_message(flag, argv))


def _split_off_locust_words(argv: Sequence[str]) -> tuple[Sequence[str], Sequence[str]]:
    """Return (this program's arguments, those for Locust), which follow ``--`` unless the command takes arguments."""
    if "--" not in argv:
        return argv, ()
    own = argv[: argv.index("--")]
    rest = argv[argv.index("--") + 1 :]
    try:
        words = COMMAND_LINE.make_context(PROGRAM, _expand_switch_values(own)[0]).params["words"] or rest
    except click.UsageError:
        return argv, ()
    has_command = bool(words) and words[0].lower() in SUBCOMMANDS
    command = words[0].lower() if has_command else BENCH
    is_for_locust = command in BY_NAME["locust-args"].commands and (not has_command or words is not rest)
    return (own, rest) if is_for_locust else (argv, ())


def _expand_switch_values(argv: Sequence[str]) -> tuple[list[str], list[str]]:
    """Rewrite ``--flag=yes`` as ``--flag``. Return the new arguments and the switches turned off by ``=no``."""
    words = list(argv)
    off = list[str]()
    end = words.index("--") if "--" in words else len(words)
    for place, word in reversed(list(enumerate(words[:end]))):
        flag, equals, text = word.partition("=")
        setting = BY_NAME.get(flag.removeprefix("--"))
        if not (equals and flag.startswith("--") and setting is not None and setting.switch):
            continue
        try:
            on = boolean(text)
        except ValueError:
            raise UsageError(f"{flag} takes no value but yes or no") from None
        if on:
            words[place] = flag
        else:
            del words[place]
            off.append(setting.name)
    return words, off


def _given_flags(context: click.Context) -> dict[str, str | bool | Sequence[str]]:
    flags = {}
    for parameter, value in context.params.items():
        setting = BY_NAME.get(parameter.replace("_", "-"))
        if setting is None or context.get_parameter_source(parameter) is not ParameterSource.COMMANDLINE:
            continue
        # click takes the word after a flag as its value, even if that is the next flag.
        if any(str(text).startswith("--") for text in (value if setting.many else [value])):
            raise UsageError(_wrong_value_message(setting.flag))
        flags[setting.name] = list(value) if setting.many else value
    return flags


def _command_and_arguments(words: list[str]) -> tuple[str, list[str]]:
    """Split off the command. The arguments of a command that needs a cluster are its endpoints."""
    has_command = bool(words) and words[0].lower() in SUBCOMMANDS
    command, arguments = (words[0].lower(), words[1:]) if has_command else (BENCH, words)
    for word in () if COMMANDS[command].arguments else arguments:
        if not COMMANDS[command].needs_cluster or not _ENDPOINT_LIST.fullmatch(word):
            hint = "; an endpoint is written HOST:PORT" if has_command and COMMANDS[command].needs_cluster else ""
            raise UsageError(_unexpected_argument_message(word) + hint)
    return command, arguments


def _command_display_name(command: str) -> str:
    return " ".join((PROGRAM, *COMMANDS[command].words))


def _unknown_flag_message(option: str, argv: Sequence[str]) -> str:
    # For -demo, click names only -d. What follows a flag is not repeated: it may be an API key.
    word = next((word for word in argv if word.startswith(option)), option).split("=")[0]
    known = BY_NAME.get(word.removeprefix("--"))
    if known is not None and known.name == "locust-args":
        return f"{word} is not a flag; put Locust's options after --, or set {known.env_variable}"
    if known is not None and known.env_only:
        return f"{word} is not a flag, because other users can see command lines; set {known.env_variable}"
    name = word.lstrip("-").lower()
    flags = [*(setting.flag for setting in SETTINGS if not setting.env_only), *NON_SETTING_FLAGS]
    if name in SUBCOMMANDS and not any(flag.startswith(f"--{name}") for flag in flags):
        return f"unknown flag {word}; {name} is a command, so write it without dashes"
    close = f"--{_FLAG_SYNONYMS[name]}" if name in _FLAG_SYNONYMS else closest(word, flags)
    hint = f"did you mean {close}?" if close else f"{PROGRAM} --help lists the flags"
    return f"unknown flag {word[:40]}; {hint}"


def _wrong_value_message(flag: str) -> str:
    if flag in _SPAWN_RATE_FLAGS:
        return f"{flag} is Locust's spawn rate, and needs a number"
    setting = BY_FLAG.get(flag)
    return f"{flag} takes no value" if setting is None or setting.switch else f"{flag} needs a value: {setting.metavar}"


def _unexpected_argument_message(word: str) -> str:
    """Format the error, quoting the argument only if it looks like a command, because it may be an API key."""
    allowed = f"the commands are {', '.join(SUBCOMMANDS)}"
    if not re.fullmatch("[a-z][a-z-]{0,15}", word):
        return f"a word on the command line is neither a flag's value nor a command; {allowed}"
    return f"'{word}' is neither a flag's value nor a command here; {with_suggestion(word, SUBCOMMANDS, allowed)}"
