"""Follows the files to which a node of the user's own, on this machine, writes its standard output and error."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from pathlib import Path

import msgspec
import psutil

from confman_tui.cluster.node_logs import LogSource, LogState, NodeLogLine
from confman_tui.core.child_process.inside import STDERR, STDOUT
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.secret import hide_in_own_text
from confman_tui.core.text.log_lines import printable
from confman_tui.observer.logs.growing_file import FileIdentity, regular_file_at
from confman_tui.observer.logs.log_tail import LogTail

_PROC = Path("/proc")
_OTHER_WRITERS_SEARCH_INTERVAL_S = 30.0


class _Output(msgspec.Struct, frozen=True):
    identity: FileIdentity
    link: Path
    """Leads to the file, on Linux even if it was deleted or is in a container's file system."""
    path: Path


def _outputs_of(process: psutil.Process) -> list[_Output]:
    """Return the regular files among the process's standard output and error."""
    if (_PROC / "self/fd").is_dir():
        links = [_PROC / f"{process.pid}/fd/{descriptor}" for descriptor in (STDOUT, STDERR)]
    else:
        links = [Path(file.path) for file in process.open_files() if file.fd in (STDOUT, STDERR)]
    found = {identity: link for link in links if (identity := regular_file_at(link)) is not None}
    return [_Output(identity, link, link.readlink() if link.is_symlink() else link) for identity, link in found.items()]


def _files_of_other_servers(node: psutil.Process, files: Collection[FileIdentity]) -> Iterator[FileIdentity]:
    """Yield those of the files that another server writes too: any may be a node, also one that the user did not list.
    The node's own relatives don't count, such as the ``dotnet run`` that started it."""
    own = {process.pid for process in (node, *node.parents(), *node.children(recursive=True))}
    for pid in set(psutil.pids()) - own:
        with suppress(*PROCESS_ERRORS):
            process = psutil.Process(pid)
            shared = [output.identity for output in _outputs_of(process) if output.identity in files]
            if shared and (process.exe() == node.exe() or _listens(process)):
                yield from shared


def _listens(process: psutil.Process) -> bool:
    return any(connection.status == psutil.CONN_LISTEN for connection in process.net_connections(kind="tcp"))


class OutputFiles:
    """While the node runs, it follows the files that the process has open, whatever they are renamed to. While it is
    down, it follows their paths, so that the next process's first lines are not missed."""

    def __init__(self, node: str, new_tail: Callable[[], LogTail], shared_files: set[FileIdentity]) -> None:
        """``shared_files`` are those that several nodes were seen to write. They stay so while those nodes are down."""
        self._node = node
        self._new_tail = new_tail
        self._shared_files = shared_files
        self._tails: dict[Path, LogTail] = {}
        """By the path that the file had when it was found."""
        self._state = LogState.NO_PROCESS
        self._process: psutil.Process | None = None
        self._search_due_at = 0.0
        self._skipped_before = 0

    @property
    def source(self) -> LogSource:
        paths = (hide_in_own_text(printable(os.fsencode(path).decode(errors="replace"))) for path in self._tails)
        return LogSource(self._node, self._state, tuple(paths))

    @property
    def skipped(self) -> int:
        return self._skipped_before + sum(tail.skipped for tail in self._tails.values())

    def follow(self, pid: int | None, now: float) -> None:
        """Look at what the node's process writes now. ``pid`` is None while no process is known to be the node."""
        outputs = None
        with suppress(*PROCESS_ERRORS):
            outputs = self._outputs_of_node(pid, now)
        if outputs is None:
            for path, tail in self._tails.items():
                tail.path = path
            return
        tails = {}
        known = {tail.identity for tail in self._tails.values()}
        for output in sorted(outputs, key=lambda output: output.identity not in known):  # older lines first
            with suppress(OSError):
                path, tail = self._tail_of(output, outputs, now)
                tails[path] = tail
        for tail in self._tails.values():
            if tail not in tails.values():
                self._skipped_before += tail.skipped
                tail.close()
        self._tails = tails
        if outputs:
            self._state = LogState.FILE if tails else LogState.OTHER_USER

    def _outputs_of_node(self, pid: int | None, now: float) -> list[_Output] | None:
        """Return the files that may be followed, and note why if there is none; None while the node is down."""
        if pid is not None and (self._process is None or self._process.pid != pid):
            self._process = psutil.Process(pid)
            self._search_due_at = now
        process = self._process
        if process is None or not process.is_running() or process.status() == psutil.STATUS_ZOMBIE:
            return None
        if process.uids().real != os.getuid():
            self._state = LogState.OTHER_USER
            return []
        outputs = _outputs_of(process)
        if not outputs and not process.cmdline():
            return None  # it is exiting
        if outputs and now >= self._search_due_at:
            self._shared_files.update(_files_of_other_servers(process, [output.identity for output in outputs]))
            self._search_due_at = now + _OTHER_WRITERS_SEARCH_INTERVAL_S
        self._state = LogState.SHARED_FILE if outputs else LogState.NO_FILE
        return [output for output in outputs if output.identity not in self._shared_files]

    def _tail_of(self, output: _Output, outputs: Collection[_Output], now: float) -> tuple[Path, LogTail]:
        for path, tail in self._tails.items():
            if tail.identity == output.identity:
                tail.path = None
                is_taken = any(other.path == path for other in outputs)
                return output.path if is_taken else path, tail
        earlier = self._tails.get(output.path)
        if earlier is None:
            tail = self._new_tail()
            tail.open_at_end(output.link, output.identity, now)
            return output.path, tail
        # A new file has taken the place of the earlier one, which the other stream may still write.
        tail = self._new_tail() if any(other.identity == earlier.identity for other in outputs) else earlier
        tail.path = output.path
        return output.path, tail

    def mark_end(self) -> None:
        for tail in self._tails.values():
            tail.mark_end()

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        return [line for tail in self._tails.values() for line in tail.read(now, wall_clock_lead_s)]
