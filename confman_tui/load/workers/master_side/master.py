"""The master, which starts and monitors the workers and reuses them for run after run. Runs on the engine's thread."""

import contextlib
import hmac
import logging
import socket
from collections.abc import Callable
from typing import Any

import gevent
from locust import runners
from locust.exception import RPCError
from locust.rpc.protocol import Message
from locust.runners import STATE_INIT, STATE_MISSING

from confman_tui.core.clock import now
from confman_tui.load.base_run import wait_until
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.run import USER_CLASSES, new_environment
from confman_tui.load.workers.master_side import locust_master
from confman_tui.load.workers.master_side.intake import Intake
from confman_tui.load.workers.master_side.launcher import Launcher, LocalWorker
from confman_tui.load.workers.master_side.worker_record import RunListener, WorkerRecord
from confman_tui.load.workers.plan import WaitProgress, WorkerError, WorkerPlan
from confman_tui.load.workers.protocol import messages
from confman_tui.load.workers.protocol.messages import FromMaster, MessageKind
from confman_tui.settings import worker_token
from confman_tui.settings.values import format_host_port

log = logging.getLogger(__name__)

START_TIMEOUT_S = 20.0
"""How long a local worker may take to start, even on a busy machine."""
CHECK_EVERY_S = 0.1
WORKER_LATE_AFTER_S = 2.0
"""A worker that sends nothing for this long during a run is reported as late."""
_READY_FOR_NEXT_RUN_TIMEOUT_S = 3.0


