"""Finds the files that make up what a side runs, and notices when one of them changes."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

from confman_tui.systems.launch import SHELLS

_OUTPUT_SUFFIXES = frozenset((".log", ".out", ".pid", ".lock", ".pyc"))
"""Files that nodes write, and that are no part of a build."""
_SCRIPT_SUFFIXES = frozenset((".py", ".sh", ".js", ".mjs", ".rb", ".pl"))
_CODE_SUFFIXES = _SCRIPT_SUFFIXES | {".jar", ".class", ".dll", ".so", ".dylib"}
_MODULE_ENDINGS = (".py", "/__init__.py", ".js", ".rb")
_MAX_FOLLOWED_FILES = 50
"""A script in /usr/bin names many of its neighbours."""
_MAX_SCRIPT_BYTES = 64 * 1024


def short_hash(value: object) -> str:
    """Return eight hex digits that identify a value by its ``repr``."""
    return hashlib.sha256(repr(value).encode()).hexdigest()[:8]


def find_program(word: str, folder: Path, search_path: str | None = None) -> Path | None:
    """Return the program that a command begins with; a relative path starts at ``folder``."""
    found = shutil.which(folder / word if os.sep in word else word, path=search_path)
    return None if found is None else Path(found).absolute()


def is_input_file(path: Path) -> bool:
    is_output = path.suffix in _OUTPUT_SUFFIXES and not (path.suffix == ".out" and os.access(path, os.X_OK))
    return not is_output and os.path.isfile(path)  # noqa: PTH113 (never raises)


def is_code(path: Path) -> bool:
    return is_input_file(path) and (path.suffix in _CODE_SUFFIXES or ".so." in path.name or os.access(path, os.X_OK))


def script_text(file: Path) -> str:
    """Return the beginning of a script; empty for another file, and for one that can't be read."""
    try:
        with file.open("rb") as stream:
            head = stream.read(_MAX_SCRIPT_BYTES)
    except OSError:
        return ""
    return os.fsdecode(head) if head.startswith(b"#!") or file.suffix in _SCRIPT_SUFFIXES else ""


def is_shell_script(file: Path) -> bool:
    first_line = script_text(file).partition("\n")[0]
    if not first_line.startswith("#!"):
        return file.suffix == ".sh"
    return not SHELLS.isdisjoint(re.split(r"[\s/]", first_line))


def code_named_in(text: str, here: Path) -> list[Path]:
    """Return the programs and scripts whose absolute paths are in a text. Only the folder ``here`` may have blanks."""
    paths = re.findall(rf"(?:{re.escape(str(here))}|(?<![\w./+}}-]))/[\w./+-]+", text)
    return list(filter(is_code, map(Path, dict.fromkeys(paths))))


def files_used_by(file: Path) -> list[Path]:
    """Return the libraries beside a .NET program, or the programs and modules that a script names by their absolute
    path or that are beside it."""
    if file.suffix == ".dll" or is_input_file(file.parent / f"{file.name}.dll"):
        return sorted(file.parent.glob("*.dll"))
    words = dict.fromkeys(re.findall(r"[\w./+-]+", script_text(file)))
    names = [name for word in words for name in (word, word.lstrip("/"))]
    if not is_shell_script(file):
        modules = dict.fromkeys(module for word in words for module in (word, word.partition(".")[0]) if module)
        names += [module + ending for module in modules for ending in _MODULE_ENDINGS]
    return [path for path in dict.fromkeys(file.parent / name for name in names) if path != file and is_code(path)]


def program_files(program: Path) -> list[Path]:
    """Return a program, the files that it uses, and those that its scripts use in turn. A name that a script computes
    is not found."""
    files = [program]
    seen = {os.path.realpath(program)}
    for file in files:
        if file is program or (file.suffix != ".dll" and len(files) < _MAX_FOLLOWED_FILES):
            for used in files_used_by(file):
                if (real_path := os.path.realpath(used)) not in seen:
                    seen.add(real_path)
                    files.append(used)
    return files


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
