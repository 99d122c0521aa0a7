"""Monitors the processes of a demo or launched cluster: their exits, memory, disk space and logs."""

import asyncio
from collections.abc import Callable, Sequence

from confman_tui.checks.data_location import full_disk_finding
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.core.child_process.start import StartChild
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.faults.control import CrashPhase, EndedNode, LocalClusterControl, full_disk_text
from confman_tui.faults.unsynced_report import kill_statement, untested_statements
from confman_tui.findings.finding import Finding
from confman_tui.session.events import Level, NoticeGiven, Sink
from confman_tui.session.monitors.reader_client import ReaderClient

EXIT_POLL_INTERVAL_S = 0.2


class NodeMonitor:
    """Emits what its `ReaderClient` does, and a notice when a node ends by itself. Used on the session's loop."""

    def __init__(
        self,
        nodes: LocalClusterControl,
        on_crash: Callable[[EndedNode], None],
        emit: Sink,
        clock: Clock,
        start_child: StartChild,
    ) -> None:
        self.crashes: list[tuple[float, EndedNode]] = []
        """Each node that has ended by itself, with the time at which that was noticed."""
        self._nodes, self._on_crash, self._emit, self._clock = nodes, on_crash, emit, clock
        self.reader = ReaderClient(emit, clock, start_child)
        self._task: asyncio.Task[None] | None = None
        self._pids: dict[str, int] = {}
        self._reported_losses = len(nodes.unsynced_losses)
        self._has_announced_full_disk = False
        self.has_finding_on_disk = False

    async def start(self) -> None:
        """Start monitoring, and wait for the first reading."""
        self._pids = await asyncio.to_thread(lambda: dict(self._nodes.pids))
        self._task = start_task(self._monitor_processes(), name="node monitor")
        self.reader.update(pids=self._pids)
        self.reader.start(self._nodes.node_folders, self._nodes.marks)
        await self.read_now()

    async def stop(self) -> None:
        await cancel_and_wait([self._task])
        await self.reader.stop()

    async def read_now(self) -> None:
        """Report new exits, take a reading, and wait until it was emitted."""
        self._report(await asyncio.to_thread(self._nodes.take_ended))
        await self.reader.read_now()

    def crashes_since(self, moment: float) -> list[EndedNode]:
        """Return the crashes since ``moment``, and earlier ones whose node is still down."""
        latest = {crash.node: crash for _, crash in self.crashes if crash.node not in self._pids}
        return [crash for at, crash in self.crashes if at >= moment or latest.get(crash.node) is crash]

    def disk_finding(self, run_began_at: float = 0.0, *, as_trial: bool = False) -> Finding | None:
        """Return the finding on a full disk, for the caller to report."""
        finding = full_disk_finding(self._nodes.full_disk, run_began_at, as_trial=as_trial)
        self.has_finding_on_disk = finding is not None
        return finding

    async def _monitor_processes(self) -> None:
        while True:
            ended, pids = await asyncio.to_thread(lambda: (self._nodes.take_ended(), dict(self._nodes.pids)))
            self._report_unsynced_losses()
            self._report(ended)
            self._pids = pids
            self.reader.update(pids=pids)
            await asyncio.sleep(EXIT_POLL_INTERVAL_S)

    def _report(self, crashes: Sequence[EndedNode]) -> None:
        if (full := self._nodes.full_disk) is not None and not self._has_announced_full_disk:
            self._has_announced_full_disk = True
            text = full_disk_text(full.folder, full.free_bytes, full.lacks_inodes)
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
        for crash in crashes:
            at = self._clock()
            self.crashes.append((at, crash))
            self._emit(NoticeGiven(Level.ERROR, crash.explanation, at, node=crash.node, word=crash.short_reason))
            if crash.phase is not CrashPhase.SHUTDOWN:  # its restart may still succeed
                self._on_crash(crash)

    def _report_unsynced_losses(self) -> None:
        """Tell of each kill at once, since one from a key may belong to no run's result."""
        losses = self._nodes.unsynced_losses[self._reported_losses :]
        self._reported_losses += len(losses)
        for loss in losses:
            for statement in untested_statements([loss]):
                self._emit(
                    NoticeGiven(Level.WARNING, statement.sentence(NO_NAMES), loss.at, statement=statement.saved())
                )
            statement = kill_statement(loss)
            self._emit(NoticeGiven(Level.INFO, statement.sentence(NO_NAMES), loss.at, statement=statement.saved()))
