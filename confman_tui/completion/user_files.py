"""The candidates that come from the user's files: run IDs, contexts and paths."""

import os
from pathlib import Path

from confman_tui.core.paths import config_file
from confman_tui.settings.options.results import DEFAULT_OUTPUT_DIR
from confman_tui.settings.sources import settings_file
from confman_tui.settings.sources.precedence import Flags, origins_of
from confman_tui.settings.values import parse_file_path, parse_folder_path


def run_ids(flags: Flags) -> list[str]:
    """Return ``latest`` and the saved runs' IDs, newest first. Raises UsageError for a bad settings file.

    `RunStore` is not used: it is slow to import, reads every manifest, and may copy results."""
    runs = _output_dir(flags) / "runs"
    ids = [name for name in _names_in(runs) if os.path.lexists(runs / name / "run.json")]
    if not ids:
        return []
    return ["latest", *reversed(ids)]


def context_names(flags: Flags) -> list[str]:
    return list(settings_file.read(_settings_path(flags)).contexts)


def paths_beside(typed: str) -> list[str]:
    """Return the visible entries of the folder that a partly typed path is in. Folders end with a slash."""
    parent = typed[: typed.rfind("/") + 1]
    folder = Path(parent).expanduser()
    paths = []
    for name in _names_in(folder):
        slash = "/" if (folder / name).is_dir() else ""
        paths.append(parent + name + slash)
    return paths


def _names_in(folder: Path) -> list[str]:
    try:
        return sorted(path.name for path in folder.iterdir() if not path.name.startswith("."))
    except OSError:
        return []


def _settings_path(flags: Flags) -> Path:
    if "config" in flags:
        return parse_file_path(str(flags["config"]))
    return config_file()


def _output_dir(flags: Flags) -> Path:
    path = _settings_path(flags)
    origin = origins_of(flags, os.environ, settings_file.read(path), path).get("output-dir")
    if origin is None or origin.text is None:
        return Path(DEFAULT_OUTPUT_DIR)
    return parse_folder_path(origin.text)
