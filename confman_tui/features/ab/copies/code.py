"""Copies the code of a .NET build.

Nodes that run in the build's folder keep their data and logs there too, under any name. So only the kinds of files that
.NET loads are copied.
"""

import os
import re
import shutil
from collections.abc import Callable
from pathlib import Path

from confman_tui.core.sizes import GB, MB
from confman_tui.observer.builds.files import FileDigests, has_changed_since
from confman_tui.observer.builds.node_settings import runtime_file
from confman_tui.observer.builds.of_process import hash_of_dotnet_build

MAX_BUILD_BYTES = 300 * MB
MIN_FREE_BYTES = GB
"""What a copy must leave free, since the user's nodes may write to the same disk."""
_STEP_BYTES = MB
_LIBRARY = re.compile(r".+\.(dll|dylib|so(\.\d+)*)")
_BESIDE_AN_ASSEMBLY = (".deps.json", ".pdb", ".xml")


class NotCopiedError(Exception):
    """A build can't be copied as the nodes have loaded it."""


def copy_code(assembly: Path, started: float, content_hash: str, target: Path, before_step: Callable[[], None]) -> None:
    """Copy the build with this hash, which a process has loaded when it ``started``, into a new folder. Raises
    NotCopiedError or OSError. ``before_step`` is called before each megabyte, and may wait."""
    files = _code_files(assembly)
    size = sum(file.stat().st_size for file in files)
    if size > MAX_BUILD_BYTES or shutil.disk_usage(target.parent).free - size < MIN_FREE_BYTES:
        raise NotCopiedError("the build is too large")
    digests = FileDigests()
    for file in files:
        copied = target / file.relative_to(assembly.parent)
        _copy_file(file, copied, before_step)
        digests.of([copied])  # now, so that hashing too is done in small steps
    # only now, since the files may be rebuilt while we copy them
    has_changed = any(has_changed_since(file, started) for file in files)
    if has_changed or hash_of_dotnet_build(target / assembly.name, digests) != content_hash:
        raise NotCopiedError("the files are not those that the nodes have loaded")


def _code_files(assembly: Path) -> list[Path]:
    """Return the libraries beside the assembly with what describes them, their translations, and the native ones."""
    folder = assembly.parent
    candidates = (*folder.iterdir(), *folder.glob("*/*.resources.dll"), *folder.glob("runtimes/**/*"))
    libraries = [path for path in candidates if _LIBRARY.fullmatch(path.name)]
    descriptions = [library.with_suffix(suffix) for library in libraries for suffix in _BESIDE_AN_ASSEMBLY]
    return [runtime_file(assembly), *sorted(path for path in {*libraries, *descriptions} if path.is_file())]


def _copy_file(source: Path, target: Path, before_step: Callable[[], None]) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    with source.open("rb") as reading, target.open("xb") as writing:
        before_step()
        while data := reading.read(_STEP_BYTES):
            writing.write(data)
            writing.flush()
            os.fsync(writing.fileno())  # or the system would write it later, beside the nodes of a measured load
            before_step()
