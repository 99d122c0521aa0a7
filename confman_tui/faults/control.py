"""Interfaces for causing faults on nodes (`NodeControl`) and for running the demo cluster (`DemoControl`).

The demo cluster implements both, `UsersNodes` the former for nodes that this program did not start.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple, Protocol

from confman_tui.cluster.fault_command import FaultCommand

LINKS_ARE_OTHERS = "isolating nodes and impairing their links is possible on the demo cluster only (--demo)"


class FaultRefusedError(Exception):
    """A fault that is impossible or not allowed. The text is one clear sentence for the user."""


class NodeControl(Protocol):
    """Causes faults on nodes. All methods are quick (they don't wait for effects) and thread-safe, and raise
    `FaultRefusedError` if the fault is impossible. What is done by a command of the user's gives that command."""

    def kill(self, node: str) -> FaultCommand | None:
        """SIGKILL."""

    def terminate(self, node: str) -> FaultCommand:
        """SIGTERM, for `FaultKind.STOP`."""

    def pause(self, node: str) -> FaultCommand | None:
        """SIGSTOP."""

    def resume(self, node: str) -> FaultCommand | None:
        """SIGCONT; nothing happens to a node that is not paused."""

    def isolate(self, node: str) -> FaultCommand | None:
        """Cut its Raft links; its HTTP keeps working."""

    def partition(self, node: str, peer: str) -> FaultCommand | None:
        """Cut its Raft link with one other node, until it is healed."""

    def mute(self, node: str) -> FaultCommand | None:
        """Drop its messages to other nodes; theirs still arrive."""

    def deafen(self, node: str) -> FaultCommand | None:
        """Drop other nodes' messages to it; its own still arrive."""

    def slow(self, node: str, seconds: float, /) -> FaultCommand | None:
        """Delay its messages to other nodes by this many seconds."""

    def lose(self, node: str, share: float, /) -> FaultCommand | None:
        """Drop this share of other nodes' messages to it."""

    def heal(self, node: str) -> FaultCommand | None:
        """Restore its Raft links, and end all their impairments."""

    def restart(self, node: str) -> FaultCommand | None:
        """Start a killed or stopped node again, with its data."""

    def describe(self, node: str, kind: str, peer: str = "") -> str:
        """The target of this fault, for the user to confirm: pid and command line, or the command that would be
        run."""

    def prepare(self, node: str) -> None:
        """Something is done to it within a second or two: do now what takes long. It may, and never raises."""


class WithoutLinks:
    """The part of a `NodeControl` that can't do anything to Raft links: it refuses."""

    def isolate(self, node: str) -> FaultCommand | None:
        """Refused."""
        raise FaultRefusedError(LINKS_ARE_OTHERS)

    mute = deafen = heal = isolate

    def slow(self, node: str, amount: float) -> FaultCommand | None:
        """Refused."""
        raise FaultRefusedError(LINKS_ARE_OTHERS)

    lose = slow


class EndedNode(NamedTuple):
    """A node that has ended by itself."""

    node: str
    """Its base URL."""
    word: str
    """Why, in a few words, for its card."""
    sentence: str
    """The full reason, and what the user can do."""


class DemoControl(NodeControl, Protocol):
    """The demo cluster as a session uses it. All methods are thread-safe and may block."""

    @property
    def urls(self) -> tuple[str, ...]:
        """The nodes' base URLs, in order."""

    @property
    def pids(self) -> Mapping[str, int]:
        """The process id of each node that runs, by URL."""

    def start(self) -> None:
        """Start the nodes, without waiting for them to be ready; raises UsageError when a port or the data folder
        can't be used."""

    def wait_ready(self, deadline_s: float) -> bool:
        """Wait until there is a leader and all nodes are ready; False if that takes longer. Raises ClusterError if a
        node has ended, unless it refused to start on damaged data and a majority is left."""

    @property
    def ended(self) -> tuple[str, ...]:
        """The nodes (URLs) whose process has ended, by a fault or by itself."""

    def take_ended(self) -> tuple[EndedNode, ...]:
        """The nodes that have ended by themselves since the last call. Never blocks."""

    def stop(self, timeout_s: float = ...) -> None:
        """End all nodes; does nothing if none runs."""
