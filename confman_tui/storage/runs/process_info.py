"""Collects machine, version and process details for run manifests. That takes about 10 ms: do it once."""

import os
from dataclasses import dataclass

from confman_tui.results.manifest import Machine
from confman_tui.storage.files.environment import machine, machine_of, software_versions, without_python_and_platform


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
