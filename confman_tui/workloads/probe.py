"""The write probe: writes whenever nothing else does, so that elections can always be measured.

Write downtime shows only in writes that are attempted. In a read-only scenario, or between runs, the load sends none.
"""

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Sequence
from typing import Protocol

from confman_tui.clients.errors import WriteAttempt
from confman_tui.cluster.polling_mode import PROBE_TIMEOUT_S
from confman_tui.core.clock import Clock, now
from confman_tui.core.event_loop import sleep_or_until_set, start_task
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.operation import Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome, value_digest

MAX_IN_FLIGHT = 64
HANGING_WRITE_GAP_S = 0.5
"""If nodes limit connections, the probe waits this long after starting a write that hangs before it writes to that node
again. A write occupies its connection until the node finishes it, which may be long after its deadline."""


def key_prefix(run_id: str) -> str:
    return f"key-{run_id}"


def idle_key(run_id: str) -> str:
    """Return the single key that the probe overwrites while `WriteProbe.recording` is off."""
    return f"{key_prefix(run_id)}{0:06x}"


class WriteClient(Protocol):
    def attempt_put(
        self, node: str, namespace: str, key: str, value: str, timeout_s: float = 2.0
    ) -> Awaitable[WriteAttempt]:
        """Write once and return the outcome; never raises except when cancelled."""


