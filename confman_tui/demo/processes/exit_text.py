"""Explains why a node of the demo cluster ended, and what the user can do about it."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
from pathlib import Path

from confman_tui.demo.node_contract import EXIT_DAMAGED, EXIT_DISK
from confman_tui.demo.storage import disk
from confman_tui.demo.storage.disk import DamagedError

LOG_FILE = "node.log"
_LOG_LINE_PREFIX = re.compile(r"^[\d-]+ [\d:,.]+ [A-Z]+ (\| )?[\w./]+: ")
_TRACEBACK_PREFIXES = ("\t", "goroutine ", "go.", "github.com/", "created by ", "panic: ", "main.", "runtime.")
"""Each non-empty line of the traceback after etcd's last message starts with one of these."""
_LOG_TAIL_BYTES = 64 * 1024


def exit_reason(folder: Path, code: int) -> str:
    """Describe a node's exit: the signal that killed it, or its last log line with its exit code."""
    if code < 0:
        return f"killed by {signal.Signals(-code).name}"
    try:
        with os.fdopen(disk.open_regular_file(folder / LOG_FILE, os.O_RDONLY), "rb") as file:
            file.seek(max(0, os.fstat(file.fileno()).st_size - _LOG_TAIL_BYTES))
            lines = file.read().decode(errors="replace").strip().splitlines()
    except (OSError, DamagedError):
        lines = []
    while lines and (not lines[-1] or lines[-1].startswith(_TRACEBACK_PREFIXES)):
        lines.pop()
    return f"{_log_message(lines[-1]) if lines else 'it left no message'} (exit code {code})"


def _log_message(line: str) -> str:
    with contextlib.suppress(ValueError, KeyError, TypeError):
        logged = json.loads(line)
        return ": ".join(str(logged[name]) for name in ("msg", "error") if name in logged)
    return _LOG_LINE_PREFIX.sub("", line)


def short_exit_reason(code: int) -> str:
    if code < 0:
        return f"killed by {signal.Signals(-code).name}"
    return {EXIT_DAMAGED: "data damaged", EXIT_DISK: "disk failed"}.get(code, f"ended, code {code}")


def recovery_advice(folder: Path, code: int) -> str:
    back = "(r in the TUI, or the next start)"
    if code == EXIT_DAMAGED:
        return (
            f"to continue without what it stored, remove the folder {folder} while the other nodes run, and bring the "
            f"node back {back}: it catches up from them"
        )
    if code == EXIT_DISK:
        return f"check the disk, then bring the node back {back}"
    return f"bring it back {back}; its log is {folder / LOG_FILE}"
