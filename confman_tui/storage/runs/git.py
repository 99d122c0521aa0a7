"""Asks git about the repository of the working directory."""

import contextlib
import os
import signal
import subprocess
import threading
from pathlib import Path
from typing import NamedTuple

from confman_tui.core.child_process.start import inherited_environment
from confman_tui.core.paths import RUNS_FOLDER

_TIMEOUT_S = 30.0
_LOWEST_PRIORITY = 19
_GIT = ("git", "--no-optional-locks", "-c", "core.fsmonitor=false")
"""It takes no lock that would fail the user's own git command, and starts no daemon."""
_NO_NETWORK_OR_PROMPT = {"GIT_NO_LAZY_FETCH": "1", "GIT_TERMINAL_PROMPT": "0"}


class Checkout(NamedTuple):
    root: Path
    commit: str
    branch: str
    """Empty if no branch is checked out."""


def is_in_repository() -> bool:
    """Return whether git is worth asking. On a Mac without the developer tools, ``git`` opens a dialog."""
    try:
        here = Path.cwd()
    except OSError:
        return False
    return any(os.path.lexists(folder / ".git") for folder in (here, *here.parents))


class Git:
    """Runs git at the lowest priority. Its questions block, and another thread can `cancel` them."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._is_cancelled = False

    def checkout(self) -> Checkout | None:
        """Return None without git, a repository or a commit."""
        output = self._output_of("rev-parse", "--show-toplevel", "HEAD", "--symbolic-full-name", "HEAD")
        if output is None:
            return None
        root, commit, reference = output.removesuffix(b"\n").rsplit(b"\n", 2)
        branch = "" if reference == b"HEAD" else reference.decode(errors="replace").removeprefix("refs/heads/")
        return Checkout(Path(os.fsdecode(root)), commit.decode(), branch)

    def is_edited(self, root: Path, output_dir: Path) -> bool | None:
        """Return whether a tracked file differs from the commit, apart from our own results; None if git failed.

        Untracked files don't count, as in ``git describe --dirty``: most are logs, data and reports."""
        results = Path(os.path.realpath(output_dir))
        if results == root or Path(os.path.realpath(os.curdir)).is_relative_to(results):
            results /= RUNS_FOLDER  # the rest of that folder is the user's
        paths = [":/"]
        if results.is_relative_to(root):
            paths.append(f":(top,exclude,literal){results.relative_to(root)}")
        output = self._output_of("status", "--porcelain", "--untracked-files=no", "--no-renames", "--", *paths)
        return None if output is None else bool(output)

    def cancel(self) -> None:
        with self._lock:
            self._is_cancelled = True
            if self._process is not None and self._process.returncode is None:
                with contextlib.suppress(OSError):
                    os.killpg(self._process.pid, signal.SIGKILL)

    def _output_of(self, *arguments: str) -> bytes | None:
        with self._lock:
            if self._is_cancelled:
                return None
            try:
                self._process = process = subprocess.Popen(
                    (*_GIT, *arguments),
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.DEVNULL,
                    env=inherited_environment() | _NO_NETWORK_OR_PROMPT,
                    process_group=0,
                )
            except OSError:
                return None
        with process:
            with contextlib.suppress(OSError):  # it may have ended already
                os.setpriority(os.PRIO_PROCESS, process.pid, _LOWEST_PRIORITY)
            try:
                output, _ = process.communicate(timeout=_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self.cancel()
                return None
        return output if process.returncode == 0 else None
