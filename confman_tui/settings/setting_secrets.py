"""Collects the secrets in the settings and the environment, and keeps them out of the settings that are shown."""

from collections.abc import Iterable, Mapping

from confman_tui.core.environment import user_environment
from confman_tui.core.secret import hide, hide_in_message, hide_in_own_text, known_secrets, remember
from confman_tui.core.text.secret_forms import remember_inherited, secrets_in_command, shown_text, shown_variable
from confman_tui.settings.setting import Setting

_ENDPOINTS = ("nodes", "host")


def _is_for_another_program(name: str) -> bool:
    """Return whether a setting's value is a command, or a command's variables or arguments."""
    return name in ("launch-env", "vary", "locust-args") or name.endswith("-cmd")


def remember_secrets(texts: Iterable[tuple[Setting, str | None]], environ: Mapping[str, str]) -> None:
    """Collect them before any setting is parsed, since an error may quote its text."""
    remember_inherited({**user_environment(), **environ})
    for setting, text in texts:
        if text is None:
            continue
        words = setting.split_values(text) if setting.many else [text]
        if setting.name in _ENDPOINTS or _is_for_another_program(setting.name):
            remember(secrets_in_command(words))
        elif setting.name == "system-option":
            # An option's name, such as key_prefix, proves nothing alone, but it confirms a suspect.
            remember(secrets_in_command(words).intersection(known_secrets()))


def shown_setting(name: str, text: str) -> str:
    """Return a setting's text as it may be shown and saved."""
    if name == "label":
        return hide_in_own_text(text)
    if name in _ENDPOINTS:
        return shown_text(text, hide_in_own_text)
    return shown_text(text) if _is_for_another_program(name) else text


def shown_assignment(name: str, key: str, value: str) -> str:
    """Return one ``KEY=VALUE`` of a setting as it may be shown and saved."""
    hide_known = hide if _is_for_another_program(name) else hide_in_own_text
    return f"{key}={shown_variable(key, value, hide_known)}"


def shown_error(name: str, error: ValueError) -> str:
    """Return why a setting's text is invalid, which may quote that text."""
    return hide_in_message(str(error)) if _is_for_another_program(name) else str(error)
