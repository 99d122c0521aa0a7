"""The process that runs the watchers and lease holders of one run. It is separate because busy load users would delay
watch events and lease renewals, and because handling the events would delay the status polls of the nodes.

The program (``../run.py``) sends `StreamOptions` to standard input, later `UseMembers` when the ready
members change, and `Finish` after the load. This process opens the watches and grants the leases, and is then "ready".
Every `REPORT_EVERY_S` it writes a `StreamReport` with its new operations, and about once a second with a sample.
"""

import asyncio
import os
import time
from typing import Any

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.clients.tls import context_for
from confman_tui.core import event_loop
from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import STDIN, end_with_program, reserve_stdout_for_messages
from confman_tui.core.child_process.pipes import MessagePipe, receive, send
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError, ConfmanTuiError
from confman_tui.core.supervision import report_unexpected
from confman_tui.core.text.secret_forms import remember_inherited
from confman_tui.features.streams.calls import MAX_REQUESTS_IN_FLIGHT, StreamCaller
from confman_tui.features.streams.checks.leases import LeaseAudit, LeaseLoss
from confman_tui.features.streams.checks.watches import WatchTimes
from confman_tui.features.streams.process.leases import LeaseHolders
from confman_tui.features.streams.process.protocol import (
    REPORT_EVERY_S,
    Finish,
    StreamOptions,
    StreamReport,
    UseMembers,
)
from confman_tui.features.streams.process.watchers import WRITERS, Watchers
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import WATCH_KINDS, StreamSample

_START_STALL_TIMEOUT_S = 20.0
"""Start-up fails after this long without a watch event or lease grant. A Consul election takes less time."""


