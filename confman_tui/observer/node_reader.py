"""The process that reads the memory, disk space and logs of a demo or launched cluster's nodes. In the load's
interpreter, a chatty log or a folder with many files would hold up requests."""

from __future__ import annotations

import os
import select
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import msgspec
import psutil

from confman_tui.cluster.election_events import LoggedEvent
from confman_tui.cluster.node_logs import LOG_POLL_INTERVAL_S, NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.child_process.inside import STDIN, end_with_program, reserve_stdout_for_messages
from confman_tui.core.child_process.pipes import receive, send
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.secret import Secret, remember
from confman_tui.core.text.log_lines import LOG_FILE
from confman_tui.observer.cluster_logs import ClusterLogs

PERIOD_S = 1.0
MAX_LOG_CHARS_PER_READING = 256 * 1024
_CHILD_SEARCH_INTERVAL_S = 3.0
_MAX_WALK_CPU_SHARE = 0.02
"""A folder with very many files is measured less often, so that it takes at most this share of a core."""
_BLOCK_BYTES = 512


class ReaderOptions(msgspec.Struct, frozen=True):
    folders: dict[str, bytes]
    """Each node's folder, by base URL."""
    marks: tuple[str, ...]
    secrets: tuple[Secret, ...]
    clock_offset_s: float
    """What turns `time.monotonic` into the program's clock."""


class ReaderCommand(msgspec.Struct, frozen=True):
    """The nodes' current process IDs, by base URL."""

    pids: dict[str, int]
    request: int = 0
    """If not 0, a reading is taken at once, and carries this number."""


class EventsRead(msgspec.Struct, frozen=True, tag=True):
    events: tuple[LoggedEvent, ...]


class NodeReading(msgspec.Struct, frozen=True, tag=True):
    at: float
    usage: tuple[NodeUsage, ...]
    lines: tuple[NodeLogLine, ...]
    """The lines logged since the previous reading, in order of time."""
    skipped_lines: int
    request: int


def allocated_bytes(folder: Path) -> int | None:
    """Return the space that a node's files occupy, without its log; None if the folder is gone. Sizes would overstate
    sparse files, such as Confman's Raft log."""
    if not folder.is_dir():
        return None
    log = str(folder / LOG_FILE)
    return _BLOCK_BYTES * sum(dict(_blocks_by_inode(str(folder), log)).values())


def _blocks_by_inode(folder: str, left_out: str) -> Iterator[tuple[int, int]]:
    pending = [folder]
    while pending:
        with suppress(OSError), os.scandir(pending.pop()) as entries:
            for entry in entries:
                with suppress(OSError):  # the node has just removed it
                    if entry.is_dir(follow_symlinks=False):
                        pending.append(entry.path)
                    if entry.path != left_out:
                        yield entry.inode(), entry.stat(follow_symlinks=False).st_blocks


class _NodeMeter:
    def __init__(self, node: str, folder: Path) -> None:
        self._node, self._folder = node, folder
        self._processes: list[psutil.Process] = []
        self._search_due_at = self._walk_due_at = 0.0
        self._disk_bytes: int | None = None

    def read(self, pid: int | None, *, exactly: bool) -> NodeUsage:
        if exactly or time.monotonic() >= self._walk_due_at:
            began = time.process_time()
            self._disk_bytes = allocated_bytes(self._folder)
            self._walk_due_at = time.monotonic() + (time.process_time() - began) / _MAX_WALK_CPU_SHARE
        return NodeUsage(self._node, None if pid is None else self._memory_bytes(pid), self._disk_bytes)

    def _memory_bytes(self, pid: int) -> int | None:
        if not self._processes or self._processes[0].pid != pid or time.monotonic() >= self._search_due_at:
            self._processes, self._search_due_at = [], time.monotonic() + _CHILD_SEARCH_INTERVAL_S
            with suppress(*PROCESS_ERRORS):
                self._processes = [psutil.Process(pid)]
                self._processes += self._processes[0].children(recursive=True)
        total = 0
        for process in self._processes:
            with suppress(*PROCESS_ERRORS):
                total += process.memory_info().rss
        return total or None


def _read_until_input_ends(options: ReaderOptions, sink: int) -> None:
    remember(options.secrets)
    folders = {node: Path(os.fsdecode(folder)) for node, folder in options.folders.items()}
    meters = {node: _NodeMeter(node, folder) for node, folder in folders.items()}

    def clock() -> float:
        return time.monotonic() + options.clock_offset_s

    paths = {node: folder / LOG_FILE for node, folder in folders.items()}
    logs = ClusterLogs(paths, options.marks, MAX_LOG_CHARS_PER_READING, clock)
    pids: dict[str, int] = {}
    due_at = float("inf")
    while True:
        request = 0
        if select.select([STDIN], [], [], max(0.0, min(LOG_POLL_INTERVAL_S, due_at - clock())))[0]:
            command = receive(STDIN, ReaderCommand)
            pids = command.pids
            request = command.request
        if events := logs.poll():
            send(sink, EventsRead(events))
        if request or clock() >= due_at:
            at = clock()
            due_at = at + PERIOD_S
            usage = tuple(meter.read(pids.get(node), exactly=bool(request)) for node, meter in meters.items())
            lines, left_out = logs.take_lines()
            send(sink, NodeReading(at, usage, lines, left_out, request))


def main() -> None:
    end_with_program()
    with suppress(EOFError, BrokenPipeError):
        _read_until_input_ends(receive(STDIN, ReaderOptions), reserve_stdout_for_messages())


if __name__ == "__main__":
    main()
