"""The watchers and leases of one run: starts their process, records what it reports, and removes what it created."""

from __future__ import annotations

import asyncio
import math
import secrets
import time
from collections.abc import Sequence
from contextlib import suppress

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
    """Return (watchers, leases, TTL in seconds). Raises UsageError if the system can't support them."""
    workload, name = plan.workload, plan.scenario
    watchers, leases = workload.watchers, workload.leases
    if not (watchers or leases):
        return 0, 0, 0
    if name in WATCHER_OR_LEASE_PER_USER and plan.rate is None:
        watchers, leases = watchers and plan.users, leases and plan.users
    store = SYSTEMS[plan.access.system]
    system, title = streams_for(name, workload, store), store.facts.title
    if watchers > system.max_watchers:
        raise UsageError(f"{name} has {watchers:,} watchers; at most {system.max_watchers:,} are allowed on {title}")
    ttl_s, (low, high) = workload.lease_ttl_s or system.ttl_s, system.ttl_range_s
    if leases and (ttl_s % 1 or not low <= ttl_s <= high):
        raise UsageError(f"{name}: lease_ttl is {ttl_s:g} s; {title} takes whole seconds from {low} to {high:,}")
    if ttl_s < (needed := math.ceil(leases * MIN_RENEWALS_PER_TTL / MAX_RENEWALS_PER_S)):
        raise UsageError(
            f"{name}: {leases:,} leases need a lease_ttl of at least {needed} s, not {ttl_s:g} s, "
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
    tls, watchers = context_for(nodes, plan.tls), planned_watchers_and_leases(plan)[0]
    limit = min(filter(None, await asyncio.gather(*(gateway_stream_limit(node, tls) for node in nodes))), default=0)
    members = max(1, len(nodes) - has_faults)
    if limit and watchers > (allowed := max(0, limit - _SPARE_GATEWAY_STREAMS) * members):
        raise UsageError(
            f"{plan.scenario}: {watchers:,} watchers would use up the {limit:,} streams of a member's JSON gateway "
            f"(etcd's --max-concurrent-streams); use --protocol grpc, or at most {allowed:,} watchers"
        )


class StreamMonitor:
    """Runs a workload's watchers and leases, if any. Call `start` before the load, `finish` after, `close` always."""

    def __init__(self, plan: RunPlan, monitor: Monitor, client: ClusterClient, emit: Sink, clock: Clock) -> None:
        self._plan, self._monitor, self._client, self._emit, self._clock = plan, monitor, client, emit, clock
        self.watchers, self.leases, self._ttl_s = planned_watchers_and_leases(plan)
        self._watched_key = f"watched-{secrets.token_hex(4)}"
        self._process_and_pipe: tuple[ChildProcess, MessagePipe] | None = None
        self._ready, self._ended = asyncio.Event(), asyncio.Event()
        self._unrecorded_operations: list[Operation] = []
        self._members: tuple[str, ...] = ()
        self._error = ""
        self.gaps = ReportGaps(REPORT_EVERY_S + MIN_UNOBSERVED_S)
        self._last_sample = StreamSample(0.0, 0.0)

    async def start(self, stop: asyncio.Event) -> bool:
        """Open the watches and grant the leases; return False if ``stop`` is set meanwhile. Raises ClusterError."""
        if not (self.watchers or self.leases):
            return True
        started = False
        try:
            if self.leases:  # those of a program that was killed, before their registration is overwritten
                await revoke_registered(
                    self._client, LeaderRequests(self._monitor.write_endpoint, stop), self._plan.namespaces[0]
                )
            self._spawn_process()
            await unless_stopped(self._ready.wait(), stop, 0.0)
            if self._ended.is_set():
                text = f"{self._plan.scenario}: {self.kinds_text} could not be started: {self._exit_reason()}"
                raise ClusterError(f"{text}; {_GATEWAY_ADVICE}" if _watches_through_gateway(self._plan) else text)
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
        return " and ".join(word for word, count in (("watches", self.watchers), ("leases", self.leases)) if count)

    async def finish(self, stop: asyncio.Event, wait_s: float) -> None:
        """Wait for the last events and renewals, then remove the leases and the watched key."""
        if self._process_and_pipe is None:
            return
        self._record_operations([])
        if self._ended.is_set():
            self._emit_notice(Level.ERROR, f"the process of the {self.kinds_text} ended early: {self._exit_reason()}")
        self._process_and_pipe[1].send(Finish())
        with suppress(StoppedError, TimeoutError):
            async with asyncio.timeout(max(wait_s, _MIN_FINISH_TIMEOUT_S) + self.leases / MAX_RENEWALS_PER_S):
                await unless_stopped(self._ended.wait(), stop)
        await self._remove_leases_and_watched_key(stop)

    def close(self) -> None:
        child, self._process_and_pipe = self._process_and_pipe, None
        if child is not None:
            child[1].close()
            child[0].end(0.0)

    def _spawn_process(self) -> None:
        plan, now = self._plan, self._clock()
        raise_open_file_limit(self.watchers, 2)
        try:
            process = start(STREAM_PROCESS_MODULE)
        except OSError as error:
            raise ClusterError(f"the process of the {self.kinds_text} can't be started: {error.strerror}") from None
        pipe = process.message_pipe(
            asyncio.get_running_loop(), StreamReport, self._on_process_report, self._on_process_exit
        )
        self._process_and_pipe, self._members = (process, pipe), self._ready_members()
        target = (self._members, plan.api_key, plan.access, plan.tls, plan.namespaces[0], self._watched_key)
        pipe.send(StreamOptions(*target, self.watchers, self.leases, self._ttl_s, self._clock() - time.monotonic()))
        self._unrecorded_operations = [
            client_count_marker(
                Kind.WATCH_OPEN, self.watchers, now, every_event=STREAMS[plan.access.system].every_event
            ),
            client_count_marker(Kind.LEASE_GRANT, self.leases, now),
        ]

    async def _remove_leases_and_watched_key(self, stop: asyncio.Event) -> None:
        self.close()
        client, namespace = self._client, self._plan.namespaces[0]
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
        except (ClusterError, StoppedError):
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
        if self._process_and_pipe is not None and (members := self._ready_members()) != self._members:
            self._members = members
            self._process_and_pipe[1].send(UseMembers(members))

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
        return self._error or (self._process_and_pipe[0].exit_status_text() if self._process_and_pipe else "")

    def _emit_notice(self, level: Level, text: str) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))
