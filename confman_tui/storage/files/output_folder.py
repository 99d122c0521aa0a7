"""Writes each file under a temporary name until it is fsynced, so a failed write or a kill keeps earlier results."""

import contextlib
import errno
import io
import os
import shutil
import stat
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import IO, TextIO

from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import FileTooLargeError
from confman_tui.core.machine.atomic_file import PARTIAL_SUFFIX, atomic_write
from confman_tui.core.paths import ensure_output_folder
from confman_tui.core.secret import hide_in_output

_SCRATCH_PREFIX = ".confman-tui-"
_WRITE_TEST_CONTENT = b"confman-tui\n" * 512


@contextmanager
def reporting_errors(report: Callable[[str], None]) -> Iterator[None]:
    """Pass the message of a ResultsError to ``report``, and continue after the block."""
    try:
        yield
    except ResultsError as error:
        report(str(error))


def os_error_text(error: OSError) -> str:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return "the disk is full"
    if error.errno in (errno.EACCES, errno.EPERM):
        return "permission denied"
    if error.errno == errno.EROFS:
        return "the file system is read-only"
    text = error.strerror or str(error)
    return text if isinstance(error, FileTooLargeError) else text.lower()


def path_of(directory: Path, tier: str, scenario: str, suffix: str) -> Path:
    """Return a result file's path, such as ``small-write-1u_summary.json`` for the suffix ``summary.json``."""
    return directory / f"{tier}-{scenario}_{suffix}"


def check_writable(directory: Path) -> None:
    """Create the folder, remove leftovers of killed runs, and write a test file. Permission bits alone would not reveal
    a read-only mount, a full quota or root's access. Raises ResultsError."""
    try:
        if directory.exists() and not directory.is_dir():
            raise ResultsError(f"--output-dir: {directory} is a file; it must be a folder")
        ensure_output_folder(directory)
        with tempfile.NamedTemporaryFile(dir=directory, prefix=_SCRATCH_PREFIX) as trial:
            trial.write(_WRITE_TEST_CONTENT)
            trial.flush()
            os.fsync(trial.fileno())
    except OSError as error:
        raise ResultsError(f"--output-dir: results can't be written to {directory}: {os_error_text(error)}") from error
    _remove_leftovers(directory)


def _remove_leftovers(directory: Path) -> None:
    """Remove the staging folders and half-written files of processes that are gone."""
    for left in directory.glob(f"{_SCRATCH_PREFIX}*"):
        if left.is_dir() and _process_is_gone(left.name.removeprefix(_SCRATCH_PREFIX)):
            shutil.rmtree(left, ignore_errors=True)
    for left in directory.glob(f".*{PARTIAL_SUFFIX}"):
        if _process_is_gone(left.name.removesuffix(PARTIAL_SUFFIX).rpartition(".")[2]):
            with contextlib.suppress(OSError):
                left.unlink()


def _process_is_gone(pid: str) -> bool:
    from confman_tui.core.machine.processes import exists  # imports psutil, which is slow

    return pid.isascii() and pid.isdecimal() and len(pid) < 10 and not exists(int(pid))


def fsync_file(path: Path) -> None:
    with path.open("rb") as stream:
        os.fsync(stream.fileno())


def _is_stream(path: Path) -> bool:
    """Return whether the path is a pipe, a device, or our stdout or stderr, which must be written in place."""
    try:
        found = path.stat()
        return not stat.S_ISREG(found.st_mode) or any(os.path.samestat(found, os.fstat(number)) for number in (1, 2))
    except OSError:
        return False


class _TextFile(io.TextIOWrapper):
    """A UTF-8 file that gets no secret."""

    def __init__(self, file: IO[bytes]) -> None:
        super().__init__(file, encoding="utf-8", newline="")

    def write(self, text: str) -> int:
        return super().write(hide_in_output(text))


@contextmanager
def replacing(path: Path) -> Iterator[TextIO]:
    """Open a text stream that replaces the file only if the block succeeds. Raises ResultsError. Symlinks are followed.
    Pipes, devices, this program's own output, and files that can't be replaced (in a read-only folder, or mounted into
    a container) are written in place."""
    target = Path(os.path.realpath(path))
    try:
        if _is_stream(path):
            with _TextFile(path.open("ab")) as stream:
                yield stream
            return
        if target.is_file() and not os.access(target.parent, os.W_OK):
            with _TextFile(target.open("wb")) as stream:
                yield stream
            return
        with atomic_write(target) as file:
            stream = _TextFile(file)
            yield stream
            stream.flush()
    except OSError as error:
        raise ResultsError(f"{path} can't be written: {os_error_text(error)}") from error


def remove(path: Path) -> None:
    """Remove an earlier run's file, if any, so that it is not mistaken for this run's. Raises ResultsError."""
    try:
        path.unlink(missing_ok=True)
    except OSError as error:
        raise ResultsError(f"{path} can't be removed: {os_error_text(error)}") from error


def scratch_folder(directory: Path) -> Path:
    """Return the path of this process's hidden folder, which the next start removes if this process is killed."""
    return directory / f"{_SCRATCH_PREFIX}{os.getpid()}"


def publish(target_by_source: Mapping[Path, Path]) -> tuple[Path, ...]:
    """Copy each existing file atomically to its target and return the targets. Raises ResultsError at the first error.
    Hard links are avoided because overwriting a target (Locust's ``--csv``, an editor) would change the source too."""
    placed = []
    for file, target in target_by_source.items():
        try:
            fsync_file(file)
            with file.open("rb") as source, atomic_write(target) as copy:
                shutil.copyfileobj(source, copy)
            placed.append(target)
        except FileNotFoundError:
            continue
        except OSError as error:
            raise ResultsError(f"{target} can't be written: {os_error_text(error)}") from error
    return tuple(placed)
