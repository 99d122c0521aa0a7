"""Notices that the disk of a local cluster's data and logs is full, even if only for a while."""

import os
import re
import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from confman_tui.core.clock import now
from confman_tui.core.machine import disk
from confman_tui.faults.control import FullDisk

MIN_FREE_BYTES = 1024 * 1024
MIN_FREE_INODES = 4
MAX_RESERVATION_BYTES = 256 * 1024 * 1024
"""A server may fail to reserve a file on a disk with less than this; etcd takes 64 MB at once. Only then does a node's
own complaint count."""
_NO_SPACE = re.compile(rb"no space left|enospc|disk (is )?full|not enough space")
_MAX_READ_BYTES = 256 * 1024


class DiskMonitor:
    """Thread-safe."""

    def __init__(self, folder: Path, logs: Sequence[Path]) -> None:
        self.latest: FullDisk | None = None
        """The latest time that the disk was seen to be full."""
        self._folder = folder
        self._log_offsets = dict.fromkeys(logs, 0)
        self._previous_free_bytes = MAX_RESERVATION_BYTES
        self._lock = threading.Lock()
        self._new_log_text()  # a kept folder has the logs of earlier starts

    def look(self) -> None:
        with suppress(OSError):
            usage = os.statvfs(self._folder)
            # a file system without a limit reports a total of 0
            if usage.f_blocks:
                self.record(usage.f_bavail * usage.f_frsize, usage.f_favail if usage.f_files else None)

    def record(self, free_bytes: int, free_inodes: int | None) -> None:
        with self._lock:
            # a node's complaint may be about the moment before the space was freed
            lowest = min(free_bytes, self._previous_free_bytes)
            self._previous_free_bytes = free_bytes
            has_complaint = lowest < MAX_RESERVATION_BYTES and _NO_SPACE.search(self._new_log_text().lower())
            lacks_inodes = free_inodes is not None and free_inodes < MIN_FREE_INODES
            if free_bytes < MIN_FREE_BYTES or lacks_inodes or has_complaint:
                self.latest = FullDisk(now(), str(self._folder.parent), lowest, lacks_inodes)

    def _new_log_text(self) -> bytes:
        texts = []
        for log, offset in self._log_offsets.items():
            with (
                suppress(OSError, disk.DamagedError),
                os.fdopen(disk.open_regular_file(log, os.O_RDONLY), "rb") as file,
            ):
                file.seek(max(offset, os.fstat(file.fileno()).st_size - _MAX_READ_BYTES))
                texts.append(file.read(_MAX_READ_BYTES))
                self._log_offsets[log] = file.tell()
        return b"\n".join(texts)
