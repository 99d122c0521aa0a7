"""Follows the files to which a node of the user's own, on this machine, writes its standard output and error.

We ask the operating system which files the node's process has open as these two streams, and keep a `LogTail` on
each. A file is recognised by its `FileIdentity`, not by its path, because log rotation renames files. A file that
another server writes too is not followed, since its lines can't be attributed to one node.
"""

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

    link_by_identity = {}  # both streams may go to one file
    for link in links:
        identity = regular_file_at(link)
        if identity is not None:
            link_by_identity[identity] = link

    outputs = []
    for identity, link in link_by_identity.items():
        path = link.readlink() if link.is_symlink() else link
        outputs.append(_Output(identity, link, path))
    return outputs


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
    """Reads one node's output files. While the node runs, the files that its process has open are followed, whatever
    they are renamed to. While it is down, their paths are, so that the next process's first lines are not missed."""

    def __init__(self, node: str, new_tail: Callable[[], LogTail], shared_files: set[FileIdentity]) -> None:
        """``shared_files`` are the files that several servers were seen to write. The nodes share this set, and a
        file stays in it while its writers are down."""
        self._node = node
        self._new_tail = new_tail
        self._shared_files = shared_files
        self._tails: dict[Path, LogTail] = {}
        """By the path that the file had when it was found."""
        self._state = LogState.NO_PROCESS
        self._process: psutil.Process | None = None
        self._search_due_at = 0.0
        self._skipped_by_closed_tails = 0

    @property
    def source(self) -> LogSource:
        paths = (hide_in_own_text(printable(os.fsencode(path).decode(errors="replace"))) for path in self._tails)
        return LogSource(self._node, self._state, tuple(paths))

    @property
    def skipped(self) -> int:
        return self._skipped_by_closed_tails + sum(tail.skipped for tail in self._tails.values())

    def follow(self, pid: int | None, now: float) -> None:
        """Look at what the node's process writes now. ``pid`` is None while no process is known to be the node."""
        outputs = None
        with suppress(*PROCESS_ERRORS):
            outputs = self._outputs_of_node(pid, now)
        if outputs is None:  # the node is down: wait for new files at the same paths
            for path, tail in self._tails.items():
                tail.path = path  # a tail with a path moves on to any new file that appears there
            return

        self._update_tails(outputs, now)
        if outputs:  # if none of them could be opened, they are taken to be another user's
            self._state = LogState.FILE if self._tails else LogState.OTHER_USER

    def _update_tails(self, outputs: Collection[_Output], now: float) -> None:
        """Keep a tail for each of the outputs that can be opened, and close all other tails."""
        tails = {}
        known = {tail.identity for tail in self._tails.values()}
        for output in sorted(outputs, key=lambda output: output.identity not in known):  # older lines first
            with suppress(OSError):
                path, tail = self._tail_of(output, outputs, now)
                tails[path] = tail
        for tail in self._tails.values():
            if tail not in tails.values():
                self._skipped_by_closed_tails += tail.skipped
                tail.close()
        self._tails = tails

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
        # This is the reason if no file is left. Otherwise `follow` replaces it.
        self._state = LogState.SHARED_FILE if outputs else LogState.NO_FILE
        return [output for output in outputs if output.identity not in self._shared_files]

    def _tail_of(self, output: _Output, outputs: Collection[_Output], now: float) -> tuple[Path, LogTail]:
        """Return the path under which to keep the tail of ``output``, and that tail. ``outputs`` are all the node's."""
        # A file that is already followed keeps its tail. It also keeps its first path, unless an output is there now.
        for first_path, tail in self._tails.items():
            if tail.identity == output.identity:
                tail.path = None  # it stays with its open file, whatever that is renamed to
                if any(other.path == first_path for other in outputs):
                    return output.path, tail
                return first_path, tail

        # A file at a new path is followed from its end.
        earlier = self._tails.get(output.path)
        if earlier is None:
            tail = self._new_tail()
            tail.open_at_end(output.link, output.identity, now)
            return output.path, tail

        # A new file has taken the place of an earlier one, and is followed from its start. The earlier one's tail
        # moves on to it, unless the other stream still writes that file.
        is_earlier_in_use = any(other.identity == earlier.identity for other in outputs)
        tail = self._new_tail() if is_earlier_in_use else earlier
        tail.path = output.path
        return output.path, tail

    def mark_end(self) -> None:
        for tail in self._tails.values():
            tail.mark_end()

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        lines: list[NodeLogLine] = []
        for tail in self._tails.values():
            lines += tail.read(now, wall_clock_lead_s)
        return lines
