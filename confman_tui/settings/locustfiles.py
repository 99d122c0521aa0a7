"""Turns the paths of ``--locustfile`` into scenarios. The files are only imported in workers."""

import os
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from string import ascii_uppercase

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import LOCUSTFILE, read_within
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.settings.scenarios import Scenario, Target
from confman_tui.settings.workload import Workload
from confman_tui.settings.workload_file import scenario_name_from_stem

DEFAULT_USERS, DEFAULT_DURATION_S = 10, 15.0
LOCUSTFILE_HOTKEYS = ascii_uppercase
"""The keyboard keys that start the locustfiles in the TUI, in order."""


def locustfile_scenarios(values: Iterable[str], workload: Scenario | None) -> tuple[Scenario, ...]:
    """Return a scenario for each value, which names one file, or several with commas between them. Raises UsageError
    if a file is missing, or a scenario would share its name with another."""
    files = dict.fromkeys(map(_paths_in, values))
    if len(files) > len(LOCUSTFILE_HOTKEYS):
        raise UsageError(
            f"--locustfile: {len(files)} files are too many; at most {len(LOCUSTFILE_HOTKEYS)} are allowed"
        )
    taken, found = {workload.name: "--workload"} if workload else {}, []
    for key, paths in zip(LOCUSTFILE_HOTKEYS, files, strict=False):
        for path in paths:
            _require_python_file(path)
        name = scenario_name_from_stem("-".join(path.stem for path in paths))
        first, *further = map(str, paths)
        if taken.setdefault(name, first) != first:
            raise UsageError(f"--locustfile: {first} and {taken[name]} are both the scenario {name}; rename one")
        load = replace(Workload.put_get(0.5), name=name, locustfile=first, further_locustfiles=tuple(further))
        found.append(Scenario(key, name, DEFAULT_USERS, DEFAULT_DURATION_S, Target.ANY, workload=load))
    return tuple(found)


def _paths_in(value: str) -> tuple[Path, ...]:
    is_one_path = os.path.isfile(value)  # noqa: PTH113 (it never raises)
    return tuple(Path(path).absolute() for path in ([value] if is_one_path else value.split(",")))


def _require_python_file(path: Path) -> None:
    if not (path.suffix == ".py" and os.path.isfile(path)):  # noqa: PTH113 (it never raises)
        raise UsageError(f"--locustfile: {path} is not a Python file; name an existing .py file")
    try:
        decode_text(read_within(LOCUSTFILE, path))
    except OSError as error:
        raise UsageError(f"--locustfile: {path} can't be read: {error.strerror}") from None
    except NotUtf8Error as error:
        raise UsageError(f"--locustfile: {path} {error}") from None
