"""Saves the logs of a local cluster's nodes, whose folder is removed with the cluster."""

import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

from confman_tui.core.paths import ensure_output_folder
from confman_tui.core.secret import hide
from confman_tui.launch.node_exit import log_tail

FOLDER_NAME = "node-logs"


def keep_logs(logs: Mapping[str, Path], results: Path) -> Path | None:
    """Copy the end of each log, by name and without secrets, to a new folder below ``results``. Return that folder;
    None if it can't be written."""
    try:
        ensure_output_folder(results / FOLDER_NAME)
        folder = Path(tempfile.mkdtemp(prefix=time.strftime("%Y-%m-%dT%H.%M.%S-"), dir=results / FOLDER_NAME))
        for name, log in logs.items():
            (folder / f"{name}.log").write_text("\n".join(map(hide, log_tail(log))), encoding="utf-8")
    except OSError:
        return None
    return folder.absolute()
