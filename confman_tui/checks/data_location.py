"""Checks that the nodes of a demo or launched cluster wrote to a disk."""

from __future__ import annotations

from confman_tui.core.machine.file_systems import FileSystem
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement

CHECK = "data in memory"


class DataInMemory(Statement, frozen=True):
    kind = "data_in_memory"
    file_system: str


def data_location_finding(file_system: FileSystem) -> Finding | None:
    """Return a warning if the nodes' data was in memory; None otherwise."""
    if not file_system.in_memory:
        return None
    return Finding.of_check(CHECK, FindingStatus.WARNING, DataInMemory(file_system.name))
