"""Finds the source of each setting: a flag, ``--from-env``, an environment variable or the settings file. A context is
a named table of settings in that file, ``[contexts.NAME]``."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.settings import values
from confman_tui.settings.faults.injection import COMMAND_FLAGS as FAULT_COMMANDS
from confman_tui.settings.options import BY_NAME, SETTINGS
from confman_tui.settings.sources import client_variables
from confman_tui.settings.sources.origins import Origin, Rank
from confman_tui.settings.sources.settings_file import FileSettings

Flags = Mapping[str, str | bool | Sequence[str]]
"""Values from the command line by setting's name: a text, True for a switch, or a list of texts."""
_OriginByName = dict[str, Origin]

_ENDPOINT_SETTINGS = ("nodes", "host", "demo", "launch")
_CLUSTER_SPECIFIC_SETTINGS = frozenset(
    (
        *_ENDPOINT_SETTINGS,
        *("system", "api-key", "user", "password", "cert", "key", "ca-file", "tls-server-name", "insecure"),
        *("allow-faults", *FAULT_COMMANDS, "log-cmd"),
    )
)
"""Settings that belong to the endpoints in the same source, and must not be applied to another cluster."""


def origins_of(flags: Flags, environ: Mapping[str, str], file: FileSettings, path: Path | None) -> _OriginByName:
    """Return each given setting's highest-ranking source. Raise UsageError for a bad context or ``--from-env``."""
    typed = {name: Origin(Rank.FLAG, "flag", _flag_text(name, value)) for name, value in flags.items()}
    variables = {
        setting.name: Origin(Rank.ENVIRONMENT, setting.env_variable, environ[setting.env_variable])
        for setting in SETTINGS
        if setting.env_variable is not None and environ.get(setting.env_variable)
    }
    in_file = {name: Origin(Rank.FILE, str(path), text) for name, text in file.texts.items()}
    if len(rivals := [name for name in ("context", "from-env", "demo", "launch") if flags.get(name)]) > 1:
        raise UsageError(f"--{rivals[0]} and --{rivals[1]} each choose a cluster; leave one of the two out")
    # A default context does not apply when a source of higher rank names a cluster.
    if _specifies_cluster(typed):
        variables.pop("context", None)
    if _specifies_cluster(typed) or _specifies_cluster(variables):
        in_file.pop("context", None)
    if flags.get("from-env"):
        inherited = _without_cluster_settings(in_file) | _without_cluster_settings(variables)
        system, options = ((inherited | typed).get(name) for name in ("system", "system-option"))
        requested = (system.text or "").strip().lower() if system else ""
        return inherited | client_variables.read(environ, requested, typed, options)
    if (name := (in_file | variables | typed).get("context")) is None:
        return in_file | variables | typed
    context = _settings_of_context(name, file, path)
    if _specifies_cluster(context):
        return _without_cluster_settings(in_file) | context | _without_cluster_settings(variables) | typed
    # Without endpoints of its own, its name says nothing about the cluster of a saved run.
    return in_file | context | variables | typed | {"context": replace(name, text=None)}


def _flag_text(name: str, value: str | bool | Sequence[str]) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return value if isinstance(value, str) else BY_NAME[name].separator.join(value)


def _specifies_cluster(origins: _OriginByName) -> bool:
    return any(
        (origins[name].text or "").lower() not in values.FALSE
        for name in (*_ENDPOINT_SETTINGS, "from-env")
        if name in origins
    )


def _without_cluster_settings(origins: _OriginByName) -> _OriginByName:
    """Drop a source's cluster-specific settings if that source also selects a cluster."""
    if not _specifies_cluster(origins):
        return origins
    return {name: origin for name, origin in origins.items() if name not in _CLUSTER_SPECIFIC_SETTINGS}


def _settings_of_context(context: Origin, file: FileSettings, path: Path | None) -> _OriginByName:
    name = (context.text or "").strip()
    if name not in file.contexts:
        source = {Rank.FLAG: "--context", Rank.FILE: "context"}.get(context.rank, context.where)
        known = f"choose from {', '.join(file.contexts)}" if file.contexts else "add a table [contexts.NAME] to it"
        raise UsageError(f"{source}: {values.quote_input(name)} is not a context in {path}; {known}")
    return {key: Origin(Rank.FILE, f"{path} [contexts.{name}]", text) for key, text in file.contexts[name].items()}
