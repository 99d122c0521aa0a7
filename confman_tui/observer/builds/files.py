"""Finds the files that make up what a node or a side of an experiment runs, and notices when one of them changes.

A program may be a wrapper script, or have its code in libraries beside it. So `program_files` starts at the
program, and follows every word in a script that names a file with code. `FileDigests` hashes the files.
"""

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
CODE_SUFFIXES = _SCRIPT_SUFFIXES | {".jar", ".class", ".dll", ".so", ".dylib"}
_MODULE_ENDINGS = (".py", "/__init__.py", ".js", ".rb")
_MAX_FOLLOWED_FILES = 50
"""A script in /usr/bin names many of its neighbours."""
_MAX_SCRIPT_BYTES = 64 * 1024
_RESOLUTION_S = 0.02
"""Times this close count as equal: Linux rounds a process's start down to 10 ms."""
INTERPRETER = re.compile(
    r"(python|pypy|java|node|deno|bun|ruby|perl|php|lua|luajit|dotnet|mono|erl|beam\.smp)[\d.]*t?", re.IGNORECASE
)
"""The file name of an interpreter, such as ``python3.12`` or, on macOS, ``Python``."""
_PLACE_IN_PYTHON = re.compile(
    r"__(file|spec|loader|path|import)__|sys\.path|argv(?!\[[1-9])|/proc/|\b(inspect|importlib|pkgutil|runpy)\b"
)
"""A sign that a script finds files by its own path, as in ``load(Path(__file__).parent)``. ``sys.argv[1]`` is none."""


def short_hash(value: object) -> str:
    """Return eight hex digits that identify a value by its ``repr``."""
    return hashlib.sha256(repr(value).encode()).hexdigest()[:8]


def find_program(word: str, folder: Path, search_path: str | None = None) -> Path | None:
    """Return the program that a command begins with; a relative path starts at ``folder``."""
    name_or_path = folder / word if os.sep in word else word
    program = shutil.which(name_or_path, path=search_path)
    return None if program is None else Path(program).absolute()


def is_input_file(path: Path) -> bool:
    """Return whether the path is a file, and not one of those that nodes write."""
    is_program_like_a_out = path.suffix == ".out" and os.access(path, os.X_OK)
    if path.suffix in _OUTPUT_SUFFIXES and not is_program_like_a_out:
        return False
    return os.path.isfile(path)  # noqa: PTH113 (never raises)


def is_code(path: Path) -> bool:
    """Return whether the path is a script, a library or an executable file."""
    if not is_input_file(path):
        return False
    return path.suffix in CODE_SUFFIXES or ".so." in path.name or os.access(path, os.X_OK)


def script_text(file: Path) -> str:
    """Return the beginning of a script; empty for another file, and for one that can't be read."""
    try:
        with file.open("rb") as stream:
            head = stream.read(_MAX_SCRIPT_BYTES)
    except OSError:
        return ""
    is_script = head.startswith(b"#!") or file.suffix in _SCRIPT_SUFFIXES
    return os.fsdecode(head) if is_script else ""


def is_shell_script(file: Path) -> bool:
    first_line = script_text(file).partition("\n")[0]
    if not first_line.startswith("#!"):
        return file.suffix == ".sh"
    return any(word in SHELLS for word in re.split(r"[\s/]", first_line))


def code_named_in(text: str, here: Path) -> list[Path]:
    """Return the programs and scripts whose absolute paths are in a text. Only the folder ``here`` may have blanks."""
    # a path begins with that folder, or with a slash that continues no word, other path or ${variable}
    start = rf"(?:{re.escape(str(here))}|(?<![\w./+}}-]))"
    distinct_texts = dict.fromkeys(re.findall(start + r"/[\w./+-]+", text))
    paths = [Path(path_text) for path_text in distinct_texts]
    return [path for path in paths if is_code(path)]


def files_used_by(file: Path) -> list[Path]:
    """Return the libraries beside a .NET program, or the programs and modules that a script names by their absolute
    path or that are beside it."""
    if file.suffix == ".dll" or is_input_file(file.parent / f"{file.name}.dll"):
        return sorted(file.parent.glob("*.dll"))
    candidates = dict.fromkeys(file.parent / name for name in _possible_file_names(file))
    return [path for path in candidates if path != file and is_code(path)]


