"""Looks a varied variable up among the settings of a Confman build, which tells a real one from a misspelled one."""

from collections.abc import Iterable
from difflib import get_close_matches

from confman_tui.observer.builds.dotnet_config import BASE_FILE, read_config
from confman_tui.observer.builds.node_settings import is_secret_setting
from confman_tui.systems.launch import LaunchKind, LaunchSpec

_MIN_SIMILARITY = 0.9
"""Names in one section share their beginning: ``Raft__BatchMaxSize`` and ``Raft__BatchMaxWaitMs`` have 0.79."""


def names_in_build(spec: LaunchSpec | None) -> list[str]:
    """Return the names in the ``appsettings.json`` of a Confman build; none for anything else."""
    if spec is None or spec.kind is not LaunchKind.CONFMAN:
        return []
    try:
        return [entry.name for entry in read_config(spec.source / BASE_FILE).values()]
    except OSError, ValueError:
        return []


def closest_setting(variable: str, names: Iterable[str]) -> str:
    """Return the variable itself if it sets one of these settings, else a variable that would and is spelled almost
    like it; empty if there is none."""
    name_by_key = {name.lower(): name for name in names}
    key = variable.replace("__", ":").lower()
    if key in name_by_key:
        return variable
    public_keys = [key for key, name in name_by_key.items() if not is_secret_setting(name)]
    similar = get_close_matches(key, public_keys, n=1, cutoff=_MIN_SIMILARITY)
    return name_by_key[similar[0]].replace(":", "__") if similar else ""
