"""Saves a report of several runs under the name that all such reports share, without losing one of other runs."""

import contextlib
import os
import shutil
import time
from collections.abc import Sequence
from hashlib import blake2b
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.storage.files.output_folder import fsync_file, os_error_text, replacing


def save_shared_report(path: Path, text: str, run_ids: Sequence[str]) -> Path | None:
    """Write the report to ``path``, and return the new path of the file that was there. Return None if there was no
    file, or a report of the same runs, which is replaced. Raises ResultsError, and then changes nothing."""
    mark = _mark_of(run_ids)
    kept = None
    try:
        if path.is_file() and not _ends_with(path, mark.encode()):
            kept = _copy_to_dated_name(path)
    except OSError as error:
        raise ResultsError(
            f"{path} can't be written, because the earlier report can't be kept: {os_error_text(error)}"
        ) from error
    try:
        with replacing(path) as stream:
            stream.write(text + mark)
    except ResultsError:
        if kept is not None:
            with contextlib.suppress(OSError):
                kept.unlink()
        raise
    return kept


def _mark_of(run_ids: Sequence[str]) -> str:
    """Return a last line that identifies a report's runs. It is a comment in HTML, Markdown and XML alike."""
    digest = blake2b(os.fsencode("/".join(run_ids)), digest_size=8).hexdigest()
    return f"\n<!-- runs {digest} -->\n"


def _ends_with(path: Path, ending: bytes) -> bool:
    with path.open("rb") as file:
        size = file.seek(0, os.SEEK_END)
        file.seek(max(0, size - len(ending)))
        return file.read() == ending


def _copy_to_dated_name(path: Path) -> Path:
    """Copy the file to an unused name with the time it was written. A rename would break a link or a mount."""
    stem = path.stem + time.strftime("-%Y-%m-%dT%H.%M.%S", time.localtime(path.stat().st_mtime))
    copy = path.with_stem(stem)
    number = 1
    while os.path.lexists(copy):
        number += 1
        copy = path.with_stem(f"{stem}-{number}")
    copy.touch(0o600, exist_ok=False)
    try:
        shutil.copy2(path, copy)
        fsync_file(copy)
    except OSError:
        copy.unlink()
        raise
    return copy
