"""Locust's own worker, with this program's messages: joins a master and prepares the runs that it asks for."""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import gevent
from gevent.event import Event
from locust import __version__ as _locust_version
from locust.exception import RPCError
from locust.runners import WorkerRunner

from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError, ConfmanTuiError, UsageError
from confman_tui.load import locust_hacks
from confman_tui.load.open_files import allow
from confman_tui.load.targets import Targets
from confman_tui.load.workers import messages
from confman_tui.load.workers.clock_offset import ClockOffset
from confman_tui.load.workers.messages import (
    BeginRun,
    ClockAnswer,
    ClockAsked,
    EndRun,
    FromWorker,
    Kind,
    PlanTaken,
    PrepareRun,
    RunBroken,
    UseRate,
    UseTargets,
)
from confman_tui.load.workers.plan import NoMasterError, WorkerOptions
from confman_tui.load.workers.plausible import check_plan
from confman_tui.load.workers.sockets import WorkerSocket
from confman_tui.load.workers.trust import untrusted
from confman_tui.load.workers.worker_run import WorkerRun
from confman_tui.settings import worker_token
from confman_tui.settings.values import host_port
from confman_tui.systems.registry import is_file

MASTER_SILENT_S = 3.0
"""Locust's master answers a heartbeat every second; after this long without an answer, it is considered gone."""
_KNOCK_S = 0.5
_PING_S = 2.0
_FIRST_PINGS_S = 0.05
_FIRST_PINGS = 8

log = logging.getLogger(__name__)


