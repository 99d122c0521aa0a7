"""Creates and updates the folder of one saved run."""

import contextlib
import shutil
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER, ensure_output_folder
from confman_tui.results.manifest import Manifest
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.storage.runs.manifest_file import read_manifest, write_manifest
from confman_tui.storage.runs.spare_space import SpareSpace

_MAX_ID_SUFFIX = 10_000


class RunFolder:
    def __init__(self, output_dir: Path, manifest: Manifest, spare_space: SpareSpace | None = None) -> None:
        """Create the folder, adding a suffix to the ID if it is taken. Raises ResultsError."""
        self._spare_space = spare_space or SpareSpace()
        self._is_discarded = False
        self._lock = threading.RLock()
        self.on_restored: Callable[[], None] = lambda: None
        """Called when `restore` has had to make the folder again."""
        parent = output_dir / RUNS_FOLDER
        try:
            ensure_output_folder(parent)
            self.path = _create_unique_folder(parent, manifest.id)
        except OSError as error:
            raise ResultsError(f"{parent}: the run can't be saved there: {os_error_text(error)}") from error
        self.manifest = msgspec.structs.replace(manifest, id=self.path.name)
        try:
            write_manifest(self.path, self.manifest)
        except ResultsError:
            self.discard()
            raise
        if spare_space is not None:
            spare_space.reserve(parent)

    @property
    def id(self) -> str:
        return self.path.name

    def update(self, **changes: Any) -> None:
        """Change manifest fields atomically, preserving a label that the user set meanwhile. Raises ResultsError."""
        self.restore()
        with self._lock:
            with contextlib.suppress(ResultsError):
                changes = {"label": read_manifest(self.path).label, **changes}
            changed = msgspec.structs.replace(self.manifest, **changes)
            try:
                write_manifest(self.path, changed)
            except ResultsError:
                with self._spare_space.lent(self.path.parent):
                    write_manifest(self.path, changed)
            self.manifest = changed

    def amend(self, **changes: Any) -> None:
        """Change manifest fields without touching the disk during the run, whose end writes them. A run that has ended
        is written at once, unless somebody has removed it. Raises ResultsError."""
        with self._lock:
            before = self.manifest
            self.manifest = msgspec.structs.replace(before, **changes)
            has_ended = before.complete or before.ended is not None
            if self.manifest != before and has_ended and (self.path / MANIFEST_NAME).exists():
                self.update()

    def restore(self) -> Path:
        """Return the folder's path, and make the folder again if somebody has removed it during the run. A run that was
        complete stays removed, since the user may have meant it."""
        if not (self.manifest.complete or self._is_discarded or (self.path / MANIFEST_NAME).exists()):
            self.make_again()
            if (self.path / MANIFEST_NAME).exists():
                self.on_restored()
        return self.path

    def make_again(self) -> None:
        with contextlib.suppress(OSError, ResultsError):  # writing the next file names the cause
            ensure_output_folder(self.path)
            write_manifest(self.path, self.manifest)

    @property
    def removed(self) -> bool:
        return not self.path.exists()

    def discard(self) -> None:
        self._is_discarded = True
        shutil.rmtree(self.path, ignore_errors=True)


def _create_unique_folder(parent: Path, preferred_name: str) -> Path:
    for number in range(1, _MAX_ID_SUFFIX):
        path = parent / (preferred_name if number == 1 else f"{preferred_name}-{number}")
        with contextlib.suppress(FileExistsError):
            path.mkdir()
            return path
    raise FileExistsError(f"{preferred_name} and {_MAX_ID_SUFFIX:,} more are there already")
