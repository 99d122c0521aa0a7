"""Finds late phantoms: writes that the cluster rejected but applied after their run was verified. Re-reads the rejected
writes before the runs' data is removed and at shutdown, and corrects the saved results."""

import asyncio
import contextlib
from collections.abc import Iterator
from typing import Protocol

import msgspec

from confman_tui.checks.durability.late_phantoms import LatePhantomResult, RefusedWrites
from confman_tui.checks.examples.of_keys import late_phantom_example
from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.clock import Clock
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_OK, Reason
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.text.numbers import counted
from confman_tui.findings.finding import Finding
from confman_tui.history.log import OperationLog
from confman_tui.history.write_verdict import StopCause
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.after_runs import LateWaitSkipped, RejectedWritesUnread
from confman_tui.results.reasons.late_phantoms import amended_by_late_writes, with_late_example
from confman_tui.results.series import RunSeries
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.events import Event, LateWritesFound, Phase, PhaseChanged, RunAmended
from confman_tui.session.final_checks import FinalChecks
from confman_tui.session.progress_reporter import ProgressReporter
from confman_tui.session.result_tree import ResultTree
from confman_tui.session.saving.node_data import with_note_on_late_failure
from confman_tui.session.saving.run_saver import RunSaver
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.storage.runs.writer import ResultWriter
from confman_tui.wording.verdicts import late_phantoms_text

READ_TIMEOUT_ON_QUIT_S = 1.0
"""How long the reading may go on after the checks were stopped."""
_FIRST_RESPONSE_WAIT_S = 2.0
"""How long to wait if no node responds: quitting may just have resumed them."""


class LateWritesHost(Protocol):
    """What `LateWriteCheck` needs from `confman_tui.session.session.Session`."""

    tree: ResultTree
    saver: RunSaver
    final_checks: FinalChecks
    clock: Clock

    def emit(self, event: Event) -> None: ...

    def report_finding(self, finding: Finding) -> None: ...


class _VerifiedRun(msgspec.Struct, frozen=True):
    """What is needed to correct a run's result. Keeping the whole `ScenarioRun` would make a long session grow."""

    name: str
    started: float | None
    step_stem: str
    errors_and_marks: list[NodeLogLine]
    writer: ResultWriter

    def publish(self, result: ScenarioResult) -> ScenarioResult:
        return self.writer.publish_scenario(result, self.step_stem)


