"""The main process's side of the observer, the process that polls the nodes and probes writes (`observer.service`).

`Observer` turns method calls into messages to that process, and its messages into callbacks. It also remembers what it
has asked for, so that it can start a new process and ask again if the first one ends unexpectedly.

The *probe* sends a small write whenever the load leaves a gap, so that write downtime can be timed. *Registers* are a
few keys that the observer writes and reads to check consistency.
"""

import asyncio
import secrets
import time
from collections.abc import Callable
from dataclasses import replace

from msgspec import structs

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.states import Poll
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.child_process.start import ChildProcess, StartChild, start
from confman_tui.core.clock import Clock, now
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, sleep_or_until_set, start_task
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.history.operation import WRITES, Kind, Operation, OperationSink
from confman_tui.observer.messages import (
    EndFalseAlarm,
    EndRecoveryTracking,
    IdleCheck,
    MembersRead,
    ModeChanged,
    NodePolled,
    NodeScraped,
    ObserverCrashed,
    ObserverOptions,
    OperationEnded,
    PollFaster,
    PollingStarted,
    ProbeStopped,
    ProbeWriteStarted,
    RegistersStopped,
    ScrapeAll,
    SetIdleCheck,
    SetRegistersPaused,
    SetWriteLogging,
    StartProbe,
    StartRegisters,
    StopProbe,
    StopRegisters,
    ToObserver,
    ToProgram,
    TrackRecovery,
)
from confman_tui.workloads.probe import idle_key, key_prefix

OBSERVER_MODULE = "confman_tui.observer.process"
START_TIMEOUT_S = 120.0
"""After this long, a starting process counts as hung. Its imports can take tens of seconds on a busy machine."""
PROBE_STOP_TIMEOUT_S = 4.0
"""Slightly more than the deadline of a probe write."""
REGISTERS_STOP_TIMEOUT_S = 3.0
EXIT_TIMEOUT_S = 1.0
MIN_RESTART_INTERVAL_S = 3.0


class ObserverStartError(ClusterError):
    """The polling process did not start, which says nothing about the cluster."""


