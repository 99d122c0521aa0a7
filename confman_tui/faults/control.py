"""Interfaces for injecting faults (`NodeControl`) and for running the demo cluster (`LocalClusterControl`)."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple, Protocol

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.errors import ClusterError
from confman_tui.core.link_impairment import Impair


class FaultRefusedError(Exception):
    """A fault that is impossible or not allowed. The text is one clear sentence for the user."""


class NotTheNodeError(FaultRefusedError):
    """The process on a node's port is, or may be, something else than that one node."""


class CrashAtStartError(ClusterError):
    """A node ended while its cluster started, and neither a taken port nor a full disk explains that."""


class NodeControl(Protocol):
    """Injects faults. Methods are thread-safe, don't wait for effects, and raise `FaultRefusedError` if impossible. A
    fault that is injected by a user's command returns that command."""

    def kill(self, node: str) -> FaultCommand | None: ...

    def terminate(self, node: str) -> FaultCommand: ...

    def pause(self, node: str) -> FaultCommand | None: ...

    def resume(self, node: str) -> FaultCommand | None:
        """Send SIGCONT; nothing happens to a node that is not paused."""

    def isolate(self, node: str) -> FaultCommand | None:
        """Cut the node's Raft links; its HTTP keeps working."""

    def partition(self, node: str, peer: str) -> FaultCommand | None:
        """Cut the Raft link between two nodes, until it is healed."""

    def impair(self, node: str, impairment: Impair) -> FaultCommand | None:
        """Delay or drop single Raft messages of the node."""

    def heal(self, node: str) -> FaultCommand | None:
        """Restore the node's Raft links, and end all their impairments."""

    def restart(self, node: str) -> FaultCommand | None:
        """Start a killed or stopped node again, with its data."""

    def describe(self, node: str, kind: str, peer: str = "") -> str:
        """Return the text that the user confirms before a fault of this ``kind``: the target process or the command."""

    def prepare(self, node: str) -> None:
        """Optionally do slow work, such as a process lookup, a second or two before a fault. Never raises."""


class CrashPhase(StrEnum):
    START = "start"
    """Before its cluster was first ready."""
    SERVICE = "service"
    SHUTDOWN = "shutdown"
    """After our SIGTERM."""


class EndedNode(NamedTuple):
    """A node, by base URL, whose process has exited by itself, or has crashed in its shutdown."""

    node: str
    short_reason: str
    explanation: str
    """The full reason, and what the user can do."""
    reason: str = ""
    """The explanation without its advice."""
    cause: str = ""
    """The last error in the node's log, and its exit code or signal."""
    phase: CrashPhase = CrashPhase.SERVICE
    kept_logs: Path | None = None
    """The folder to which all nodes' logs were copied."""
    was_port_taken: bool = False


class FullDisk(NamedTuple):
    """A moment at which the disk of the nodes' data and logs was full."""

    at: float
    folder: str
    free_bytes: int
    lacks_inodes: bool


def full_disk_text(folder: str, free_bytes: int, lacks_inodes: bool) -> str:
    left = "no inodes" if lacks_inodes else f"{free_bytes // 2**20} MB"
    return f"this machine's disk was full ({left} free for the nodes in {folder})"


class UnsyncedLoss(NamedTuple):
    """What a node, by base URL, lost when it was killed with ``--lose-unsynced``."""

    node: str
    at: float
    lost_bytes: Mapping[str, int]
    """The size of the lost data, by the file's path in the node's folder."""
    has_written: bool
    """Whether the node has changed any file in its folder since the cluster was first ready."""
    errors: tuple[str, ...] = ()
    """The files that could not be read or changed, each with the reason."""


class LocalClusterControl(NodeControl, Protocol):
    """How a session runs a demo or launched cluster. All methods are thread-safe and may block."""

    results_folder: Path | None
    """Where the nodes' logs are kept after a failed start or a crash; None: nowhere."""
    crashes: list[EndedNode]
    """All that `take_ended` has returned."""
    unsynced_losses: list[UnsyncedLoss]
    """One for each kill of a node with ``--lose-unsynced``."""
    before_stop: Callable[[], None] | None
    """Called once by `stop`, while the nodes and their folders still exist."""

    @property
    def urls(self) -> tuple[str, ...]: ...

    @property
    def pids(self) -> Mapping[str, int]:
        """The process id of each node that runs, by URL."""

    @property
    def node_folders(self) -> Mapping[str, Path]:
        """The folder of each node's data and log, by URL."""

    @property
    def own_files(self) -> tuple[str, ...]:
        """The files in a node's folder that this program writes. They may hold secrets."""

    @property
    def marks(self) -> tuple[str, ...]:
        """Regular expressions for the log lines that are shown on a node's lane."""

    @property
    def issued_api_key(self) -> str:
        """The API key that the cluster's setup has created; empty if there is none."""

    @property
    def full_disk(self) -> FullDisk | None:
        """The latest time that `wait_ready` or `take_ended` saw the nodes' disk full."""

    def is_relay_stopped(self) -> bool:
        """Return whether the nodes' traffic is held up because our relay is suspended. Never blocks."""

    def check_links(self, *nodes: str) -> None:
        """Raise FaultRefusedError if a link fault would not reach the traffic of these nodes."""

    def placeholder_values(self, node: str) -> Mapping[str, str]:
        """Return a launched node's folder and named ports, for fault commands."""

    def last_logged_error(self, node: str) -> str:
        """Return what the node's log says about why it does not work."""

    def signal_together(self, nodes: Sequence[str], name: str) -> Sequence[FaultCommand | None]:
        """Send the signal ``name``, such as KILL, to all ``nodes`` before any is waited for. Return what `kill`,
        `terminate` or `pause` would for each."""

    def paused_briefly(self, node: str, timeout_s: float) -> AbstractContextManager[bool]:
        """Keep the node from writing, without a fault. Yield whether it has stopped within ``timeout_s``."""

    def start(self) -> None:
        """Start the nodes without waiting for them; raises UsageError if a port or the data folder is unusable."""

    def wait_ready(self, deadline_s: float) -> bool:
        """Wait until there is a leader and all nodes are ready; False if that takes longer. Raises ClusterError if a
        node has ended, unless it refused to start on damaged data and a majority is left."""

    @property
    def ended(self) -> tuple[str, ...]:
        """The nodes (URLs) whose process has ended, by a fault or by itself."""

    def take_ended(self) -> tuple[EndedNode, ...]:
        """Return the nodes that have exited by themselves since the last call. Never blocks."""

    def stop(self, timeout_s: float = ...) -> None:
        """End all nodes; does nothing if none runs."""
