"""The requests of the progress check. The load can't replace them: its users may all wait for one node that hangs, and
it is paused or over for a part of the time."""

from __future__ import annotations

import asyncio
import secrets
from collections import Counter
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING

from confman_tui.checks.progress.doubts import Attempt
from confman_tui.checks.progress.tracker import ProgressTracker
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RefusalError, UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.workload import WRITE_KINDS, OperationKind
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.workloads.probe import idle_key

if TYPE_CHECKING:
    from confman_tui.load.operations.single_requests import SingleRequests

_INTERVAL_S = 0.4
"""The time between two requests for the same purpose."""
_MARKER_DIGITS = 8


class ProgressRequests:
    """Writes and reads the marker, and retries the operations in doubt. Each purpose has one request in flight."""

    def __init__(
        self, tracker: ProgressTracker, client: ClusterClient, of_load: SingleRequests, timeout_s: float, clock: Clock
    ) -> None:
        self._tracker = tracker
        self._client = client
        self._of_load = of_load
        self._max_timeout_s = min(timeout_s, tracker.limits.recovery_s / 3)
        self._clock = clock
        self._marker_key = idle_key(secrets.token_hex(3))
        self._tasks: dict[tuple[str, str], asyncio.Task[None]] = {}
        self._last_duration_s: dict[tuple[str, str], float] = {}
        self._retry_counts = Counter[OperationKind]()

    def send_due(self) -> None:
        tracker = self._tracker
        situation = tracker.situation
        voters = list(dict.fromkeys(node for majority in situation.majorities for node in majority))
        if not voters:
            return
        leader = situation.view.write_endpoint
        is_stalled = tracker.writes.stalled_s >= tracker.limits.usual_s / 2
        for node in voters:
            if is_stalled or node == leader:
                self._start("write", node, partial(self._write_marker, node))
        for node in () if self._client.system.facts.leader_only else situation.view.readable:
            if node not in situation.faulted and (tracker.is_serving or not is_stalled):
                self._start("read", node, partial(self._read_marker, node))
        for kind in tracker.operations.worked_at:
            is_in_doubt = tracker.is_serving and kind in tracker.operations.doubts
            # The marker is only one kind of write, and others may still work.
            replaces_load = is_stalled and kind in WRITE_KINDS and not situation.has_load
            if is_in_doubt or replaces_load:
                self._start("retry", kind, partial(self._retry, kind, voters))

    async def close(self) -> None:
        await cancel_and_wait(list(self._tasks.values()))

    def _start(self, action: str, subject: str, send: Callable[[float], Awaitable[None]]) -> None:
        async def send_and_rest() -> None:
            # A request that an election swallows must not block its purpose for long, but a slow store needs its time.
            timeout_s = max(self._tracker.limits.usual_s, 2 * self._last_duration_s.get((action, subject), 0.0))
            sent_at = self._clock()
            await send(min(timeout_s, self._max_timeout_s))
            self._last_duration_s[action, subject] = self._clock() - sent_at
            await asyncio.sleep(_INTERVAL_S)

        if (previous := self._tasks.get((action, subject))) is not None and not previous.done():
            return
        self._tasks[action, subject] = start_task(send_and_rest(), name=f"progress {action}")

    async def _write_marker(self, node: str, timeout_s: float) -> None:
        sent_at = self._clock()
        value = f"{self._tracker.nodes.take_marker():0{_MARKER_DIGITS}}"
        write = await self._client.attempt_put(node, PROBE_NAMESPACE, self._marker_key, value, timeout_s)
        if write.outcome is WriteOutcome.ACKNOWLEDGED:
            self._tracker.writes.record_acknowledgement(self._clock())
        else:
            concerns_client = write.concerns_client or write.outcome is WriteOutcome.NOT_SENT
            self._tracker.writes.record_failure(Attempt(node, sent_at, f"{node}: {write.detail}", concerns_client))

    async def _read_marker(self, node: str, timeout_s: float) -> None:
        sent_at = self._clock()
        try:
            async with asyncio.timeout(timeout_s):
                entry = await self._client.get_entry(node, PROBE_NAMESPACE, self._marker_key, 1024, local=True)
        except (ClusterError, TimeoutError) as error:
            self._tracker.nodes.record_read(_failed_attempt(node, sent_at, error))
            return
        marker = 0
        if entry is not None and len(entry.value) == _MARKER_DIGITS and entry.value.isdecimal():
            marker = int(entry.value)
        self._tracker.nodes.record_read(Attempt(node, sent_at), marker)

    async def _retry(self, kind: OperationKind, voters: list[str], timeout_s: float) -> None:
        node = self._node_for_retry(kind, voters)
        sent_at = self._clock()
        try:
            async with asyncio.timeout(timeout_s):
                is_written = await self._of_load.send(kind, node)
        except (ClusterError, TimeoutError) as error:
            self._retry_counts[kind] += 1
            self._tracker.operations.record_retry(kind, _failed_attempt(node, sent_at, error))
            return
        self._retry_counts[kind] = 0
        self._tracker.operations.record_retry(kind, Attempt(node, sent_at))
        if is_written:
            self._tracker.writes.record_acknowledgement(self._clock())

    def _node_for_retry(self, kind: OperationKind, voters: list[str]) -> str:
        """Return the leader, whose error says most. Without one, return each voter in turn."""
        leader = self._tracker.situation.view.write_endpoint
        if leader is not None and leader in voters:
            return leader
        return voters[self._retry_counts[kind] % len(voters)]


def _failed_attempt(node: str, sent_at: float, error: Exception) -> Attempt:
    is_unsent = isinstance(error, UnreachableError) and error.kind is PollKind.NOT_SENT
    concerns_client = is_unsent or isinstance(error, RefusalError | PluginCallError)
    return Attempt(node, sent_at, str(error) or f"{node}: timed out", concerns_client)
