"""The master's record of each worker, and the interfaces between the master, its intake and a run."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Protocol

from confman_tui.load.workers.envelope import Stats
from confman_tui.load.workers.launcher import LocalWorker
from confman_tui.load.workers.messages import Drained, FromMaster, OfRun, Pulse
from confman_tui.load.workers.plan import WorkerPlan

_SPARE_MESSAGES = 5_000
_MESSAGES_PER_S = 500
"""The message rate limit per worker. A worker sends some sixty a second, but they queue up while this program is
paused."""


@dataclass
class WorkerRecord:
    """What the master knows of one worker."""

    id: str
    name: str
    local: LocalWorker | None
    last_message_at: float
    joined_at: float
    messages: int = 0
    in_run: bool = False
    prepared: bool = False
    late: bool = False
    drained: Drained | None = None
    pulse: Pulse | None = None

    @property
    def floods(self) -> bool:
        return self.messages > _SPARE_MESSAGES + _MESSAGES_PER_S * (self.last_message_at - self.joined_at)


class RunListener(Protocol):
    """The current run, which receives the workers' reports from the master."""

    def on_message(self, worker: WorkerRecord, message: OfRun) -> None:
        """Handle a worker's report about the run. Raises Implausible if the report can't be true."""

    def on_stats(self, worker: WorkerRecord, report: Stats) -> bool:
        """Check a worker's Locust statistics, and return whether they count. Raises Implausible."""

    def on_lost(self, worker: WorkerRecord) -> None: ...

    def on_trouble(self, sentence: str) -> None: ...


class MasterOfIntake(Protocol):
    """The part of `Master` that `Intake` uses."""

    plan: WorkerPlan
    runner: Any
    address: str
    workers: dict[str, WorkerRecord]
    run: RunListener | None
    runs: int

    @property
    def remote_present(self) -> int: ...

    def launched(self, ticket: str) -> LocalWorker | None: ...

    def send(self, worker: WorkerRecord, message: FromMaster) -> None: ...

    def send_plainly(self, client_id: str, kind: str, data: Any) -> None: ...

    def lose(self, worker: WorkerRecord, sentence: str, *, reported: bool = True) -> None: ...

    def report(self, sentence: str) -> None: ...
