"""The watchers and leases of one run: starts their process, records what it reports, and removes what it created.

They run beside the load in ``process/``; this is the session's side of that process.
"""

import asyncio
import secrets
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple, override

from confman_tui.checks.observed import ProcessGaps
from confman_tui.clients.leader_requests import LeaderRequests, StoppedError, unless_stopped
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.errors import ClusterError
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.features.streams.lease_registry import revoke_registered
from confman_tui.features.streams.plan import has_one_per_user, planned_watchers_and_leases, watches_through_gateway
from confman_tui.features.streams.process.leases import MAX_RENEWALS_PER_S
from confman_tui.features.streams.process.protocol import (
    REPORT_EVERY_S,
    STREAM_PROCESS_MODULE,
    Finish,
    StreamOptions,
    StreamReport,
    UseMembers,
)
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import StreamSample, client_count_marker
from confman_tui.load.open_files import raise_open_file_limit
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.timeline.cluster_events import StreamsSampled
from confman_tui.session.events import Level, NoticeGiven, Phase
from confman_tui.session.monitors.report_gaps import ReportGaps
from confman_tui.session.run_part import RunPart
from confman_tui.session.session import Session
from confman_tui.systems.streams import STREAMS

_MIN_FINISH_TIMEOUT_S = 10.0
"""The minimum time allowed for the last watch events and lease renewals, even with a short ``--wait``."""
_GATEWAY_ADVICE = "over the JSON gateway they may use up etcd's --max-concurrent-streams, which gRPC avoids"
_LEASE_REMOVAL_TIMEOUT_S = 2.0
"""How long the removal of leases goes on after a stop, or without progress. The final cleanup tries again."""


class _StreamProcess(NamedTuple):
    process: ChildProcess
    pipe: MessagePipe