def _possible_file_names(script: Path) -> list[str]:
    """Return the names of all files that a word of the script may stand for. Most of them don't exist."""
    words = dict.fromkeys(re.findall(r"[\w./+-]+", script_text(script)))
    names = []
    for word in words:
        names.append(word)
        names.append(word.lstrip("/"))  # in "$(dirname $0)/server", the word is "/server"
    if is_shell_script(script):
        return names

    modules = []
    for word in words:
        modules.append(word)
        modules.append(word.partition(".")[0])  # "store.raft" is in the package "store"
    for module in dict.fromkeys(modules):
        if module:
            names += [module + ending for ending in _MODULE_ENDINGS]
    return names


def program_files(program: Path) -> list[Path]:
    """Return a program, the files that it uses, and those that its scripts use in turn. A name that a script computes
    is not found."""
    files = [program]
    seen = {os.path.realpath(program)}
    for file in files:  # the list grows as we go
        is_followed = file is program or (file.suffix != ".dll" and len(files) < _MAX_FOLLOWED_FILES)
        if not is_followed:
            continue
        for used in files_used_by(file):
            real_path = os.path.realpath(used)
            if real_path not in seen:
                seen.add(real_path)
                files.append(used)
    return files


def is_cut(script: Path, text: str) -> bool:
    """Return whether ``text`` is only the beginning of the script."""
    return 0 < len(os.fsencode(text)) < script.stat().st_size


def is_plain_python(file: Path) -> bool:
    """Return whether a file is a Python script that, like its modules, uses no file's place and no local package."""
    if file.suffix != ".py" and "python" not in script_text(file).partition("\n")[0]:
        return False
    for used in program_files(file.resolve()):
        text = script_text(used)
        if used.name == "__init__.py" or is_cut(used, text) or _PLACE_IN_PYTHON.search(text):
            return False
    return True


def has_changed_since(file: Path, started: float) -> bool:
    """Return whether the path may lead to other content than when a process was ``started``: the file was written,
    replaced or removed, or a link or folder on the way to it was put in place.

    A copy can keep its time of modification, but not that of its last change of status. A folder gets both times with
    each new file, such as a log, and only the latter when it is renamed."""
    since = started + _RESOLUTION_S
    if not file.exists() or file.stat().st_ctime > since:
        return True
    for step in {file, *file.parents, *file.resolve().parents}:
        status = step.lstat()
        was_moved = step.is_symlink() or status.st_ctime - status.st_mtime > _RESOLUTION_S
        if was_moved and status.st_ctime > since:
            return True
    return False


class FileDigests:
    """Hashes files and folders. A file is read again only if the system says that it has changed."""

    def __init__(self, output_dir: Path | None = None) -> None:
        self._output_dir = output_dir and output_dir.resolve()
        self._digest_by_version: dict[tuple[int, ...], str] = {}

    def of(self, paths: Iterable[Path]) -> dict[Path, str]:
        """Return the digest of each file, and of each file in a folder; an empty one for a file that can't be read."""
        digests = {}
        for path in paths:
            for file in self._files_in(path):
                digests[file] = self._digest(file)
        return digests

    def _files_in(self, path: Path) -> Iterator[Path]:
        """Yield the file, or the input files below the folder, except for hidden ones and our own results."""
        if not os.path.isdir(path):  # noqa: PTH112 (never raises)
            yield path
        for folder, subfolders, names in os.walk(path):
            # os.walk enters only the subfolders that remain in this list
            subfolders[:] = [name for name in _visible(subfolders) if Path(folder, name).resolve() != self._output_dir]
            for name in _visible(names):
                file = Path(folder, name)
                if is_input_file(file):
                    yield file

    def _digest(self, file: Path) -> str:
        with contextlib.suppress(OSError):
            status = file.stat()
            version = (status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns)
            if version not in self._digest_by_version:
                with file.open("rb") as stream:
                    self._digest_by_version[version] = hashlib.file_digest(stream, "sha256").hexdigest()
            return self._digest_by_version[version]
        return ""


def _visible(names: Iterable[str]) -> list[str]:
    return sorted(name for name in names if not name.startswith("."))
