"""Which workers make the load, and which part each one makes: plain values, without Locust."""

from __future__ import annotations

from dataclasses import dataclass, field

from confman_tui.clients.tls import MACHINE_CAS, TlsOptions
from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_NO_CLUSTER, EXIT_WORKERS, ConfmanTuiError
from confman_tui.systems.interface import Account


class WorkerError(ConfmanTuiError):
    """A worker could not be started or did not come; one sentence."""

    exit_code = EXIT_WORKERS


class LeftAtOnceError(ConfmanTuiError):
    """A second signal came: a worker left without waiting for its requests in flight."""

    exit_code = EXIT_INTERRUPTED


class NoMasterError(WorkerError):
    """A worker found no master, or was refused; one sentence."""

    exit_code = EXIT_NO_CLUSTER


@dataclass(frozen=True, slots=True)
class WorkerPlan:
    """Which workers make the load."""

    local: int
    """Processes that this program starts on this machine."""
    remote: int = 0
    """Workers that are started elsewhere (``confman-tui worker``); a run waits for them."""
    bind: tuple[str, int] = ("127.0.0.1", 0)
    """Interface and port that workers connect to; port 0 is a free one."""
    wait_s: float = 30.0
    """How long remote workers are waited for, in seconds."""
    token: str = field(default="", repr=False)
    """The token with which workers prove that they were invited, in hex digits; empty: a random one. See
    `confman_tui.load.workers.sockets`."""

    @property
    def size(self) -> int:
        """How many workers there should be."""
        return self.local + self.remote


@dataclass(frozen=True, slots=True)
class WorkerOptions:
    """The master that a worker joins, and the worker's settings. A local one gets them through its standard input."""

    host: str
    port: int
    name: str
    wait_s: float
    """How long the master may take to answer, in seconds."""
    token: str = field(repr=False)
    """The workers', in hex digits; see `confman_tui.load.workers.sockets`."""
    anchor: float | None = None
    """The master's clock anchor (`confman_tui.load.workers.clock_offset.anchor`), for a local worker; None: the master
    is asked for its time."""
    ticket: str = field(default="", repr=False)
    """Identifies a local worker to the master that started it."""
    nodes: tuple[str, ...] = ()
    """The only nodes that it may send to; empty: any that the master names."""
    api_key: str = field(default="", repr=False)
    """A remote worker's own, as the account and the certificates; a local one gets them with each plan."""
    account: Account | None = None
    tls: TlsOptions = MACHINE_CAS
    system: str = ""
    """A remote worker's own ``--system``: it runs no file that the master names."""


@dataclass(frozen=True, slots=True)
class WaitProgress:
    """The progress of the wait for workers."""

    present: int
    wanted: int
    address: str
    """``HOST:PORT`` that workers connect to."""
    left_s: float
    """Seconds until the wait is given up."""


@dataclass(frozen=True, slots=True)
class WorkerShare:
    """The part of a run that one worker makes."""

    index: int
    """From 0."""
    count: int
    """Workers that take part."""
    first_user: int
    """Number of its first user."""
    token: str
    """Five hex digits that the keys of its writes begin with, different for each worker."""
    name: str
    """What the worker is called in figures and sentences."""
