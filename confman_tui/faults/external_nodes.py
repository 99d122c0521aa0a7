"""Injects faults on nodes that we did not start: by the user's commands, or by signals to local processes.

Such nodes outlive this program, so a fault must not be left behind. The *guard* process (`confman_tui.faults.guard`)
runs all commands, and is told how to undo each *lasting* fault: a pause, a cut link, or a kill whose restart is
planned. To start a node *as it ran* is to use the command line, folder and environment of its killed process. A
*permit* (`FaultPermit`) lists the processes that the user has allowed a drill to signal.
"""

import atexit
import os
import shlex
import signal
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from contextlib import suppress
from math import inf
from pathlib import Path
from threading import RLock
from time import monotonic

from msgspec.structs import replace

from confman_tui.clients.addresses import host_of, is_loopback, port_of
from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.clock import Clock, now
from confman_tui.core.link_impairment import Impair
from confman_tui.core.paths import ensure_output_folder
from confman_tui.core.supervision import reporting_unexpected
from confman_tui.core.text.command_lines import shown_command
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.control import FaultRefusedError, NotTheNodeError
from confman_tui.faults.guard import Deadline, Done, Guard, Task, Undo, UndoFailed
from confman_tui.faults.lifecycle import EFFECT_WITHIN_S, SHUTDOWN_WITHIN_S
from confman_tui.faults.local_nodes import processes_of
from confman_tui.faults.local_process import MAX_COMMAND_CHARS, ListeningProcess, accepts_connections, find_listener
from confman_tui.faults.own_processes.forwarders import refuse_known_forwarder, require_node_itself
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.own_processes.restarter import Restarter
from confman_tui.faults.own_processes.signal_reach import reach_warning
from confman_tui.faults.own_processes.start_record import StartOutcome
from confman_tui.faults.own_processes.way_back import start_caveat_of, way_back
from confman_tui.faults.shutdown import track_shutdown
from confman_tui.settings.faults.injection import (
    REQUIRED_UNDO,
    CommandTarget,
    FaultInjectionMethods,
    has_peer_placeholder,
)
from confman_tui.settings.faults.kinds import PAST_TENSE, UNDONE_BY, FaultKind

LINK_FAULTS_DEMO_ONLY_TEXT = "isolating nodes and impairing their links is possible on local clusters only"
PROCESS_LOOKUP_VALID_S = 3.0
_GUARD_PROCESS_TIMEOUT_S = 10.0
_MAX_COMMAND_LINE_CHARS = 2000
BY_SIGNALS = FaultInjectionMethods(signals=True)
"""The default way to inject faults: by signals only, without user-supplied commands."""
_FAULT_ENDED_BY = {
    FaultKind.RESUME: FaultKind.PAUSE,
    FaultKind.KILL: FaultKind.PAUSE,
    FaultKind.HEAL: FaultKind.ISOLATE,
    FaultKind.RESTART: FaultKind.KILL,
}
"""The fault that each kind of command ends. A partition counts as an isolation, since healing ends both."""
_FALLBACK_MARGIN_S = {FaultKind.KILL: EFFECT_WITHIN_S, FaultKind.STOP: SHUTDOWN_WITHIN_S}
"""What the guard adds to a fault's time while nobody has seen the node go down."""
_MIN_FALLBACK_MARGIN_S = 2.0


def lasting_fault_of(kind: FaultKind) -> FaultKind:
    """Return the name under which the guard knows a fault. Faults with the same undo share one."""
    return _FAULT_ENDED_BY[UNDONE_BY[kind]]


