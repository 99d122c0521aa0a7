"""Decides whether two files with the same content, in different places, are known to run the same code.

``confman-tui ab`` compares the files of its two sides to tell the user if A and B are the same build. But equal files
don't prove that. ``old/bin/store`` and ``new/bin/store`` may be identical, and each load a different
``../lib/libraft.so``. Such a library is in no fingerprint, because the program finds it by its own *place*: the path of
its file.

So we look for signs that a file uses its place. Any doubt gives False, which means "unknown", not "different".
"""

import filecmp
import mmap
import re
from pathlib import Path

from confman_tui.observer.builds.files import (
    INTERPRETER,
    is_code,
    is_cut,
    is_plain_python,
    is_shell_script,
    script_text,
)

_CONFIGURATION_SUFFIXES = frozenset(
    (".cfg", ".conf", ".crt", ".hcl", ".ini", ".json", ".key", ".pem", ".properties", ".yaml", ".yml")
)
_NATIVE_MAGIC = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
_LIBRARY_BY_PLACE = (re.compile(rb"\$\{?ORIGIN\}?[/:\0]"), re.compile(rb"@(?:loader|executable)_path"))
"""A library path that is relative to the program: ``$ORIGIN/../lib`` on Linux, ``@loader_path`` on macOS.

Two patterns are searched faster than one. The word $ORIGIN alone is also in any program that reads DNS zones.
"""
_FILE_BESIDE_SCRIPT = re.compile(r'(?:\$\(dirname (?:"\$0"|\$0)\)|\$\{0%/\*\})"?/([\w./+-]+)"?(?=\s|$)')
"""A file that a shell script names beside itself: ``server`` in ``exec "$(dirname "$0")/server" "$@"``."""
_PLACE_IN_SHELL = re.compile(r"\$0|\$\{0|\$_\b|BASH_SOURCE|dirname|realpath|readlink|%/|/proc/|\bcaller\b")
"""A sign that a shell script uses its own place, as in ``cd "$(dirname "$0")"``."""


def run_the_same(a: Path, b: Path) -> bool:
    """Return whether two files or folders are the same one, or copies that are known to load nothing that differs."""
    try:
        return _run_the_same(a, b, frozenset())
    except OSError, ValueError, RuntimeError:  # unreadable, empty, or a loop of links
        return False


def _run_the_same(a: Path, b: Path, callers: frozenset[Path]) -> bool:
    """Compare two files for `run_the_same`. ``callers`` are the scripts that led to ``a``, so that a cycle ends.

    Copies with equal content are known to run the same code in two situations:

    - They are shell scripts that use their place only to name files beside them, as in ``"$(dirname "$0")/server"``,
      and these files pass the same test. After ``cd "$(dirname "$0")"``, a script could start anything.
    - They are configuration, compiled programs or Python scripts without a sign of using their place, and no code in
      their folders differs. That is checked too, since ``./launcher`` may start ``libexec/store`` without any such
      sign. For a link, both its own folder and that of its target are checked.

    Nothing is known about any other kind of file, such as ``app.jar``.
    """
    a = a.parent.resolve() / a.name
    b = b.parent.resolve() / b.name
    if a == b:
        return True
    if a in callers or not filecmp.cmp(a, b, shallow=False):
        return False
    if is_shell_script(a):
        text = script_text(a)
        if is_cut(a, text) or _PLACE_IN_SHELL.search(_FILE_BESIDE_SCRIPT.sub("", text)):
            return False
        names = set(_FILE_BESIDE_SCRIPT.findall(text))
        return all(_run_the_same(a.parent / name, b.parent / name, callers | {a}) for name in names)
    if not (a.suffix in _CONFIGURATION_SUFFIXES or _is_plain_native_program(a) or is_plain_python(a)):
        return False
    return not (_code_differs(a.parent, b.parent) or _code_differs(a.resolve().parent, b.resolve().parent))


def _is_plain_native_program(file: Path) -> bool:
    """Return whether a file is a compiled program that is no interpreter, and finds no libraries by its own place."""
    with file.open("rb") as stream, mmap.mmap(stream.fileno(), 0, access=mmap.ACCESS_READ) as content:
        if content[:4] not in _NATIVE_MAGIC or any(marker.search(content) for marker in _LIBRARY_BY_PLACE):
            return False
    return not any(INTERPRETER.fullmatch(name) for name in (file.name, file.resolve().name))


def _code_differs(a: Path, b: Path) -> bool:
    """Return whether a program, library or module differs from the one at the same path below the other folder.

    Only names that both folders have are compared, and a file that is no code, such as ``notes.txt``, may differ. Links
    to folders are not followed: they count as equal if both sides lead to the same folder, and otherwise as different.
    """
    if a == b:
        return False
    for name in {path.name for path in a.iterdir()} & {path.name for path in b.iterdir()} - {".git"}:
        if (a / name).is_dir() and (b / name).is_dir():
            if (a / name).resolve() == (b / name).resolve():
                continue
            if (a / name).is_symlink() or (b / name).is_symlink() or _code_differs(a / name, b / name):
                return True
        elif is_code(a / name) and not filecmp.cmp(a / name, b / name, shallow=False):
            return True
    return False
