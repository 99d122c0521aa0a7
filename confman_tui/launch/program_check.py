"""Finds a launch's program, and explains the mistakes in a command that the program's own error would hide."""

import os
import re
import shutil
from collections.abc import Sequence
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.systems.launch import SHELLS, LaunchKind, LaunchSpec

_FIRST_LINE_BYTES = 256
_BYTE_ORDER_MARK = b"\xef\xbb\xbf"
_SHELL_BUILTINS = frozenset({"cd", "export", "source", ".", "set", "unset", "ulimit", "umask", "if", "for", "while"})
_VARIABLE = re.compile(r"\$\{\w+\}|(?<![^=:/])\$[A-Z_]+\b")
"""A shell's variable, such as ``${HOME}``, or ``$HOME`` at the start of a word or after =, : or /."""
_WINDOWS_LINE_ENDS = "has Windows line ends (CRLF); convert it, for example with dos2unix"


def find_program(spec: LaunchSpec, program: str, search_path: str | None) -> str:
    """Return a program's absolute path; a relative path starts at the launch file's folder. Raises UsageError."""
    is_path = os.sep in program
    found = shutil.which(spec.source.parent / program if is_path else program, path=search_path)
    if found is None and spec.kind is LaunchKind.CONFMAN:
        raise UsageError(f"--launch {spec.name}: there is no dotnet on the PATH; install ASP.NET Core.")
    if found is None:
        raise UsageError(f"{spec.name}: {_why_not_found(program, spec.source.parent)}.")
    if problem := _script_problem(Path(found)):
        raise UsageError(f"{spec.name}: {found} {problem}.")
    return str(Path(found).absolute())


def _why_not_found(program: str, folder: Path) -> str:
    if "\\" in program:
        return f"{program} is a Windows path; write it with /"
    if program in _SHELL_BUILTINS:
        return f"no shell runs the command, so {program} means nothing; put it in a script, or use sh -c '…'"
    if os.sep not in program:
        return f"there is no {program} on the PATH; for one beside it, write ./{program}"
    advice = "; make it one with chmod +x" if os.path.isfile(folder / program) else ""  # noqa: PTH113 (never raises)
    return f"{folder / program} is not an executable file{advice}"


def _script_problem(path: Path) -> str:
    line = _first_line(path)
    if line.startswith(_BYTE_ORDER_MARK):
        return "begins with a byte order mark, as Windows editors write it, so its #! line is ignored; save it without"
    if not line.startswith(b"#!"):
        return ""
    if line.endswith(b"\r\n"):
        return _WINDOWS_LINE_ENDS
    interpreter = os.fsdecode(b"".join(line[2:].split()[:1]))
    is_missing = interpreter.startswith("/") and line.endswith(b"\n") and shutil.which(interpreter) is None
    return f"names the interpreter {interpreter} in its #! line, which does not exist" if is_missing else ""


def _first_line(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.readline(_FIRST_LINE_BYTES)
    except OSError:
        return b""


def likely_mistake(words: Sequence[str], launch_folder: Path) -> str:
    """Return advice for a command that has failed, if one of its arguments looks like a known mistake."""
    is_shell = any(Path(word).name in SHELLS for word in words)
    for word in words[1:]:
        path = word.rpartition("=")[2]
        if os.path.isfile(launch_folder / path):  # noqa: PTH113 (never raises)
            if not path.startswith("/"):
                return f"a command runs in a folder of its own, so write {{here}}/{path} for the file beside this one"
            if is_shell and _first_line(Path(path)).endswith(b"\r\n"):
                return f"{path} {_WINDOWS_LINE_ENDS}"
        elif not is_shell and (variable := _VARIABLE.search(word)):
            return f"no shell runs the command, so {variable[0]} is not replaced; use {{env:NAME}}"
    return ""
