"""Keeps the last few copies in a private temporary folder, and makes new ones on a thread."""

from __future__ import annotations

import shutil
import threading
from collections.abc import Sequence
from pathlib import Path
from queue import SimpleQueue
from typing import TYPE_CHECKING, NamedTuple

from confman_tui.core.errors import UsageError
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.supervision import start_thread
from confman_tui.observer.reader_messages import NodeBuild
from confman_tui.results.manifest import Build
from confman_tui.session.saving.cluster_build import cluster_build

if TYPE_CHECKING:
    from confman_tui.features.ab.copies.build_copy import BuildCopy
    from confman_tui.launch.data_folder import DataFolder

MAX_COPIES = 3
_END_WITHIN_S = 2.0


class CopyKey(NamedTuple):
    """The hashes by which a saved run's build is known to be that of a copy."""

    code: str
    runtime: str
    settings: str


def key_of(build: Build | None) -> CopyKey | None:
    """Return None unless all nodes ran one .NET build, which is known in full and with its settings."""
    if build is None or build.settings is None or len(build.hashes) != 1 or not (build.complete and build.runtime_hash):
        return None
    return CopyKey(build.hashes[0], build.runtime_hash, build.settings.hash)


class _CopyRequest(NamedTuple):
    key: CopyKey
    processes: Sequence[NodeBuild]
    nodes: Sequence[str]


class _StoreClosedError(Exception):
    pass


class BuildCopies:
    """Nothing is created before the first build is to be kept. Any thread may use the store."""

    def __init__(self) -> None:
        self._copies: dict[CopyKey, BuildCopy] = {}
        """The one that was measured or used last is the last."""
        self._lock = threading.Lock()
        self._last_processes: Sequence[NodeBuild] = ()
        self._requests: SimpleQueue[_CopyRequest | None] = SimpleQueue()
        self._may_copy = threading.Event()
        self._is_closed = False
        self._thread: threading.Thread | None = None
        self._folder: DataFolder | None = None
        self._begun_copies = 0

    def keep(self, processes: Sequence[NodeBuild], nodes: Sequence[str]) -> None:
        """Have the build of these processes copied, if it can be. ``nodes`` are the URLs of their whole cluster."""
        if processes == self._last_processes:
            return
        self._last_processes = processes
        key = key_of(cluster_build(processes))
        if key is not None:
            self._thread = self._thread or start_thread(self._serve_requests, name="build-copier")
            self._requests.put(_CopyRequest(key, processes, nodes))

    def allow_copying(self, is_allowed: bool) -> None:
        """A copy in progress pauses while copying is not allowed."""
        if is_allowed or self._is_closed:
            self._may_copy.set()
        else:
            self._may_copy.clear()

    def use(self, key: CopyKey) -> BuildCopy | None:
        """Return the finished copy of this build, if there is one. It is then the last to be removed."""
        with self._lock:
            copy = self._copies.pop(key, None)
            if copy is not None:
                self._copies[key] = copy
            return copy

    def close(self) -> None:
        self._is_closed = True
        self._may_copy.set()
        self._requests.put(None)
        if self._thread is not None:
            self._thread.join(_END_WITHIN_S)
        if self._folder is not None:
            self._folder.close()

    def _serve_requests(self) -> None:
        while (request := self._requests.get()) is not None:
            if self.use(request.key) is None:
                try:
                    self._add_copy(request)
                except _StoreClosedError:
                    return

    def _wait_until_allowed(self) -> None:
        self._may_copy.wait()
        if self._is_closed:
            raise _StoreClosedError

    def _add_copy(self, request: _CopyRequest) -> None:
        """Add no copy if that fails for any reason: a comparison then just offers no experiment."""
        self._wait_until_allowed()
        # imported here, so that the program's start does not wait for them
        from confman_tui.features.ab.copies.build_copy import copy_build
        from confman_tui.features.ab.copies.code import NotCopiedError

        try:
            target = self._new_path(request.key)
        except UsageError:
            return
        try:
            copy = copy_build(request.processes, request.nodes, target, self._wait_until_allowed)
        except (NotCopiedError, ValueError, *PROCESS_ERRORS):
            shutil.rmtree(target, ignore_errors=True)
            return
        with self._lock:
            self._copies[request.key] = copy
            surplus = [self._copies.pop(key) for key in list(self._copies)[:-MAX_COPIES]]
        for removed in surplus:
            shutil.rmtree(removed.folder, ignore_errors=True)

    def _new_path(self, key: CopyKey) -> Path:
        """Raises UsageError if there is no temporary folder."""
        from confman_tui.launch.data_folder import DataFolder

        # like a launched cluster's folder, it is private, and is removed even if this program is killed
        self._folder = self._folder or DataFolder.temporary(nodes=0)
        self._begun_copies += 1
        return self._folder.path / f"build-{key.code[:6]}-{self._begun_copies}"
