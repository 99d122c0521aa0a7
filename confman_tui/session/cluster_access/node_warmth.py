"""Keeps track of whether Confman's nodes are warm. .NET compiles under load, and is several times slower until then.

A process with `WARM_AFTER_COMMITS` is warm, whoever has sent the load. The counter begins with the process, and counts
batches of writes. So a process with fewer is warm too if it has had our warm-up, or a minute of our load, while the
commits of our seeding don't count. That is known from this session, from the `WarmthNotes` on this machine's processes,
and from the saved runs. One node that is restarted makes the cluster cold again.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path

from confman_tui.core.clock import Clock
from confman_tui.core.paths import RUNS_FOLDER
from confman_tui.faults.local_nodes import LocalNodeProcess
from confman_tui.observer.scraper import CommitCounts
from confman_tui.results.comparison.new_nodes import KINDS_WITH_LOAD, NEW_FOR_S, load_s
from confman_tui.results.comparison.warm_sides import WARM_AFTER_COMMITS
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import without_copies
from confman_tui.results.warmth import Warmth
from confman_tui.session.cluster_access.warmth_notes import WarmthNotes
from confman_tui.storage.runs.run_store import related_runs_in


@dataclass(slots=True)
class _Processes:
    """What is known of the nodes' processes, as long as none of them is restarted."""

    first_seen_at: float
    is_warm: bool = False
    load_s: float = 0.0
    uncounted_commits: int = 0
    """Those during seeding and the warm-up: neither seeding nor a part of the warm-up makes the nodes warm."""
    uncounted_earlier: Counter[str] = field(default_factory=Counter)
    """By node, such commits of earlier commands."""
    has_had_warmup: bool = False
    """Whether this session has warmed them, or has tried to until that failed or was skipped."""
    was_called_cold: bool = False
    local: Mapping[str, LocalNodeProcess] | None = None
    """By node; empty unless all are on this machine. None until they were looked for."""
    are_saved_runs_read: bool = False
    may_have_had_load: bool = False
    """Whether saved runs would make them warm, but may have been made before a restart."""


