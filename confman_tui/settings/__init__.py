"""Settings: combines flags, environment, settings file and defaults into one frozen `Settings`."""

from confman_tui.settings.options import Settings
from confman_tui.settings.resolution import ResolvedSettings, check_key_bindings, from_fields, resolve
from confman_tui.settings.sources.origins import Origin, Rank
from confman_tui.settings.values import VerifyMode

__all__ = [
    "Origin",
    "Rank",
    "ResolvedSettings",
    "Settings",
    "VerifyMode",
    "check_key_bindings",
    "from_fields",
    "resolve",
]
