"""Checks reads during a run (``--check-reads``): has registers written and read, reports stale reads at once, and
judges all reads after the run."""

from __future__ import annotations

import asyncio
import secrets
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from math import floor

from confman_tui.checks.reads.judgement import (
    Circumstances,
    CircumstancesOf,
    Promise,
    ReadsVerdict,
    Register,
    StaleRead,
    judge,
)
from confman_tui.cluster.elections import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import RegisterPace
from confman_tui.session.events import ReadsJudged, RegistersRead, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.settings.fault_kinds import HURTING
from confman_tui.settings.scenarios import DRILL_NAME

SLOTS_PER_SECOND = 20
EMIT_S = 0.5
"""Seconds between two events about reads."""
QUIET_S = 5.0
"""After this long without a stale read, the next one begins a new period."""
AFTER_FAULT_S = 5.0
"""A read is attributed to a fault for this long after the fault ended …"""
AFTER_OWN_FAULT_S = 60.0
"""… and for this long if it was a fault of the node that answered: Confman may take half a minute to catch up."""
MOST_OPERATIONS = 300_000
"""Most operations of a run that are kept for the judgement, enough for some hours."""


def pace_of(settings: Settings) -> RegisterPace:
    """How often registers are written and read."""
    return RegisterPace(reads_per_s=settings.register_reads, writes_per_s=settings.register_writes)


class ReadCheck:
    """Used on the session's loop. Registers are written and read from `begin` to `end`."""

    def __init__(
        self, settings: Settings, monitor: Monitor, faults: Callable[[], Sequence[Fault]], emit: Sink, clock: Clock
    ) -> None:
        """
        Args:
            settings: those in force on this cluster.
            monitor: has the observer write and read the registers.
            faults: all faults on this cluster, in order.
            emit: takes the events.
            clock: the clock for their times.
        """
        self._settings = settings
        self._monitor = monitor
        self._faults = faults
        self._emit = emit
        self._clock = clock
        self._writes: list[Operation] = []
        self._reads: list[Operation] = []
        self._unready: set[tuple[str, float]] = set()
        """Node and time of the reads that were sent to a node that was not ready."""
        self._dropped = 0
        self._registers: dict[str, Register] = defaultdict(partial(Register, live=True))
        self._slots: dict[float, Counter[str]] = defaultdict(Counter)
        self._oldest: StaleRead | None = None
        self._first: StaleRead | None = None
        self._stale_at = float("-inf")
        self._emitting: asyncio.TimerHandle | None = None
        self._on = False

    def wanted(self, scenario: str) -> bool:
        """Whether reads are checked during this scenario."""
        mode = self._settings.check_reads
        return mode != "off" if mode is not None else scenario == DRILL_NAME

    def begin(self, scenario: str) -> None:
        """Start for a run; does nothing if its reads are not checked."""
        self._writes, self._reads, self._dropped = [], [], 0
        self._registers.clear()
        self._unready.clear()
        self._stale_at = float("-inf")
        self._on = self.wanted(scenario)
        if self._on:
            self._monitor.on_register = self._take
            self._monitor.observer.start_registers(secrets.token_hex(4))

    async def stop(self) -> None:
        """Stop writing and reading registers after the run's load has ended."""
        if self._on:
            await self._monitor.observer.stop_registers()
            self._emit_now()

    def drop(self) -> None:
        """Drop the operations of a run that was aborted; does nothing after `end`."""
        if self._on:
            self._on = False
            self._monitor.observer.drop_registers()

    async def end(self, scenario: str) -> ReadsVerdict | None:
        """Judge the reads since `begin`; None if reads were not checked."""
        if not self._on:
            return None
        await self.stop()
        self._on = False
        writes, reads = tuple(self._writes), tuple(self._reads)
        self._writes, self._reads = [], []
        # in the worst case this searches for seconds, which must not block the session
        verdict = await asyncio.to_thread(judge, writes, reads, self._circumstances())
        if self._dropped:
            verdict = _with_dropped(verdict, self._dropped)
        self._emit(ReadsJudged(scenario, verdict, strict=self._settings.check_reads == "strict"))
        return verdict

    # -- operations

    def _take(self, operation: Operation) -> None:
        if not self._on:
            return
        if len(self._writes) + len(self._reads) >= MOST_OPERATIONS:
            self._dropped += 1
        elif operation.kind is Kind.REGISTER_WRITE:
            self._writes.append(operation)
        else:
            self._reads.append(operation)
        if operation.kind is Kind.REGISTER_WRITE:
            self._registers[operation.key].add(operation)
        else:
            self._look_at(operation)

    def _look_at(self, read: Operation) -> None:
        if self._monitor.view.node(read.node).state is NodeState.NOT_READY:
            self._unready.add((read.node, read.start))
        slot = floor(read.start * SLOTS_PER_SECOND) / SLOTS_PER_SECOND
        broken = None
        if not read.ok:
            self._slots[slot]["refused"] += 1
        else:
            broken = self._registers[read.key].broken_by(read, self._circumstances())
            self._slots[slot]["stale" if broken is not None else "fresh"] += 1
        if broken is not None:
            self._note_stale(broken)
        if self._emitting is None:
            self._emitting = asyncio.get_running_loop().call_later(EMIT_S, self._emit_now)

    def _note_stale(self, broken: StaleRead) -> None:
        if broken.at - self._stale_at > QUIET_S and self._first is None:
            self._first = broken
        self._stale_at = max(self._stale_at, broken.at)
        if Promise.FRESH in broken.broke and (self._oldest is None or _age(broken) > _age(self._oldest)):
            self._oldest = broken

    def _emit_now(self) -> None:
        if self._emitting is not None:
            self._emitting.cancel()
            self._emitting = None
        if not self._slots:
            return
        counts = tuple((slot, of["fresh"], of["stale"], of["refused"]) for slot, of in sorted(self._slots.items()))
        event = RegistersRead(counts, self._clock(), self._oldest, self._first)
        self._slots.clear()
        self._oldest = self._first = None
        self._emit(event)

    def _circumstances(self) -> CircumstancesOf:
        """Returns a function for those of a read. A read is attributed to a fault that was in force or ended shortly
        before, first of all to one of its own node."""
        faults, unready = tuple(self._faults()), self._unready

        def of_read(read: Operation) -> Circumstances:
            at, node = read.start, read.node
            standing: dict[str, tuple[Fault, float]] = {}
            for fault in faults:
                if fault.at > at:
                    break
                if fault.kind in HURTING:
                    standing[fault.node] = (fault, float("inf"))
                elif fault.node in standing:
                    standing[fault.node] = (standing[fault.node][0], fault.at)
            lasting = [
                fault
                for fault, ended in standing.values()
                if at - ended <= (AFTER_OWN_FAULT_S if fault.node == node else AFTER_FAULT_S)
            ]
            blamed = max(lasting, key=lambda fault: (fault.node == node, fault.at), default=None)
            return Circumstances(blamed, ready=(node, at) not in unready)

        return of_read


def _age(stale: StaleRead) -> float:
    return stale.age_s or 0.0


def _with_dropped(verdict: ReadsVerdict, dropped: int) -> ReadsVerdict:
    words = f"{dropped:,} further operations were not recorded or checked"
    return replace(verdict, enough=False, note=f"{verdict.note}; {words}" if verdict.note else words)
