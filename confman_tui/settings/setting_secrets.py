"""Collects the secrets in the settings and the environment, and keeps them out of the settings that are shown."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from confman_tui.core.environment import user_environment
from confman_tui.core.secret import hide, remember
from confman_tui.core.text.secret_forms import secrets_in_command, secrets_in_variables, shown_text
from confman_tui.settings.setting import Setting


def _may_contain_secrets(name: str) -> bool:
    """Return whether a setting's value is a variable, a command or a URL."""
    return name in ("launch-env", "vary", "nodes", "host", "locust-args") or name.endswith("-cmd")


def remember_secrets(texts: Iterable[tuple[Setting, str | None]], environ: Mapping[str, str]) -> None:
    """Collect them before any setting is parsed, since an error may quote its text."""
    remember(secrets_in_variables({**user_environment(), **environ}))
    for setting, text in texts:
        if text is not None and _may_contain_secrets(setting.name):
            remember(secrets_in_command(setting.split_values(text) if setting.many else [text]))


def shown_setting(name: str, text: str) -> str:
    """Return a setting's text as it may be shown and saved."""
    if name == "label":
        return hide(text)
    return shown_text(text) if _may_contain_secrets(name) else text
