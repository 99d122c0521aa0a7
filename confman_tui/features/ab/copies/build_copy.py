"""Copies the build that Confman's nodes run into a folder that ``--launch`` takes.

The numbers and booleans that runs record become variables, so that an experiment can name those that differ. All other
settings go into the copy's one ``appsettings.json``, wherever they came from. That includes the API keys.
"""

import json
import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import msgspec
import psutil

from confman_tui.clients.addresses import port_of
from confman_tui.core.machine.processes import precise_start, still_runs
from confman_tui.features.ab.copies.code import NotCopiedError, copy_code
from confman_tui.features.ab.copies.portable import portable_settings
from confman_tui.observer.builds.dotnet_config import BASE_FILE, Config, ProcessConfig, config_of
from confman_tui.observer.builds.node_settings import recorded_entries, settings_of, value_of
from confman_tui.observer.reader_messages import NodeBuild
from confman_tui.systems.launch import CONFMAN_PROGRAM


class BuildCopy(msgspec.Struct, frozen=True, kw_only=True):
    folder: Path
    hash: str
    """Of its code, as runs record it."""
    values: Mapping[str, str]
    """Its numbers and booleans, by a name such as ``Audit:Enabled``."""
    names_in_files: tuple[str, ...]
    """The settings that the user's files name."""
    left_out: tuple[str, ...]
    nodes: int


def copy_build(
    processes: Sequence[NodeBuild], nodes: Sequence[str], target: Path, before_step: Callable[[], None]
) -> BuildCopy:
    """Copy what these processes run into a new folder. ``nodes`` are the URLs of their whole cluster. Raises
    NotCopiedError, ValueError or one of `PROCESS_ERRORS`. ``before_step`` is called often, and may wait."""
    first = processes[0]
    assembly = Path(os.fsdecode(first.assembly))
    if assembly.name != CONFMAN_PROGRAM:
        raise NotCopiedError("only Confman can be launched from its build")
    started = precise_start(psutil.Process(first.pid))
    configs = []
    for process in processes:
        before_step()
        configs.append(_unchanged_config(process))
    copy_code(assembly, started, first.hash, target, before_step)

    portable = portable_settings(configs, {port_of(node) for node in nodes})
    values = _numbers_and_booleans(portable.kept)
    others = {name: text for name, text in portable.kept.values() if name not in values}
    (target / BASE_FILE).write_text(json.dumps(others, indent=2, sort_keys=True), encoding="utf-8")
    return BuildCopy(
        folder=target,
        hash=first.hash,
        values=values,
        names_in_files=configs[0].names_in_files,
        left_out=portable.left_out,
        nodes=len(nodes),
    )


def _unchanged_config(build: NodeBuild) -> ProcessConfig:
    """Read a process's settings again, since their strings and secrets are not recorded."""
    process = psutil.Process(build.pid)
    assembly = Path(os.fsdecode(build.assembly))
    config = config_of(process, assembly)
    is_unchanged = settings_of(process, assembly, precise_start(process)) == build.settings
    if not (is_unchanged and still_runs(build.pid, build.identity)):
        raise NotCopiedError("the settings are not those that the nodes have loaded")
    return config


def _numbers_and_booleans(config: Config) -> dict[str, str]:
    """Return those that are no secret, and whose name a variable can have."""
    values = {}
    for name, text in recorded_entries(config):
        value = value_of(text)
        fits_variable = name.isprintable() and "=" not in name and "__" not in name and name == name.strip() != ""
        if value is not None and fits_variable:
            values[name] = str(value).lower() if isinstance(value, bool) else text
    return values
