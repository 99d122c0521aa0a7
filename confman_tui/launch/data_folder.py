"""The data folder of a demo cluster: a temporary one that is removed with it, or one that the user named."""

import contextlib
import fcntl
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Protocol

import msgspec

from confman_tui.clients.node_names import numbered_name
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.errors import UsageError
from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.core.machine.file_systems import folders_for_temporary_data
from confman_tui.core.machine.processes import exists
from confman_tui.core.paths import ensure_folder
from confman_tui.core.text.numbers import plural_s

_TEMP_FOLDER_PREFIX = "confman-demo-"
_OWNER_PID_PATTERN = re.compile(rf"{_TEMP_FOLDER_PREFIX}(\d+)-")
_CLUSTER_INFO_FILE = "cluster.json"
_FOLDER_FORMAT_VERSION = 2
_MAX_CLUSTER_INFO_BYTES = 64 * 1024


class _ClusterInfo(msgspec.Struct):
    format: int
    nodes: int
    system: str = "confman"


class StorageUpgrade(Protocol):
    """Rewrites the nodes' files of an earlier folder format, in two steps around the update of ``cluster.json``."""

    def prepare(self, node_folders: Sequence[Path]) -> None: ...

    def finish(self, node_folders: Sequence[Path]) -> None: ...


class DataFolder:
    """A demo cluster's locked data folder. It holds ``cluster.json`` with the node count, and a subfolder for each
    node's files (``node-1``, ``node-2`` …)."""

    def __init__(self, path: Path, nodes: int, *, temporary: bool, lock_fd: int) -> None:
        self.path = path
        self._temporary = temporary
        self._lock = lock_fd
        self._remover: ChildProcess | None = None
        self.node_folders = [path / numbered_name(number) for number in range(1, nodes + 1)]

    @classmethod
    def temporary(cls, nodes: int, system: str = "confman") -> DataFolder:
        """Create a temporary folder, on a disk if possible. `close` removes it; if this program is killed, a helper
        process does. Also removes the folders that killed programs left behind. Raises UsageError."""
        remove_abandoned_folders()
        try:
            path = _new_temporary_folder()
            folder = cls._open(path, nodes, system, temporary=True)
        except OSError as error:
            raise UsageError(
                f"The demo cluster can't write to the temporary folder {tempfile.gettempdir()}: {error.strerror}."
            ) from None
        with contextlib.suppress(OSError):
            folder._remover = start("confman_tui.launch.remover", str(path), own_session=True, is_supervised=False)
        return folder

    @classmethod
    def persistent(
        cls, path: Path, nodes: int, system: str = "confman", upgrade: StorageUpgrade | None = None
    ) -> DataFolder:
        """Open a folder named by the user, creating it if missing. Raises UsageError."""
        try:
            path.mkdir(parents=True, exist_ok=True)
            folder = cls._open(path.resolve(), nodes, system, temporary=False, upgrade=upgrade)
        except FileExistsError:
            raise UsageError(f"--demo-data {path} is not a folder; name a folder for the cluster's data.") from None
        except OSError as error:
            raise UsageError(
                f"--demo-data {path} can't be used: {error.strerror}; name a folder that you may write to."
            ) from None
        if sys.platform != "linux":
            with contextlib.suppress(OSError):
                folder._remover = start("confman_tui.launch.remover", own_session=True, is_supervised=False)
        return folder

    @classmethod
    def _open(
        cls, path: Path, nodes: int, system: str, *, temporary: bool, upgrade: StorageUpgrade | None = None
    ) -> DataFolder:
        _check_no_other_files(path)
        lock = _open_lock_file(path)
        try:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                owner = os.read(lock, 32).decode("ascii", "replace").strip()
                raise UsageError(
                    f"--demo-data {path} is in use by another running program (process {owner or 'unknown'}); "
                    "end that one first or name another folder."
                ) from None
            os.ftruncate(lock, 0)
            os.pwrite(lock, str(os.getpid()).encode(), 0)
            folder = cls(path, nodes, temporary=temporary, lock_fd=lock)
            _check_or_create_cluster_info(path, folder.node_folders, system, upgrade)
            for node in folder.node_folders:
                node.mkdir(mode=0o700, exist_ok=True)
        except BaseException:
            os.close(lock)
            raise
        return folder

    @property
    def inherited_fds(self) -> tuple[int, ...]:
        """Descriptors for the nodes to inherit, so that the folder is not removed while a node runs."""
        return (self._lock,) if self._temporary else ()

    def set_process_groups(self, groups: list[int]) -> None:
        """Tell the remover which process groups to kill if this program is killed."""
        if self._remover is not None:
            with contextlib.suppress(OSError):
                self._remover.send(groups)

    def close(self) -> None:
        if self._lock < 0:
            return
        if self._temporary:
            shutil.rmtree(self.path, ignore_errors=True)
        if self._remover is not None:
            self._remover.end(0.0)
        os.close(self._lock)
        self._lock = -1


