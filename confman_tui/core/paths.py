"""The program's own folders and files. Only this module knows where they are (XDG, by platformdirs).

The code that writes to a folder creates it first (`ensure_folder`). Results go to ``--output-dir`` instead.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import tempfile
from pathlib import Path

import platformdirs

from confman_tui.core.errors import UsageError

APP = "confman-tui"
CONFIG_NAME = "config.toml"


def settle_home() -> None:
    """Where neither HOME nor the system names this user's home, as for an unknown user id in a container, take the root
    folder, as a login does."""
    try:
        Path.home()
    except RuntimeError:
        os.environ["HOME"] = "/"


def config_file() -> Path:
    """The settings file, which need not exist: ``$XDG_CONFIG_HOME/confman-tui/config.toml`` on Linux."""
    return platformdirs.user_config_path(APP, appauthor=False) / CONFIG_NAME


def state_dir() -> Path:
    """For data that outlives a run but is neither a setting nor a result: the log, the last chosen theme."""
    return platformdirs.user_state_path(APP, appauthor=False)


def runtime_dir() -> Path:
    """For locks, which must not outlive the login. Without such a folder on the system, they are kept with the state:
    also if the variable came from another user's login, as after ``su``."""
    named = os.environ.get("XDG_RUNTIME_DIR")
    if not named:
        return state_dir()
    with contextlib.suppress(OSError):
        if Path(named).stat().st_uid != os.getuid():
            return state_dir()
    return Path(named) / APP


def log_file() -> Path:
    """The program's log, Locust's warnings included."""
    return state_dir() / "confman-tui.log"


def theme_file() -> Path:
    """Holds the name of the theme that was chosen last on the screen."""
    return state_dir() / "theme"


def ensure_folder(folder: Path) -> Path:
    """Create the folder for this user only, if it is missing, and return it.

    Raises:
        OSError: it can't be created.
    """
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder


def needed_folder(folder: Path) -> Path:
    """As `ensure_folder`, for a folder that the program can't do without. If it can't be written to, returns another
    one of this user's instead: that of the state, or, unless XDG_STATE_HOME names that, one among the temporary files.

    Raises:
        UsageError: there is none.
    """
    try:
        return _writable(folder)
    except OSError as error:
        for other in (_state_folder, _temporary_folder):
            with contextlib.suppress(OSError):
                return other()
        raise UsageError(
            f"the folder {folder} can't be created: {(error.strerror or str(error)).lower()}; XDG_STATE_HOME, "
            "XDG_RUNTIME_DIR and HOME say where it is"
        ) from error


def _writable(folder: Path) -> Path:
    ensure_folder(folder)
    if not os.access(folder, os.W_OK | os.X_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
    return folder


def _state_folder() -> Path:
    return _writable(state_dir())


def _temporary_folder() -> Path:
    """For users whose home is missing or read-only, as in many containers."""
    if os.environ.get("XDG_STATE_HOME"):
        raise FileNotFoundError("it was named")
    folder = _writable(Path(tempfile.gettempdir()) / f"{APP}-{os.getuid()}")
    found = folder.lstat()
    # Everybody may write to the folder above: this one must be nobody else's.
    if not stat.S_ISDIR(found.st_mode) or found.st_uid != os.getuid() or found.st_mode & 0o022:
        raise PermissionError(errno.EACCES, f"{folder} belongs to another user")
    return folder
