"""The program's own folders and files. Only this module knows where they are (XDG, by platformdirs). The code that
writes to a folder creates it first (`ensure_folder`). Results go to ``--output-dir`` instead."""

import contextlib
import errno
import os
import stat
import tempfile
from datetime import datetime
from pathlib import Path

import platformdirs

from confman_tui.core.errors import UsageError

APP_NAME = "confman-tui"
CONFIG_NAME = "config.toml"
RUNS_FOLDER = "runs"
"""The folder of the saved runs in ``--output-dir``."""
MANIFEST_NAME = "run.json"
EVENT_LOG_NAME = "events.ndjson.gz"
EVENT_OVERVIEW_NAME = "overview.ndjson.gz"


def id_for(started: float, scenario: str, tier: str = "") -> str:
    """Return the preferred run ID, such as ``2026-11-24T13.30.09-write-10u-small``, in local time."""
    return "-".join(filter(None, (f"{datetime.fromtimestamp(started):%Y-%m-%dT%H.%M.%S}", scenario, tier)))


def ensure_home() -> None:
    """Set HOME to ``/``, as a login does, if the user has no home (an unknown user id in a container)."""
    try:
        Path.home()
    except RuntimeError:
        os.environ["HOME"] = "/"


def config_file() -> Path:
    return platformdirs.user_config_path(APP_NAME, appauthor=False) / CONFIG_NAME


def state_dir() -> Path:
    """Return the folder for lasting data other than settings and results, such as the last theme."""
    return platformdirs.user_state_path(APP_NAME, appauthor=False)


def runtime_dir() -> Path:
    """Return the folder for lock files: a subfolder of XDG_RUNTIME_DIR, or `state_dir` if that variable is unset or
    names another user's folder (as after ``su``)."""
    named = os.environ.get("XDG_RUNTIME_DIR")
    if not named:
        return state_dir()
    with contextlib.suppress(OSError):
        if Path(named).stat().st_uid != os.getuid():
            return state_dir()
    return Path(named) / APP_NAME


def theme_file() -> Path:
    return state_dir() / "theme"


def warmth_notes_dir() -> Path:
    return state_dir() / "warmth"


def ensure_folder(folder: Path) -> Path:
    """Create the folder for this user only, if it is missing, and return it. Raises OSError."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder


def ensure_output_folder(folder: Path) -> None:
    """Create a folder for results with its parents, if it is missing. Raises OSError.

    Users run the program in their own repositories, so a new ``results`` folder gets a ``.gitignore`` that ignores
    everything. One that exists is left alone, and so is a folder with another name, which may be meant for a commit.
    """
    target = Path(os.path.realpath(folder))  # or `missing/../results` would look new
    new_folders = [each for each in (target, *target.parents) if not each.exists()]
    folder.mkdir(parents=True, exist_ok=True)
    for each in new_folders:
        if each.name == "results":
            with contextlib.suppress(OSError):  # saving the results names the cause
                (each / ".gitignore").write_text("# Created by confman-tui.\n*\n", encoding="utf-8")


def writable_folder_or_fallback(folder: Path) -> Path:
    """Create and return the folder or, if it is not writable, a fallback. Raises UsageError if there is none. The
    fallbacks are the state folder and, unless XDG_STATE_HOME is set, a private temporary folder."""
    try:
        return _ensure_writable(folder)
    except OSError as error:
        for other in (_writable_state_dir, _temporary_folder):
            with contextlib.suppress(OSError):
                return other()
        raise UsageError(
            f"the folder {folder} can't be created: {(error.strerror or str(error)).lower()}; XDG_STATE_HOME, "
            "XDG_RUNTIME_DIR and HOME say where it is"
        ) from error


def _ensure_writable(folder: Path) -> Path:
    ensure_folder(folder)
    if not os.access(folder, os.W_OK | os.X_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
    return folder


def _writable_state_dir() -> Path:
    return _ensure_writable(state_dir())


def _temporary_folder() -> Path:
    """Return a private folder for users whose home is missing or read-only, as in many containers."""
    if os.environ.get("XDG_STATE_HOME"):
        raise FileNotFoundError("it was named")
    folder = _ensure_writable(Path(tempfile.gettempdir()) / f"{APP_NAME}-{os.getuid()}")
    found = folder.lstat()
    # Everybody may write to the folder above: this one must be nobody else's.
    if not stat.S_ISDIR(found.st_mode) or found.st_uid != os.getuid() or found.st_mode & 0o022:
        raise PermissionError(errno.EACCES, f"{folder} belongs to another user")
    return folder
