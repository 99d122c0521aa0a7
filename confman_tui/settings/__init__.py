"""Settings: combines flags, environment, settings file and defaults into one frozen `Settings`."""

from confman_tui.settings.options import Settings
from confman_tui.settings.resolution import ResolvedSettings, check_key_bindings, from_fields, resolve
from confman_tui.settings.sources.origins import Rank

__all__ = [
    "Rank",
    "ResolvedSettings",
    "Settings",
    "check_key_bindings",
    "from_fields",
    "resolve",
]