class LocustWorker(WorkerRunner):
    """A `WorkerRunner` that sends its version and name, and waits to be admitted, before it counts as ready."""

    def __init__(self, environment: Any, options: WorkerOptions, say: Callable[[str], None]) -> None:
        self.options = options
        self.say = say
        self.offset = ClockOffset(options.anchor)
        self.run: WorkerRun | None = None
        self.refusal = ""
        self.reason = ""
        self.last_message_at = now()
        """When the master last answered a heartbeat."""
        self.over = Event()
        self._asked_to_wait = 0.0
        self.turned_away = False
        """Whether a connection was dropped before the master had proved that it knows the token."""
        self.wrong: ConfmanTuiError | None = None
        """The error that ends the worker, if it does not end with its master."""
        self._connect = lambda host, port, identity: WorkerSocket(
            host, port, identity, options.token, self._on_turned_away
        )
        with locust_hacks.sockets(client=self._connect):
            super().__init__(environment, options.host, options.port)

    def reset_connection(self) -> None:
        with locust_hacks.sockets(client=self._connect):
            super().reset_connection()

    def _on_turned_away(self) -> None:
        first, self.turned_away = not self.turned_away, True
        if first and not self.connection_event.is_set():
            where = host_port(self.options.host, self.options.port)
            self.say(f"what answers at {where} rejects this worker's token; retrying")

    # -- joining

    def connect_to_master(self) -> None:
        """Join the master. Locust's own method keeps trying for five minutes and sends no version."""
        for kind, listener in (
            (Kind.REFUSED, self._on_refused),
            (Kind.WAIT, self._on_wait),
            (Kind.MESSAGE, self._on_message),
        ):
            self.register_message(kind, listener)
        until = now() + self.options.wait_s
        hello = {
            **messages.identity(),
            "name": self.options.name,
            "ticket": self.options.ticket,
        }
        while not self.connection_event.is_set():
            if self.refusal:
                raise NoMasterError(self.refusal)
            if now() >= until and not self._asked_to_wait:
                where = f"{host_port(self.options.host, self.options.port)}"
                raise NoMasterError(
                    f"what answers at {where} is not a master, or has another {worker_token.VARIABLE} than this worker"
                    if self.turned_away
                    else f"no master answered at {where} within {self.options.wait_s:g} s"
                )
            if self._asked_to_wait and now() - self._asked_to_wait > MASTER_SILENT_S:
                raise NoMasterError("the master has ended")
            client: Any = self.client
            client.try_next_address(self.options.host)
            self.master_host = client.host  # where `reset_connection` goes
            try:
                self.send_message(Kind.HELLO, hello)
                self.send_message("client_ready", _locust_version)  # type: ignore[arg-type]
            except RPCError:
                self._on_turned_away()
                self.reset_connection()
            knocked = now()
            while now() < knocked + _KNOCK_S and not self.connection_event.is_set() and not self.refusal:
                gevent.sleep(0.01)
        self.connected = True
        self.last_message_at = now()

    def _on_refused(self, msg: Any, **_: Any) -> None:
        self.refusal = messages.plain(msg.data)

    def _on_wait(self, msg: Any, **_: Any) -> None:
        first, self._asked_to_wait = not self._asked_to_wait, now()
        if first:
            self.say(f"{messages.plain(msg.data or 'the master is busy')}; this worker joins after that")

    # -- messages

    def send(self, message: FromWorker) -> None:
        self.send_message(Kind.MESSAGE, messages.encode(message))  # type: ignore[arg-type]

    def _on_message(self, msg: Any, **_: Any) -> None:
        match msg.data:
            case ClockAnswer(asked, at):
                self.offset.on_answer(asked, at, now())
            case PrepareRun() as prepared:
                self._prepare(prepared)
            case BeginRun(started) if self.run is not None:
                self.run.go(started)
            case UseTargets(targets) if self.run is not None:
                if not self._refuses(targets, self.run.number):
                    self.run.board.current = targets
            case UseRate(rate) if self.run is not None:
                self.run.set_rate(rate)
            case EndRun(within_s) if self.run is not None:
                self.run.stop(within_s)

    def ask_for_time(self) -> None:
        asked = 0
        while not self.offset.fixed:
            with contextlib.suppress(RPCError):
                self.send(ClockAsked(now()))
            asked += 1
            gevent.sleep(_FIRST_PINGS_S if asked < _FIRST_PINGS else _PING_S)

    def _refuses(self, targets: Targets, run: int) -> bool:
        """Refuse the run and return True if the targets include a node outside this worker's ``--nodes``."""
        named = {targets.leader, targets.last_leader, *targets.ready, *targets.nodes, *targets.others.values()} - {None}
        others = sorted(str(node) for node in named - set(self.options.nodes)) if self.options.nodes else []
        if not others:
            return False
        if self.run is not None:
            self.run.abort()
        which = messages.plain(others[0], 80)
        why = UsageError(f"the master sends to {which}, which this worker's --nodes do not name")
        self._refuse(run, f"its --nodes do not name {which}, which the run sends to", why)
        return True

    def _refuse(self, run: int, sentence: str, why: ConfmanTuiError) -> None:
        """Send the master the reason for refusing a run, and end the worker with the error ``why``."""
        self.send(RunBroken(run, sentence, defect=False))
        self.wrong = why
        self.leave(str(why))

    def _prepare(self, prepared: PrepareRun) -> None:
        if self._refuses(prepared.targets, prepared.run):
            return
        if self.run is not None:
            self.run.abort()
        plan, share, own = prepared.plan, prepared.share, self.options
        if own.anchor is None:
            system = plan.access.system
            if is_file(system):
                if not is_file(own.system):
                    why = UsageError("the master uses a plug-in file: give this worker its copy with --system FILE.py")
                    self._refuse(prepared.run, "it was started without --system FILE.py", why)
                    return
                system = own.system + "".join(system.partition("?")[1:])
            access = replace(plan.access, system=system, account=own.account)
            plan = replace(plan, api_key=own.api_key, tls=own.tls, access=access)
        try:
            check_plan(plan, share)
            allow(plan.users, len(prepared.targets.nodes), share.count)
            self.run = WorkerRun(prepared, plan, self)
        except Exception as error:
            log.exception("the plan can't be carried out")
            self.send(RunBroken(prepared.run, messages.plain(f"{type(error).__name__}: {error}")))
            return
        self.greenlet.spawn(self._report_prepared, prepared)
        self.say(f"{plan.scenario}: share {share.index + 1} of {share.count}")

    def _report_prepared(self, prepared: PrepareRun) -> None:
        # local workers accept the same certificates as the master, which has already checked each node
        if self.options.anchor is None:
            nodes = prepared.targets.nodes
            try:
                why = untrusted(nodes, self.options.tls)
            except UsageError as error:
                self._refuse(prepared.run, messages.plain(str(error)), error)
                return
            if why:
                self._refuse(prepared.run, messages.plain(why), ClusterError(why))
                return
        while self.offset.uncertainty_s == float("inf"):
            gevent.sleep(0.01)
        self.send(PlanTaken(prepared.run))

    # -- the end

    def handle_message(self, msg: Any) -> None:
        """Handle a message as Locust does, but don't wait for requests in flight on "quit" and "stop"."""
        if msg.type in ("quit", "stop"):
            self.environment.stop_timeout = 0.0
        if msg.type == "quit":
            self.reason = self.reason or "the master has ended"
        super().handle_message(msg)

    def heartbeat_timeout_checker(self) -> None:  # type: ignore[override]
        """End a remote worker whose master is silent; Locust's own method would let it run for another minute.

        A local worker ends when its standard input is closed instead, so that a pause does not make it look orphaned.
        """
        while self.options.anchor is None:
            gevent.sleep(0.25)
            if now() - self.last_message_at > MASTER_SILENT_S:
                if self.run is not None:
                    self.run.abort()
                self.leave(f"the master has not answered for {MASTER_SILENT_S:g} s")
                return

    def leave(self, reason: str) -> None:
        self.reason = self.reason or reason
        self.over.set()