def _new_temporary_folder() -> Path:
    """Create a folder in the best place that takes it. Raises OSError."""
    *better, last = folders_for_temporary_data()
    prefix = f"{_TEMP_FOLDER_PREFIX}{os.getpid()}-"
    for parent in better:
        with contextlib.suppress(OSError):
            return Path(tempfile.mkdtemp(prefix=prefix, dir=ensure_folder(parent)))
    return Path(tempfile.mkdtemp(prefix=prefix, dir=last))


def _check_no_other_files(path: Path) -> None:
    others = sorted(entry.name for entry in path.iterdir() if entry.name not in ("lock", ".DS_Store"))
    if others and _CLUSTER_INFO_FILE not in others:
        raise UsageError(
            f"--demo-data {path} holds other files ({others[0]}) and no demo cluster; name an empty or new folder."
        )


def _open_lock_file(path: Path) -> int:
    try:
        return disk.open_regular_file(path / "lock", os.O_RDWR | os.O_CREAT)
    except DamagedError as error:
        raise UsageError(f"--demo-data {path} can't be used: {error}; name another folder.") from None


def _check_or_create_cluster_info(
    path: Path, nodes: Sequence[Path], system: str, upgrade: StorageUpgrade | None
) -> None:
    layout = path / _CLUSTER_INFO_FILE
    if not layout.exists() and not layout.is_symlink():
        info = _ClusterInfo(_FOLDER_FORMAT_VERSION, len(nodes), system)
        disk.save_file(layout, msgspec.json.encode(info), fsync=False)
        return
    try:
        found = msgspec.json.decode(disk.read_regular_file(layout, _MAX_CLUSTER_INFO_BYTES), type=_ClusterInfo)
    except (msgspec.DecodeError, RecursionError, UnicodeDecodeError, DamagedError) as error:
        raise UsageError(f"--demo-data {path} has an unreadable cluster.json ({error}); name another folder.") from None
    if found.format > _FOLDER_FORMAT_VERSION:
        raise UsageError(
            f"--demo-data {path} was made by a newer version of this program, whose files this one does not read; "
            "use that version, or name another folder."
        )
    if found.system != system:
        raise UsageError(
            f"--demo-data {path} was made for {found.system}, not {system}; "
            f"use --system {found.system} or name another folder."
        )
    if found.nodes != len(nodes):
        raise UsageError(
            f"--demo-data {path} was made for {found.nodes} node{plural_s(found.nodes)}, not {len(nodes)}; "
            f"use --demo-nodes {found.nodes} or name another folder."
        )
    if upgrade is None:
        return
    if found.format < _FOLDER_FORMAT_VERSION:
        _upgrade_format(path, nodes, upgrade)
    upgrade.finish(nodes)


def _upgrade_format(path: Path, nodes: Sequence[Path], upgrade: StorageUpgrade) -> None:
    try:
        upgrade.prepare(nodes)
        info = _ClusterInfo(_FOLDER_FORMAT_VERSION, len(nodes))
        disk.save_file(path / _CLUSTER_INFO_FILE, msgspec.json.encode(info), fsync=True)
    except DamagedError as error:
        raise UsageError(
            f"--demo-data {path} was made by an earlier version, and can't be upgraded: {error}. Nothing was changed; "
            f"to continue with what the other nodes hold, remove the folder {error.path.parent}."
        ) from None
    except OSError as error:
        raise UsageError(
            f"--demo-data {path} was made by an earlier version, and can't be upgraded: {error.strerror}. Nothing was "
            "changed; the upgrade needs as much space again as the folder has."
        ) from None


def remove_abandoned_folders() -> None:
    """Remove the temporary folders of programs that were killed together with their remover process."""
    for path in (path for parent in folders_for_temporary_data() for path in parent.glob(f"{_TEMP_FOLDER_PREFIX}*")):
        owner = _OWNER_PID_PATTERN.match(path.name)
        if owner is not None and not exists(int(owner[1])):
            with contextlib.suppress(OSError):
                remove_folder_if_unused(path)


def remove_folder_if_unused(path: Path) -> None:
    """Remove a temporary folder that belongs to this user; raise OSError if a process still holds its lock. The lock
    decides, because the owner's pid means nothing in another pid namespace."""
    if path.is_symlink() or path.stat().st_uid != os.getuid():
        return
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(FileNotFoundError):
            lock = os.open(path / "lock", os.O_RDWR | os.O_CLOEXEC)
            stack.callback(os.close, lock)
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        shutil.rmtree(path, ignore_errors=True)
