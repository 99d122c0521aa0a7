"""Hashes the build of each node's process once, on a thread of the process that reads the nodes' memory and logs.

.NET reads its settings files again when they change, so the thread also notices that."""

import os
import sys
import threading
import time
from collections.abc import Collection, Mapping
from pathlib import Path
from queue import Empty, SimpleQueue

import msgspec

from confman_tui.clients.addresses import port_of
from confman_tui.core.clock import Clock
from confman_tui.core.machine.processes import still_runs
from confman_tui.core.supervision import start_thread
from confman_tui.observer.builds.files import FileDigests
from confman_tui.observer.builds.node_settings import version_of
from confman_tui.observer.builds.of_process import build_of
from confman_tui.observer.reader_messages import NodeBuild

_LOWER_PRIORITY_BY = 10
_SETTINGS_INTERVAL_S = 0.5


class BuildHasher:
    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._requested: dict[str, int] = {}
        self._requests: SimpleQueue[tuple[str, int]] = SimpleQueue()
        self._found: SimpleQueue[tuple[str, NodeBuild]] = SimpleQueue()
        start_thread(self._serve_requests, name="build-hasher")

    def follow(self, pids: Mapping[str, int], responding: Collection[str]) -> None:
        """Have a process examined whenever its node begins to respond. Until then, a wrapper may not have started the
        node, and later it may have started another."""
        for node, pid in pids.items():
            if node not in responding:
                self._requested.pop(node, None)
            elif self._requested.get(node) != pid:
                self._requested[node] = pid
                self._requests.put((node, pid))

    def take(self) -> dict[str, NodeBuild]:
        """Return the builds that were found since the last call, by node."""
        return dict(self._found.get() for _ in range(self._found.qsize()))

    def _serve_requests(self) -> None:
        if sys.platform == "linux":  # elsewhere a thread has no niceness of its own
            thread = threading.get_native_id()
            os.setpriority(os.PRIO_PROCESS, thread, os.getpriority(os.PRIO_PROCESS, thread) + _LOWER_PRIORITY_BY)
        digests = FileDigests()
        known: set[str] = set()
        watched: dict[str, NodeBuild] = {}
        while True:
            try:
                node, pid = self._requests.get(timeout=_SETTINGS_INTERVAL_S if watched else None)
            except Empty:
                self._report_changed_settings(watched)
                continue
            build = build_of(pid, port_of(node), digests, self._clock() - time.time())
            if build is not None and build.identity not in known:  # the first look is closest to its start
                known.add(build.identity)
                self._found.put((node, build))
                watched.pop(node, None)
                if build.settings is not None:
                    watched[node] = build

    def _report_changed_settings(self, watched: dict[str, NodeBuild]) -> None:
        """Report a build again if a settings file has changed, and stop watching that build."""
        for node, build in list(watched.items()):
            changed_at = _settings_changed_at(build)
            if changed_at is None:
                continue
            del watched[node]
            if still_runs(build.pid, build.identity) is not False:
                on_our_clock = changed_at + self._clock() - time.time()
                self._found.put((node, msgspec.structs.replace(build, settings_changed_at=on_our_clock)))


def _settings_changed_at(build: NodeBuild) -> float | None:
    """Return when a settings file was changed, by the wall clock; now for a removed one, and None if none was."""
    assert build.settings is not None
    times = []
    for before in build.settings.files:
        present = version_of(Path(os.fsdecode(before.path)))
        if present != before:
            times.append(present.changed_at or time.time())
    return min(times, default=None)
