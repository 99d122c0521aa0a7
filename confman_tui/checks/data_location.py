"""Checks that the nodes of a demo or launched cluster wrote to a disk."""

from __future__ import annotations

from confman_tui.core.errors import EXIT_OK
from confman_tui.core.machine.file_systems import FileSystem
from confman_tui.history.finding import Finding, FindingStatus

CHECK = "data in memory"


def data_location_finding(file_system: FileSystem) -> Finding | None:
    """Return a warning if the nodes' data was in memory; None otherwise."""
    if not file_system.in_memory:
        return None
    summary = f"fsync costs nothing in RAM ({file_system.name}); put TMPDIR, or --demo-data, on a disk"
    return Finding(CHECK, FindingStatus.WARNING, summary, EXIT_OK, CHECK)
