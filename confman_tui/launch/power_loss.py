"""``--lose-unsynced``: makes killed nodes lose the data that has never reached the disk."""

import os
import stat
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from confman_tui.core.clock import now
from confman_tui.core.machine import disk
from confman_tui.core.machine.folder_files import FolderFile, files_in
from confman_tui.core.machine.unsynced import unsynced_ranges, zero_ranges
from confman_tui.faults.control import UnsyncedLoss


class UnsyncedData(NamedTuple):
    """What a node's folder had not synced when the node was stopped."""

    files: Sequence[tuple[FolderFile, list[range]]]
    has_written: bool
    errors: Sequence[str]


class PowerLoss:
    """Works on the folders of one temporary cluster, without this program's ``own_files``. Not thread-safe."""

    def __init__(self, own_files: Collection[str]) -> None:
        self._own_files = own_files
        self._versions_when_ready: dict[Path, set[tuple[str, int, int]]] = {}

    def sync_once(self, folders: Iterable[Path]) -> None:
        """Sync what the nodes wrote while they started. Consul, for one, never syncs its ID, and can't start without
        it. That is true only of a cluster's first half minute, and would hide every other result."""
        for folder in folders:
            if folder not in self._versions_when_ready:
                files = files_in(folder, self._own_files)
                self._versions_when_ready[folder] = set(map(_version_of, files))
                for file in files:
                    with suppress(OSError), file.opened() as fd:
                        disk.sync_file(fd)

    def find(self, folder: Path) -> UnsyncedData:
        """Look at the files of a node that will never run again, but is not killed yet: ext4 writes out a file that was
        truncated as soon as it is closed."""
        files = files_in(folder, self._own_files)
        unsynced = []
        errors = []
        for file in {file.identity: file for file in files}.values():
            try:
                with file.opened() as fd:
                    ranges = unsynced_ranges(fd)
            except OSError as error:
                errors.append(_error_text(file, error))
                continue
            if ranges:
                unsynced.append((file, ranges))
        versions = {_version_of(file) for file in files if file.status.st_size}
        return UnsyncedData(unsynced, not versions <= self._versions_when_ready.get(folder, set()), errors)


def drop_unsynced(node: str, data: UnsyncedData) -> UnsyncedLoss:
    """Zero the unsynced data of a node, by URL, whose processes have ended."""
    lost_bytes = {}
    errors = list(data.errors)
    for file, ranges in data.files:
        try:
            if size := _zero(file, ranges):
                lost_bytes[_shown_name(file)] = size
        except OSError as error:
            errors.append(_error_text(file, error))
    return UnsyncedLoss(node, now(), lost_bytes, data.has_written or bool(lost_bytes), tuple(errors))


def _zero(file: FolderFile, ranges: Sequence[range]) -> int:
    """Zero the ranges even of a read-only file, as some stores make their snapshots. Raises OSError."""
    mode = stat.S_IMODE(file.status.st_mode)
    with file.opened() as reading:
        os.fchmod(reading, mode | stat.S_IWUSR)
        try:
            with file.opened(os.O_RDWR) as fd:
                return zero_ranges(fd, ranges)
        finally:
            os.fchmod(reading, mode)


def _version_of(file: FolderFile) -> tuple[str, int, int]:
    return file.name, file.status.st_size, file.status.st_mtime_ns


def _shown_name(file: FolderFile) -> str:
    return os.fsencode(file.name).decode(errors="replace")


def _error_text(file: FolderFile, error: OSError) -> str:
    return f"{_shown_name(file)}: {error.strerror or error}"
