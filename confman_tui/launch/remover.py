"""A small process that outlives a killed program and removes its demo cluster's temporary folder. Its standard input
closes when the program ends. It first kills the nodes that still use the folder, because only on Linux do they die with
the program automatically, and their children never do."""

import os
import re
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

from confman_tui.core.child_process.inside import STDIN

MAX_ATTEMPTS, RETRY_INTERVAL_S = 200, 0.05
"""Removal is retried while a node is still exiting."""


def main() -> None:
    """Wait for the program to end, then remove the folder. Arguments: the program's pid and the folder. Without a
    folder, as for ``--demo-data``, only the nodes are killed."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP):
        signal.signal(number, signal.SIG_IGN)
    groups: list[int] = []
    with os.fdopen(STDIN, "rb") as messages:
        for line in messages:  # each is a JSON list of the launched nodes' process groups
            groups = list(map(int, re.findall(rb"\d+", line)))
    for group in groups:
        with suppress(OSError):
            os.killpg(group, signal.SIGKILL)
    if len(sys.argv) < 3 or not (folder := Path(sys.argv[2])).exists():
        return
    # slow to import, and hardly ever needed
    from confman_tui.launch.data_folder import remove_folder_if_unused
    from confman_tui.launch.process_tree import signal_all

    for _ in range(MAX_ATTEMPTS):
        if not signal_all(folder, None, signal.SIGKILL):
            with suppress(OSError):  # still in use
                remove_folder_if_unused(folder)
        if not folder.exists():
            return
        time.sleep(RETRY_INTERVAL_S)


if __name__ == "__main__":
    main()
