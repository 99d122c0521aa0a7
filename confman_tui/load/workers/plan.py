"""Describes which workers generate the load, and each worker's share: plain values, without Locust."""

from dataclasses import dataclass, field

import msgspec

from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, TlsOptions
from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_NO_CLUSTER, EXIT_WORKER_FAILED, ConfmanTuiError
from confman_tui.core.secret import NO_SECRET, Secret
from confman_tui.systems.interface import Account


class WorkerError(ConfmanTuiError):
    """A worker could not be started or did not join."""

    exit_code = EXIT_WORKER_FAILED


class WorkerInterruptedError(ConfmanTuiError):
    """A second signal made a worker exit without waiting for its requests in flight."""

    exit_code = EXIT_INTERRUPTED


class NoMasterError(WorkerError):
    """A worker found no master, or was refused."""

    exit_code = EXIT_NO_CLUSTER


@dataclass(frozen=True, slots=True)
class WorkerPlan:
    """The number of ``local`` workers, which the master starts, and of ``remote`` ones, which are started elsewhere
    (``confman-tui worker``). A run waits up to ``wait_s`` seconds for the remote workers to join."""

    local: int
    remote: int = 0
    bind: tuple[str, int] = ("127.0.0.1", 0)
    """Interface and port that workers connect to; port 0 is a free one."""
    wait_s: float = 30.0
    token: Secret = field(default=NO_SECRET, repr=False)
    """The secret with which workers authenticate, in hex digits; empty: a random token."""

    @property
    def size(self) -> int:
        return self.local + self.remote


@dataclass(frozen=True, slots=True)
class WorkerConfig:
    """The master that a worker joins, and the worker's settings. A local one gets them through its standard input."""

    host: str
    port: int
    name: str
    wait_s: float
    """How long the master may take to respond."""
    token: Secret = field(repr=False)
    anchor: float | None = None
    """For a local worker, the seconds that the master's clock adds to the machine's monotonic clock. None for a remote
    worker, which requests the master's time."""
    ticket: str = field(default="", repr=False)
    """A random secret that identifies a local worker to the master that started it."""
    nodes: tuple[str, ...] = ()
    """The only nodes that the worker may send to; empty: any that the master names."""
    api_key: Secret = field(default=NO_SECRET, repr=False)
    """A remote worker has its own API key, account and certificates; the master sends them to a local worker."""
    account: Account | None = None
    tls: TlsOptions = DEFAULT_TLS_OPTIONS
    system: str = ""
    """A remote worker's own ``--system``. For safety, a worker never loads a plug-in file that the master names."""


class WaitProgress(msgspec.Struct, frozen=True):
    """``joined`` of ``expected`` workers have joined at ``address``; the wait times out in ``left_s`` seconds."""

    joined: int
    expected: int
    address: str
    left_s: float


class WorkerShare(msgspec.Struct, frozen=True):
    """The part of a run for worker ``name``, number ``index`` of ``count``; its users count from ``first_user``."""

    index: int
    count: int
    first_user: int
    token: str
    """Five hex digits, different for each worker, that make the keys of its writes unique."""
    name: str
