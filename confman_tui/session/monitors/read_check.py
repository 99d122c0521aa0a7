"""Checks for stale reads during a run (``--check-reads``) by writing and reading registers (single test keys)."""

import asyncio
import secrets
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from math import floor

from msgspec import structs

from confman_tui.checks.reads.analysis import ReadGuarantee, Register, StaleRead
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import NOT_READY
from confman_tui.session.events import RegistersRead, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings

READ_COUNT_SLOTS_PER_SECOND = 20
"""Reads are counted by their start time, in this many time slots per second."""
EMIT_INTERVAL_S = 0.5
STALE_PERIOD_GAP_S = 5.0
"""A stale read after this many seconds without any is reported as the start of a new period of stale reads."""


class ReadCheck:
    """Writes and reads registers from `begin` to `stop` to detect stale reads. Used on the session's loop."""

    def __init__(
        self, settings: Settings, monitor: Monitor, faults: Callable[[], Sequence[Fault]], emit: Sink, clock: Clock
    ) -> None:
        self._settings = settings
        self._monitor = monitor
        self._faults = faults
        self._emit = emit
        self._clock = clock
        self._registers: dict[str, Register] = defaultdict(partial(Register, live=True))
        self._read_counts_by_time_slot: dict[float, Counter[str]] = defaultdict(Counter)
        self._stalest_read: StaleRead | None = None
        self._first_stale_read: StaleRead | None = None
        self._last_stale_read_at = float("-inf")
        self._emit_timer: asyncio.TimerHandle | None = None
        self._running = False
        self._run_id = ""
        monitor.register_listeners.append(self._on_operation)

    def begin(self, *, by_default: bool = False) -> None:
        """Start the check if ``--check-reads`` asks for it, or without that flag if the run has it ``by_default``."""
        mode = self._settings.check_reads
        self._running = mode != "off" if mode is not None else by_default
        self._registers.clear()
        self._last_stale_read_at = float("-inf")
        if self._running:
            self._run_id = secrets.token_hex(4)
            self._monitor.observer.start_registers(self._run_id)

    async def stop(self) -> bool:
        """Stop reading and writing the registers and report the last reads. Returns whether the check was running."""
        if not self._running:
            return False
        await self._monitor.observer.stop_registers()
        self._emit_read_counts()
        self._running = False
        return True

    def abort(self) -> None:
        """Stop the check of an aborted run, without waiting for its requests in flight."""
        if self._running:
            self._running = False
            self._monitor.observer.stop_registers_nowait()

    def _on_operation(self, operation: Operation) -> None:
        # other registers measure a recovery, or belong to an aborted run
        if not self._running or self._run_id not in operation.key:
            return
        if operation.kind is Kind.REGISTER_WRITE:
            self._registers[operation.key].add(operation)
        else:
            if self._monitor.view.node(operation.node).state is NodeState.NOT_READY:
                operation = structs.replace(operation, revision=NOT_READY)
            self._check_read(operation)
        self._monitor.recorder.ended(operation)

    def _check_read(self, read: Operation) -> None:
        slot = floor(read.start * READ_COUNT_SLOTS_PER_SECOND) / READ_COUNT_SLOTS_PER_SECOND
        stale = None
        if not read.ok:
            self._read_counts_by_time_slot[slot]["refused"] += 1
        else:
            stale = self._registers[read.key].check_read(read, self._faults())
            self._read_counts_by_time_slot[slot]["stale" if stale is not None else "fresh"] += 1
        if stale is not None:
            self._record_stale_read(stale)
        if self._emit_timer is None:
            self._emit_timer = asyncio.get_running_loop().call_later(EMIT_INTERVAL_S, self._emit_read_counts)

    def _record_stale_read(self, stale: StaleRead) -> None:
        if stale.at - self._last_stale_read_at > STALE_PERIOD_GAP_S and self._first_stale_read is None:
            self._first_stale_read = stale
        self._last_stale_read_at = max(self._last_stale_read_at, stale.at)
        if ReadGuarantee.FRESH in stale.broke and (
            self._stalest_read is None or _staleness_s(stale) > _staleness_s(self._stalest_read)
        ):
            self._stalest_read = stale

    def _emit_read_counts(self) -> None:
        if self._emit_timer is not None:
            self._emit_timer.cancel()
            self._emit_timer = None
        if not self._read_counts_by_time_slot:
            return
        counts = tuple(
            (slot, of["fresh"], of["stale"], of["refused"])
            for slot, of in sorted(self._read_counts_by_time_slot.items())
        )
        event = RegistersRead(counts, self._clock(), self._stalest_read, self._first_stale_read)
        self._read_counts_by_time_slot.clear()
        self._stalest_read = self._first_stale_read = None
        self._emit(event)


def _staleness_s(stale: StaleRead) -> float:
    return stale.age_s or 0.0
