"""Collects machine, version and process details for run manifests, once, since that takes about 10 ms."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from confman_tui.core.processes import started_at
from confman_tui.results.files.environment import machine, versions
from confman_tui.results.store.git import commit_of
from confman_tui.results.store.manifest import Machine


@dataclass(frozen=True, slots=True)
class RunEnvironment:
    """The manifest details that are the same for all runs of one process."""

    versions: dict[str, str]
    machine: Machine
    git_commit: str
    git_branch: str
    pid: int
    started: float | None
    """When this process was started, in epoch seconds; None if the operating system does not report it."""


def collect_environment() -> RunEnvironment:
    commit, branch = commit_of(Path())
    return RunEnvironment(
        versions=package_versions(versions()),
        machine=machine_of(machine(), versions()),
        git_commit=commit,
        git_branch=branch,
        pid=os.getpid(),
        started=started_at(os.getpid()),
    )


def package_versions(versions: Mapping[str, str]) -> dict[str, str]:
    return {name: version for name, version in versions.items() if name not in ("python", "platform")}


def machine_of(machine_json: Mapping[str, Any], versions: Mapping[str, str]) -> Machine:
    return Machine(
        cores=machine_json["cpu_usable"] or machine_json["cpu_count"],
        model=machine_json["cpu_model"],
        memory_bytes=machine_json["memory_bytes"],
        kernel=f"{machine_json['system']} {machine_json['kernel']}",
        python=versions["python"],
    )
