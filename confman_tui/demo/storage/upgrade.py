"""Upgrades a demo cluster's data folder from an earlier storage format. `prepare` writes each new file beside the old
file, the caller commits the upgrade in ``cluster.json``, and `finish` replaces the old files. So an interruption or a
full disk leaves either the old folder unchanged, or an upgrade that `finish` completes at the next start."""

from collections.abc import Sequence
from pathlib import Path

from confman_tui.core.machine import disk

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