class NodeWarmth:
    """Says whether the nodes are warm, and where they run. Used on the session's loop."""

    def __init__(
        self,
        fetch_commits: Callable[[], Awaitable[CommitCounts]],
        known_start: Callable[[], float | None],
        local_processes: Callable[[Collection[str]], Mapping[str, LocalNodeProcess]],
        notes: WarmthNotes | None,
        output_dir: Path,
        clock: Clock,
    ) -> None:
        """``known_start`` returns when the youngest node was started, as far as monitoring has seen.
        ``local_processes`` blocks, and returns nothing unless each of these nodes is a process on this machine."""
        self._fetch_commits = fetch_commits
        self._known_start = known_start
        self._local_processes = local_processes
        self._notes = notes
        self._runs_folder = output_dir / RUNS_FOLDER
        self._clock = clock
        self._commits: dict[str, int] = {}
        self._processes = _Processes(clock())

    @property
    def are_local(self) -> bool:
        """Whether nodes that were found to be cold are all processes on this machine."""
        return bool(self._processes.local)

    @property
    def has_had_warmup(self) -> bool:
        return self._processes.has_had_warmup

    @property
    def uncounted_commits(self) -> int:
        return self._processes.uncounted_commits

    async def highest_commits(self) -> int | None:
        """Return the most commits of any node since its start; None for another system, and without that metric."""
        return max(
            (count for count in (await self._fetch_commits()).by_node.values() if count is not None), default=None
        )

    @asynccontextmanager
    async def leaving_out_commits(self) -> AsyncIterator[None]:
        """Take what is committed meanwhile for no evidence of warm nodes. That has to be measured, since Confman
        commits writes in batches."""
        before = await self.highest_commits()
        try:
            yield
        finally:
            if before is not None:
                self._leave_out(max(0, (await self.highest_commits() or 0) - before))

    def _leave_out(self, commits: int) -> None:
        self._processes.uncounted_commits += commits
        if self._notes is not None and commits and not self._processes.is_warm:
            self._notes.add_uncounted(self._process_names, commits)

    def _note_warm(self) -> None:
        if self._notes is not None and not self._processes.is_warm:
            self._notes.add_warm(self._process_names)
        self._processes.is_warm = True

    @property
    def _process_names(self) -> list[str]:
        return [process.name for process in (self._processes.local or {}).values()]

    def note_load(self, seconds: float) -> None:
        self._processes.load_s += seconds
        if self._processes.load_s >= NEW_FOR_S:
            self._note_warm()

    def note_warmup(self, *, is_complete: bool) -> None:
        """Record a warm-up that has ended by itself, or was skipped. It is not repeated on the same processes."""
        self._processes.has_had_warmup = True
        if is_complete:
            self._note_warm()

    def take_news_of_cold(self) -> bool:
        """Return True the first time that a run is about to measure these cold processes."""
        is_news = not self._processes.was_called_cold
        self._processes.was_called_cold = True
        return is_news

    async def assess(self, coming_load_s: float = 0.0) -> Warmth:
        """Scrape the nodes, and return their state after ``coming_load_s`` more seconds of load.

        - The demo and nodes without the counter are unknown.
        - If each node has enough commits, they are warm. If some don't show the counter, that is unknown.
        - If one has too few, they are cold, unless they have had the warm-up or a minute of load.
        """
        counts = await self._fetch_commits()
        shown = {node: count for node, count in counts.by_node.items() if count is not None}
        if counts.is_demo or not shown:
            return Warmth.UNKNOWN
        processes = self._present_processes(shown)
        if processes.local is None:
            await asyncio.to_thread(self._read_notes, processes, counts.by_node.keys())
        fewest = min(count - processes.uncounted_earlier[node] for node, count in shown.items())
        is_any_new = fewest - processes.uncounted_commits < WARM_AFTER_COMMITS
        if not (is_any_new or processes.is_warm) and len(shown) < len(counts.by_node):
            return Warmth.UNKNOWN
        if is_any_new and not (processes.is_warm or processes.are_saved_runs_read):
            await asyncio.to_thread(self._read_saved_runs, processes, counts.by_node.keys(), max(shown.values()))
        if not is_any_new or processes.load_s >= NEW_FOR_S:
            processes.is_warm = True
        if processes.is_warm or processes.load_s + coming_load_s >= NEW_FOR_S:
            return Warmth.WARM
        return Warmth.UNKNOWN if processes.may_have_had_load else Warmth.COLD

    def _present_processes(self, commits: Mapping[str, int]) -> _Processes:
        """Begin anew if a node's counter is new or has fallen, or a node was started since the first look."""
        has_new_counter = any(node not in self._commits or commits[node] < self._commits[node] for node in commits)
        if has_new_counter or (self._known_start() or 0.0) > self._processes.first_seen_at:
            self._processes = _Processes(self._clock())
        self._commits |= commits
        return self._processes

    def _read_notes(self, processes: _Processes, nodes: Collection[str]) -> None:
        """Find out where the nodes run, and what earlier commands have noted of these processes. Blocks."""
        processes.local = self._local_processes(nodes)
        if self._notes is None or not processes.local:
            return
        notes = {node: self._notes.read(process.name) for node, process in processes.local.items()}
        processes.is_warm |= all(note.is_warm for note in notes.values())
        processes.uncounted_earlier = Counter({node: note.uncounted_commits for node, note in notes.items()})

    def _read_saved_runs(self, processes: _Processes, nodes: Collection[str], commits: int) -> None:
        """Find out what earlier runs have sent to these processes. Blocks."""
        processes.are_saved_runs_read = True
        local_start = max((process.started_at for process in (processes.local or {}).values()), default=None)
        earlier = [
            run
            for run in without_copies(related_runs_in(self._runs_folder).runs)
            if run.kind in KINDS_WITH_LOAD
            and run.started < processes.first_seen_at
            and not set(nodes).isdisjoint(run.cluster.nodes)
        ]
        started_at = local_start or self._known_start()
        if started_at is None:
            processes.may_have_had_load = _have_warmed(_since_counter_began(earlier, commits))
            return
        on_these_processes = [run for run in earlier if run.started > started_at]
        processes.is_warm = _have_warmed(on_these_processes)
        processes.load_s += sum(map(load_s, on_these_processes))


def _have_warmed(runs: Collection[Manifest]) -> bool:
    return any(run.warmth is Warmth.WARM for run in runs) or sum(map(load_s, runs)) >= NEW_FOR_S


def _since_counter_began(runs: Iterable[Manifest], commits: int) -> list[Manifest]:
    """Return the latest runs, back to where the counter shows a restart. The runs of a suite share one count."""
    latest = []
    highest_count = commits - 1
    for run in sorted(runs, key=lambda run: run.started, reverse=True):
        if run.commits_before is None or run.commits_before > highest_count:
            break
        latest.append(run)
        highest_count = run.commits_before
    return latest