class WriteProbe:
    """Sends one small unique PUT whenever neither the load nor the probe started a write for ``probe_s``. It never
    waits for an earlier write. At most 64 are in flight; beyond that a write is skipped and counted. It writes to the
    nodes in rotation, so that a write reaches the leader through redirects even while the leader is not known. Used on
    the event loop that starts it. It needs its own client: attempts at silent nodes hold their connections until the
    deadline, and must not delay other requests."""

    def __init__(
        self,
        client: WriteClient,
        observer: OperationSink,
        last_started: Callable[[], float | None],
        live_nodes: Callable[[], Sequence[str]],
        *,
        probe_s: float,
        timeout_s: float = PROBE_TIMEOUT_S,
        max_in_flight: int = MAX_IN_FLIGHT,
        hanging_gap_s: float = 0.0,
        recording: bool = True,
        clock: Clock = now,
        run_id: str | None = None,
        max_value_bytes: int = 64,
    ) -> None:
        """``probe_s`` of 0 turns the probe off, and ``timeout_s`` is the deadline of one write. ``last_started``
        returns when any source last started a write, on the same ``clock``. ``live_nodes`` returns the nodes to try in
        turn, or all nodes if none is live. ``run_id`` is six hex digits that make the probe's keys unique; None picks
        random digits. For ``hanging_gap_s``, see `HANGING_WRITE_GAP_S`."""
        self._probe_s = probe_s
        self._interval_changed = asyncio.Event()
        self.recording = recording
        """Whether each write gets its own key, so that it can be verified. Otherwise one key is overwritten, because
        ten new entries a second for hours would slow down the cluster's reads."""
        self.skipped = 0
        self._client = client
        self._operation_sink = observer
        self._last_started = last_started
        self._live_nodes = live_nodes
        self._timeout_s = timeout_s
        self._max_in_flight = max_in_flight
        self._clock = clock
        self._max_value_bytes = max_value_bytes
        self._run_id = run_id if run_id is not None else secrets.token_hex(3)
        self.sent_count = 0
        self._in_flight: dict[asyncio.Task[None], str] = {}
        self._hanging_gap_s = hanging_gap_s
        self._last_write_by_node: dict[str, tuple[asyncio.Task[None], float]] = {}
        """By node: the last write, and when it was sent."""
        self._latest_node = ""
        self._rotation_index = -1
        self._task: asyncio.Task[None] | None = None

    def set_interval(self, probe_s: float) -> None:
        """Set the idle time in seconds after which the probe sends a write; 0 turns the probe off."""
        if probe_s != self._probe_s:
            self._probe_s = probe_s
            self._interval_changed.set()

    def start(self) -> None:
        if self._task is None:
            self._task = start_task(self._run(), name="write-probe")

    async def stop(self) -> None:
        """Stop probing, and wait at most 3 s for the writes in flight."""
        loop, self._task = self._task, None
        if loop is not None:
            loop.cancel()
            await asyncio.wait({loop})
        if self._in_flight:
            _, late = await asyncio.wait(self._in_flight, timeout=min(self._timeout_s, PROBE_TIMEOUT_S) + 1.0)
            for task in late:
                task.cancel()
            if late:
                await asyncio.wait(late, timeout=1.0)

    async def _run(self) -> None:
        """Start a write whenever no write has started for ``probe_s``, until cancelled.

        A write that is due is left out in two cases. The loop then waits another ``probe_s``, so that it does not spin.

        - Each live node has an unfinished write that is younger than ``hanging_gap_s`` (see `HANGING_WRITE_GAP_S`).
          This pause is intended, so `skipped` does not count it.
        - ``max_in_flight`` writes are still waiting for a response. `skipped` counts this case.
        """
        skipped_at = float("-inf")
        while True:
            self._interval_changed.clear()
            probe_s = self._probe_s
            if not probe_s:
                await self._interval_changed.wait()
                continue
            at = self._clock()
            last = self._last_started()
            due = max(at if last is None else last + probe_s, skipped_at + probe_s)
            if at < due:
                await sleep_or_until_set(min(due - at, probe_s), self._interval_changed)
                continue
            hanging = {
                node
                for node, (task, sent) in self._last_write_by_node.items()
                if not task.done() and at - sent < self._hanging_gap_s
            }
            nodes = [node for node in self._live_nodes() if node not in hanging]
            if not nodes or len(self._in_flight) >= self._max_in_flight:
                self.skipped += bool(nodes)
                skipped_at = at
                continue
            self._start_write(self._next_node(nodes), at)

    def write_now(self, node: str) -> None:
        """Write to ``node``, a new leader, at once. Otherwise its first write could come late: the load's users may be
        stalled on the old leader, and the probe's rotation may need two more intervals to reach the node."""
        if self._task is not None and self._probe_s and len(self._in_flight) < self._max_in_flight:
            self._start_write(node, self._clock())

    def double_check(self, leader: str) -> None:
        """Write to the leader at once, unless the latest write went there or one is still waiting there.

        A write that fails or hangs on a follower may show only that this node is broken. Until another write is
        acknowledged, that looks like the cluster's downtime, and the next one may be due much later, or never."""
        if leader != self._latest_node and leader not in self._in_flight.values():
            self.write_now(leader)

    def _start_write(self, node: str, at: float) -> None:
        # Counted here, because the loop would otherwise be due again before the task's first step.
        self._operation_sink.started(at)
        task = start_task(self._attempt_write(node, self.sent_count, at))
        self.sent_count += 1
        self._in_flight[task] = node
        self._latest_node = node
        self._last_write_by_node[node] = task, at
        task.add_done_callback(self._in_flight.pop)

    def _next_node(self, nodes: Sequence[str]) -> str:
        """Return the next node in the rotation, preferably one without a write in flight. Writing to an unresponsive
        node again would double the time until a new leader is noticed."""
        waiting = set(self._in_flight.values())
        for _ in nodes:
            self._rotation_index += 1
            node = nodes[self._rotation_index % len(nodes)]
            if node not in waiting:
                return node
        self._rotation_index += 1
        return nodes[self._rotation_index % len(nodes)]

    async def _attempt_write(self, node: str, number: int, started: float) -> None:
        # `recording` is read when the write is sent. A write to the idle key may still be in flight when a run begins.
        # The run must not record that write: its key is overwritten after the run, so it would seem lost.
        recording = self.recording
        key = f"{key_prefix(self._run_id)}{(1 + number) % (1 << 24):06x}" if recording else idle_key(self._run_id)
        value = f"probe {self._run_id} {number}"[-self._max_value_bytes :]
        outcome, refused = WriteOutcome.UNKNOWN, False
        try:
            attempt = await self._client.attempt_put(node, PROBE_NAMESPACE, key, value, self._timeout_s)
            node, outcome, refused = attempt.node, attempt.outcome, attempt.concerns_client
        finally:
            # A write that is cancelled at the end of the program is recorded too, because it may have been applied.
            kind, digest = Kind.PUT if recording else Kind.PROBE, value_digest(value)
            self._operation_sink.ended(
                Operation(kind, PROBE_NAMESPACE, key, digest, started, self._clock(), node, outcome, rejected=refused)
            )
