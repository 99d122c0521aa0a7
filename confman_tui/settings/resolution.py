"""Resolves `Settings` from flags, environment, settings file and defaults, in that order of precedence."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from confman_tui.core.errors import UsageError
from confman_tui.core.secret import remember
from confman_tui.settings import values
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.consistency import make_consistent
from confman_tui.settings.options import BY_NAME, SETTINGS, Settings
from confman_tui.settings.setting import Setting
from confman_tui.settings.setting_secrets import remember_secrets, shown_error, shown_setting
from confman_tui.settings.sources import settings_file
from confman_tui.settings.sources.origins import Origin, Rank, SettingsDraft
from confman_tui.settings.sources.precedence import Flags, origins_of
from confman_tui.settings.sources.settings_file import FileSettings
from confman_tui.settings.themes import THEMES
from confman_tui.settings.values import quote_input
from confman_tui.settings.values.input_text import with_suggestion

__all__ = ["Flags", "ResolvedSettings", "check_key_bindings", "from_fields", "resolve"]


@dataclass(frozen=True, slots=True)
class ResolvedSettings:
    settings: Settings
    origins: Mapping[str, Origin]
    """Where each setting's value came from, by setting name."""
    config_file: Path | None
    """The settings file's path; it need not exist."""

    def explain(self) -> str:
        """Return the text of ``--print-config``: each setting's value and source, with secrets hidden."""
        rows = []
        for setting in SETTINGS:
            if setting.flag_only or not self.settings.takes(setting.name):
                continue
            origin = self.origins[setting.name]
            rows.append((setting.name, self._display_value(setting, origin), origin.where))
        rows += [(f"keys.{name}", keys, str(self.config_file)) for name, keys in sorted(self.settings.keys.items())]
        widths = [max(len(row[column]) for row in rows) for column in (0, 1)]
        lines = [f"{name:<{widths[0]}}  {value:<{widths[1]}}  {where}" for name, value, where in rows]
        if self.config_file is not None:
            there = "" if self.config_file.exists() else " (not there)"
            lines.append(f"settings file: {self.config_file}{there}")
        return "\n".join(lines)

    def _display_value(self, setting: Setting, origin: Origin) -> str:
        if setting.name == "tier" and self.settings.traits.removes_leftovers and self.settings.clean_tier is None:
            return "(all)"
        if origin.text is None:
            return "(not set)"
        return "(set)" if setting.secret else shown_setting(setting.name, origin.text)


def resolve(
    command: str,
    flags: Flags,
    environ: Mapping[str, str],
    config_file: Path | None = None,
    remembered_theme: str | None = None,
    arguments: tuple[str, ...] = (),
) -> ResolvedSettings:
    """Determine every setting, or raise UsageError naming the flag, variable or file at fault. An empty variable counts
    as unset. ``config_file`` is the default settings file (None: none); ``arguments`` are the positional arguments."""
    if "config" in flags:
        config_file = _existing_config_file(str(flags["config"]))
    file = settings_file.read(config_file) if config_file is not None else FileSettings()
    environ = {name: value.rstrip("\r\n") for name, value in environ.items()}  # from a file with Windows line endings
    origins = origins_of(flags, environ, file, config_file)
    remember_secrets(
        ((setting, origins[setting.name].text) for setting in SETTINGS if setting.name in origins), environ
    )
    if "theme" not in origins and remembered_theme in THEMES:
        origins["theme"] = Origin(Rank.REMEMBERED, "chosen last", remembered_theme)
    defaults = {setting.name: Origin(Rank.DEFAULT, "default", setting.default) for setting in SETTINGS}
    origins = defaults | origins
    parsed = Settings(
        command=command,
        words=arguments,
        keys=dict(file.keys),
        overridden=frozenset(
            name for name in flags if name in file.texts or environ.get(BY_NAME[name].env_variable or "")
        ),
        typed_flags={name: "" if BY_NAME[name].secret else value for name, value in flags.items()},
        clean_tier=None,
        workload_scenario=None,
        locustfile_scenarios=(),
        **_parse_values(origins),
    )
    draft = SettingsDraft(parsed, origins)
    make_consistent(draft)
    settings = draft.settings
    remember([settings.api_key, settings.password, settings.worker_token])
    return ResolvedSettings(settings, draft.origins, config_file)


def from_fields(texts: Mapping[str, str]) -> Settings:
    """Build settings from a dialog's input fields, given as text by setting name. An empty text means the default.
    Raise ValueError with the message that the command line would give, with ``--`` removed from flag names."""
    try:
        return resolve(BENCH, {name: text for name, text in texts.items() if text.strip()}, {}).settings
    except UsageError as error:
        raise ValueError(str(error).replace("--", "")) from None


def _existing_config_file(text: str) -> Path:
    try:
        path = values.parse_file_path(text)
        path.stat()
    except ValueError as error:
        raise UsageError(f"--config: {error}") from None
    except OSError as error:
        raise UsageError(f"--config: {text!r} can't be read: {error.strerror}") from None
    return path


def _parse_values(origins: Mapping[str, Origin]) -> dict[str, Any]:
    """Return the arguments of `Settings` that the user can set. Raises UsageError."""
    arguments: dict[str, Any] = {}
    for setting in SETTINGS:
        origin = origins[setting.name]
        try:
            arguments |= setting.field_values(origin.text)
        except ValueError as error:
            raise UsageError(f"{origin.label(setting.name)}: {shown_error(setting.name, error)}") from None
    return arguments


def check_key_bindings(resolved: ResolvedSettings, known: Collection[str]) -> None:
    """Raise UsageError if the ``[keys]`` table has a binding ID that is not among the TUI's ``known`` ones."""
    for binding in resolved.settings.keys:
        if binding not in known:
            hint = with_suggestion(binding, known, f"known actions: {', '.join(sorted(known))}")
            raise UsageError(f"{resolved.config_file}: [keys]: the action {quote_input(binding)} is not known; {hint}")