class Master:
    """Starts, monitors and ends the workers of one `WorkerPlan`."""

    def __init__(self, plan: WorkerPlan, on_trouble: Callable[[str], None]) -> None:
        """Listen for workers. Raises WorkerError if that is not possible at the plan's address."""
        self.plan = plan
        self.workers: dict[str, WorkerRecord] = {}
        self._on_trouble = on_trouble
        self.run: RunListener | None = None
        self._cancelled = False
        self._closed = False
        self.run_number = 0
        """The number of the latest run; each message about a run carries it."""
        self.environment = new_environment(USER_CLASSES)
        host, port = plan.bind
        token = plan.token or worker_token.default_token()
        self.intake = Intake(self)
        """Admits workers and filters their messages."""
        self.runner: Any = locust_master.start_master_runner(self.environment, host, port, token, self.intake)
        self.environment.runner = self.runner
        everywhere = host in ("*", "0.0.0.0", "::")
        self.address = format_host_port(socket.gethostname() if everywhere else host, self.runner.server.port)
        local_host = "::1" if host == "::" else "127.0.0.1" if everywhere else host
        self._launcher = Launcher((local_host, self.runner.server.port), token)
        self._watcher = gevent.spawn(self._monitor_workers)

    # -- the wait for workers

    def wait_for_workers(self, on_wait: Callable[[WaitProgress], None]) -> None:
        """Start the missing local workers, and wait until all workers have joined. Raises WorkerError if a worker can't
        be started, too few join, or `cancel_wait` was called."""
        plan = self.plan
        wanted_local = plan.local - sum(worker.local is not None for worker in self.workers.values())
        started = [self._launcher.start() for _ in range(wanted_local)]
        began = now()
        while True:
            ready = self.ready_workers()
            local = sum(worker.local is not None for worker in ready)
            remote = len(ready) - local
            if local >= plan.local and remote >= plan.remote:
                return
            if self._cancelled:
                self._kill_unjoined_workers(started)
                raise WorkerError("stopped while waiting for workers")
            self._raise_if_start_failed(started)
            limit = plan.wait_s if local >= plan.local else START_TIMEOUT_S
            left = limit - (now() - began)
            if left <= 0:
                self._kill_unjoined_workers(started)
                if local < plan.local:
                    raise WorkerError(f"{plan.local - local} of {plan.local} workers did not start within {limit:g} s")
                refused = self.intake.refused_connections
                raise WorkerError(
                    f"{remote} of {plan.remote} remote workers joined at {self.address} within {limit:g} s"
                    + (f"; {refused} connections did not have the token" if refused else "")
                )
            on_wait(WaitProgress(local + min(remote, plan.remote), plan.size, self.address, left))
            gevent.sleep(0.02)

    def ready_workers(self) -> list[WorkerRecord]:
        """Return the workers that are free for a new run, in the order in which Locust assigns users."""
        clients = self.runner.clients
        free = (
            worker.id
            for worker in self.workers.values()
            if worker.id in clients and clients[worker.id].state == STATE_INIT and not worker.in_run
        )
        return [self.workers[client_id] for client_id in locust_master.in_dispatch_order(free)]

    def cancel_wait(self) -> None:
        self._cancelled = True

    def clear_wait_cancellation(self) -> None:
        """Undo `cancel_wait`, so that `wait_for_workers` waits again."""
        self._cancelled = False

    def _unjoined_local_workers(self) -> list[LocalWorker]:
        joined = {worker.local.pid for worker in self.workers.values() if worker.local is not None}
        return [local for local in self._launcher.workers_by_pid.values() if local.pid not in joined]

    def _kill_unjoined_workers(self, started: list[LocalWorker]) -> None:
        for local in self._unjoined_local_workers():
            if local in started:
                self._launcher.reap(local)

    def _raise_if_start_failed(self, started: list[LocalWorker]) -> None:
        for local in started:
            how = local.describe_exit()
            if how and local.pid in self._launcher.workers_by_pid:
                self._launcher.reap(local)
                self._kill_unjoined_workers(started)
                raise WorkerError(f"{local.name} can't be started: it {how}")

    # -- runs

    def begin_run(self, run: RunListener) -> list[WorkerRecord]:
        """Return the ready workers, and pass their reports to ``run`` until `end_run`. Raises WorkerError if none."""
        wait_until(_READY_FOR_NEXT_RUN_TIMEOUT_S, lambda: len(self.ready_workers()) >= len(self.workers))
        workers = self.ready_workers()
        if not workers:
            raise WorkerError("no worker is left to generate load")
        self.run_number += 1
        self.run = run
        for worker in workers:
            worker.in_run = True
            worker.prepared = False
            worker.has_users = False
            worker.late = False
            worker.drained = None
            worker.last_message_at = now()
            worker.latest_status = None
        return workers

    def end_run(self) -> None:
        self.run = None
        for worker in self.workers.values():
            worker.in_run = False
        for local in self._unjoined_local_workers():
            self._launcher.reap(local)  # a worker that was dropped, but whose process still runs

    def send(self, worker: WorkerRecord, message: FromMaster) -> None:
        self.send_locust_message(worker.id, MessageKind.MESSAGE, messages.encode(message))

    def send_locust_message(self, client_id: str, kind: str, data: Any) -> None:
        self.runner.server.send_to_client(Message(kind, data, client_id))  # type: ignore[no-untyped-call]

    def drop_worker(self, worker: WorkerRecord, message: str, *, report_reason: bool = True) -> None:
        """Remove a worker and tell it to quit. If ``report_reason`` is set, report ``message`` as the reason."""
        self.workers.pop(worker.id, None)
        node = self.runner.clients.get(worker.id)
        if node is not None:
            node.user_classes_count = {}
            del self.runner.clients[worker.id]
            dispatcher = locust_hacks.users_dispatcher(self.runner)
            if dispatcher is not None and node.state != STATE_MISSING and len(self.runner.clients):
                dispatcher.remove_worker(node)
        # Tell it to quit in case it is still alive: no run waits for this worker any more.
        with contextlib.suppress(RPCError):
            self.send_locust_message(worker.id, "quit", None)
        if self._closed:
            return
        if report_reason:
            self.report_worker_problem(worker, message)
        if self.run is not None and worker.in_run:
            self.run.on_worker_lost(worker)

    def report_worker_problem(self, worker: WorkerRecord, message: str) -> None:
        """Report a problem with a worker, and mark the current run as invalid if the worker takes part in it."""
        if self.run is not None and worker.in_run:
            self.run.on_trouble(message)
            message += "; the run continues with less load than requested"
        self.report_problem(message)

    def report_problem(self, message: str) -> None:
        """Pass a message about a problem to ``on_trouble``, unless the master is closed."""
        if not self._closed:
            self._on_trouble(message)

    def local_worker_by_ticket(self, ticket: str) -> LocalWorker | None:
        """Return the local worker that was started with the secret ``ticket`` and has not joined yet, or None."""
        unjoined = self._unjoined_local_workers()
        return next((local for local in unjoined if hmac.compare_digest(local.ticket.encode(), ticket.encode())), None)

    @property
    def remote_worker_count(self) -> int:
        return sum(worker.local is None for worker in self.workers.values())

    def _monitor_workers(self) -> None:
        then = now()
        while True:
            gevent.sleep(CHECK_EVERY_S)
            at = now()
            held_up_s = at - then - CHECK_EVERY_S
            then = at
            for worker in list(self.workers.values()):
                if held_up_s > CHECK_EVERY_S:
                    # The master itself was held up, and has not yet read what the worker has sent meanwhile.
                    worker.last_message_at = min(at, worker.last_message_at + held_up_s)
                else:
                    self._check_worker(worker, at)

    def _check_worker(self, worker: WorkerRecord, at: float) -> None:
        """Drop a worker that has exited or missed its heartbeats, or report a worker that is late at the time ``at``.

        A worker is late if it sends nothing for `WORKER_LATE_AFTER_S` during a run, and has not yet reported that its
        last request has ended. What follows depends on where the worker runs:

        - A local worker is a child process, so the master sees that it is still alive. It only stands still, as after
          SIGSTOP, and reports that period itself when it continues. So the run stays valid, and Locust's heartbeat
          countdown is reset until the run ends.
        - A remote worker may be gone. The run becomes invalid when the worker is late, and the worker is dropped when
          Locust declares it missing.
        """
        how = worker.local.describe_exit() if worker.local is not None else ""
        if how and worker.local is not None:
            self._launcher.reap(worker.local)
            self.drop_worker(worker, f"{worker.name} {how}")
            return
        node = self.runner.clients.get(worker.id)
        may_stand_still = worker.local is not None and worker.in_run
        if node is not None and may_stand_still:
            node.heartbeat = runners.HEARTBEAT_LIVENESS
        if node is not None and node.state == STATE_MISSING:
            self.drop_worker(worker, f"{worker.name} has missed its heartbeats and was dropped")
        elif (
            worker.in_run
            and not worker.late
            and worker.drained is None
            and at - worker.last_message_at > WORKER_LATE_AFTER_S
        ):
            worker.late = True
            message = f"{worker.name} is late: it has sent nothing for {at - worker.last_message_at:.1f} s"
            if may_stand_still:
                self.report_problem(message)
            else:
                self.report_worker_problem(worker, message)

    # -- the end

    def close(self) -> None:
        if self._closed:
            return
        self._closed = True
        self._watcher.kill()
        runner = self.runner
        for worker in list(self.workers.values()):
            with contextlib.suppress(RPCError):
                self.send_locust_message(worker.id, "quit", None)
        self._launcher.end_all()
        runner.greenlet.kill(block=True)
        runner.server.close(linger=200)
        self.environment.runner = None
        if self.intake.refused_connections or self.intake.dropped_messages:
            log.warning(
                "%d connections without the token were turned away at %s, %d messages were dropped",
                *(self.intake.refused_connections, self.address, self.intake.dropped_messages),
            )
