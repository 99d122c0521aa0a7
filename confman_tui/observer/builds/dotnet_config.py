"""Reads the settings of a running .NET program as ASP.NET Core does. They include secrets: `node_settings` has what
may be recorded.

A setting has a name such as ``Audit:Enabled``, in any case, and a text. It comes from the last of these that has it:

1. a variable such as ``ASPNETCORE_Audit__Enabled`` or ``DOTNET_Audit__Enabled``;
2. ``appsettings.json``, then ``appsettings.ENVIRONMENT.json``, then the same for ``PROGRAM.settings.json``;
3. a variable such as ``Audit__Enabled``;
4. an argument such as ``--Audit:Enabled=false``;
5. ``appsettings.NODE.json`` for ``CONFMAN_NODE_ID=NODE``, which Confman adds.

The files are in the *content root*. That is the working directory unless another is named, so under ``dotnet run`` it
is the project's folder, and not that of the program.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from pathlib import Path
from typing import NamedTuple

import psutil

from confman_tui.core.limits import SETTINGS_FILE, read_within
from confman_tui.core.nesting import parse_json, parse_within_nesting
from confman_tui.core.text.encoding import decode_text
from confman_tui.systems.launch import DOTNET_SETTING_VARIABLE

BASE_FILE = "appsettings.json"
_HOST_PREFIXES = ("aspnetcore_", "dotnet_")


class ConfigEntry(NamedTuple):
    name: str
    text: str


type Config = dict[str, ConfigEntry]
"""Settings by their names in lower case."""


class ProcessConfig(NamedTuple):
    in_effect: Config
    of_base_file: Config
    """What `BASE_FILE` says, even if it is overridden."""
    names_in_files: tuple[str, ...]
    files: tuple[Path, ...]
    """Where the program looks for settings. Most of these files don't exist."""


def config_of(process: psutil.Process, assembly: Path) -> ProcessConfig:
    """Return the settings of a process that runs this assembly. Raises ValueError for a file that .NET would refuse,
    and one of `PROCESS_ERRORS`."""
    environ = process.environ()
    arguments = _merged(_arguments(_words_after(assembly, process.cmdline())))
    variables = [ConfigEntry(name.replace("__", ":"), text) for name, text in sorted(environ.items())]
    host_variables = [entry for prefix in _HOST_PREFIXES for entry in _without_prefix(prefix, variables)]

    host = {key: entry.text for key, entry in _merged(host_variables, arguments.values()).items()}
    root = assembly.parent / host["contentroot"] if host.get("contentroot") else Path(process.cwd())
    environment = host.get("environment") or "Production"
    files = []
    for stem in ("appsettings", f"{assembly.stem}.settings"):
        files += [root / f"{stem}.json", root / f"{stem}.{environment}.json"]
    node_id = environ.get("CONFMAN_NODE_ID")
    node_files = [root / f"appsettings.{node_id}.json"] if node_id else []

    of_each_file = [read_config(file) for file in files]
    of_files = _merged(*(config.values() for config in of_each_file))
    of_node_files = _merged(*(read_config(file).values() for file in node_files))
    in_files = of_files | of_node_files
    in_effect = _merged(
        _settings_among(host_variables, in_files),
        of_files.values(),
        _settings_among(variables, in_files),
        arguments.values(),
        of_node_files.values(),
    )
    names_in_files = tuple(entry.name for entry in in_files.values())
    return ProcessConfig(in_effect, of_each_file[0], names_in_files, (*files, *node_files))


def read_config(file: Path) -> Config:
    """Return the settings in a JSON file; none if it does not exist. Raises OSError or ValueError."""
    if not file.is_file():
        return {}
    text = decode_text(read_within(SETTINGS_FILE, file))
    try:
        document = parse_json(text)
    except ValueError:
        import json5  # allows comments and trailing commas, as .NET does, but is slow

        document = parse_within_nesting(json5.loads, text)
    if not isinstance(document, dict):
        raise ValueError(f"{file} is not a JSON object")
    return _merged(_flattened(document, ()))


def _flattened(value: object, sections: tuple[str, ...]) -> Iterator[ConfigEntry]:
    """Yield the values within a JSON value. An array's items are named by their indexes."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _flattened(item, (*sections, name))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _flattened(item, (*sections, str(index)))
    elif isinstance(value, bool):
        yield ConfigEntry(":".join(sections), str(value).lower())
    else:
        yield ConfigEntry(":".join(sections), "" if value is None else str(value))


def _merged(*sources: Iterable[ConfigEntry]) -> Config:
    """Return each setting with its last text. Its name keeps the first spelling, whatever the case of a later one."""
    merged: Config = {}
    for entry in chain(*sources):
        key = entry.name.lower()
        merged[key] = ConfigEntry(merged.get(key, entry).name, entry.text)
    return merged


def _without_prefix(prefix: str, variables: Iterable[ConfigEntry]) -> Iterator[ConfigEntry]:
    for name, text in variables:
        if name.lower().startswith(prefix):
            yield ConfigEntry(name[len(prefix) :], text)


def _settings_among(variables: Iterable[ConfigEntry], in_files: Mapping[str, ConfigEntry]) -> Iterator[ConfigEntry]:
    """To .NET, every variable is a setting. Yield those that are meant as one: they have sections, or are in a file."""
    for variable in variables:
        key = variable.name.lower()
        has_sections = re.fullmatch(DOTNET_SETTING_VARIABLE, key) and not key.startswith(_HOST_PREFIXES)
        if has_sections or key in in_files:
            yield variable


def _words_after(assembly: Path, command: Sequence[str]) -> Sequence[str]:
    """Return the program's own arguments: those after ``dotnet X.dll``, or after the launcher ``X``."""
    for index, word in enumerate(command):
        if Path(word).name == assembly.name:
            return command[index + 1 :]
    return command[1:]


def _arguments(words: Iterable[str]) -> Iterator[ConfigEntry]:
    """Yield the settings in ``--name value``, ``/name value`` and ``name=value``, the last also after those marks."""
    remaining = iter(words)
    for word in remaining:
        unmarked = re.sub(r"^(--|/)", "", word)
        name, equals, text = unmarked.partition("=")
        if equals:
            yield ConfigEntry(name, text)
        elif unmarked != word and (value := next(remaining, None)) is not None:
            yield ConfigEntry(name, value)
