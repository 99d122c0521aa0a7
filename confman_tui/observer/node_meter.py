"""Measures a local node's memory and disk space, and finds the addresses at which it listens."""

import os
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.clients.addresses import host_of
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.node_log import LOG_FILE

_MIN_CHILD_SEARCH_INTERVAL_S = 3.0
_MAX_SEARCH_INTERVAL_S = 30.0
_MAX_WALK_CPU_SHARE = 0.02
"""A folder with very many files is measured less often, so that it takes at most this share of a core."""
_BLOCK_BYTES = 512
_WILDCARD_ADDRESSES = ("0.0.0.0", "::")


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


class NodeMeter:
    def __init__(self, node: str, folder: Path | None) -> None:
        """``folder`` is None for a node of the user's own: where it keeps its data is not known."""
        self.addresses: frozenset[str] = frozenset()
        """Each ``host:port`` at which the node was last seen to listen. Other nodes' logs may call it by one."""
        self._node = node
        self._folder = folder
        self._processes: list[psutil.Process] = []
        self._search_due_at = 0.0
        self._walk_due_at = 0.0
        self._addresses_due_at = 0.0
        self._found_at = 0.0
        self._disk_bytes: int | None = None

    def read(self, pid: int | None, *, exactly: bool) -> NodeUsage:
        if self._folder is not None and (exactly or time.monotonic() >= self._walk_due_at):
            began = time.process_time()
            self._disk_bytes = allocated_bytes(self._folder)
            self._walk_due_at = time.monotonic() + (time.process_time() - began) / _MAX_WALK_CPU_SHARE
        if pid is None:
            return NodeUsage(self._node, None, self._disk_bytes)
        self._find_processes(pid, at_once=exactly)
        self._find_addresses()
        return NodeUsage(self._node, self._memory_bytes(), self._disk_bytes, pid)

    def _find_processes(self, pid: int, *, at_once: bool) -> None:
        """Search less often as the node gets older, since a search reads about every process of the machine."""
        now = time.monotonic()
        if not self._processes or self._processes[0].pid != pid:
            self._found_at = now
            self._addresses_due_at = now
        elif now < self._search_due_at and not at_once:
            return
        self._search_due_at = now + min(max(now - self._found_at, _MIN_CHILD_SEARCH_INTERVAL_S), _MAX_SEARCH_INTERVAL_S)
        self._processes = []
        with suppress(*PROCESS_ERRORS):
            self._processes = [psutil.Process(pid)]
            self._processes += self._processes[0].children(recursive=True)

    def _find_addresses(self) -> None:
        """Search less often as the process gets older. A server can open a port late, as Vault does when unsealed."""
        now = time.monotonic()
        if now < self._addresses_due_at:
            return
        self._addresses_due_at = now + min(now - self._found_at, _MAX_SEARCH_INTERVAL_S)
        found: set[str] = set()
        for process in self._processes:
            with suppress(*PROCESS_ERRORS):
                found.update(self._addresses_of(process))
        self.addresses = frozenset(found) or self.addresses

    def _addresses_of(self, process: psutil.Process) -> Iterator[str]:
        for connection in process.net_connections(kind="tcp"):
            if connection.status != psutil.CONN_LISTEN:
                continue
            ip = connection.laddr.ip.removeprefix("::ffff:")
            hosts = {ip, "localhost"} if ip == "127.0.0.1" else {ip}
            if ip in _WILDCARD_ADDRESSES:
                hosts = {"127.0.0.1", "localhost", host_of(self._node)}
            port = connection.laddr.port
            yield from (f"[{host}]:{port}" if ":" in host else f"{host}:{port}" for host in hosts)

    def _memory_bytes(self) -> int | None:
        total = 0
        for process in self._processes:
            try:
                total += process.memory_info().rss
            except PROCESS_ERRORS:  # a wrapper may have started its server again
                self._search_due_at = min(self._search_due_at, time.monotonic() + _MIN_CHILD_SEARCH_INTERVAL_S)
        return total or None
