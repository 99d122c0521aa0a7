"""Finds late phantoms: writes that the cluster rejected but applied after their run was verified. Re-reads the rejected
writes before the runs' data is removed and at shutdown, and corrects the saved results."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import Protocol

from confman_tui.checks.durability.late_phantoms import LatePhantomResult, RefusedWrites
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.text.plural import plural_s
from confman_tui.history.log import OperationLog
from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.late_phantoms import drill_with_phantoms, result_with_phantoms, series_with_phantoms
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.events import LateWritesFound, Level, NoticeGiven, Phase, PhaseChanged, Sink
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.saving.run_saver import RunSaver
from confman_tui.settings.scenarios import DRILL_NAME

READ_TIMEOUT_ON_QUIT_S = 1.0

AddPhantoms = Callable[[ScenarioRun, Sequence[BrokenKey]], None]
"""Adds late phantoms to a run's results. For a repeated scenario, the run is its last repeat."""


class LateWriteCheck:
    """Re-reads one cluster's rejected writes to find any that were applied late. Used on the session's loop."""

    def __init__(
        self, cluster: ClusterConnection, emit: Sink, add_phantoms: AddPhantoms, user_quit: asyncio.Event, clock: Clock
    ) -> None:
        """``add_phantoms`` is called at shutdown, when the results are complete."""
        self._cluster = cluster
        self._emit = emit
        self._add_phantoms_to_results = add_phantoms
        self._user_quit = user_quit
        self._clock = clock
        self._rejected_writes = RefusedWrites()
        self._runs: dict[str, ScenarioRun] = {}
        self._phantoms_by_run: dict[str, list[BrokenKey]] = {}

    async def add_run(self, run: ScenarioRun, log: OperationLog, phantoms: set[str]) -> None:
        """Remember a just verified run's rejected writes. ``phantoms`` are their keys already known to be applied."""
        await self._rejected_writes.add_run(
            run.stem, log, run.plan.payload_bytes, run.entries_before, phantoms, run.plan.warmup_keys
        )
        if len(self._rejected_writes):
            self._runs[run.stem] = run

    async def check_before_removal(self) -> None:
        """Read the remaining rejected writes now, because the runs' data is about to be removed."""
        if self._rejected_writes.unread_count:
            await self._reread_rejected_writes()

    async def check_at_shutdown(self, late_s: float) -> None:
        """Re-read all rejected writes for the last time, at least ``late_s`` seconds after the last rejection."""
        if not len(self._rejected_writes):
            return
        if (
            wait_s := self._rejected_writes.last_write_ended_at + late_s - self._clock()
        ) > 0 and not self._user_quit.is_set():
            self._report_phase(f"waiting {wait_s:.0f} s for late effects of rejected writes")
            await sleep_or_until_set(wait_s, self._user_quit)
        count = len(self._rejected_writes)
        self._report_phase(f"{count:,} rejected write{plural_s(count)} again, for late effects")
        await self._reread_rejected_writes()
        self._rejected_writes = RefusedWrites()
        for name, keys in self._phantoms_by_run.items():
            self._add_phantoms_to_results(self._runs[name], keys)
        self._phantoms_by_run = {}

    async def _reread_rejected_writes(self) -> None:
        monitor, writes = self._cluster.monitor, self._rejected_writes
        view = monitor.view
        nodes = (view.write_endpoint,) if monitor.facts.leader_only and view.write_endpoint else view.readable
        reading, stop = LatePhantomResult(write_count=len(writes)), asyncio.Event()
        task = asyncio.create_task(
            writes.reread(
                self._cluster.client,
                [node for node in monitor.responding_nodes() if node in nodes],
                nodes,
                stop,
                reading,
            )
        )
        leaving = asyncio.create_task(self._user_quit.wait())
        await asyncio.wait({task, leaving}, return_when=asyncio.FIRST_COMPLETED)
        leaving.cancel()
        if not task.done():
            _, late = await asyncio.wait({task}, timeout=READ_TIMEOUT_ON_QUIT_S)
            if late:
                stop.set()
                task.cancel()
        results = await asyncio.gather(task, leaving, return_exceptions=True)
        for name, keys in reading.phantoms_by_run.items():
            self._phantoms_by_run.setdefault(name, []).extend(keys)
            self._emit(LateWritesFound(self._runs[name].name, self._clock(), tuple(keys)))
        if reading.read_count < reading.write_count:
            unread = reading.write_count - reading.read_count
            text = f"{unread:,} of {reading.write_count:,} rejected writes could not be checked again"
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
        if isinstance(results[0], Exception):
            raise results[0]

    def _report_phase(self, detail: str) -> None:
        self._emit(PhaseChanged(Phase.VERIFYING, self._clock(), detail))


class SessionResults(Protocol):
    """What `add_late_phantoms` needs from `confman_tui.session.session.Session`."""

    results: tuple[ScenarioResult, ...]
    series: tuple[RunSeries, ...]
    drill: DrillEnded | None
    drill_load: ScenarioResult | None
    """The result of the load that ran during the drill."""
    saver: RunSaver

    def store_result(self, result: ScenarioResult) -> None: ...


def add_late_phantoms(session: SessionResults, run: ScenarioRun, keys: Sequence[BrokenKey]) -> None:
    """Add the late phantoms ``keys`` to the results and files of the run and of its series or drill. With ``--repeat``,
    ``run`` is the last repeat, and the phantoms of all repeats are saved in its folder."""
    own = result_with_phantoms(run.unmerged_result, keys) if run.unmerged_result is not None else None
    for result in session.results:
        if result.name == run.stem:
            session.store_result(run.save(result_with_phantoms(result, keys), own, already_saved=True))
    if session.drill_load is not None and run.stem == DRILL_NAME:
        session.drill_load = run.save(result_with_phantoms(session.drill_load, keys), own, already_saved=True)
    if session.drill is not None and run.stem == DRILL_NAME:
        session.drill = drill_with_phantoms(session.drill, keys)
        run.writer.write_drill(session.drill)
    if run.is_series_step and own is not None:
        run.save_unmerged_result(own)
    amended = ((series, series_with_phantoms(series, run.stem, keys)) for series in session.series)
    session.series = tuple(old if new == old else session.saver.save_series(new, run.settings) for old, new in amended)
