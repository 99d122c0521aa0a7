"""Collects machine, version, commit and process details for run manifests. That takes about 10 ms: do it once."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from confman_tui.results.manifest import Machine
from confman_tui.storage.files.environment import machine, software_versions

_MAX_SYMBOLIC_REFS = 5
_MAX_FILE_BYTES = 4 * 1024 * 1024
_COMMIT_ID_PATTERN = r"[0-9a-f]{40}|[0-9a-f]{64}"


@dataclass(frozen=True, slots=True)
class RunEnvironment:
    """The details of a manifest that don't depend on the run. Only the commit and branch can change."""

    versions: dict[str, str]
    machine: Machine
    git_commit: str
    git_branch: str
    pid: int
    started: float | None
    """When this process was started, in epoch seconds; None if the operating system does not report it."""
    identity: str = ""

    def with_current_commit(self) -> RunEnvironment:
        commit, branch = commit_of(Path())
        return replace(self, git_commit=commit, git_branch=branch)


def collect_environment() -> RunEnvironment:
    from confman_tui.core.machine.processes import identity_of, started_at  # imports psutil, which is slow

    commit, branch = commit_of(Path())
    return RunEnvironment(
        versions=without_python_and_platform(software_versions()),
        machine=machine_of(machine(), software_versions()),
        git_commit=commit,
        git_branch=branch,
        pid=os.getpid(),
        started=started_at(os.getpid()),
        identity=identity_of(os.getpid()),
    )


def without_python_and_platform(versions: Mapping[str, str]) -> dict[str, str]:
    return {name: version for name, version in versions.items() if name not in ("python", "platform")}


def machine_of(machine_json: Mapping[str, Any], versions: Mapping[str, str]) -> Machine:
    """Build a manifest's `Machine` from the machine details and versions in the form of a result's JSON file."""
    return Machine(
        cores=machine_json["cpu_usable"] or machine_json["cpu_count"],
        model=machine_json["cpu_model"],
        memory_bytes=machine_json["memory_bytes"],
        kernel=f"{machine_json['system']} {machine_json['kernel']}",
        python=versions["python"],
    )


def commit_of(folder: Path) -> tuple[str, str]:
    """Return (commit, branch) of the repository that contains the folder; either is empty if there is none. Reads
    git's files (gitrepository-layout(5)), since git may be missing or slow."""
    try:
        here = folder.absolute()
        for above in (here, *here.parents):
            if (found := _git_folder(above / ".git")) is not None:
                return _head_commit_and_branch(found)
    except OSError, ValueError:
        pass  # an unreadable repository counts as none, and a folder that was removed has none
    return "", ""


def _git_folder(path: Path) -> Path | None:
    """Resolve ``.git``, which in a worktree or submodule is a file that points to the folder."""
    if path.is_dir():
        return path if (path / "HEAD").is_file() else None
    if not path.is_file():
        return None
    named = re.fullmatch(r"gitdir: (.+)\n?", _read_text(path))
    return (path.parent / named[1]) if named else None


def _head_commit_and_branch(git_dir: Path) -> tuple[str, str]:
    # files shared between worktrees are in another folder
    common = git_dir / "commondir"
    shared = (git_dir / _read_text(common).strip()) if common.is_file() else git_dir
    name = "HEAD"
    for _ in range(_MAX_SYMBOLIC_REFS):
        value = _read_ref(git_dir, shared, name)
        named = re.fullmatch(r"ref: (refs/[^\s]+)", value)
        if named is None:
            commit = value if re.fullmatch(_COMMIT_ID_PATTERN, value) else ""
            return commit, name.removeprefix("refs/heads/") if name != "HEAD" else ""
        name = named[1]
        if ".." in name:
            break
    return "", ""


def _read_ref(git_dir: Path, common_dir: Path, ref_name: str) -> str:
    for place in (git_dir, common_dir):
        if (place / ref_name).is_file():
            return _read_text(place / ref_name).strip()
    packed = common_dir / "packed-refs"
    for line in _read_text(packed).splitlines() if packed.is_file() else ():
        commit, _, ref = line.partition(" ")
        if ref == ref_name:
            return commit
    return ""


def _read_text(path: Path) -> str:
    if path.stat().st_size > _MAX_FILE_BYTES:
        raise ValueError("larger than any of git's files of that kind")
    return path.read_text(encoding="utf-8")
