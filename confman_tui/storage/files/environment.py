"""Describes how a result was measured: versions, machine, cluster and settings."""

import os
import platform
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from confman_tui import __version__
from confman_tui.core.machine.cores import usable_cores
from confman_tui.results.manifest import Machine
from confman_tui.settings import Settings

_PACKAGES = ("locust", "geventhttpclient", "gevent", "textual", "httpx")


def environment_document(settings: Settings, cluster: Mapping[str, Any]) -> dict[str, Any]:
    return {
        "version": __version__,
        "cluster": cluster_document(cluster),
        "settings": settings.to_redacted_dict(),
        "versions": software_versions(),
        "machine": machine(),
    }


def cluster_document(cluster: Mapping[str, Any]) -> dict[str, Any]:
    """Serialize the cluster. ``system``, ``cluster_id``, ``members`` and ``insecure`` appear only if set."""
    known = {name: cluster.get(name) for name in ("nodes", "leader", "term")}
    return known | {
        name: cluster[name] for name in ("system", "cluster_id", "members", "insecure") if cluster.get(name)
    }


@cache
def software_versions() -> dict[str, str]:
    from importlib import metadata  # slow to import

    found = {"confman-tui": __version__, "python": platform.python_version()}
    for name in _PACKAGES:
        try:
            found[name] = metadata.version(name)
        except metadata.PackageNotFoundError:
            found[name] = "not installed"
    found["platform"] = platform.platform()
    return found


@cache
def machine() -> dict[str, Any]:
    """Describe processor, memory and kernel, without the host name, since results may be shared."""
    return {
        "cpu_count": os.cpu_count(),
        "cpu_usable": usable_cores(),
        "cpu_model": _cpu_model(),
        "memory_bytes": _memory_bytes(),
        "system": platform.system(),
        "kernel": platform.release(),
        "architecture": platform.machine(),
    }


def _memory_bytes() -> int | None:
    try:
        return os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    except OSError, ValueError:
        return None


def _cpu_model() -> str:
    try:
        lines = Path("/proc/cpuinfo").read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        lines = []
    for line in lines:
        name, _, value = line.partition(":")
        if name.strip() == "model name" and value.strip():
            return value.strip()
    return platform.processor() or "unknown"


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
