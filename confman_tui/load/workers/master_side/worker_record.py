"""The master's record of each worker, and the interfaces between the master, its message filter and a run."""

from dataclasses import dataclass
from typing import Any, Protocol

from confman_tui.load.workers.master_side.launcher import LocalWorker
from confman_tui.load.workers.plan import WorkerPlan
from confman_tui.load.workers.protocol.envelope import Stats
from confman_tui.load.workers.protocol.messages import FromMaster, Pulse, RunMessage, WorkerDrained

_BURST_ALLOWANCE = 5_000
"""How many messages a worker may send beyond `_MAX_MESSAGES_PER_S`, in total since it joined."""
_MAX_MESSAGES_PER_S = 500
"""A worker above this mean rate is flooding. It normally sends about 60, but messages queue up during a pause."""


@dataclass
class WorkerRecord:
    id: str
    name: str
    local: LocalWorker | None
    """The worker's process if the master started it; None for a remote worker."""
    last_message_at: float
    joined_at: float
    message_count: int = 0
    in_run: bool = False
    prepared: bool = False
    """Whether the worker has confirmed that it is ready to begin the current run."""
    has_users: bool = False
    """Whether the worker has created the first users of the current run."""
    late: bool = False
    """Whether the worker was reported as silent for too long during the current run."""
    drained: WorkerDrained | None = None
    """The worker's report that its last request has ended; None until then."""
    latest_status: Pulse | None = None
    """The worker's latest status report, with its users and requests in flight."""

    @property
    def is_flooding(self) -> bool:
        return self.message_count > _BURST_ALLOWANCE + _MAX_MESSAGES_PER_S * (self.last_message_at - self.joined_at)


class RunListener(Protocol):
    """The current run, which receives the workers' reports from the master."""

    def on_message(self, worker: WorkerRecord, message: RunMessage) -> None:
        """Handle a worker's report about the run. Raises Implausible if the report can't be true."""

    def on_stats(self, worker: WorkerRecord, report: Stats) -> bool:
        """Check a worker's Locust statistics, and return whether Locust should add them up. Raises Implausible."""

    def on_worker_lost(self, worker: WorkerRecord) -> None: ...

    def on_trouble(self, message: str) -> None:
        """Record a problem with a worker, which makes the run's metrics invalid."""


class MasterInterface(Protocol):
    """The part of `Master` that `Intake`, the filter for incoming messages, uses."""

    plan: WorkerPlan
    runner: Any
    """Locust's master runner."""
    address: str
    workers: dict[str, WorkerRecord]
    run: RunListener | None
    run_number: int

    @property
    def remote_worker_count(self) -> int: ...

    def local_worker_by_ticket(self, ticket: str) -> LocalWorker | None: ...

    def send(self, worker: WorkerRecord, message: FromMaster) -> None: ...

    def send_locust_message(self, client_id: str, kind: str, data: Any) -> None: ...

    def drop_worker(self, worker: WorkerRecord, message: str, *, report_reason: bool = True) -> None: ...

    def report_problem(self, message: str) -> None: ...
