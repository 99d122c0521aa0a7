"""What is recorded of a .NET node's settings: its numbers and booleans, and a hash that also covers the strings.

Both are of the settings in effect, and leave out two kinds. A secret, because a weak one could be guessed from a hash.
And the node's place in its cluster, because a launched cluster has other ports each time.
"""

import re
from collections.abc import Iterable
from pathlib import Path

import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.text.secret_forms import is_secret_name, secrets_in_text, shown_variable
from confman_tui.observer.builds.dotnet_config import Config, ConfigEntry, config_of, read_config
from confman_tui.observer.builds.files import has_changed_since, short_hash
from confman_tui.observer.reader_messages import FileVersion, ProcessSettings, SettingValue

MAX_VALUES = 1_000
"""With more numbers and booleans, the settings are not recorded: each saved run would hold them all."""
_MAX_NAME_CHARS = 200
_PLACE_IN_CLUSTER = re.compile(r"urls|publicendpoint|members(:.*)?|contentroot|environment")
_INTEGER = re.compile(r"(?a)-?\d{1,18}")
_FRACTION = re.compile(r"(?a)-?\d{1,18}(\.\d+)?([eE][-+]?\d\d?)?")
_RUNTIME_PROPERTIES = "runtimeOptions:configProperties:"


def runtime_file(assembly: Path) -> Path:
    return assembly.with_suffix(".runtimeconfig.json")


def runtime_hash_of(assembly: Path, started: float) -> str:
    """Hash the assembly's ``runtimeconfig.json``; empty if there is none, or it has changed since ``started``."""
    file = runtime_file(assembly)
    try:
        entries = _without_secrets(read_config(file).values())
        return "" if has_changed_since(file, started) else _hash_of(entries)
    except OSError, ValueError:
        return ""


def settings_of(process: psutil.Process, assembly: Path, started: float) -> ProcessSettings | None:
    """Return the settings that a process was started with; None if a file can't be read, or has changed since."""
    try:
        config = config_of(process, assembly)
        of_runtime = read_config(runtime_file(assembly))
        versions = tuple(version_of(file) for file in config.files)
        if any(has_changed_since(file, started) for file in (*config.files, runtime_file(assembly)) if file.exists()):
            return None
    except (ValueError, *PROCESS_ERRORS):
        return None

    entries = recorded_entries(config.in_effect)
    runtime_entries = _without_secrets(of_runtime.values())
    for name, text in runtime_entries:
        if name.startswith(_RUNTIME_PROPERTIES):
            entries.append(ConfigEntry(name.removeprefix(_RUNTIME_PROPERTIES), text))
    values = []
    for name, text in entries:
        value = value_of(text)
        if value is not None and name.isprintable() and len(name) <= _MAX_NAME_CHARS:
            values.append((dotted(name), value))
    if len(values) > MAX_VALUES:
        return None
    return ProcessSettings(tuple(values), _hash_of([*entries, *runtime_entries]), versions)


def recorded_entries(config: Config) -> list[ConfigEntry]:
    return _without_secrets(entry for key, entry in config.items() if not _PLACE_IN_CLUSTER.fullmatch(key))


def dotted(name: str) -> str:
    """Return a setting's name as it is recorded and shown, such as ``Audit.Enabled``."""
    return name.replace(":", ".")


def value_of(text: str) -> SettingValue | None:
    """Return the number or boolean that a setting's text stands for; None for any other text."""
    text = text.strip().lower()
    if text in ("true", "false"):
        return text == "true"
    if _INTEGER.fullmatch(text):
        return int(text)
    return float(text) if _FRACTION.fullmatch(text) else None


def version_of(file: Path) -> FileVersion:
    try:
        return FileVersion(bytes(file), file.stat().st_ctime)
    except OSError:
        return FileVersion(bytes(file), None)


def is_secret_setting(name: str) -> bool:
    """Return whether a setting or one of its sections is named like a secret, or is one, as an API key can be."""
    return any(is_secret_name(part) or secrets_in_text(part) for part in re.split(r"[:.]", name))


def _without_secrets(entries: Iterable[ConfigEntry]) -> list[ConfigEntry]:
    """Leave out the secret settings, and hide a password in the URL or connection string of another."""
    kept = []
    for name, text in entries:
        if not is_secret_setting(name):
            # not `hide`: the hash must not depend on which secrets this program was given
            kept.append(ConfigEntry(name, shown_variable(name, text, lambda rest, _: rest)))
    return kept


def _hash_of(entries: Iterable[ConfigEntry]) -> str:
    """Hash settings, whatever their order, the case of their names and the spelling of their numbers and booleans."""
    normalized = []
    for name, text in entries:
        value = value_of(text)
        normalized.append((name.lower(), text if value is None else str(value)))
    return short_hash(sorted(normalized))
