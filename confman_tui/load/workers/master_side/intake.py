"""Decides which workers may join the master, and which of their messages are accepted. A worker that sends an invalid
message is dropped and reported once, and the run goes on with the others."""

from typing import Any

from locust.runners import STATE_RUNNING, STATE_SPAWNING

from confman_tui.core.clock import now
from confman_tui.load.workers.master_side.worker_record import MasterInterface, WorkerRecord
from confman_tui.load.workers.protocol import messages
from confman_tui.load.workers.protocol.envelope import Hello
from confman_tui.load.workers.protocol.messages import (
    ClockRequest,
    ClockResponse,
    MessageKind,
    sanitize_own_text,
    sanitize_text,
)
from confman_tui.load.workers.protocol.plausibility import Implausible

_MAX_REPORTED_WORKERS = 20
"""How many refused or dropped workers are reported by name; further ones are only counted."""
_MAX_EXCEPTIONS = 20
_MAX_TRACEBACK_LENGTH = 10_000


class Intake:
    """Admits workers to the master, and filters their messages before Locust sees them."""

    def __init__(self, master: MasterInterface) -> None:
        self._master = master
        self._wrong_version_ids: set[str] = set()
        self._expelled_connections: set[str] = set()
        self.refused_connections = 0
        self.dropped_messages = 0

    # -- refused connections and invalid messages

    def on_refused(self) -> None:
        """Count a connection that was rejected, usually because it lacks the workers' token."""
        self.refused_connections += 1
        if self.refused_connections == 1:
            self._master.report_problem(
                f"a connection to {self._master.address} without the workers' token was refused; further ones are "
                "only counted"
            )

    def has_joined(self, client_id: str) -> bool:
        return client_id in self._master.workers

    def on_invalid(self, client_id: str | None, why: str) -> None:
        """Handle an invalid message: expel the worker that sent it, or count it if the sender has not joined."""
        worker = self._master.workers.get(client_id or "")
        if worker is not None:
            self.expel(worker, why)
            return
        if client_id in self._expelled_connections:
            return
        self.dropped_messages += 1
        if self.dropped_messages == 1:
            self._master.report_problem(
                f"a message at {self._master.address} was dropped: {sanitize_text(why)}; further ones are only counted"
            )

    def expel(self, worker: WorkerRecord, why: str) -> None:
        """Drop a worker that sent an invalid message, and keep it from joining again."""
        self._expelled_connections.add(worker.id)
        reported = len(self._expelled_connections) <= _MAX_REPORTED_WORKERS
        self._master.drop_worker(
            worker,
            f"{worker.name} sent an invalid message ({sanitize_text(why)}) and was dropped",
            report_reason=reported,
        )

    # -- messages

    def on_message(self, client_id: str, msg: Any) -> bool:
        """Handle or discard a worker's message and return True, or return False to leave it to Locust."""
        if msg.type == MessageKind.HELLO:
            self._on_hello(client_id, msg.data)
            return True
        worker = self._master.workers.get(client_id)
        if worker is None:
            return True  # never introduced itself, or was dropped
        worker.last_message_at = now()
        worker.message_count += 1
        try:
            if worker.is_flooding:
                raise Implausible("too many messages")
            return self._handle_unless_for_locust(worker, msg)
        except Implausible as error:
            self.expel(worker, str(error))
            return True

    def _handle_unless_for_locust(self, worker: WorkerRecord, msg: Any) -> bool:
        master = self._master
        match msg.type:
            case MessageKind.MESSAGE:
                self._on_custom_message(worker, msg.data)
                return True
            case "quit":
                master.drop_worker(worker, f"{worker.name} has left")
                return True
            case "stats":
                return master.run is None or not worker.in_run or not master.run.on_stats(worker, msg.data)
            case "client_ready":
                # during a run, it has asked to join again or stopped before the others
                return master.run is not None and (not worker.in_run or worker.id in master.runner.clients)
            case "spawning_complete":
                worker.has_users = True
            case "client_stopped":
                if worker.in_run and master.runner.state in (STATE_RUNNING, STATE_SPAWNING):
                    raise Implausible("the end of its users in the middle of a run")
            case "exception":
                return not self._admit_exception(msg.data)
        return False

    def _on_custom_message(self, worker: WorkerRecord, message: messages.FromWorker) -> None:
        master = self._master
        if isinstance(message, ClockRequest):
            master.send(worker, ClockResponse(message.at, now()))
        elif master.run is not None and worker.in_run and message.run == master.run_number:
            master.run.on_message(worker, message)

    def _admit_exception(self, exception: dict[str, str]) -> bool:
        """Sanitize a Locust user's exception in place; return False if `_MAX_EXCEPTIONS` are already recorded."""
        for name in exception:
            lines = exception[name][:_MAX_TRACEBACK_LENGTH].splitlines()
            exception[name] = "\n".join(sanitize_text(line) for line in lines)
        return len(self._master.runner.exceptions) < _MAX_EXCEPTIONS

    # -- who may join

    def _on_hello(self, client_id: str, hello: Hello) -> None:
        master = self._master
        if client_id in self._expelled_connections:
            return
        ours = messages.version_info()
        if any(hello.get(name) != value for name, value in ours.items()):
            self._refuse_worker_of_other_version(client_id, hello, ours)
            return
        known = master.workers.get(client_id)
        if known is None:
            local = master.local_worker_by_ticket(hello.get("ticket", ""))
            if local is None and master.remote_worker_count >= master.plan.remote:
                master.send_locust_message(client_id, MessageKind.WAIT, "the master has all its workers")
                return
            name = self._unique_name(hello.get("name", ""))
            known = master.workers[client_id] = WorkerRecord(client_id, name, local, now(), now())
        if master.run is not None and not known.in_run:
            master.send_locust_message(client_id, MessageKind.WAIT, "the master is in the middle of a run")

    def _refuse_worker_of_other_version(self, client_id: str, hello: Hello, master_version: dict[str, Any]) -> None:
        theirs: dict[str, Any] = {**hello}
        their_version, our_version = (
            messages.format_version(theirs, master_version),
            messages.format_version(master_version, theirs),
        )
        sentence = f"the master runs confman-tui {our_version}, and this is {their_version}"
        self._master.send_locust_message(client_id, MessageKind.REFUSED, sentence)
        if client_id not in self._wrong_version_ids and len(self._wrong_version_ids) < _MAX_REPORTED_WORKERS:
            self._wrong_version_ids.add(client_id)
            who = sanitize_own_text(hello.get("name") or "a worker", 60)
            self._master.report_problem(
                f"{who} was refused: it runs confman-tui {their_version}, and this is {our_version}"
            )

    def _unique_name(self, requested: str) -> str:
        taken = {worker.name for worker in self._master.workers.values()}
        letters = (letter if letter.isalnum() or letter in "._-" else "-" for letter in requested[:60])
        requested = "".join(letters).lstrip("._-") or "worker"
        name, number = requested, 2
        while name in taken:
            name, number = f"{requested}#{number}", number + 1
        return name
