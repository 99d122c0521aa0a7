"""The program's side of the relay: starts it, and tracks the link faults of a launched cluster."""

import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.core.child_process.pipes import receive
from confman_tui.core.child_process.start import start
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.links.link_states import LinkStates, RelayPlan

_RELAY_TIMEOUT_S = 20.0
_FIRST_TRAFFIC_WAIT_S, _FIRST_TRAFFIC_POLL_S = 1.0, 0.05
"""A node that has just become ready may not have been identified as a caller yet."""


class RelayedLinks:
    """The links between nodes, by name. Healing a node ends the faults that were injected on it. Methods raise
    FaultRefusedError if the relay has failed."""

    def __init__(self, folder: Path, nodes: Sequence[str], plan: RelayPlan, rtt_s: float) -> None:
        """Start the relay and wait until it listens; also raises OSError."""
        self._nodes = nodes
        self._base_delay_s = rtt_s / 2
        self._extra_delay_s: dict[str, float] = {}
        self._cut_pairs: set[tuple[str, str]] = set()
        self._process_groups: dict[str, int] = {}
        self._seen_nodes: set[str] = set()
        self.relay = start("confman_tui.launch.links.relay", str(folder), own_session=True)
        try:
            with suppress(OSError):
                self.relay.send(plan)
            self._update_relay()
        except BaseException:
            self.close()
            raise

    def on_start(self, node: str, process_group: int) -> None:
        """Tell the relay of a node's new process, which has no link faults."""
        self._process_groups[node] = process_group
        self.heal(node)

    def carries_traffic_of(self, node: str) -> bool:
        deadline = time.monotonic() + _FIRST_TRAFFIC_WAIT_S
        while node not in self._seen_nodes and time.monotonic() < deadline:
            self._update_relay()
            time.sleep(0.0 if node in self._seen_nodes else _FIRST_TRAFFIC_POLL_S)
        return node in self._seen_nodes

    def cut(self, node: str, peers: Iterable[str]) -> None:
        """Block the traffic between the node and each of ``peers``, in both directions."""
        self._cut_pairs.update((node, peer) for peer in peers if peer != node)
        self._update_relay()

    def slow(self, node: str, seconds: float) -> None:
        """Delay everything that the node sends to its peers by an extra ``seconds``."""
        self._extra_delay_s[node] = seconds
        self._update_relay()

    def heal(self, node: str) -> None:
        self._extra_delay_s.pop(node, None)
        self._cut_pairs = {pair for pair in self._cut_pairs if pair[0] != node}
        self._update_relay()

    def is_stopped(self) -> bool:
        with suppress(*PROCESS_ERRORS):
            return psutil.Process(self.relay.pid).status() in (psutil.STATUS_STOPPED, psutil.STATUS_TRACING_STOP)
        return False

    def close(self) -> None:
        self.relay.end(0.0)

    def _update_relay(self) -> None:
        assert self.relay.stdout is not None
        delays = {node: self._base_delay_s + self._extra_delay_s.get(node, 0.0) for node in self._nodes}
        try:
            self.relay.send(LinkStates(delays, frozenset(self._cut_pairs), self._process_groups))
            self._seen_nodes = receive(self.relay.stdout.fileno(), set[str], _RELAY_TIMEOUT_S)
        except OSError, EOFError:
            raise FaultRefusedError(f"the relay has failed: {self.relay.exit_status_text()}") from None