class StreamsPart(RunPart):
    """Runs the watchers and leases of a workload that has some. Their findings come from ``checks/``."""

    def __init__(self, session: Session, plan: RunPlan) -> None:
        """Raises UsageError if the system can't support them."""
        self._session = session
        self._plan = plan
        self._monitor = session.cluster.monitor
        self._client = session.cluster.client
        self._emit = session.emit
        self._clock = session.clock
        self._watchers, self._leases, self._ttl_s = planned_watchers_and_leases(plan)
        if has_one_per_user(plan):
            self.why_load_is_fixed = (
                "This run keeps its users: each has a watcher or a lease, which is checked from start to end."
            )
        self._watched_key = f"watched-{secrets.token_hex(4)}"
        self._child: _StreamProcess | None = None
        self._ready = asyncio.Event()
        """Set when all watches are open and all leases granted, and also when the process has ended."""
        self._ended = asyncio.Event()
        self._unrecorded_operations: list[Operation] = []
        """The process starts before the run's record does, so its first operations wait here."""
        self._members: tuple[str, ...] = ()
        """The endpoints that the process was last told to use."""
        self._error = ""
        self._gaps = ReportGaps(REPORT_EVERY_S + MIN_UNOBSERVED_S)
        """The periods in which the process sent no reports, so that the streams were not observed."""
        self._last_sample = StreamSample(0.0, 0.0)

    @override
    async def prepare(self) -> bool:
        """Open the watches and grant the leases."""
        stop = self._session.stops.activity
        started = False
        try:
            if self._leases:
                # The IDs of a run's leases are stored in a key, so that they can be revoked even if the program is
                # killed. Revoke any such leftovers now, before our own IDs overwrite that key.
                requests = LeaderRequests(self._monitor.write_endpoint, stop)
                await revoke_registered(self._client, requests, self._plan.namespaces[0])
            self._spawn_process()
            await unless_stopped(self._ready.wait(), stop, 0.0)
            if self._ended.is_set():
                text = f"{self._plan.scenario}: {self._kinds_text} could not be started: {self._exit_reason()}"
                if watches_through_gateway(self._plan):
                    text += f"; {_GATEWAY_ADVICE}"
                raise ClusterError(text)
            started = not stop.is_set()
        except StoppedError:
            pass
        finally:
            if not started:
                await self._remove_leases_and_watched_key(stop)
        return started

    @property
    def _kinds_text(self) -> str:
        """``watches``, ``leases`` or both, for messages."""
        kinds = []
        if self._watchers:
            kinds.append("watches")
        if self._leases:
            kinds.append("leases")
        return " and ".join(kinds)

    @override
    async def stop(self) -> None:
        session = self._session
        session.report_phase(Phase.VERIFYING, self._kinds_text)
        with session.final_checks.bounded_step():
            await self._finish(session.stops.verification, session.settings.wait_s)

    async def _finish(self, stop: asyncio.Event, wait_s: float) -> None:
        """Wait for the last events and renewals, then remove the leases and the watched key."""
        if self._child is None:
            return
        self._record_operations([])  # flushes `_unrecorded_operations`
        if self._ended.is_set():
            self._emit_notice(Level.ERROR, f"the process of the {self._kinds_text} ended early: {self._exit_reason()}")
        self._child.pipe.send(Finish())
        last_renewals_s = self._leases / MAX_RENEWALS_PER_S
        with suppress(StoppedError, TimeoutError):
            async with asyncio.timeout(max(wait_s, _MIN_FINISH_TIMEOUT_S) + last_renewals_s):
                await unless_stopped(self._ended.wait(), stop)
        await self._remove_leases_and_watched_key(stop)

    @override
    def gaps_between(self, start: float, end: float) -> Sequence[ProcessGaps]:
        return (ProcessGaps(f"the {self._kinds_text}", self._gaps.between(start, end)),)

    @override
    def close(self) -> None:
        child = self._child
        self._child = None
        if child is not None:
            child.pipe.close()
            child.process.end(0.0)

    def _spawn_process(self) -> None:
        plan = self._plan
        now = self._clock()
        raise_open_file_limit(users=self._watchers, nodes=2)
        try:
            process = start(STREAM_PROCESS_MODULE)
        except OSError as error:
            raise ClusterError(f"the process of the {self._kinds_text} can't be started: {error.strerror}") from None
        pipe = process.message_pipe(
            asyncio.get_running_loop(), StreamReport, self._on_process_report, self._on_process_exit
        )
        self._child = _StreamProcess(process, pipe)
        self._members = self._ready_members()
        options = StreamOptions(
            members=self._members,
            api_key=plan.api_key,
            access=plan.access,
            tls=plan.tls,
            namespace=plan.namespaces[0],
            watched_key=self._watched_key,
            watchers=self._watchers,
            leases=self._leases,
            ttl_s=self._ttl_s,
            clock_offset=self._clock() - time.monotonic(),
        )
        pipe.send(options)

        # The history begins with markers that tell the checks how many watchers and leases there are.
        every_event = STREAMS[plan.access.system].every_event
        self._unrecorded_operations = [
            client_count_marker(Kind.WATCH_OPEN, self._watchers, now, every_event=every_event),
            client_count_marker(Kind.LEASE_GRANT, self._leases, now),
        ]

    async def _remove_leases_and_watched_key(self, stop: asyncio.Event) -> None:
        self.close()
        client = self._client
        namespace = self._plan.namespaces[0]
        requests = LeaderRequests(
            self._monitor.write_endpoint,
            stop,
            stall_timeout_s=_LEASE_REMOVAL_TIMEOUT_S,
            finish_s=_LEASE_REMOVAL_TIMEOUT_S,
        )
        try:
            if self._leases:
                await revoke_registered(client, requests, namespace)
            if self._watchers:
                await requests.run_on_leader(client.delete_entry, namespace, self._watched_key)
        except ClusterError, StoppedError:
            if self._leases:
                self._emit_notice(Level.INFO, "not all leases are revoked yet: they go with the cleanup, or expire")

    def _ready_members(self) -> tuple[str, ...]:
        view = self._monitor.view
        return view.ready or self._members or tuple(self._monitor.nodes)

    def _on_process_report(self, report: StreamReport) -> None:
        self._record_operations(report.operations)
        self._error = report.error or self._error
        if report.at is not None:
            self._gaps.record_report(report.at)
        if report.ready:
            self._ready.set()
        if report.sample is not None:
            self._emit_sample_and_lease_notices(report.sample)
        if self._child is not None:
            members = self._ready_members()
            if members != self._members:
                self._members = members
                self._child.pipe.send(UseMembers(members))

    def _record_operations(self, operations: list[Operation]) -> None:
        self._unrecorded_operations += operations
        if self._monitor.recording_writes:
            for operation in self._unrecorded_operations:
                self._monitor.recorder.ended(operation)
            self._unrecorded_operations.clear()

    def _emit_sample_and_lease_notices(self, sample: StreamSample) -> None:
        self._emit(StreamsSampled(sample))
        if sample.revoked > self._last_sample.revoked:
            self._emit_notice(Level.ERROR, f"leases revoked despite an acknowledged renewal: {sample.revoked:,} so far")
        if sample.expired > self._last_sample.expired:
            self._emit_notice(Level.WARNING, f"leases expired: {sample.expired:,} so far")
        self._last_sample = sample

    def _on_process_exit(self) -> None:
        self._gaps.record_end()
        self._ended.set()
        self._ready.set()

    def _exit_reason(self) -> str:
        if self._error:
            return self._error
        return "" if self._child is None else self._child.process.exit_status_text()

    def _emit_notice(self, level: Level, text: str) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))
