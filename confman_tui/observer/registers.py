"""Runs, in the observer's process, the workloads that write and read a few keys (registers) to check consistency."""

import ssl
from collections.abc import Callable, Mapping, Sequence

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Operation
from confman_tui.history.register import RegisterPace
from confman_tui.observer.messages import ObserverOptions, OperationEnded
from confman_tui.observer.reports import Outbox
from confman_tui.systems.plugins.adapter import reads_own_copies
from confman_tui.workloads.registers import REQUEST_TIMEOUT_S, RegisterWorkload

RECOVERY_WRITES_PER_S = 10.0
"""The write rate of the register that shows whether a recovering node has caught up."""
_RUN_WORKLOAD_NAME = ""
"""The name of the run's own register workload; each of the others is named by its recovering node's URL."""


class RegisterWorkloads:
    """Starts and stops register workloads: one per run, reading from all nodes, and one per recovering node."""

    def __init__(
        self,
        options: ObserverOptions,
        write_targets: Callable[[], Sequence[str]],
        outbox: Outbox,
        clock: Clock,
        tls: ssl.SSLContext | None,
        node_aliases: Mapping[str, str],
    ) -> None:
        """``write_targets`` returns at least one node to write to, the best first. With ``tls`` None, no certificate is
        accepted. ``node_aliases`` maps aliases to nodes, and may keep growing."""
        self._options = options
        self._write_candidates = write_targets
        self._outbox = outbox
        self._clock = clock
        self._tls = tls
        self._node_aliases = node_aliases
        self._running: dict[str, tuple[RegisterWorkload, ClusterClient]] = {}

    async def start(self, run_id: str, nodes: Sequence[str], *, fast: bool) -> None:
        """Start the run's register workload; with ``fast``, at the higher rates that are used during an incident."""
        await self._start_workload(_RUN_WORKLOAD_NAME, nodes, run_id, self._options.registers)
        self.set_fast_polling(fast)

    def set_fast_polling(self, fast: bool) -> None:
        """Switch the run's register workload to its higher rates for an incident, or back to normal."""
        if _RUN_WORKLOAD_NAME in self._running:
            self._running[_RUN_WORKLOAD_NAME][0].set_fast(fast)

    def set_paused(self, is_paused: bool) -> None:
        if _RUN_WORKLOAD_NAME in self._running:
            self._running[_RUN_WORKLOAD_NAME][0].set_paused(is_paused)

    async def track_recovery(self, node: str, run_id: str) -> None:
        """Read from a recovering node as often as it is polled."""
        pace = RegisterPace(
            1, 1 / self._options.pace.poll_interval_s(fast=True), RECOVERY_WRITES_PER_S, fast_rate_factor=1.0
        )
        await self._start_workload(node, (node,), run_id, pace)

    async def stop(self, name: str = _RUN_WORKLOAD_NAME) -> None:
        """Stop the run's workload or, if ``name`` is a node's URL, the workload that tracks that node's recovery."""
        if name in self._running:
            workload, client = self._running.pop(name)
            await workload.stop()
            await client.aclose()

    async def stop_recovery_tracking(self) -> None:
        for node in self._running.keys() - {_RUN_WORKLOAD_NAME}:
            await self.stop(node)

    def _report(self, operation: Operation) -> None:
        self._outbox.put(OperationEnded(operation))

    async def _start_workload(self, name: str, nodes: Sequence[str], run_id: str, pace: RegisterPace) -> None:
        await self.stop(name)
        options = self._options
        client = ClusterClient(
            options.api_key,
            concurrency=2 * len(nodes) + 2,
            nodes=options.nodes,
            timeout_s=REQUEST_TIMEOUT_S,
            tls=self._tls,
            light=True,
            when_throttled=WhenThrottled.SKIP,
            access=options.access,
        )
        client.set_aliases(self._node_aliases)
        workload = RegisterWorkload(
            client,
            nodes,
            self._write_candidates,
            self._report,
            run_id=run_id,
            pace=pace,
            clock=self._clock,
            reads_back_own_copy=name != _RUN_WORKLOAD_NAME and reads_own_copies(client.system),
        )
        workload.start()
        self._running[name] = workload, client
