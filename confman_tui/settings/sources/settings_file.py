"""Reads the settings file: TOML with settings named like the flags, ``[contexts.NAME]``, and ``[keys]`` for hotkeys."""

import re
import stat
from collections.abc import Mapping
from pathlib import Path

import msgspec

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import SETTINGS_FILE, SizeLimit, read_within
from confman_tui.core.nesting import parse_within_nesting
from confman_tui.core.text.encoding import decode_text
from confman_tui.settings import values
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.setting import Setting
from confman_tui.settings.values.input_text import with_suggestion

KEYS_TABLE, CONTEXTS_TABLE = "keys", "contexts"
_FILE_SETTINGS = {
    setting.name: setting for setting in SETTINGS if setting.in_file or not (setting.flag_only or setting.env_only)
}
_ALIASES = {setting.alias.removeprefix("--"): setting.name for setting in SETTINGS if setting.alias}
_MAX_KEY_PARTS = 40
_LONG_DOTTED_KEY = re.compile(
    rf"""(?m)(?:^|[\[{{,])(?:[ \t]*+(?:[\w-]++|"(?:[^"\\\n]|\\.)*+"|'[^'\n]*+')[ \t]*+\.){{{_MAX_KEY_PARTS}}}"""
)
"""Matches the start of a key such as ``a.b."c d".e = 1``, if it has more than `_MAX_KEY_PARTS` parts. Such a key is
refused, because tomllib needs quadratic time and memory for the parts of a key."""


class FileSettings(msgspec.Struct, frozen=True):
    texts: Mapping[str, str] = msgspec.field(default_factory=dict)
    """Each setting's value by name, as the text that would be typed after its flag."""
    keys: Mapping[str, str] = msgspec.field(default_factory=dict)
    """The TUI's key bindings: comma-separated keys by action."""
    contexts: Mapping[str, Mapping[str, str]] = msgspec.field(default_factory=dict)
    """The settings of each named cluster (``[contexts.NAME]``), in the form of `texts`."""


def read(path: Path) -> FileSettings:
    """Read the settings file; empty if it does not exist. Raise UsageError if it is unreadable or invalid."""
    table = _normalise_names(str(path), read_toml(path, SETTINGS_FILE, 'users = 10 or tier = "large"') or {})
    keys = _parse_key_bindings(path, table.pop(KEYS_TABLE, {}))
    contexts = _parse_contexts(path, table.pop(CONTEXTS_TABLE, {}))
    return FileSettings(_table_as_flag_texts(str(path), table), keys, contexts)


def _normalise_names(error_prefix: str, table: Mapping[str, object]) -> dict[str, object]:
    named: dict[str, object] = {}
    for written, value in table.items():
        name = written.lower().replace("_", "-")
        name = _ALIASES.get(name, name)
        if name in named:
            raise UsageError(f"{error_prefix}: {name} is there twice; leave one of the two out")
        if name not in (*_FILE_SETTINGS, KEYS_TABLE, CONTEXTS_TABLE):
            raise UsageError(f"{error_prefix}: {_unknown_key_message(written)}")
        named[name] = value
    return named


def _table_as_flag_texts(error_prefix: str, table: Mapping[str, object]) -> dict[str, str]:
    return {name: _flag_text(error_prefix, _FILE_SETTINGS[name], value) for name, value in table.items()}


def _parse_contexts(path: Path, tables: object) -> dict[str, dict[str, str]]:
    if not (isinstance(tables, dict) and all(isinstance(table, dict) for table in tables.values())):
        raise UsageError(f'{path}: each context must be a table: [contexts.NAME], then lines such as nodes = "…"')
    contexts = {}
    for name, written in tables.items():
        try:
            where = f"{path} [contexts.{values.parse_label(name)}]"
        except ValueError as error:
            raise UsageError(f"{path}: the name of a context {error}") from None
        table = _normalise_names(where, written)
        if misplaced := table.keys() & {"context", KEYS_TABLE, CONTEXTS_TABLE}:
            raise UsageError(f"{where}: {min(misplaced)} belongs at the top of the file, before the first context")
        contexts[name] = _table_as_flag_texts(where, table)
    return contexts


def read_toml(path: Path, limit: SizeLimit, example: str) -> dict[str, object] | None:
    """Read a TOML file, or return None if it is missing. Error messages give ``example`` as a valid line."""
    try:
        return _parse_toml(path, read_text(path, limit), example)
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError as error:
        raise UsageError(f"{path}: can't be read: {error.strerror or error}") from error
    except ValueError as error:
        raise UsageError(f"{path}: {error}") from error


