"""Finds the files that make up what a side runs, and notices when one of them changes."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

_OUTPUT_SUFFIXES = frozenset((".log", ".out", ".pid", ".lock", ".pyc"))
"""Files that nodes write, and that are no part of a build."""
_CODE_SUFFIXES = frozenset((".py", ".sh", ".js", ".rb", ".jar", ".dll"))
_MAX_SCRIPT_BYTES = 64 * 1024


def short_hash(value: object) -> str:
    """Return eight hex digits that identify a value by its ``repr``."""
    return hashlib.sha256(repr(value).encode()).hexdigest()[:8]


def find_program(word: str, folder: Path, search_path: str | None = None) -> Path | None:
    """Return the program that a command begins with; a relative path starts at ``folder``."""
    found = shutil.which(folder / word if os.sep in word else word, path=search_path)
    return None if found is None else Path(found).absolute()


def is_input_file(path: Path) -> bool:
    return path.suffix not in _OUTPUT_SUFFIXES and os.path.isfile(path)  # noqa: PTH113 (never raises)


def files_used_by(file: Path) -> list[Path]:
    """Return the libraries beside a .NET program, or the programs that a script names by their absolute path or that
    are beside it. What those load in turn is not found."""
    if file.suffix == ".dll":
        return sorted(file.parent.glob("*.dll"))
    try:
        with file.open("rb") as stream:
            head = stream.read(_MAX_SCRIPT_BYTES)
    except OSError:
        return []
    words = re.findall(r"[\w./+-]+", os.fsdecode(head)) if head.startswith(b"#!") else []
    named = (path for word in words for path in (file.parent / word, file.parent / word.lstrip("/")))
    return [
        path
        for path in dict.fromkeys(named)
        if path != file and is_input_file(path) and (path.suffix in _CODE_SUFFIXES or os.access(path, os.X_OK))
    ]


class FileDigests:
    """Hashes files and folders. A file is read again only if the system says that it has changed."""

    def __init__(self, output_dir: Path) -> None:
        self._output_dir = output_dir.resolve()
        self._known: dict[tuple[int, ...], str] = {}

    def of(self, paths: Iterable[Path]) -> dict[Path, str]:
        """Return the digest of each file, and of each file in a folder; an empty one for a file that can't be read."""
        return {file: self._digest(file) for path in paths for file in self._files_in(path)}

    def _files_in(self, path: Path) -> Iterator[Path]:
        if not os.path.isdir(path):  # noqa: PTH112 (never raises)
            yield path
        for folder, subfolders, names in os.walk(path):
            inner = (name for name in sorted(subfolders) if not name.startswith("."))
            subfolders[:] = [name for name in inner if Path(folder, name).resolve() != self._output_dir]
            yield from filter(is_input_file, (Path(folder, name) for name in sorted(names) if name[0] != "."))

    def _digest(self, file: Path) -> str:
        with contextlib.suppress(OSError):
            found = file.stat()
            version = found.st_dev, found.st_ino, found.st_size, found.st_mtime_ns, found.st_ctime_ns
            if version not in self._known:
                with file.open("rb") as stream:
                    self._known[version] = hashlib.file_digest(stream, "sha256").hexdigest()
            return self._known[version]
        return ""
