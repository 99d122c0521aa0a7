"""Checks that the nodes of a demo or launched cluster wrote to a disk, and that it had room."""

from __future__ import annotations

from typing import TYPE_CHECKING

from confman_tui.faults.control import FullDisk
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement

if TYPE_CHECKING:
    from confman_tui.core.machine.file_systems import FileSystem

CHECK = "data in memory"
DISK_SPACE_CHECK = "disk space"


class DataInMemory(Statement, frozen=True):
    kind = "data_in_memory"
    file_system: str


def data_location_finding(file_system: FileSystem) -> Finding | None:
    """Return a warning if the nodes' data was in memory; None otherwise."""
    if not file_system.in_memory:
        return None
    return Finding.of_check(CHECK, FindingStatus.WARNING, DataInMemory(file_system.name))


class DiskFull(Statement, frozen=True):
    kind = "disk_full"
    folder: str
    free_bytes: int
    lacks_inodes: bool = False
    was_before_run: bool = False


def full_disk_finding(full: FullDisk | None, run_began_at: float = 0.0, *, as_trial: bool = False) -> Finding | None:
    """Return a warning, or make a trial inconclusive. A disk that was full before the run counts too, since a node may
    not have recovered from that."""
    if full is None:
        return None
    found = DiskFull(full.folder, full.free_bytes, full.lacks_inodes, was_before_run=full.at < run_began_at)
    return Finding.of_check(DISK_SPACE_CHECK, FindingStatus.INCONCLUSIVE if as_trial else FindingStatus.WARNING, found)