def _parse_toml(path: Path, text: str, example: str) -> dict[str, object]:
    import tomllib  # imported here, since most users have no such file and the program starts faster without it

    def load(toml: str) -> dict[str, object]:
        if _LONG_DOTTED_KEY.search(toml):
            raise UsageError(f"{path}: is nested too deeply: a key may have at most {_MAX_KEY_PARTS} parts")
        table: dict[str, object] = parse_within_nesting(tomllib.loads, toml)
        return table

    try:
        return load(text)
    except tomllib.TOMLDecodeError as error:
        try:
            # word processors write quotes and blanks that TOML doesn't know
            return load("\n".join(map(values.replace_lookalikes, text.split("\n"))))
        except tomllib.TOMLDecodeError:
            why = f"is not TOML: {error}; a line looks like {example}"
            # a backslash within double quotes, as in "C:\Users"
            if re.search(r'"[^"\n]*[\w.:]\\[A-Za-z]', text):
                why += ", and a Windows path needs / instead of \\"
            raise UsageError(f"{path}: {why}") from None


def read_text(path: Path, limit: SizeLimit) -> str:
    """Read a regular text file. Never blocks, as opening a pipe would."""
    if not stat.S_ISREG(path.stat().st_mode):
        raise UsageError(f"{path}: is not a regular file")
    return decode_text(read_within(limit, path))


def _unknown_key_message(name: str) -> str:
    known = ", ".join((*_FILE_SETTINGS, f"[{CONTEXTS_TABLE}.NAME]", f"[{KEYS_TABLE}]"))
    hint = with_suggestion(name, _FILE_SETTINGS, f"known keys: {known}")
    return f"the key {values.quote_input(name)} is not known; {hint}"


def _flag_text(path: str, setting: Setting, value: object) -> str:
    """Convert a TOML value to the text that a flag would have, so that one parser serves all sources.

    ``users = [1, 10]`` becomes ``1, 10``. The line ``write-1u = "p99 < 50ms"`` in the table ``[threshold]`` becomes
    ``write-1u: p99 < 50ms``. A boolean is accepted only for a switch, or for a setting that can be ``off``, as in
    ``verify = false``.
    """
    if isinstance(value, bool) and (setting.switch or values.OFF in setting.metavar):
        return str(value).lower()
    takes_array = setting.listed or setting.keeps_commas
    if takes_array and isinstance(value, list) and all(_is_scalar(item) for item in value):
        return (", " if setting.listed else setting.separator).join(map(_scalar_text, value))
    if setting.by_scenario and isinstance(value, dict):
        return ",".join(_scenario_prefixed_texts(path, setting, value))
    if _is_scalar(value):
        return _scalar_text(value)
    if setting.switch:
        raise UsageError(f"{path}: {setting.name}: must be true or false")
    array = " or an array of them" if takes_array else ""
    raise UsageError(f"{path}: {setting.name}: must be a string or a number{array}")


def _scenario_prefixed_texts(path: str, setting: Setting, table: dict[str, object]) -> list[str]:
    """Flatten a TOML table of values by scenario into ``SCENARIO: VALUE`` texts."""
    texts = []
    for name, value in table.items():
        values_of = value if isinstance(value, list) else [value]
        for one in values_of:
            if not isinstance(one, str):
                raise UsageError(f"{path}: [{setting.name}] {name}: must be a string or an array of strings")
            texts += [f"{name}: {part.strip()}" for part in setting.split_values(one)]
    return texts


def _is_scalar(value: object) -> bool:
    return isinstance(value, (str, int, float)) and not isinstance(value, bool)


def _scalar_text(value: object) -> str:
    return f"{value:.0f}" if isinstance(value, float) and value.is_integer() else str(value)


def _parse_key_bindings(path: Path, table: object) -> dict[str, str]:
    if not isinstance(table, dict):
        raise UsageError(f'{path}: {KEYS_TABLE}: must be a table: [{KEYS_TABLE}], then lines such as stop = "x"')
    keys: dict[str, str] = {}
    for binding, value in table.items():
        where = f"{path}: [{KEYS_TABLE}] {binding}"
        if not isinstance(value, str):
            raise UsageError(f'{where}: must be a key in quotes, such as "x"')
        try:
            keys[binding] = values.key_list(value)
        except ValueError as error:
            raise UsageError(f"{where}: {error}") from error
    return keys
