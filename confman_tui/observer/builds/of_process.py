"""Finds the build that a node's process runs, and hashes it.

We can only read the files as they are now. So a hash is given only if none of them has changed since the process
started. Equal hashes show the same code only if all of the code was found, which `NodeBuild.is_complete` says.
"""

import ast
import os
import sys
from collections.abc import Sequence
from itertools import chain
from pathlib import Path
from typing import NamedTuple

import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS, identity_of, output_of_tool, precise_start
from confman_tui.faults.local_nodes import is_known_forwarder
from confman_tui.observer.builds.files import (
    CODE_SUFFIXES,
    INTERPRETER,
    FileDigests,
    has_changed_since,
    is_input_file,
    is_plain_python,
    program_files,
    script_text,
    short_hash,
)
from confman_tui.observer.builds.node_settings import runtime_hash_of, settings_of
from confman_tui.observer.reader_messages import NodeBuild

MAX_FILES = 2_000
MAX_BYTES = 1 << 30
"""A larger build gets no hash."""
_SYSTEM_FOLDERS = ("/lib/", "/lib64/", "/usr/lib/", "/usr/lib64/", "/System/")
_CODE_IN_ARGUMENTS = ("-m", "-c", "-e", "-cp", "-classpath")
"""An interpreter's options after which no argument is the file of its program."""
_HOT_RELOAD_VARIABLE = "DOTNET_MODIFIABLE_ASSEMBLIES"
"""``dotnet watch`` sets it, and then changes the running code without changing a file."""


class _Code(NamedTuple):
    files: Sequence[Path]
    is_complete: bool
    assembly: Path | None = None
    """The main file of a .NET program."""


_NOT_FOUND = _Code((), False)


def build_of(pid: int, port: int, digests: FileDigests, clock_offset_s: float = 0.0) -> NodeBuild | None:
    """Return the build of the process that listens on the port: ``pid`` or, behind a wrapper, one of its descendants.
    Return None if there is none, or if it can't be read. ``clock_offset_s`` turns the wall clock into the program's."""
    try:
        process = _listener(psutil.Process(pid), port)
        if process is None or is_known_forwarder(process) or _has_other_root(process):
            return None
        started = precise_start(process)
        code = _code_of(process)
        content_hash = _hash_of(code.files, digests)
        # only now, since the files may be rebuilt while we read them
        is_outdated = any(has_changed_since(file, started) for file in code.files)
    except PROCESS_ERRORS:
        return None
    return NodeBuild(
        pid=process.pid,
        identity=identity_of(process.pid),
        started=started + clock_offset_s,
        hash="" if is_outdated else content_hash,
        is_complete=code.is_complete,
        is_outdated=is_outdated,
        assembly=b"" if code.assembly is None else bytes(code.assembly),
        runtime_hash="" if code.assembly is None else runtime_hash_of(code.assembly, started),
        settings=None if code.assembly is None else settings_of(process, code.assembly, started),
    )


def hash_of_dotnet_build(assembly: Path, digests: FileDigests) -> str:
    """Return the `NodeBuild.hash` that a process would get if it were started from this assembly now."""
    return _hash_of(_dotnet_files(assembly), digests)


def _listener(process: psutil.Process, port: int) -> psutil.Process | None:
    def listens(candidate: psutil.Process) -> bool:
        sockets = candidate.net_connections(kind="tcp")
        return any(socket.status == psutil.CONN_LISTEN and socket.laddr.port == port for socket in sockets)

    return process if listens(process) else next(filter(listens, process.children(recursive=True)), None)


def _has_other_root(process: psutil.Process) -> bool:
    """Return whether the process is in a container, where its paths name other files than here."""
    return sys.platform == "linux" and not Path(f"/proc/{process.pid}/root").samefile("/")


def _code_of(process: psutil.Process) -> _Code:
    """Return the files of the process's code. The cases:

    - .NET, as ``dotnet X.dll`` or as the launcher ``X``, whose own bytes never change: the assemblies beside ``X.dll``.
    - A script or a jar: that file, and those that it names. It may load others, unless it is a plain Python script.
    - An interpreter whose program has no file among the arguments, as in ``python -m store``: nothing.
    - A compiled program: its file, and the libraries that it has loaded, apart from the system's.
    """
    executable = Path(process.exe())
    is_interpreter = bool(INTERPRETER.fullmatch(executable.name))
    assembly = executable.with_name(f"{executable.name}.dll")
    program = assembly if is_input_file(assembly) else _program_in_arguments(process, is_interpreter=is_interpreter)
    if program is None:
        return _NOT_FOUND if is_interpreter else _Code([executable, *_loaded_libraries(process.pid)], True)
    if not (is_interpreter or program == assembly):  # the file may only be a plug-in or a hook of a compiled program
        return _Code([executable, *program_files(program)], False)
    if program.suffix == ".dll":
        return _Code(_dotnet_files(program), _HOT_RELOAD_VARIABLE not in process.environ(), program)
    files = program_files(program)
    return _Code(files, is_plain_python(program) and _imports_only_each_other(files))


def _dotnet_files(assembly: Path) -> list[Path]:
    # This file has the versions of the packages, whose native libraries are in other folders.
    dependencies = assembly.with_suffix(".deps.json")
    return [*program_files(assembly), *filter(is_input_file, [dependencies])]


def _program_in_arguments(process: psutil.Process, *, is_interpreter: bool) -> Path | None:
    folder = Path(process.cwd())
    for word in process.cmdline()[1:]:
        if is_interpreter and word in _CODE_IN_ARGUMENTS:
            return None
        path = folder / word
        if is_input_file(path) and (path.suffix in CODE_SUFFIXES or (is_interpreter and script_text(path))):
            return path
    return None


def _loaded_libraries(pid: int) -> list[Path]:
    if sys.platform == "linux":
        # psutil reads smaps, for which the kernel walks all of the node's memory
        lines = os.fsdecode(Path(f"/proc/{pid}/maps").read_bytes()).splitlines()
        names = {line.split(maxsplit=5)[-1].removesuffix(" (deleted)") for line in lines}
    else:
        lines = output_of_tool("/usr/sbin/lsof", "-a", "-p", str(pid), "-d", "txt", "-Fn").splitlines()
        names = {line[1:] for line in lines if line.startswith("n")}
    paths = [Path(name) for name in sorted(names) if name.startswith("/") and not name.startswith(_SYSTEM_FOLDERS)]
    return [path for path in paths if {".so", ".dylib"}.intersection(path.suffixes)]


def _imports_only_each_other(scripts: Sequence[Path]) -> bool:
    """Return whether Python scripts import nothing but each other and the standard library."""
    modules = [script for script in scripts if script is scripts[0] or script.suffix == ".py"]
    try:
        trees = [ast.parse(script_text(module)) for module in modules]
    except SyntaxError, ValueError:
        return False
    imported = []
    for statement in chain.from_iterable(map(ast.walk, trees)):
        if isinstance(statement, ast.Import):
            imported += [alias.name for alias in statement.names]
        elif isinstance(statement, ast.ImportFrom):
            imported.append(statement.module or "")
    known = sys.stdlib_module_names | {module.stem for module in modules}
    return all(name.partition(".")[0] in known for name in imported)


def _hash_of(files: Sequence[Path], digests: FileDigests) -> str:
    """Hash the contents, whatever the files are called; empty if there are none or too many, or one can't be read."""
    if not files or len(files) > MAX_FILES or sum(file.stat().st_size for file in files if file.exists()) > MAX_BYTES:
        return ""
    contents = sorted(digests.of(files).values())
    return short_hash(contents) if all(contents) else ""
