"""The watchers and leases of one run: starts their process, records what it reports, and removes what it created.

Watches and leases are together called "streams". They run beside the load in `observer/stream_process.py`; this is
the session's side of that process.
"""

from __future__ import annotations

import asyncio
import math
import secrets
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.protocols import gateway_stream_limit
from confman_tui.clients.leader_requests import LeaderRequests, StoppedError, unless_stopped
from confman_tui.clients.tls import context_for
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import StreamSample, client_count_marker
from confman_tui.load.open_files import raise_open_file_limit
from confman_tui.measurement.plan import RunPlan
from confman_tui.observer.stream_messages import (
    REPORT_EVERY_S,
    STREAM_PROCESS_MODULE,
    Finish,
    StreamOptions,
    StreamReport,
    UseMembers,
)
from confman_tui.results.timeline.cluster_events import StreamsSampled
from confman_tui.session.events import Level, NoticeGiven, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.report_gaps import ReportGaps
from confman_tui.settings.scenarios import WATCHER_OR_LEASE_PER_USER
from confman_tui.systems import ETCD, SYSTEMS
from confman_tui.systems.interface import HTTP
from confman_tui.systems.streams import STREAMS
from confman_tui.workloads.compatibility import streams_for
from confman_tui.workloads.streams.lease_registry import revoke_registered
from confman_tui.workloads.streams.leases import MAX_RENEWALS_PER_S, MIN_RENEWALS_PER_TTL

_MIN_FINISH_TIMEOUT_S = 10.0
"""The minimum time allowed for the last watch events and lease renewals, even with a short ``--wait``."""
_SPARE_GATEWAY_STREAMS = 2
"""Streams that the watchers must leave to the polls and the writes."""
_GATEWAY_ADVICE = "over the JSON gateway they may use up etcd's --max-concurrent-streams, which gRPC avoids"
_LEASE_REMOVAL_TIMEOUT_S = 2.0
"""How long the removal of leases goes on after a stop, or without progress. The final cleanup tries again."""


def planned_watchers_and_leases(plan: RunPlan) -> tuple[int, int, int]:
    """Return (watchers, leases, TTL in seconds). Raises UsageError if the system can't support them.

    The numbers normally come from the workload. Without ``--rate``, watch-10u and lease-10u have one watcher or lease
    per user instead: lease-10u with 30 users has 30 leases.

    One process renews all leases, each 3 times per TTL, at up to 300 renewals per second. So 10,000 leases need a TTL
    of at least 100 s. With a shorter TTL, a lease could expire because of this program, not because of the cluster.
    """
    workload = plan.workload
    name = plan.scenario
    watchers = workload.watchers
    leases = workload.leases
    if not (watchers or leases):
        return 0, 0, 0
    if name in WATCHER_OR_LEASE_PER_USER and plan.rate is None:
        watchers = plan.users if watchers else 0
        leases = plan.users if leases else 0

    system = SYSTEMS[plan.access.system]
    streams = streams_for(name, workload, system)
    title = system.facts.title
    if watchers > streams.max_watchers:
        raise UsageError(f"{name} has {watchers:,} watchers; at most {streams.max_watchers:,} are allowed on {title}")

    ttl_s = workload.lease_ttl_s or streams.ttl_s
    low, high = streams.ttl_range_s
    is_whole = ttl_s % 1 == 0
    if leases and not (is_whole and low <= ttl_s <= high):
        raise UsageError(f"{name}: lease_ttl is {ttl_s:g} s; {title} takes whole seconds from {low} to {high:,}")
    needed_ttl_s = math.ceil(leases * MIN_RENEWALS_PER_TTL / MAX_RENEWALS_PER_S)
    if ttl_s < needed_ttl_s:
        raise UsageError(
            f"{name}: {leases:,} leases need a lease_ttl of at least {needed_ttl_s} s, not {ttl_s:g} s, "
            f"to stay within {MAX_RENEWALS_PER_S} renewals/s"
        )
    return watchers, leases, int(ttl_s)


def _watches_through_gateway(plan: RunPlan) -> bool:
    return bool(plan.workload.watchers) and SYSTEMS[plan.access.system] is ETCD and plan.access.protocol == HTTP


async def check_gateway_streams(plan: RunPlan, nodes: Sequence[str], *, has_faults: bool) -> None:
    """Raise UsageError if the run's watchers would take all streams of an etcd member's JSON gateway, which would then
    hang for every client. During a fault, the watchers of one member move to the others."""
    if not _watches_through_gateway(plan):
        return
    tls = context_for(nodes, plan.tls)
    watchers, _, _ = planned_watchers_and_leases(plan)
    limits = await asyncio.gather(*(gateway_stream_limit(node, tls) for node in nodes))
    known_limits = [limit for limit in limits if limit]
    if not known_limits:
        return

    limit = min(known_limits)
    members_up = len(nodes) - 1 if has_faults else len(nodes)
    allowed = max(0, limit - _SPARE_GATEWAY_STREAMS) * max(1, members_up)
    if watchers > allowed:
        raise UsageError(
            f"{plan.scenario}: {watchers:,} watchers would use up the {limit:,} streams of a member's JSON gateway "
            f"(etcd's --max-concurrent-streams); use --protocol grpc, or at most {allowed:,} watchers"
        )