class LateWriteCheck:
    """Re-reads one cluster's rejected writes to find any that were applied late. Used on the session's loop."""

    def __init__(self, cluster: ClusterConnection, session: LateWritesHost) -> None:
        self.is_running = False
        self._cluster = cluster
        self._session = session
        self._rejected_writes = RefusedWrites()
        self._runs: dict[str, _VerifiedRun] = {}
        """The runs that have rejected writes, by the name under which these are remembered."""

    async def add_run(self, run: ScenarioRun, log: OperationLog, phantoms: set[str]) -> None:
        """Remember a just verified run's rejected writes. ``phantoms`` are their keys already known to be applied."""
        name = f"run {len(self._runs)}"
        known_count = len(self._rejected_writes)
        await self._rejected_writes.add_run(
            name, log, run.plan.payload_bytes, run.entries_before, phantoms, run.plan.warmup_keys
        )
        if len(self._rejected_writes) > known_count:
            started = None if run.outcome is None else run.outcome.started
            self._runs[name] = _VerifiedRun(run.name, started, run.step_stem, run.nodes.errors_and_marks(), run.writer)

    async def check_before_removal(self) -> None:
        """Read the remaining rejected writes now, because the runs' data is about to be removed."""
        if self._rejected_writes.unread_count:
            with self._running():
                await self._reread_rejected_writes()

    async def check_at_shutdown(self, late_s: float) -> None:
        """Re-read all rejected writes for the last time, at least ``late_s`` seconds after the last rejection."""
        if not (count := len(self._rejected_writes)):
            return
        with self._running():
            await self._wait_for_late_effects(self._rejected_writes.last_write_ended_at + late_s)
            self._report_phase(f"{counted(count, 'rejected write')} again, for late effects")
            with contextlib.suppress(StoppedError):
                waiting = self._cluster.monitor.wait_for(lambda view: bool(view.responding), _FIRST_RESPONSE_WAIT_S)
                await unless_stopped(waiting, self._session.final_checks.stopped, 0.0)
            await self._reread_rejected_writes()
        self._rejected_writes = RefusedWrites()

    @contextlib.contextmanager
    def _running(self) -> Iterator[None]:
        self.is_running = True
        try:
            yield
        finally:
            self.is_running = False

    async def _wait_for_late_effects(self, until: float) -> None:
        session = self._session
        checks = session.final_checks
        wait_s = until - session.clock()
        if wait_s <= 0:
            return
        if not checks.stopped.is_set():
            self._report_phase(f"waiting {wait_s:.0f} s for late effects of rejected writes")
            with checks.bounded_step():
                await sleep_or_until_set(wait_s, checks.stopped)
        if checks.stop_cause is StopCause.SKIPPED:
            skipped = LateWaitSkipped(seconds=max(0.0, until - session.clock()))
            session.report_finding(Finding.of_statement(EXIT_OK, skipped))

    async def _reread_rejected_writes(self) -> None:
        """Report what was found, and how much was not read, even if the reading is cut short."""
        monitor = self._cluster.monitor
        view = monitor.view
        nodes = (view.write_endpoint,) if monitor.facts.leader_only and view.write_endpoint else view.readable
        responding = [node for node in monitor.responding_nodes() if node in nodes]
        reading = LatePhantomResult(write_count=len(self._rejected_writes))
        stop = asyncio.Event()
        checks = self._session.final_checks
        progress = ProgressReporter(Phase.VERIFYING, self._session.emit, self._session.clock)
        try:
            with contextlib.suppress(StoppedError):
                rereading = self._rejected_writes.reread(
                    self._cluster.client, responding, nodes, stop, reading, progress
                )
                await unless_stopped(rereading, checks.stopped, READ_TIMEOUT_ON_QUIT_S)
        finally:
            stop.set()
            for name in reading.phantoms_by_run:
                self._amend(name, reading)
            unread = reading.write_count - reading.read_count
            if unread > 0 and not all(map(self._was_not_read_back, self._runs.values())):
                statement = RejectedWritesUnread(unread=unread, of=reading.write_count, stop_cause=checks.stop_cause)
                self._session.report_finding(Finding.of_statement(EXIT_OK, statement))

    def _result_of(self, run: _VerifiedRun) -> ScenarioResult | None:
        return None if run.started is None else self._session.tree.run_begun_at(run.started)

    def _was_not_read_back(self, run: _VerifiedRun) -> bool:
        """Return whether the run's own verdict says already that its writes were not checked."""
        result = self._result_of(run)
        return result is not None and result.verification is not None and result.verification.inconclusive

    def _amend(self, name: str, reading: LatePhantomResult) -> None:
        """Add the late phantoms to the run's result, save it and its parents again, and send the front end a copy."""
        session = self._session
        run = self._runs[name]
        keys = reading.phantoms_by_run[name]
        session.emit(LateWritesFound(run.name, session.clock(), tuple(keys)))
        if (result := self._result_of(run)) is None:
            text = late_phantoms_text(run.name, keys)
            session.tree.add_finding(Finding.of_reason(EXIT_DATA_LOSS, Reason.LATE_PHANTOMS, text))
            return
        if self._cluster.local_cluster is not None and session.saver.node_data.is_enabled:
            result = with_note_on_late_failure(result)
        example = late_phantom_example(
            reading.first_key_by_run[name], reading.wrong_nodes_by_run[name], first_request_at(result)
        )
        incidents = self._cluster.incidents
        surroundings = Surroundings(incidents.faults, incidents.elections, run.errors_and_marks, result.node_names)
        result = with_late_example(amended_by_late_writes(result, keys), surroundings.around(example))
        run.writer.save_scenario(result)
        holder = session.tree.amend(result)
        publishes = run.writer.publishes = not session.tree.result.has_later_result_like(holder)
        if isinstance(holder, ScenarioResult):
            session.tree.add_part(run.publish(holder))
        elif isinstance(holder, RunSeries):
            run.publish(result)
            session.tree.add_part(session.saver.save_series(holder, run.writer.settings, publishes=publishes))
        else:  # it shares the run's folder
            session.tree.add_part(run.writer.write_parent(holder.with_run(run.publish(result))))
        session.emit(RunAmended(result))

    def _report_phase(self, detail: str) -> None:
        self._session.emit(PhaseChanged(Phase.VERIFYING, self._session.clock(), detail))
