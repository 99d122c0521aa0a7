"""The process that runs the watchers and lease holders of one run. It is separate because busy load users would delay
watch events and lease renewals, and because handling the events would delay the status polls of the nodes."""

from __future__ import annotations

import asyncio
import os
import time
from functools import partial

from confman_tui.checks.leases import LeaseAudit, LeaseLoss
from confman_tui.checks.watches import WatchTimes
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
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import WATCH_KINDS, StreamSample
from confman_tui.observer.stream_messages import REPORT_EVERY_S, Finish, StreamOptions, StreamReport, UseMembers
from confman_tui.workloads.streams.calls import MAX_REQUESTS_IN_FLIGHT, StreamCaller
from confman_tui.workloads.streams.leases import LeaseHolders
from confman_tui.workloads.streams.watchers import WRITERS, Watchers

_START_STALL_TIMEOUT_S = 20.0
"""Start-up fails after this long without a watch event or lease grant. A Consul election takes less time."""


class _StreamRunner:
    def __init__(self, options: StreamOptions, report_fd: int) -> None:
        self._options, self._report_fd = options, report_fd
        self._clock: Clock = lambda: options.clock_offset + time.monotonic()
        tls = context_for(options.members, options.tls)
        client = partial(
            ClusterClient,
            options.api_key,
            nodes=options.members,
            tls=tls,
            light=True,
            access=options.access,
            when_throttled=WhenThrottled.KEEP_PACE,
        )
        self._request_sender = StreamCaller(
            client(concurrency=MAX_REQUESTS_IN_FLIGHT + WRITERS + 1), options.members, self._record, self._clock
        )
        self._workloads: list[Watchers | LeaseHolders] = []
        if options.watchers:
            # etcd reports an expired token inside the stream, so its watches use the token that the writes renew
            shared = self._request_sender.system.every_event
            watching = self._request_sender.client if shared else client(concurrency=options.watchers, timeout_s=60.0)
            key = f"{options.namespace}/{options.watched_key}"
            self._workloads.append(
                Watchers(self._request_sender, watching, key, options.watchers, options.access.consistency)
            )
        if options.leases:
            self._workloads.append(LeaseHolders(self._request_sender, options.namespace, options.leases, options.ttl_s))
        self._operations: list[Operation] = []
        self._watch_times, self._lease_audit = WatchTimes(), LeaseAudit()
        self._max_event_latency_ms: dict[str, float] = {}
        self._max_renewal_latency_ms: dict[str, float] = {}
        self._last_sample_at = self._last_progress_at = self._clock()
        self._ready = False
        self._finish = asyncio.Event()

    async def run(self) -> None:
        MessagePipe(
            asyncio.get_running_loop(), STDIN, None, UseMembers | Finish, self._handle_message, lambda: os._exit(0)
        )
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._report_regularly())
            for part in reversed(self._workloads):
                await part.start(tasks)
            self._ready, self._last_sample_at = True, self._clock()
            self._report()
            await self._finish.wait()
            await asyncio.gather(*(part.finish() for part in self._workloads))
            self._report(last=True)
            os._exit(0)  # closes the watches

    def _handle_message(self, message: UseMembers | Finish) -> None:
        if isinstance(message, UseMembers):
            self._request_sender.members = message.members
        else:
            self._finish.set()

    def _record(self, operation: Operation) -> None:
        self._operations.append(operation)
        if operation.kind in (Kind.WATCH_EVENT, Kind.LEASE_GRANT):
            self._last_progress_at = operation.end
        if operation.kind in WATCH_KINDS:
            latency, worst = self._watch_times.add(operation), self._max_event_latency_ms
        else:
            self._lease_audit.add(operation)
            renewed = operation.kind is Kind.LEASE_RENEW and operation.revision
            latency, worst = operation.end - operation.start if renewed else None, self._max_renewal_latency_ms
        if latency is not None:
            worst[operation.node] = max(worst.get(operation.node, 0.0), round(latency * 1000, 2))

    async def _report_regularly(self) -> None:
        while self._ready or not (
            self._request_sender.permanently_refused or self._clock() - self._last_progress_at > _START_STALL_TIMEOUT_S
        ):
            self._report()
            await asyncio.sleep(REPORT_EVERY_S)
        raise ClusterError(self._request_sender.last_error or f"no event came within {_START_STALL_TIMEOUT_S:g} s")

    def _report(self, *, last: bool = False) -> None:
        due = last or (
            self._ready and not self._finish.is_set() and self._clock() - self._last_sample_at > 1 - REPORT_EVERY_S / 2
        )
        operations, self._operations = self._operations, []
        sample = self._take_metrics_sample(last) if due else None
        send(self._report_fd, StreamReport(operations, sample, self._ready, at=self._clock()))

    def _take_metrics_sample(self, is_final: bool) -> StreamSample:
        now, options, lost = self._clock(), self._options, self._lease_audit.lost
        sample = StreamSample(
            self._last_sample_at,
            now,
            self._max_event_latency_ms,
            round(self._watch_times.longest_silence_s(0.0 if is_final else now), 3) if options.watchers else None,
            self._max_renewal_latency_ms,
            self._lease_audit.alive_count(now) if options.leases else None,
            expired=sum(len(leases) for ending, leases in lost.items() if ending is not LeaseLoss.REVOKED),
            revoked=len(lost[LeaseLoss.REVOKED]),
        )
        self._last_sample_at, self._max_event_latency_ms, self._max_renewal_latency_ms = now, {}, {}
        return sample


def main() -> None:
    end_with_program()
    pass_errors_to_program()
    remember_inherited(os.environ)
    sink = reserve_stdout_for_messages()
    try:
        event_loop.run(_StreamRunner(receive(STDIN, StreamOptions), sink).run())
    except* Exception as group:
        error = group.exceptions[0]
        if not isinstance(error, ConfmanTuiError | EOFError | BrokenPipeError):
            report_unexpected(error)
        send(sink, StreamReport([], error=str(error) if isinstance(error, ClusterError) else repr(error)))
    os._exit(1)


if __name__ == "__main__":
    main()
