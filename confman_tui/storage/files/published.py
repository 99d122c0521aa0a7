"""Keeps the files that are not ours from being replaced at the top of the output folder.

Each scenario's latest result is *published* there under fixed names, which are also those of Confman's own benchmark
script. A file may be replaced only if it is our own unchanged copy. `DIGESTS_NAME` has a digest of each file as we
published it. A file that it does not vouch for is still ours if a saved run has the same.
"""

import glob
import hashlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import RUNS_FOLDER, ensure_output_folder
from confman_tui.core.text.numbers import counted
from confman_tui.storage.files.formats import read_json
from confman_tui.storage.files.output_folder import os_error_text, replacing

DIGESTS_NAME = ".published.json"


@contextmanager
def publishing(output_dir: Path, paths: Iterable[Path], notify: Callable[[str], None]) -> Iterator[None]:
    """Let the block write or remove these files of the output folder, which is made again if it is gone. Those that are
    not ours are renamed first, and ``notify`` gets one sentence on that. Raises ResultsError if one can't be."""
    paths = list(paths)
    with suppress(OSError):  # writing a file names the cause
        ensure_output_folder(output_dir)
    digests = _read_digests(output_dir)
    renamed: dict[Path, Path] = {}
    try:
        for path in paths:
            try:
                if _is_foreign(path, digests.get(path.name)):
                    renamed[path] = _rename_to_free_name(path)
            except OSError as error:
                why = f"the file that is there can't be kept: {os_error_text(error)}"
                raise ResultsError(f"{path} can't be written, because {why}") from error
    finally:
        if renamed:
            notify(_renamed_text(renamed))
    try:
        yield
    finally:
        _record_digests(output_dir, paths)


def is_as_published(path: Path) -> bool:
    """Return whether no other program has written this file of the output folder. Raises OSError."""
    return not _is_foreign(path, _read_digests(path.parent).get(path.name))


def _is_foreign(path: Path, published_digest: str | None) -> bool:
    """Return whether a regular file with content is at this path, and is not our own unchanged copy."""
    if path.is_symlink() or not path.is_file() or not path.stat().st_size:
        return False
    digest = _digest_of(path)
    if digest == published_digest:
        return False
    saved_copies = (path.parent / RUNS_FOLDER).glob(f"*/{glob.escape(path.name)}")
    size = path.stat().st_size
    return not any(
        copy.is_file() and copy.stat().st_size == size and _digest_of(copy) == digest for copy in saved_copies
    )


def _rename_to_free_name(path: Path) -> Path:
    """Rename ``a_stats.csv`` to ``a_stats.kept-1.csv``, with the first number that no file has."""
    for number in count(1):
        kept = path.with_name(f"{path.stem}.kept-{number}{path.suffix}")
        try:
            kept.touch(exist_ok=False)  # a rename alone would replace a file that has just appeared
        except FileExistsError:
            continue
        try:
            return path.replace(kept)
        except OSError:
            kept.unlink()
            raise
    raise AssertionError("the numbers don't end")


def _renamed_text(renamed: dict[Path, Path]) -> str:
    path, kept = next(iter(renamed.items()))
    others = f"; likewise {counted(len(renamed) - 1, 'more file')}" if len(renamed) > 1 else ""
    return f"{path} is not as this program wrote it, and is kept as {kept.name}{others}"


def _digest_of(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _read_digests(output_dir: Path) -> dict[str, str]:
    try:
        return msgspec.convert(read_json(output_dir / DIGESTS_NAME), dict[str, str])
    except ResultsError, ValueError:
        return {}


def _record_digests(output_dir: Path, paths: Iterable[Path]) -> None:
    """Errors are ignored: a missing digest only makes a later run keep a file that it could have replaced."""
    with suppress(OSError, ResultsError):
        published = {path.name: _digest_of(path) for path in paths if path.is_file()}
        digests = _read_digests(output_dir) | published
        with replacing(output_dir / DIGESTS_NAME) as stream:
            stream.write(msgspec.json.encode(digests).decode() + "\n")
