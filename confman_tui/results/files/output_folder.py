"""Writes files so that a full disk, a read-only folder or a kill leaves earlier results intact.

A file is written under a temporary name, and renamed only when it is complete and on the disk.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TextIO

from confman_tui.core.errors import UsageError
from confman_tui.core.processes import exists

_STAGING = ".confman-tui-"
_PARTIAL = ".part"
_TRIAL = b"confman-tui\n" * 512


class ResultsError(UsageError):
    """A results file that can't be written or read; the sentence names it."""


class LeftOutError(ResultsError):
    """A results file that is skipped; ``problem`` names the file and what is wrong with it."""

    def __init__(self, problem: str) -> None:
        super().__init__(f"{problem}, so it is left out")
        self.problem = problem


def os_error_text(error: OSError) -> str:
    """Why a file operation failed, in words."""
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return "the disk is full"
    if error.errno in (errno.EACCES, errno.EPERM):
        return "permission denied"
    if error.errno == errno.EROFS:
        return "the file system is read-only"
    return (error.strerror or str(error)).lower()


def path_of(directory: Path, tier: str, scenario: str, kind: str) -> Path:
    """The file of a scenario's results, such as ``small-write-1u_summary.json`` for the kind ``summary.json``."""
    return directory / f"{tier}-{scenario}_{kind}"


def check_writable(directory: Path) -> None:
    """Create the folder if it is missing, and check that it is writable by writing to it.

    Permissions alone would not show root's rights, read-only mounts and quotas. Incomplete files left by killed runs
    are removed.

    Raises:
        ResultsError: names the folder and why.
    """
    try:
        if directory.exists() and not directory.is_dir():
            raise ResultsError(f"--output-dir: {directory} is a file; it must be a folder")
        directory.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=directory, prefix=_STAGING) as trial:
            trial.write(_TRIAL)
            trial.flush()
            os.fsync(trial.fileno())
    except OSError as error:
        raise ResultsError(f"--output-dir: results can't be written to {directory}: {os_error_text(error)}") from error
    _remove_leftovers(directory)


def _remove_leftovers(directory: Path) -> None:
    """Remove the staging folders and half-written files of processes that are gone."""
    for left in directory.glob(f"{_STAGING}*"):
        if left.is_dir() and _is_gone(left.name.removeprefix(_STAGING)):
            shutil.rmtree(left, ignore_errors=True)
    for left in directory.glob(f".*{_PARTIAL}"):
        if _is_gone(left.name.removesuffix(_PARTIAL).rpartition(".")[2]):
            with contextlib.suppress(OSError):
                left.unlink()


def _is_gone(pid: str) -> bool:
    return pid.isascii() and pid.isdecimal() and len(pid) < 10 and not exists(int(pid))


def partial_of(path: Path) -> Path:
    """The temporary name of an incomplete file. Files of processes that are gone are removed at the next start."""
    return path.with_name(f".{path.name}.{os.getpid()}{_PARTIAL}")


def sync_file(path: Path) -> None:
    """Wait until the file is on the disk; raises OSError."""
    with path.open("rb") as stream:
        os.fsync(stream.fileno())


def _is_open_end(path: Path) -> bool:
    """Whether somebody reads from there already, so that another file in its place would reach nobody."""
    try:
        found = path.stat()
        return not stat.S_ISREG(found.st_mode) or any(os.path.samestat(found, os.fstat(number)) for number in (1, 2))
    except OSError:
        return False


def keep_rights(old: Path, new: Path) -> None:
    """Those who could read a file can read its successor, and nobody else; as far as this user may arrange that."""
    with contextlib.suppress(OSError):
        found = old.stat()
        new.chmod(found.st_mode & 0o777)
        os.chown(new, found.st_uid if os.geteuid() == 0 else -1, found.st_gid)


@contextmanager
def replacing(path: Path) -> Iterator[TextIO]:
    """A text stream that replaces the file when the block ends without an error. Until then, the earlier file stays.

    A link stays, and what it leads to is replaced. Pipes, devices, and files that this program's output goes to are
    written to as they are; so are files that can't be replaced, because their folder is read-only or they are mounted
    into a container.

    Raises:
        ResultsError: it can't be written.
    """
    target = Path(os.path.realpath(path))
    partial = partial_of(target)
    try:
        if _is_open_end(path):
            with path.open("a", encoding="utf-8", newline="") as stream:
                yield stream
            return
        if target.is_file() and not os.access(target.parent, os.W_OK):
            with target.open("w", encoding="utf-8", newline="") as stream:
                yield stream
            return
        with partial.open("w", encoding="utf-8", newline="") as stream:
            keep_rights(target, partial)
            yield stream
            stream.flush()
            os.fsync(stream.fileno())
        try:
            partial.replace(target)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
            shutil.copyfile(partial, target)
    except OSError as error:
        raise ResultsError(f"{path} can't be written: {os_error_text(error)}") from error
    finally:
        with contextlib.suppress(OSError):
            partial.unlink(missing_ok=True)


def remove(path: Path) -> None:
    """Remove a file of an earlier run, if it exists, because it would contradict the present one.

    Raises:
        ResultsError: it can't be removed.
    """
    try:
        path.unlink(missing_ok=True)
    except OSError as error:
        raise ResultsError(f"{path} can't be removed: {os_error_text(error)}") from error


def scratch_folder(directory: Path) -> Path:
    """Return the path of this process's hidden folder, which the next start removes if this process is killed."""
    return directory / f"{_STAGING}{os.getpid()}"


def publish(files: Mapping[Path, Path]) -> tuple[Path, ...]:
    """Copy each file to its target, which is always either the old file or the new one, and return the targets.
    Files that were never written are left out.

    Not a hard link: stock Locust with ``--csv``, or an editor, would write into the file and so change the saved run.

    Raises:
        ResultsError: a file can't be copied; it and the following ones are missing, and earlier files stay intact.
    """
    placed = []
    for file, target in files.items():
        copy = partial_of(target)
        try:
            sync_file(file)
            shutil.copyfile(file, copy)
            sync_file(copy)
            keep_rights(target, copy)
            copy.replace(target)
            placed.append(target)
        except FileNotFoundError:
            continue
        except OSError as error:
            raise ResultsError(f"{target} can't be written: {os_error_text(error)}") from error
        finally:
            with contextlib.suppress(OSError):
                copy.unlink()
    return tuple(placed)