class _StreamRunner:
    def __init__(self, options: StreamOptions, report_fd: int) -> None:
        self._options = options
        self._report_fd = report_fd
        self._clock: Clock = lambda: options.clock_offset + time.monotonic()
        self._tls = context_for(options.members, options.tls)
        client = self._new_client(concurrency=MAX_REQUESTS_IN_FLIGHT + WRITERS + 1)
        self._request_sender = StreamCaller(client, options.members, self._record, self._clock)
        self._workloads: list[Watchers | LeaseHolders] = []
        if options.watchers:
            self._workloads.append(self._new_watchers())
        if options.leases:
            self._workloads.append(LeaseHolders(self._request_sender, options.namespace, options.leases, options.ttl_s))

        self._unreported_operations: list[Operation] = []
        self._watch_times = WatchTimes()
        self._lease_audit = LeaseAudit()
        self._max_event_latency_ms: dict[str, float] = {}
        self._max_renewal_latency_ms: dict[str, float] = {}
        """Both by node, since the last sample."""
        started_at = self._clock()
        self._last_sample_at = started_at
        self._last_progress_at = started_at
        self._ready = False
        self._finish = asyncio.Event()

    def _new_client(self, **limits: Any) -> ClusterClient:
        options = self._options
        return ClusterClient(
            options.api_key,
            nodes=options.members,
            tls=self._tls,
            light=True,
            access=options.access,
            when_throttled=WhenThrottled.KEEP_PACE,
            **limits,
        )

    def _new_watchers(self) -> Watchers:
        options = self._options
        if self._request_sender.system.every_event:  # a watch is one stream of all changes, not a request for each
            # etcd reports an expired token inside the stream, so its watches use the token that the writes renew
            client = self._request_sender.client
        else:
            client = self._new_client(concurrency=options.watchers, timeout_s=60.0)
        key = f"{options.namespace}/{options.watched_key}"
        return Watchers(self._request_sender, client, key, options.watchers, options.access.consistency)

    async def run(self) -> None:
        MessagePipe(
            asyncio.get_running_loop(), STDIN, None, UseMembers | Finish, self._handle_message, lambda: os._exit(0)
        )
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._report_regularly())
            for workload in reversed(self._workloads):  # the leases first, and then the watches
                await workload.start(tasks)
            self._ready = True
            self._last_sample_at = self._clock()
            self._report()
            await self._finish.wait()
            await asyncio.gather(*(workload.finish() for workload in self._workloads))
            self._report(last=True)
            os._exit(0)  # closes the watches

    def _handle_message(self, message: UseMembers | Finish) -> None:
        if isinstance(message, UseMembers):
            self._request_sender.members = message.members
        else:
            self._finish.set()

    def _record(self, operation: Operation) -> None:
        self._unreported_operations.append(operation)
        if operation.kind in (Kind.WATCH_EVENT, Kind.LEASE_GRANT):
            self._last_progress_at = operation.end

        if operation.kind in WATCH_KINDS:
            latency_s = self._watch_times.add(operation)
            max_by_node = self._max_event_latency_ms
        else:
            self._lease_audit.add(operation)
            is_renewed = operation.kind is Kind.LEASE_RENEW and operation.revision  # ``revision`` holds the new TTL
            latency_s = operation.end - operation.start if is_renewed else None
            max_by_node = self._max_renewal_latency_ms
        if latency_s is not None:
            max_by_node[operation.node] = max(max_by_node.get(operation.node, 0.0), round(latency_s * 1000, 2))

    async def _report_regularly(self) -> None:
        """Report until the process exits. Raises ClusterError if the start-up fails."""
        while self._ready or not self._has_start_failed():
            self._report()
            await asyncio.sleep(REPORT_EVERY_S)
        raise ClusterError(self._request_sender.last_error or f"no event came within {_START_STALL_TIMEOUT_S:g} s")

    def _has_start_failed(self) -> bool:
        if self._request_sender.permanently_refused:
            return True
        return self._clock() - self._last_progress_at > _START_STALL_TIMEOUT_S

    def _report(self, *, last: bool = False) -> None:
        operations = self._unreported_operations
        self._unreported_operations = []
        sample = None
        if last or self._is_sample_due():
            sample = self._take_metrics_sample(last)
        send(self._report_fd, StreamReport(operations, sample, self._ready, at=self._clock()))

    def _is_sample_due(self) -> bool:
        """Return whether this is the report that comes closest to a second after the last sample."""
        if not self._ready or self._finish.is_set():
            return False
        return self._clock() - self._last_sample_at > 1 - REPORT_EVERY_S / 2

    def _take_metrics_sample(self, is_final: bool) -> StreamSample:
        """Return the metrics since the last sample, and begin the next one."""
        now = self._clock()
        lost = self._lease_audit.lost
        longest_silence_s = None
        if self._options.watchers:
            # The final sample does not count the time since each watcher's last event as a silence.
            longest_silence_s = round(self._watch_times.longest_silence_s(0.0 if is_final else now), 3)
        leases_alive = self._lease_audit.alive_count(now) if self._options.leases else None
        sample = StreamSample(
            start=self._last_sample_at,
            end=now,
            event_ms=self._max_event_latency_ms,
            silence_s=longest_silence_s,
            renewal_ms=self._max_renewal_latency_ms,
            alive=leases_alive,
            expired=sum(len(leases) for loss, leases in lost.items() if loss is not LeaseLoss.REVOKED),
            revoked=len(lost[LeaseLoss.REVOKED]),
        )
        self._last_sample_at = now
        self._max_event_latency_ms = {}
        self._max_renewal_latency_ms = {}
        return sample


def main() -> None:
    end_with_program()
    pass_errors_to_program()
    remember_inherited(os.environ)
    report_fd = reserve_stdout_for_messages()
    try:
        options = receive(STDIN, StreamOptions)
        event_loop.run(_StreamRunner(options, report_fd).run())
    except* Exception as group:
        error = group.exceptions[0]
        if not isinstance(error, ConfmanTuiError | EOFError | BrokenPipeError):
            report_unexpected(error)
        send(report_fd, StreamReport([], error=str(error) if isinstance(error, ClusterError) else repr(error)))
    os._exit(1)


if __name__ == "__main__":
    main()