class Observer:
    """Starts, controls and restarts the observer's process. Used on the event loop that starts it."""

    polls = 0
    """The number of poll requests sent so far. `probe_writes` and `scrapes` are running counts too."""
    probe_writes = 0
    scrapes = 0
    polling_fast = False
    _run_probe_s = 0.0
    """Seconds between probe writes during this run, if it reports no writes itself; 0 for no probe."""
    _has_started = False
    """Whether `start` has succeeded. From then on, the process is restarted if it ends."""
    _closed = False
    _probing = False
    _idle_check = IdleCheck.REGULAR
    _logging_writes = False
    _logging_since = 0.0
    _fast_polling_since = 0.0
    _fast_total_s = 0.0
    """The length of all periods of fast polling that have ended."""
    _spawned_at = 0.0
    _crash_error = ""
    """Why the process ends, if it could still say so."""
    _registers_run_id = ""
    """Empty while the registers are not running."""
    _are_registers_paused = False
    _process: ChildProcess | None = None
    _pipe: MessagePipe | None = None
    _process_ended: asyncio.Event | None = None
    _restart_task: asyncio.Task[None] | None = None

    def __init__(
        self,
        options: ObserverOptions,
        writes: OperationSink,
        write_times: SharedWriteTimes,
        on_poll: Callable[[Poll], None],
        *,
        on_trouble: Callable[[str], None],
        on_mode: Callable[[bool, float, str], None] = lambda fast, at, reason: None,
        clock: Clock = now,
        on_register: Callable[[Operation], None] = lambda operation: None,
        on_scrape: Callable[[NodeScrape], None] = lambda scrape: None,
        on_members: Callable[[MembersRead], None] = lambda read: None,
        start_child: StartChild = start,
    ) -> None:
        """``writes`` receives the probe's writes, which fill the gaps between the load's ``write_times``.

        Callbacks must return at once. ``on_trouble`` gets a message when the process ended unexpectedly; ``on_mode``
        whether polling became fast, when and why; ``on_register`` each finished register operation; ``on_scrape`` each
        scrape (every 5 s, or 1 s while polling is fast); ``on_members`` each membership change. The process uses the
        same ``clock``.
        """
        self._options = options
        self._writes = writes
        self._write_times = write_times
        self._on_poll = on_poll
        self._on_members = on_members
        self._on_trouble = on_trouble
        self._on_mode = on_mode
        self._clock = clock
        self._on_register = on_register
        self._registers_stopped = asyncio.Event()
        self._on_scrape = on_scrape
        self._start_child = start_child
        self._run_ids: list[str] = []
        """A random ID for each process so far, which is part of the keys that its probe writes."""
        self._recovering_nodes: set[str] = set()
        self._polling_started = asyncio.Event()
        self._probe_stopped = asyncio.Event()

    # -- start and stop

    def start_process(self) -> None:
        """Start the process, which does its imports and then waits for `start`. Raises ClusterError."""
        self._spawned_at = self._clock()
        try:
            self._process = self._start_child(OBSERVER_MODULE, inherit=(self._write_times.descriptor,))
        except OSError as error:
            raise ObserverStartError(f"the polling process can't be started: {error.strerror}") from None

    async def start(self) -> None:
        """Start polling, but not the probe. Raises ClusterError if the process does not start in time."""
        if self._process is None:
            self.start_process()
        self._connect_and_send_options()
        assert self._process_ended is not None
        waits = [start_task(event.wait()) for event in (self._polling_started, self._process_ended)]
        try:
            await asyncio.wait(waits, timeout=START_TIMEOUT_S, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()
        if not self._polling_started.is_set():
            if self._crash_error:
                why = self._crash_error
            elif self._process_ended.is_set() and self._process is not None:
                why = self._process.exit_status_text()
            else:
                why = f"not within {START_TIMEOUT_S:g} s"
            await self.stop()
            raise ObserverStartError(f"the polling process did not begin: {why}")
        self._has_started = True

    def _connect_and_send_options(self) -> None:
        """Open the pipe to a new process and send the first message, on which it starts polling."""
        process = self._process
        assert process is not None
        # each process has its own keys: if two probes wrote the same key, one write would seem altered
        run_id = secrets.token_hex(3)
        self._run_ids.append(run_id)
        options = replace(
            self._options,
            run_id=run_id,
            clock_offset=self._clock() - time.monotonic(),
            write_times=self._write_times.descriptor,
        )
        ended = asyncio.Event()
        self._process_ended = ended
        self._pipe = process.message_pipe(
            asyncio.get_running_loop(), ToProgram, self._on_message, lambda: self._on_process_ended(process, ended)
        )
        self._pipe.send(options)

    def _on_process_ended(self, process: ChildProcess, ended: asyncio.Event) -> None:
        ended.set()
        # No confirmation will come any more, so nobody must wait for one.
        self._probe_stopped.set()
        self._registers_stopped.set()
        if process is self._process and self._has_started and not self._closed:
            why = self._crash_error or process.exit_status_text()
            self._on_trouble(f"the polling process ended ({why}) and is being restarted")
            self._restart_task = start_task(self._restart(), name="observer restarts")

    async def _restart(self) -> None:
        """Try until a new process has started, and give it the work of the old one."""
        self._release_process()
        self._crash_error = ""
        while True:
            earliest_start = self._spawned_at + MIN_RESTART_INTERVAL_S
            await asyncio.sleep(max(0.0, earliest_start - self._clock()))
            try:
                self.start_process()
                break
            except ClusterError as error:
                self._on_trouble(str(error))
        self._connect_and_send_options()
        self._repeat_requests()

    def _repeat_requests(self) -> None:
        self._send(SetWriteLogging(self._logging_writes, self._run_probe_s))
        self._send(SetIdleCheck(self._idle_check))
        if self._probing:
            self._send(StartProbe())
        if self._registers_run_id:
            # on new keys, since the new process repeats the values that the old one wrote
            self._send(StartRegisters(f"{self._registers_run_id}-{len(self._run_ids)}"))
            self._send(SetRegistersPaused(self._are_registers_paused))
        for node in tuple(self._recovering_nodes):
            self.track_recovery(node)

    async def stop(self) -> None:
        """End the process; no callback is called afterwards."""
        self._closed = True
        await cancel_and_wait([self._restart_task])
        if self._process is not None and self._pipe is not None and self._process_ended is not None:
            self._pipe.stop_sending()
            self._process.close_input()  # which tells the process to exit
            await sleep_or_until_set(EXIT_TIMEOUT_S, self._process_ended)
        self._release_process()

    def _release_process(self) -> None:
        process = self._process
        pipe = self._pipe
        self._process = None
        self._pipe = None
        if pipe is not None:
            pipe.close()
        if process is not None:
            process.end(0.0)

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    # -- slow and fast polling

    def poll_faster(self, reason: str, *, is_incident: bool = False) -> None:
        self._send(PollFaster(reason, is_incident))

    def end_false_alarm(self) -> None:
        self._send(EndFalseAlarm())

    def fast_polling_seconds(self) -> float:
        """Return how long polling has been fast in total, up to now."""
        ongoing_s = self._clock() - self._fast_polling_since if self.polling_fast else 0.0
        return self._fast_total_s + ongoing_s

    def _on_mode_changed(self, fast: bool, at: float, reason: str) -> None:
        if fast and not self.polling_fast:
            self._fast_polling_since = at
        elif self.polling_fast and not fast:
            self._fast_total_s += max(0.0, at - self._fast_polling_since)
        self.polling_fast = fast
        self._on_mode(fast, at, reason)

    def scrape_all(self) -> None:
        self._send(ScrapeAll())

    # -- the probe

    @property
    def may_write(self) -> bool:
        """Whether the observer may send writes of its own: the probe was started, and is not off."""
        return self._probing and self._options.pace.probe_s != 0

    def start_probe(self) -> None:
        self._probing = True
        self._send(StartProbe())

    def set_idle_check(self, idle_check: IdleCheck) -> None:
        if idle_check is not self._idle_check:
            self._idle_check = idle_check
            self._send(SetIdleCheck(idle_check))

    def set_write_logging(self, enabled: bool, run_probe_s: float = 0.0) -> None:
        """Set whether the probe's writes get unique keys and are logged for verification, as during a run."""
        if enabled and not self._logging_writes:
            self._logging_since = self._clock()
        self._logging_writes = enabled
        self._run_probe_s = run_probe_s
        self._send(SetWriteLogging(enabled, run_probe_s))

    async def stop_probe(self, within_s: float | None = None) -> None:
        """Stop the probe, and wait for its writes in flight until they time out, or for at most ``within_s``."""
        is_running = self._probing and self._pipe is not None
        self._probing = False
        if not is_running:
            return
        self._probe_stopped.clear()
        self._send(StopProbe())
        await sleep_or_until_set(PROBE_STOP_TIMEOUT_S if within_s is None else within_s, self._probe_stopped)

    def is_retired_probe_key(self, key: str) -> bool:
        """Return whether the key is one of this session's probe keys, other than the one still in use between runs."""
        is_probe_key = any(key.startswith(key_prefix(run_id)) for run_id in self._run_ids)
        return is_probe_key and key != idle_key(self._run_ids[-1])

    # -- registers

    def start_registers(self, run_id: str) -> None:
        """Start the workload that writes and reads a few keys (registers) to check consistency."""
        self._registers_run_id = run_id
        self._send(StartRegisters(run_id))

    def set_registers_paused(self, is_paused: bool) -> None:
        self._are_registers_paused = is_paused
        self._send(SetRegistersPaused(is_paused))

    def stop_registers_nowait(self) -> None:
        if self._registers_run_id:
            self._registers_run_id = ""
            self._send(StopRegisters())

    async def stop_registers(self) -> None:
        """Stop writing and reading registers; every operation has been reported when this returns."""
        are_running = bool(self._registers_run_id) and self._pipe is not None
        self._registers_stopped.clear()
        self.stop_registers_nowait()
        if are_running:
            await sleep_or_until_set(REGISTERS_STOP_TIMEOUT_S, self._registers_stopped)

    def track_recovery(self, node: str) -> None:
        """Poll fast for a node whose fault was just undone and, if the probe may write, time when it catches up."""
        self._recovering_nodes.add(node)
        self._send(TrackRecovery(node, secrets.token_hex(4)))

    def end_recovery_tracking(self, node: str) -> None:
        self._recovering_nodes.discard(node)
        self._send(EndRecoveryTracking(node))

    # -- messages

    def _send(self, message: ToObserver) -> None:
        if self._pipe is not None:
            self._pipe.send(message)

    def _on_message(self, message: ToProgram) -> None:
        if self._closed:
            return
        match message:
            case NodePolled(poll):
                self.polls += poll.requests
                self._on_poll(poll)
            case MembersRead(membership):
                self.polls += 1
                if membership is not None:  # it has changed; a restarted process must get the new one
                    self._options = replace(self._options, nodes=membership.endpoints, membership=membership)
                    self._on_members(message)
            case NodeScraped(scrape):
                self.scrapes += 1
                self._on_scrape(scrape)
            case ModeChanged(fast, at, reason):
                self._on_mode_changed(fast, at, reason)
            case ProbeWriteStarted(at):
                self.probe_writes += 1
                self._writes.started(at)
            case OperationEnded(write) if write.kind in WRITES:
                self._on_probe_write_ended(write)
            case OperationEnded(register_operation):
                self._on_register(register_operation)
            case PollingStarted():
                self._polling_started.set()
            case ProbeStopped():
                self._probe_stopped.set()
            case RegistersStopped():
                self._registers_stopped.set()
            case ObserverCrashed(error):
                self._crash_error = error

    def _on_probe_write_ended(self, write: Operation) -> None:
        is_of_earlier_run = write.start < self._logging_since
        if is_of_earlier_run:
            # Its key may have been removed since, and would seem lost. Writes of the kind PROBE are not read back.
            write = structs.replace(write, kind=Kind.PROBE)
        self._writes.ended(write)
