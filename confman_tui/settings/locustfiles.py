"""Turns the paths of ``--locustfile`` into scenarios. The files are only imported in workers."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from string import ascii_uppercase

from confman_tui.core.errors import UsageError
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.settings.scenarios import Scenario, Target
from confman_tui.settings.workload import Workload
from confman_tui.settings.workload_file import scenario_name_from_stem

DEFAULT_USERS, DEFAULT_DURATION_S = 10, 15.0
LOCUSTFILE_HOTKEYS = ascii_uppercase
"""The keyboard keys that start the locustfiles in the TUI, in order."""


def locustfile_scenarios(paths: Iterable[str], workload: Scenario | None) -> tuple[Scenario, ...]:
    """Return a scenario for each file. Raises UsageError if one is missing, or would share its name with another."""
    files = dict.fromkeys(Path(path).absolute() for path in paths)
    if len(files) > len(LOCUSTFILE_HOTKEYS):
        raise UsageError(
            f"--locustfile: {len(files)} files are too many; at most {len(LOCUSTFILE_HOTKEYS)} are allowed"
        )
    taken, found = {workload.name: "--workload"} if workload else {}, []
    for key, path in zip(LOCUSTFILE_HOTKEYS, files, strict=False):
        if not (path.suffix == ".py" and os.path.isfile(path)):  # noqa: PTH113 (it never raises)
            raise UsageError(f"--locustfile: {path} is not a Python file; name an existing .py file")
        _require_utf8(path)
        name = scenario_name_from_stem(path.stem)
        if taken.setdefault(name, str(path)) != str(path):
            raise UsageError(f"--locustfile: {path} and {taken[name]} are both the scenario {name}; rename one")
        load = replace(Workload.put_get(0.5), name=name, locustfile=str(path))
        found.append(Scenario(key, name, DEFAULT_USERS, DEFAULT_DURATION_S, Target.ANY, workload=load))
    return tuple(found)


def _require_utf8(path: Path) -> None:
    try:
        decode_text(path.read_bytes())
    except OSError as error:
        raise UsageError(f"--locustfile: {path} can't be read: {error.strerror}") from None
    except NotUtf8Error as error:
        raise UsageError(f"--locustfile: {path} {error}") from None
