"""Brings the data folder of a demo cluster that an earlier version wrote to the present format.

Every file is first written anew beside the old one (`prepare`). Then the caller changes ``cluster.json``, from which on
only the new files count, and the new files replace the old ones (`finish`). So an upgrade that is interrupted or finds
the disk full leaves either the old folder as it was, or a new one that `finish` completes at the next start.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from confman_tui.demo.storage import disk

_NEW_FILE_SUFFIX = ".upgraded"


def prepare(node_folders: Sequence[Path]) -> None:
    """Write the new files beside the old ones. Raises DamagedError or OSError, leaving the folders as before."""
    from confman_tui.demo.storage import format_1  # slow to import, and hardly ever needed

    _remove_new_files(node_folders)
    try:
        for node in filter(Path.is_dir, node_folders):
            format_1.rewrite(node, lambda file: file.with_name(file.name + _NEW_FILE_SUFFIX))
            disk.sync_folder(node)
    except BaseException:
        _remove_new_files(node_folders)
        raise


def finish(node_folders: Sequence[Path]) -> None:
    """Replace the old files with the new files from `prepare`; safe to repeat. Raises OSError."""
    for node in node_folders:
        fresh = list(node.glob(f"*{_NEW_FILE_SUFFIX}"))
        for file in fresh:
            file.replace(file.with_name(file.name.removesuffix(_NEW_FILE_SUFFIX)))
        if fresh:
            disk.sync_folder(node)


def _remove_new_files(node_folders: Sequence[Path]) -> None:
    for node in node_folders:
        for file in node.glob(f"*{_NEW_FILE_SUFFIX}"):
            file.unlink()
