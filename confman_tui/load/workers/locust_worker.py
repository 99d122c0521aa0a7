"""Extends Locust's worker with this program's messages: joins a master and prepares the runs that it requests."""

import contextlib
import logging
import ssl
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

import gevent
from gevent import socket
from gevent.event import Event
from gevent.ssl import SSLContext
from locust import __version__ as _locust_version
from locust.exception import RPCError
from locust.runners import WorkerRunner

from confman_tui.clients.tls import TlsOptions, describe_tls_failure, make_context, needs_tls
from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError, ConfmanTuiError, UsageError
from confman_tui.load.base_run import wait_until
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.open_files import raise_open_file_limit
from confman_tui.load.targets import Targets
from confman_tui.load.workers.clock_offset import ClockOffset
from confman_tui.load.workers.plan import NoMasterError, WorkerConfig
from confman_tui.load.workers.protocol import messages
from confman_tui.load.workers.protocol.messages import (
    BeginRun,
    ClockRequest,
    ClockResponse,
    EndRun,
    FromWorker,
    MessageKind,
    PlanTaken,
    PrepareRun,
    RunBroken,
    UseRate,
    UseTargets,
    UseUsers,
)
from confman_tui.load.workers.protocol.plausibility import check_plan
from confman_tui.load.workers.protocol.sockets import WorkerSocket
from confman_tui.load.workers.worker_run import WorkerRun
from confman_tui.settings.values import format_host_port
from confman_tui.settings.worker_token import TOKEN_VARIABLE
from confman_tui.systems.registry import is_file

MASTER_TIMEOUT_S = 3.0
"""Locust's master responds to a heartbeat every second; after this long without a response, it counts as gone."""
_JOIN_RETRY_S = 0.5
_CLOCK_SYNC_EVERY_S = 2.0
_INITIAL_CLOCK_SYNC_EVERY_S = 0.05

log = logging.getLogger(__name__)

_TLS_HANDSHAKE_TIMEOUT_S = 2.0
"""A node that takes longer to show its certificate is not checked."""