class ExternalNodes:
    """Injects faults on nodes that this program did not start. A separate guard process undoes each fault whose time is
    up, and at exit all pauses and isolations and the kills that had a time. Once `describe` has shown a process to the
    user, only that process is signalled, and never another one that took over its pid."""

    def __init__(
        self,
        nodes: Sequence[str] = (),
        fault_methods: FaultInjectionMethods = BY_SIGNALS,
        log_folder: Path | None = None,
        name_of: Callable[[str], str] = host_of,
        clock: Clock = now,
        member_of: Callable[[str], str] = lambda node: "",
        launch_values_of: Callable[[str], Mapping[str, str]] = lambda node: {},
        numbered: Sequence[str] = (),
    ) -> None:
        """Restarted nodes log to ``node-{port}.log`` in ``log_folder``. ``nodes`` are in the user's order. ``name_of``
        returns a node's self-reported name, and ``member_of`` its name in the member list (empty if absent).
        ``numbered`` replaces ``nodes`` for the placeholder ``{number}``."""
        self._nodes = tuple(nodes)
        self._numbered = tuple(numbered or nodes)
        self._methods = fault_methods
        self._log_folder = log_folder
        self._name_of = name_of
        self._clock = clock
        self._member_of = member_of
        self._launch_values_of = launch_values_of
        self._member_names: dict[str, str] = {}
        """The last known names: Consul removes a dead server from its list, and we still have to restart it."""
        self._peers: dict[str, str] = {}
        """The other end of each node's latest partition, for the command that heals it."""
        self._ended_processes: dict[str, ListeningProcess] = {}
        self._shown_processes: dict[str, ListeningProcess] = {}
        self._cached_lookups: dict[str, tuple[float, ListeningProcess]] = {}
        """(lookup time, process) by node."""
        self._paused: dict[str, ListeningProcess] = {}
        self._refusals: dict[str, str] = {}
        """By its identity, why a process has failed its latest `check_signal`."""
        self._next_fault_s: dict[str, float | None] = {}
        self._next_permit: dict[str, FaultPermit | None] = {}
        self._permitted_restarts: dict[str, Undo] = {}
        """By node, how to start the process again that a drill or a schedule has ended."""
        self._to_start_as_it_ran: set[str] = set()
        """The nodes whose latest kill or stop is undone without a restart command, and without a question."""
        self._restarted_by_guard: set[str] = set()
        self.restarter = Restarter(clock)
        self.guard = Guard(self.restarter.note_started)
        self._lock = RLock()
        atexit.register(self.close)

    def describe(self, node: str, kind: str = FaultKind.KILL, peer: str = "") -> str:
        """Return what to show the user before a fault: its command, or else the target process, which is then the only
        one that may be signalled. For a restart without a command, return the ended process's command line."""
        if kind in self._methods.commands:
            return self._redacted_command(FaultKind(kind), node, peer)
        if kind == FaultKind.RESTART:
            ended = self._ended_processes.get(node)
            return "" if ended is None else printable_line(shown_command(ended.arguments), _MAX_COMMAND_LINE_CHARS)
        with self._lock:
            self._shown_processes[node] = found = self._paused.get(node) or self.process_of(node)
            return f"pid {found.pid}: {printable_line(shown_command(found.arguments), MAX_COMMAND_CHARS)}"

    def check_signal(self, kind: FaultKind, node: str, endpoints: Sequence[str]) -> str:
        """Return a warning on what else the signal may reach, or "". Raises NotTheNodeError if the node's process is
        a tunnel or proxy or, without ``--allow-faults``, may be one."""
        process = self._paused.get(node) or self.process_of(node)
        listening = processes_of([endpoint for endpoint in endpoints if is_loopback(endpoint)])
        self._refusals.pop(process.identity, None)
        try:
            if node not in self._paused:  # a paused node has passed already, and may have lost its connections since
                require_node_itself(node, process.pid, listening, needs_proof=not self._methods.signals)
        except NotTheNodeError as error:
            self._refusals[process.identity] = str(error)
            raise
        return reach_warning(kind, process.pid, listening)

    def is_paused(self, node: str) -> bool:
        """Return whether the process that got our SIGSTOP is stopped now."""
        process = self._paused.get(node)
        return process is not None and process.is_stopped()

    def how_it_ran_text(self, node: str) -> str:
        """Return a clause with the folder and the command line of the node's killed process; empty if none is known."""
        if (ended := self._ended_processes.get(node)) is None:
            return ""
        folder = printable_line(shlex.quote(ended.folder), _MAX_COMMAND_LINE_CHARS) if ended.folder else "its folder"
        return f"in {folder} it ran as: {self.describe(node, FaultKind.RESTART)}"

    def start_caveat(self, node: str) -> str:
        """Return a sentence on what the node's last killed process needs besides a start, or ""."""
        return start_caveat_of(self._ended_processes[node])

    def is_restart_permitted(self, node: str) -> bool:
        """Return whether the user has allowed the node's next start, with the drill or schedule that has ended it."""
        return node in self._permitted_restarts

    def check_start_as_it_ran(self, node: str) -> None:
        """Raise FaultRefusedError unless the node's killed process can be started again now."""
        if why := self.restarter.why_not(node):
            raise FaultRefusedError(f"nothing was started on port {port_of(node)}: {why}")

    def start_guard(self) -> None:
        """Start the guard unless it runs, and wait the half second until it is ready. If it can't be started, the next
        fault is refused with the reason."""
        with suppress(FaultRefusedError):
            self.guard.start()
            self.guard.wait_until_ready(_GUARD_PROCESS_TIMEOUT_S)

    def prepare(self, node: str) -> None:
        """Start the guard, and find the node's process, which takes up to some 100 ms."""
        self.start_guard()
        with self._lock, suppress(FaultRefusedError):
            if self._methods.once_confirmed.signals:
                self._cached_lookups[node] = (monotonic(), self.process_of(node))

    def limit_next_fault(self, node: str, seconds: float | None, permit: FaultPermit | None = None) -> None:
        """Say how long the node's next fault may last; None: until it is undone, and a kill is not undone at exit.
        With a ``permit``, that fault may hit only a process that it covers."""
        self._next_fault_s[node] = seconds
        self._next_permit[node] = permit

    def move_deadline(self, node: str, lasting_fault: FaultKind, at: float) -> None:
        """Tell the guard when to undo a fault that has taken effect; an infinite time takes the deadline away."""
        if at == inf and lasting_fault is FaultKind.KILL:
            self._permitted_restarts.pop(node, None)
        monotonic_at = None if at == inf else monotonic() + at - self._clock()
        self.guard.move_deadline(Deadline(node, lasting_fault, monotonic_at))

    def take_overdue_undos(self, *, wait_for_reports: bool) -> list[tuple[str, FaultKind, float]]:
        """Return (node, lasting fault, time) of each undo that the guard has begun by itself since the last call."""
        undos = self.guard.take_begun_undos(wait_for_reports=wait_for_reports)
        self._restarted_by_guard.update(undo.node for undo in undos if undo.fault is FaultKind.KILL)
        return [(undo.node, undo.fault, self._time_of(undo.at)) for undo in undos]

    def _time_of(self, monotonic_at: float) -> float:
        return self._clock() - (monotonic() - monotonic_at)

    def kill(self, node: str) -> FaultCommand | None:
        if FaultKind.KILL in self._methods.commands:
            return self._run_command(FaultKind.KILL, node)
        with self._lock:
            found = self._target_process(node)
            self._end_process(FaultKind.KILL, node, found)
            self._shown_processes.pop(node, None)
            self._ended_processes[node] = found
            if node in self._paused:
                self._cancel_resume_at_exit(node)
            return None

    def terminate(self, node: str) -> FaultCommand:
        if FaultKind.STOP in self._methods.commands:
            return self._run_command(FaultKind.STOP, node)
        with self._lock:
            found = self._ended_processes[node] = self._target_process(node)
            self._end_process(FaultKind.STOP, node, found)
            return track_shutdown(found.pid, found.alive, self._clock)

    def pause(self, node: str) -> FaultCommand | None:
        if FaultKind.PAUSE in self._methods.commands:
            return self._run_command(FaultKind.PAUSE, node)
        with self._lock:
            found = self._target_process(node)
            try:
                self.guard.submit(self._task(FaultKind.PAUSE, node, found)).result(_GUARD_PROCESS_TIMEOUT_S)
            except TimeoutError:
                raise FaultRefusedError(
                    "nothing was paused: the guard that would resume it after a crash does not answer"
                ) from None
            self._paused[node] = found
            if not found.send_signal(signal.SIGSTOP):
                self._cancel_resume_at_exit(node)
                raise FaultRefusedError(f"pid {found.pid} exited unexpectedly before it could be paused")
            self._shown_processes.pop(node, None)
            return None

    def resume(self, node: str) -> FaultCommand | None:
        if FaultKind.RESUME in self._methods.commands:
            return self._run_command(FaultKind.RESUME, node)
        with self._lock:
            paused = self._paused.get(node)
            if paused is not None:
                gone = not paused.send_signal(signal.SIGCONT)
                self._cancel_resume_at_exit(node)
                if gone:
                    raise FaultRefusedError(f"pid {paused.pid} has ended while it was paused")
            return None

    def isolate(self, node: str) -> FaultCommand:
        return self._run_command(FaultKind.ISOLATE, node)

    def partition(self, node: str, peer: str) -> FaultCommand:
        self._peers[node] = peer
        return self._run_command(FaultKind.PARTITION, node)

    def impair(self, node: str, impairment: Impair) -> FaultCommand:
        raise FaultRefusedError(LINK_FAULTS_DEMO_ONLY_TEXT)

    def heal(self, node: str) -> FaultCommand:
        return self._run_command(FaultKind.HEAL, node)

    def restart(self, node: str) -> FaultCommand:
        """Start the node again; it outlives this program.

        - A drill or a schedule has ended the node, and there is no restart command: the guard starts it as it ran.
        - A key or the Python API has ended it, and there is no restart command: this program starts it as it ran.
        - Otherwise the guard runs the user's restart command.

        After a signal, or if the command names no node, the node's port must be free: a supervisor may have started the
        node already. The exception is a node that the guard has restarted at its deadline. The guard does not run the
        command again then, and only reports how it went.
        """
        permitted = self._permitted_restarts.pop(node, None)
        if permitted is not None and permitted.start is not None:
            return self._have_guard_start(node, permitted)
        if self._methods.starts_as_it_ran:
            self.check_start_as_it_ran(node)
            return self.restarter.start(node)
        by_signal = node in self._ended_processes or not any(kind.ends_process for kind in self._methods.commands)
        must_be_down = by_signal or self._methods.is_shared(FaultKind.RESTART)
        was_restarted = node in self._restarted_by_guard
        self._restarted_by_guard.discard(node)
        if must_be_down and not was_restarted and accepts_connections(node):
            raise FaultRefusedError(f"nothing was started: a process listens on port {port_of(node)} already")
        command = self._run_command(FaultKind.RESTART, node)
        if permitted is not None:
            self.restarter.follow_command(node, command)
        return command

    def _have_guard_start(self, node: str, undo: Undo) -> FaultCommand:
        """Have the guard start the node as it ran. The guard would also do so at its deadline or at exit, so leaving
        every start to the guard ensures that the node is started only once."""
        task = Task(node, undo=undo, ends_fault=FaultKind.KILL, is_undo=True, starts_as_it_ran=True)
        done = self.guard.submit(task)
        return self.restarter.start(node, lambda: StartOutcome(done.result().pid, done.result().problem))

    def close(self) -> tuple[UndoFailed, ...]:
        """End the guard process, which undoes the lasting faults. May take seconds; returns the failures."""
        with self._lock:
            for node in tuple(self._paused):
                with suppress(FaultRefusedError):
                    self.resume(node)
        atexit.unregister(self.close)
        self.restarter.close()
        return self.guard.close()

    # -- processes

    def process_of(self, node: str) -> ListeningProcess:
        found = find_listener(node, self._nodes)
        refuse_known_forwarder(node, found.pid)
        return found

    def _target_process(self, node: str) -> ListeningProcess:
        paused = self._paused.get(node)
        if paused is not None:
            return paused
        since, found = self._cached_lookups.pop(node, (-inf, None))
        if found is None or monotonic() - since > PROCESS_LOOKUP_VALID_S:
            found = self.process_of(node)
        if found.identity in self._refusals:
            raise NotTheNodeError(self._refusals[found.identity])
        shown = self._shown_processes.pop(node, None)
        if (permit := self._next_permit.get(node)) is not None:
            self.check_permit(permit, node, found)
        elif shown is not None and shown.identity != found.identity:
            raise FaultRefusedError(
                f"nothing was done: pid {found.pid} listens on port {port_of(node)} now, not pid {shown.pid} as shown"
            )
        return found

    def check_permit(self, permit: FaultPermit, node: str, process: ListeningProcess) -> None:
        """Raise FaultRefusedError unless the drill may signal this process. ``--allow-faults`` covers any."""
        if not (permit.lists(node, process) or self.restarter.has_started(node, process) or self._methods.signals):
            raise FaultRefusedError(
                f"pid {process.pid} listens on port {port_of(node)} now, and you have not allowed a signal to it"
            )

    def _end_process(self, kind: FaultKind, node: str, process: ListeningProcess) -> None:
        """Signal the process. A fault with a time limit, as a drill's or a schedule's, is meant to be undone. So it is
        refused if the process has lost its way back since the checks at their start."""
        has_permit = self._next_permit.get(node) is not None
        has_time_limit = self._next_fault_s.get(node) is not None
        way = way_back(self._methods, process)
        if has_time_limit and way.why_not and not way.is_left_to_service(kind):
            raise FaultRefusedError(
                f"pid {process.pid} was left alone, since it could not be started again: {way.why_not}"
            )
        self._to_start_as_it_ran.discard(node)
        if self._methods.starts_as_it_ran:
            self.restarter.remember(node, way)
        if has_time_limit and way.record is not None:
            self._to_start_as_it_ran.add(node)
        task = self._task(kind, node, process)
        if task.lasting_fault is not None:
            self.guard.submit(task)
        if has_permit or node in self._to_start_as_it_ran:
            self._permitted_restarts[node] = task.undo
        was_signalled = False
        try:
            was_signalled = process.send_signal(signal.Signals[f"SIG{kind.traits.signal}"])
        finally:
            if not was_signalled:
                self.move_deadline(node, FaultKind.KILL, inf)
        if not was_signalled:
            raise FaultRefusedError(f"pid {process.pid} exited unexpectedly before it could be {PAST_TENSE[kind]}")

    def _cancel_resume_at_exit(self, node: str) -> None:
        del self._paused[node]
        with suppress(FaultRefusedError):
            self.guard.submit(Task(node, ends_fault=FaultKind.PAUSE))

    # -- commands

    def _placeholder_values(self, node: str) -> CommandTarget:
        member = self._member_names[node] = self._member_of(node) or self._member_names.get(node, "")
        number = self._numbered.index(node) + 1 if node in self._numbered else 0  # see `names_nodes_by_position`
        return CommandTarget(
            host_of(node), port_of(node), number, self._name_of(node), member, self._launch_values_of(node)
        )

    def _argv(self, kind: FaultKind, node: str, peer: str = "") -> tuple[str, ...]:
        if why := self._methods.why_unsupported(kind):
            raise FaultRefusedError(why)
        peer = (peer or self._peers.get(node, "")) if has_peer_placeholder(self._methods.commands[kind]) else ""
        try:
            return self._methods.command_line(
                kind, self._placeholder_values(node), self._placeholder_values(peer) if peer else None
            )
        except ValueError as error:
            raise FaultRefusedError(f"{' or '.join(filter(None, (node, peer)))} {error}") from None

    def _redacted_command(self, kind: FaultKind, node: str, peer: str = "") -> str:
        return shown_command(self._argv(kind, node, peer))

    def _restart_log(self, node: str) -> str:
        if self._log_folder is None:
            return os.devnull
        ensure_output_folder(self._log_folder)
        return str(self._log_folder / f"node-{port_of(node)}.log")

    def _undo_of(self, kind: FaultKind, node: str, process: ListeningProcess | None) -> Undo:
        signalled = Undo() if process is None else Undo(pid=process.pid, identity=process.identity)
        if kind is FaultKind.PAUSE and process is not None:
            return signalled
        if kind.ends_process and node in self._to_start_as_it_ran:
            return replace(signalled, start=self.restarter.record_of(node))
        log_path = self._restart_log(node) if kind.ends_process else ""
        undo = UNDONE_BY[kind]
        return replace(
            signalled, argv=self._argv(undo, node), log_path=log_path, is_shared=self._methods.is_shared(undo)
        )

    def _task(self, kind: FaultKind, node: str, process: ListeningProcess | None = None) -> Task:
        """Return the guard's task for a fault or an undo: its command, unless ``process`` is signalled instead.

        The task of a lasting fault also says how and when to undo it. A pause or a cut link is always undone, at exit
        at the latest. A kill or stop is undone only if it has a time limit and there is a way to restart the node.

        The first deadline includes a margin, since the limit counts from an effect that nobody has seen yet: 10 s for a
        kill become 15 s. `move_deadline` sets the exact time later.
        """
        task = Task(node)
        if process is None:
            log_path = self._restart_log(node) if kind is FaultKind.RESTART else ""
            task = Task(
                node,
                self._argv(kind, node),
                log_path,
                ends_fault=_FAULT_ENDED_BY.get(kind),
                is_undo=kind not in UNDONE_BY,
                is_shared=self._methods.is_shared(kind),
            )
        seconds = self._next_fault_s.pop(node, None)
        can_restart = FaultKind.RESTART in self._methods.commands or node in self._to_start_as_it_ran
        has_planned_restart = kind.ends_process and seconds is not None and can_restart
        if not (kind in REQUIRED_UNDO or has_planned_restart):
            return task
        undo_after_s = None if seconds is None else seconds + _FALLBACK_MARGIN_S.get(kind, _MIN_FALLBACK_MARGIN_S)
        undo = self._undo_of(kind, node, process)
        return replace(task, lasting_fault=lasting_fault_of(kind), undo=undo, undo_after_s=undo_after_s)

    def _run_command(self, kind: FaultKind, node: str) -> FaultCommand:
        command = FaultCommand(self._redacted_command(kind, node))

        @reporting_unexpected()
        def ended(future: Future[Done]) -> None:
            command.problem = future.result().problem
            command.returned = self._time_of(future.result().at)

        self.guard.submit(self._task(kind, node)).add_done_callback(ended)
        return command
