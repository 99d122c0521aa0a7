"""Registers in the observer's process: workloads with clients of their own, reported to the program."""

from __future__ import annotations

import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.clients.client import ConfmanClient
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Operation
from confman_tui.history.register import RegisterPace
from confman_tui.observer.messages import ObserverOptions, OperationEnded
from confman_tui.observer.reports import Outbox
from confman_tui.workloads.registers import TIMEOUT_S, RegisterWorkload

RETURN_WRITES_PER_S = 10.0
"""How often the register is written that shows whether a node that has returned has caught up."""


@dataclass(frozen=True, slots=True)
class _Running:
    workload: RegisterWorkload
    client: ConfmanClient

    async def stop(self) -> None:
        await self.workload.stop()
        await self.client.aclose()


class ReportedRegisters:
    """Starts and stops workloads: one that reads from all nodes, and one for each node that has just returned."""

    def __init__(
        self,
        options: ObserverOptions,
        writers_nodes: Callable[[], Sequence[str]],
        outbox: Outbox,
        clock: Clock,
        tls: ssl.SSLContext | None,
        others: Mapping[str, str],
    ) -> None:
        """
        Args:
            options: the observer's.
            writers_nodes: returns the nodes to try writing to, the best first; at least one.
            outbox: sends to the program.
            clock: the program's.
            tls: which certificates are accepted; None: none.
            others: other names of nodes (`NodeNames.others`), which may go on growing.
        """
        self._options = options
        self._writers_nodes = writers_nodes
        self._outbox = outbox
        self._clock = clock
        self._tls = tls
        self._others = others
        self._beside_run: _Running | None = None
        self._of_returns: dict[str, _Running] = {}

    async def start(self, run_id: str, nodes: Sequence[str], *, alert: bool) -> None:
        """Begin with registers of that run, read from these nodes; ``alert``: see `set_alert`."""
        await self.stop()
        self._beside_run = self._begin(nodes, run_id, self._options.registers)
        self.set_alert(alert)

    def set_alert(self, alert: bool) -> None:
        """Whether the watch is alert."""
        if self._beside_run is not None:
            self._beside_run.workload.set_alert(alert)

    async def stop(self) -> None:
        """End the one that reads from all nodes; nothing happens when it does not run."""
        running, self._beside_run = self._beside_run, None
        if running is not None:
            await running.stop()

    async def watch_return(self, node: str, run_id: str) -> None:
        """Read from that node as often as it is polled, until `end_return`."""
        await self.end_return(node)
        reads_per_s = 1 / self._options.pace.polls_every(alert=True)
        pace = RegisterPace(1, reads_per_s, RETURN_WRITES_PER_S, alert_times=1.0)
        self._of_returns[node] = self._begin((node,), run_id, pace, of_return=True)

    async def end_return(self, node: str) -> None:
        """Stop that; does nothing if it is not running."""
        running = self._of_returns.pop(node, None)
        if running is not None:
            await running.stop()

    async def end_returns(self) -> None:
        """The same for all nodes."""
        for node in tuple(self._of_returns):
            await self.end_return(node)

    def _begin(self, nodes: Sequence[str], run_id: str, pace: RegisterPace, *, of_return: bool = False) -> _Running:
        def report(operation: Operation) -> None:
            self._outbox.put(OperationEnded(operation, of_return))

        options = self._options
        client = ConfmanClient(
            options.api_key,
            concurrency=2 * len(nodes) + 2,
            nodes=options.nodes,
            timeout_s=TIMEOUT_S,
            tls=self._tls,
            light=True,
            access=options.access,
        )
        client.know_others(self._others)
        workload = RegisterWorkload(
            client, nodes, self._writers_nodes, report, run_id=run_id, pace=pace, clock=self._clock
        )
        workload.start()
        return _Running(workload, client)
