"""Collects machine, version and process details for run manifests. That takes about 10 ms: do it once."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from confman_tui.results.manifest import Machine
from confman_tui.storage.files.environment import machine, software_versions


@dataclass(frozen=True, slots=True)
class RunEnvironment:
    """The details of a manifest that don't depend on the run."""

    versions: dict[str, str]
    machine: Machine
    pid: int
    started: float | None
    """When this process was started, in epoch seconds; None if the operating system does not report it."""
    identity: str = ""


def collect_environment() -> RunEnvironment:
    from confman_tui.core.machine.processes import identity_of, started_at  # imports psutil, which is slow

    return RunEnvironment(
        versions=without_python_and_platform(software_versions()),
        machine=machine_of(machine(), software_versions()),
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
