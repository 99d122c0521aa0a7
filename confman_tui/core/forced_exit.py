"""Ends the program at once, without leaving behind the files that other threads have half written.
Like `confman_tui.core.signals`, this module imports next to nothing."""

from __future__ import annotations

import _thread
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, BinaryIO, NoReturn

if TYPE_CHECKING:
    from pathlib import Path

REMOVAL_TIMEOUT_S = 0.25
"""A hanging disk must not hold up the exit."""
_partial_paths: set[Path] = set()
_partial_paths_lock = _thread.allocate_lock()


@contextmanager
def partial_file(path: Path, mode: int) -> Iterator[BinaryIO]:
    """Create a file that is removed after the block or by `exit_now`, unless the block has renamed it. Whatever
    has that name is removed first, so no link is followed."""
    with _partial_paths_lock:
        path.unlink(missing_ok=True)
        file = open(path, "xb", opener=lambda name, flags: os.open(name, flags, mode))  # noqa: SIM115 (closed below)
        _partial_paths.add(path)
    try:
        with file:
            yield file
    finally:
        with suppress(OSError):
            path.unlink()
        with _partial_paths_lock:
            _partial_paths.discard(path)


def exit_now(code: int) -> NoReturn:
    """Exit whatever the threads are waiting for. Any thread or signal handler may call this."""
    removed = _thread.allocate_lock()
    removed.acquire()

    def remove_partial_files() -> None:
        _partial_paths_lock.acquire()  # never released, so that no thread begins another file
        for path in _partial_paths:
            with suppress(OSError):
                path.unlink()
        removed.release()

    try:
        _thread.start_new_thread(remove_partial_files, ())
        removed.acquire(timeout=REMOVAL_TIMEOUT_S)
    finally:
        os._exit(code)
