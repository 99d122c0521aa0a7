"""Adds to saved runs which code they measured: the nodes' build, and the working directory's commit.

Other processes find both, and no run waits for them. They go into a run's manifest when they arrive.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any

from confman_tui.core.errors import ResultsError
from confman_tui.core.event_loop import start_task
from confman_tui.core.machine.processes import still_runs
from confman_tui.observer.reader_messages import NodeBuild
from confman_tui.results.manifest import Build
from confman_tui.session.saving.cluster_build import cluster_build
from confman_tui.storage.runs.git import Git, is_in_repository
from confman_tui.storage.runs.run_folder import RunFolder

_MAX_FOLLOWED_RUNS = 200
"""A build may be found only after a short run has ended, and a series lasts for all of its steps."""

AddFields = Callable[[RunFolder, dict[str, Any]], None]
"""Adds fields to the manifest of a run."""


class CodeRecorder:
    """Passes the commit and the builds on to the runs of an activity, such as a suite. Used on the session's loop."""

    def __init__(self, report_error: Callable[[ResultsError], None]) -> None:
        self._report_error = report_error
        self._query: CommitQuery | None = None
        self._is_active = False
        self._latest: Mapping[str, NodeBuild] = {}
        self._added: dict[str, NodeBuild] = {}
        self._runs: deque[tuple[RunFolder, RunBuilds]] = deque(maxlen=_MAX_FOLLOWED_RUNS)

    def begin_activity(self, output_dir: Path) -> CommitQuery:
        """Ask git, unless that was done in this activity. It usually responds before the load begins."""
        if self._query is None or not self._is_active:
            self.close()
            self._query = CommitQuery(output_dir, self._add_fields)
            self._is_active = True
        return self._query

    def end_activity(self) -> None:
        self._is_active = False

    def add_run(
        self, folder: RunFolder, output_dir: Path, nodes: Collection[str], latest: Mapping[str, NodeBuild]
    ) -> None:
        """``nodes`` are those that respond. ``latest`` has the build of each node's latest process, and is kept up to
        date by its owner."""
        self._latest = latest
        self.begin_activity(output_dir).add_run(folder)
        builds = RunBuilds(folder.manifest.started, nodes, latest)
        self._runs.append((folder, builds))
        self._add_fields(folder, {"build": builds.update(latest, None)})

    def add_new_builds(self) -> None:
        if self._latest != self._added:
            self._added = dict(self._latest)
            for folder, builds in self._runs:
                self._add_fields(folder, {"build": builds.update(self._latest, folder.manifest.ended)})

    def close(self) -> None:
        if self._query is not None:
            self._query.cancel()

    def _add_fields(self, folder: RunFolder, fields: dict[str, Any]) -> None:
        try:
            folder.amend(**fields)
        except ResultsError as error:
            self._report_error(error)


class CommitQuery:
    """Asks git once for all runs that were started together, such as a suite's. Used on the session's loop."""

    def __init__(self, output_dir: Path, add_fields: AddFields) -> None:
        self._add_fields = add_fields
        self._git = Git()
        self._fields: dict[str, Any] = {}
        self._folders: list[RunFolder] = []
        self._task = start_task(self._ask(output_dir)) if is_in_repository() else None

    def add_run(self, folder: RunFolder) -> None:
        self._folders.append(folder)
        self._add_fields(folder, self._fields)

    def cancel(self) -> None:
        self._git.cancel()
        if self._task is not None:
            self._task.cancel()

    async def _ask(self, output_dir: Path) -> None:
        checkout = await asyncio.to_thread(self._git.checkout)
        if checkout is not None:
            self._record(git_commit=checkout.commit, git_branch=checkout.branch)
            self._record(git_edited=await asyncio.to_thread(self._git.is_edited, checkout.root, output_dir))

    def _record(self, **fields: object) -> None:
        self._fields |= fields
        for folder in self._folders:
            self._add_fields(folder, self._fields)


class RunBuilds:
    """Collects the builds of the processes that served one run."""

    def __init__(self, started: float, nodes: Collection[str], latest: Mapping[str, NodeBuild]) -> None:
        """``nodes`` responded when the run ``started``. ``latest`` may be of processes that have ended long before."""
        self._started = started
        self._nodes = frozenset(nodes)
        self._ignored = {build.identity for build in latest.values() if not still_runs(build.pid, build.identity)}
        self._served: set[tuple[str, NodeBuild]] = set()

    def update(self, latest: Mapping[str, NodeBuild], ended: float | None) -> Build | None:
        """Take in the nodes' ``latest`` builds, and return the run's; None while that of any node is unknown."""
        for node, build in latest.items():
            if build.identity not in self._ignored and (ended is None or build.started < ended):
                self._served.add((node, build))
        builds = [build for _, build in self._served]
        known_at_start = {node for node, build in self._served if build.started <= self._started}
        if not (self._nodes and self._nodes <= known_at_start):
            return None
        return cluster_build(builds, ended)