class LocustWorker(WorkerRunner):
    """A `WorkerRunner` that sends its version and name, and waits to be admitted, before it counts as ready."""

    def __init__(self, environment: Any, options: WorkerConfig, print_status: Callable[[str], None]) -> None:
        self.options = options
        self.print_status = print_status
        self.offset = ClockOffset(options.anchor)
        self.run: WorkerRun | None = None
        self.refusal = ""
        """The master's reason for refusing this worker; empty unless it did."""
        self.exit_reason = ""
        self.last_message_at = now()
        """When the master last responded to a heartbeat."""
        self.exit_requested = Event()
        self._last_wait_message_at = 0.0
        self.handshake_failed = False
        """Whether a connection was dropped before the master had proved that it knows the token."""
        self.exit_error: ConfmanTuiError | None = None
        """The error that ends the worker; None if it ends normally."""
        self._make_socket = lambda host, port, identity: WorkerSocket(
            host, port, identity, options.token, self._on_handshake_failed
        )
        with locust_hacks.replaced_sockets(client=self._make_socket):
            super().__init__(environment, options.host, options.port)

    def reset_connection(self) -> None:
        with locust_hacks.replaced_sockets(client=self._make_socket):
            super().reset_connection()

    def _on_handshake_failed(self) -> None:
        first, self.handshake_failed = not self.handshake_failed, True
        if first and not self.connection_event.is_set():
            where = format_host_port(self.options.host, self.options.port)
            self.print_status(f"what answers at {where} rejects this worker's token; retrying")

    # -- joining

    def connect_to_master(self) -> None:
        """Join the master. Locust's own method keeps trying for five minutes and sends no version."""
        for kind, listener in (
            (MessageKind.REFUSED, self._on_refused),
            (MessageKind.WAIT, self._on_master_busy),
            (MessageKind.MESSAGE, self._on_message),
        ):
            self.register_message(kind, listener)
        until = now() + self.options.wait_s
        hello = {**messages.version_info(), "name": self.options.name, "ticket": self.options.ticket}
        while not self.connection_event.is_set():
            if self.refusal:
                raise NoMasterError(self.refusal)
            if now() >= until and not self._last_wait_message_at:
                where = format_host_port(self.options.host, self.options.port)
                raise NoMasterError(
                    f"what answers at {where} is not a master, or has another {TOKEN_VARIABLE} than this worker"
                    if self.handshake_failed
                    else f"no master answered at {where} within {self.options.wait_s:g} s"
                )
            if self._last_wait_message_at and now() - self._last_wait_message_at > MASTER_TIMEOUT_S:
                raise NoMasterError("the master has ended")
            client: Any = self.client
            client.try_next_address(self.options.host)
            self.master_host = client.host  # where `reset_connection` goes
            try:
                self.send_message(MessageKind.HELLO, hello)
                self.send_message("client_ready", _locust_version)  # type: ignore[arg-type]
            except RPCError:
                self._on_handshake_failed()
                self.reset_connection()
            wait_until(_JOIN_RETRY_S, lambda: self.connection_event.is_set() or bool(self.refusal))
        self.connected = True
        self.last_message_at = now()

    def _on_refused(self, msg: Any, **_: Any) -> None:
        self.refusal = messages.sanitize_own_text(msg.data)

    def _on_master_busy(self, msg: Any, **_: Any) -> None:
        first, self._last_wait_message_at = not self._last_wait_message_at, now()
        if first:
            self.print_status(
                f"{messages.sanitize_own_text(msg.data or 'the master is busy')}; this worker joins after that"
            )

    # -- messages

    def send(self, message: FromWorker) -> None:
        self.send_message(MessageKind.MESSAGE, messages.encode(message))  # type: ignore[arg-type]

    def _on_message(self, msg: Any, **_: Any) -> None:
        match msg.data:
            case ClockResponse(sent, at):
                self.offset.add_reading(sent, at, now())
            case PrepareRun() as prepared:
                self._prepare_run(prepared)
            case BeginRun(started) if self.run is not None:
                self.run.begin(started)
            case UseTargets(targets) if self.run is not None:
                if not self._refuse_unlisted_nodes(targets, self.run.number):
                    self.run.board.replace(targets)
            case UseRate(rate) if self.run is not None:
                self.run.set_rate(rate)
            case UseUsers(users) if self.run is not None:
                self.run.set_users(users)
            case EndRun(within_s) if self.run is not None:
                self.run.stop(within_s)

    def sync_clock(self) -> None:
        while not self.offset.is_exact:
            with contextlib.suppress(RPCError):
                self.send(ClockRequest(now()))
            gevent.sleep(_CLOCK_SYNC_EVERY_S if self.offset.is_settled else _INITIAL_CLOCK_SYNC_EVERY_S)

    def _refuse_unlisted_nodes(self, targets: Targets, run_number: int) -> bool:
        """Refuse the run and return True if the targets include a node outside this worker's ``--nodes``."""
        named = {targets.leader, targets.last_leader, *targets.ready, *targets.nodes, *targets.others.values()} - {None}
        unlisted = sorted(str(node) for node in named - set(self.options.nodes)) if self.options.nodes else []
        if not unlisted:
            return False
        if self.run is not None:
            self.run.abort()
        which = messages.sanitize_own_text(unlisted[0], 80)
        why = UsageError(f"the master sends to {which}, which this worker's --nodes do not name")
        self._refuse_run(run_number, f"its --nodes do not name {which}, which the run sends to", why)
        return True

    def _refuse_run(self, run_number: int, reason: str, error: ConfmanTuiError) -> None:
        """Send the master the ``reason`` for refusing a run, and end the worker with ``error``."""
        self.send(RunBroken(run_number, reason, defect=False))
        self.exit_error = error
        self.request_exit(str(error))

    def _prepare_run(self, prepared: PrepareRun) -> None:
        if self._refuse_unlisted_nodes(prepared.targets, prepared.run):
            return
        if self.run is not None:
            self.run.abort()
        plan, share, options = prepared.plan, prepared.share, self.options
        if options.anchor is None:
            system = plan.access.system
            if is_file(system):
                if not is_file(options.system):
                    why = UsageError("the master uses a plug-in file: give this worker its copy with --system FILE.py")
                    self._refuse_run(prepared.run, "it was started without --system FILE.py", why)
                    return
                system = options.system + "".join(system.partition("?")[1:])
            access = replace(plan.access, system=system, account=options.account)
            plan = replace(plan, api_key=options.api_key, tls=options.tls, access=access)
        try:
            check_plan(plan, share)
            raise_open_file_limit(plan.users, len(prepared.targets.nodes), share.count)
            self.run = WorkerRun(prepared, plan, self)
        except Exception as error:
            log.exception("the plan can't be carried out")
            self.send(RunBroken(prepared.run, messages.sanitize_text(f"{type(error).__name__}: {error}")))
            return
        self.greenlet.spawn(self._report_prepared, prepared)
        self.print_status(f"{plan.scenario}: share {share.index + 1} of {share.count}")

    def _report_prepared(self, prepared: PrepareRun) -> None:
        # local workers accept the same certificates as the master, which has already checked each node
        if self.options.anchor is None:
            nodes = prepared.targets.nodes
            try:
                why = first_certificate_error(nodes, self.options.tls)
            except UsageError as error:
                self._refuse_run(prepared.run, messages.sanitize_own_text(str(error)), error)
                return
            if why:
                self._refuse_run(prepared.run, messages.sanitize_own_text(why), ClusterError(why))
                return
        while not self.offset.is_settled:
            gevent.sleep(0.01)
        self.send(PlanTaken(prepared.run))

    def spawning_complete(self, user_count: int) -> None:
        """Report the users once their greenlets have started, since the master then begins the run."""
        gevent.sleep(0)
        super().spawning_complete(sum(self.user_classes_count.values()))  # type: ignore[no-untyped-call]

    # -- the end

    def handle_message(self, msg: Any) -> None:
        """Handle a message as Locust does, but don't wait for requests in flight on "quit" and "stop"."""
        if msg.type in ("quit", "stop"):
            self.environment.stop_timeout = 0.0
        if msg.type == "quit":
            self.exit_reason = self.exit_reason or "the master has ended"
        super().handle_message(msg)

    def heartbeat_timeout_checker(self) -> None:  # type: ignore[override]
        """End a remote worker whose master is silent; Locust would wait another minute. A local worker ends when its
        standard input closes instead, so that it does not mistake a paused master for a dead one."""
        while self.options.anchor is None:
            gevent.sleep(0.25)
            if now() - self.last_message_at > MASTER_TIMEOUT_S:
                if self.run is not None:
                    self.run.abort()
                self.request_exit(f"the master has not answered for {MASTER_TIMEOUT_S:g} s")
                return

    def request_exit(self, reason: str) -> None:
        self.exit_reason = self.exit_reason or reason
        self.exit_requested.set()


def first_certificate_error(nodes: Iterable[str], options: TlsOptions) -> str:
    """Return the first node with an untrusted certificate and the reason, or an empty string. Skips unreachable and
    plain-HTTP nodes. Call it in a greenlet. Raises UsageError for an unusable CA file."""
    nodes = [node for node in nodes if needs_tls((node,))]
    if not nodes or options.insecure:
        return ""
    context = make_context(options, SSLContext)
    checks = [gevent.spawn(_certificate_error, node, context) for node in nodes]
    gevent.joinall(checks)
    return next(
        (f"no connection to {node}: {each.value}" for node, each in zip(nodes, checks, strict=True) if each.value), ""
    )


def _certificate_error(node: str, context: Any) -> str:
    at = urlsplit(node)
    try:
        with (
            socket.create_connection((at.hostname, at.port or 443), timeout=_TLS_HANDSHAKE_TIMEOUT_S) as plain,
            context.wrap_socket(plain, server_hostname=at.hostname),
        ):
            return ""
    except ssl.SSLCertVerificationError as error:
        return describe_tls_failure(error)
    except OSError:
        return ""