class _StreamProcess(NamedTuple):
    process: ChildProcess
    pipe: MessagePipe


class StreamMonitor:
    """Runs a workload's watchers and leases, if any. Call `start` before the load, `finish` after, `close` always."""

    def __init__(self, plan: RunPlan, monitor: Monitor, client: ClusterClient, emit: Sink, clock: Clock) -> None:
        self._plan = plan
        self._monitor = monitor
        self._client = client
        self._emit = emit
        self._clock = clock
        self.watchers, self.leases, self._ttl_s = planned_watchers_and_leases(plan)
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
        self.gaps = ReportGaps(REPORT_EVERY_S + MIN_UNOBSERVED_S)
        """The periods in which the process sent no reports, so that the streams were not observed."""
        self._last_sample = StreamSample(0.0, 0.0)

    async def start(self, stop: asyncio.Event) -> bool:
        """Open the watches and grant the leases; return False if ``stop`` is set meanwhile. Raises ClusterError."""
        if not (self.watchers or self.leases):
            return True
        started = False
        try:
            if self.leases:
                # The IDs of a run's leases are stored in a key, so that they can be revoked even if the program is
                # killed. Revoke any such leftovers now, before our own IDs overwrite that key.
                requests = LeaderRequests(self._monitor.write_endpoint, stop)
                await revoke_registered(self._client, requests, self._plan.namespaces[0])
            self._spawn_process()
            await unless_stopped(self._ready.wait(), stop, 0.0)
            if self._ended.is_set():
                text = f"{self._plan.scenario}: {self.kinds_text} could not be started: {self._exit_reason()}"
                if _watches_through_gateway(self._plan):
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
    def kinds_text(self) -> str:
        """``watches``, ``leases`` or both, for messages; empty if the workload has neither."""
        kinds = []
        if self.watchers:
            kinds.append("watches")
        if self.leases:
            kinds.append("leases")
        return " and ".join(kinds)

    async def finish(self, stop: asyncio.Event, wait_s: float) -> None:
        """Wait for the last events and renewals, then remove the leases and the watched key."""
        if self._child is None:
            return
        self._record_operations([])  # flushes `_unrecorded_operations`
        if self._ended.is_set():
            self._emit_notice(Level.ERROR, f"the process of the {self.kinds_text} ended early: {self._exit_reason()}")
        self._child.pipe.send(Finish())
        last_renewals_s = self.leases / MAX_RENEWALS_PER_S
        with suppress(StoppedError, TimeoutError):
            async with asyncio.timeout(max(wait_s, _MIN_FINISH_TIMEOUT_S) + last_renewals_s):
                await unless_stopped(self._ended.wait(), stop)
        await self._remove_leases_and_watched_key(stop)

    def close(self) -> None:
        child = self._child
        self._child = None
        if child is not None:
            child.pipe.close()
            child.process.end(0.0)

    def _spawn_process(self) -> None:
        plan = self._plan
        now = self._clock()
        raise_open_file_limit(users=self.watchers, nodes=2)
        try:
            process = start(STREAM_PROCESS_MODULE)
        except OSError as error:
            raise ClusterError(f"the process of the {self.kinds_text} can't be started: {error.strerror}") from None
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
            watchers=self.watchers,
            leases=self.leases,
            ttl_s=self._ttl_s,
            clock_offset=self._clock() - time.monotonic(),
        )
        pipe.send(options)

        # The history begins with markers that tell the checks how many watchers and leases there are.
        every_event = STREAMS[plan.access.system].every_event
        self._unrecorded_operations = [
            client_count_marker(Kind.WATCH_OPEN, self.watchers, now, every_event=every_event),
            client_count_marker(Kind.LEASE_GRANT, self.leases, now),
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
            if self.leases:
                await revoke_registered(client, requests, namespace)
            if self.watchers:
                await requests.run_on_leader(client.delete_entry, namespace, self._watched_key)
        except ClusterError, StoppedError:
            if self.leases:
                self._emit_notice(Level.INFO, "not all leases are revoked yet: they go with the cleanup, or expire")

    def _ready_members(self) -> tuple[str, ...]:
        view = self._monitor.view
        return view.ready or self._members or tuple(self._monitor.nodes)

    def _on_process_report(self, report: StreamReport) -> None:
        self._record_operations(report.operations)
        self._error = report.error or self._error
        if report.at is not None:
            self.gaps.record_report(report.at)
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
        self.gaps.record_end()
        self._ended.set()
        self._ready.set()

    def _exit_reason(self) -> str:
        if self._error:
            return self._error
        return "" if self._child is None else self._child.process.exit_status_text()

    def _emit_notice(self, level: Level, text: str) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))
