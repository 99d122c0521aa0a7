"""Checks counters that were incremented by compare-and-swap.

A swap writes the count that it expects, plus one. So every count from 1 to a counter's final value was written by
exactly one swap, which was acknowledged or is indeterminate. An update is *lost* if two acknowledged swaps wrote the
same count, or if the final value is below an acknowledged one. It is *doubled* if a count has no swap that may have
written it: a swap was applied twice, or was applied although the client saw a conflict or a failure and retried.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping
from contextlib import aclosing, suppress
from dataclasses import replace
from heapq import nsmallest
from itertools import count

from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests, StoppedError
from confman_tui.clients.node_names import full_name
from confman_tui.core.clock import Clock, now
from confman_tui.core.errors import ClusterError, Reason
from confman_tui.history.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.statement import Statement
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.workloads.keyspace import KeySpace

CHECK = "counters"
COUNT_DIGITS = 10
_MAX_SWAPS_IN_EVIDENCE = 8
_OUTCOME_TEXT = {
    WriteOutcome.ACKNOWLEDGED: "ok",
    WriteOutcome.CONFLICT: "conflict",
    WriteOutcome.UNKNOWN: "indeterminate",
}


def counter_text(value: int, filler: str) -> str:
    """Return a counter's stored value: the count in ten digits, padded with ``filler``."""
    return f"{value:0{COUNT_DIGITS}d}{filler[COUNT_DIGITS:]}"


def parse_count(text: str) -> int:
    """Return the count in a `counter_text`, or 0 for any other text."""
    return int(text[:COUNT_DIGITS]) if text[:COUNT_DIGITS].isdecimal() else 0


async def read_counters(
    client: ClusterClient, requests: LeaderRequests, keys: KeySpace, clock: Clock = now
) -> list[Operation]:
    """Read the final counts linearizably. Return a GET per counter and a LIST as an end marker; [] on failure."""
    namespace = keys.namespaces.counters
    ok = WriteOutcome.ACKNOWLEDGED

    async def read(node: str) -> list[Operation]:
        start = clock()
        async with aclosing(client.each_entry(node, namespace)) as entries:
            reads = [
                Operation(Kind.GET, namespace, entry.key, parse_count(entry.value), start, clock(), node, ok)
                async for entry in entries
                if keys.contains(namespace, entry.key)
            ]
        return [*reads, Operation(Kind.LIST, namespace, "", len(reads), start, clock(), node, ok)]

    with suppress(ClusterError, StoppedError):
        return await requests.run_on_leader(read)
    return []


class _CountSet:
    """A set of (counter key, count) pairs, stored as bit masks: a long run has millions, nearly all consecutive."""

    def __init__(self) -> None:
        self._blocks = defaultdict[tuple[str, int], int](int)

    def has(self, key: str, value: int) -> bool:
        return bool(self._blocks[key, value >> 10] >> (value & 1023) & 1)

    def add(self, key: str, value: int) -> bool:
        """Add the pair, and return whether it is new."""
        new = not self.has(key, value)
        self._blocks[key, value >> 10] |= 1 << (value & 1023)
        return new


class _UpdateCounts:
    """Counts lost and doubled updates in one pass. ``final_counts`` has each counter's last value; None if unknown."""

    def __init__(self, history: RunHistory, final_counts: Mapping[str, int] | None) -> None:
        self.outcomes = Counter[WriteOutcome]()
        self.lost = 0
        self.first_violation: tuple[str, int, str] | None = None
        """The first violation's counter key, count and description."""
        won = _CountSet()
        explained = _CountSet()
        unexplained = Counter(final_counts or {})
        for swap in history.log.of_kinds(Kind.CAS):
            self.outcomes[swap.outcome] += 1
            final = swap.value if final_counts is None else final_counts.get(swap.key, 0)
            if swap.ok and not won.add(swap.key, swap.value):
                self._count_lost(swap, "was acknowledged twice")
            elif swap.ok and swap.value > final:
                self._count_lost(swap, f"was acknowledged, but the final value is {final:,}")
            if (swap.ok or swap.outcome is WriteOutcome.UNKNOWN) and swap.value <= final:
                unexplained[swap.key] -= explained.add(swap.key, swap.value)
        self.doubled = (+unexplained).total()
        if self.doubled and self.first_violation is None:
            key = next(iter(+unexplained))
            value = next(value for value in count(1) if not explained.has(key, value))
            self.first_violation = key, value, "was applied, but no such swap was acknowledged or is indeterminate"

    def _count_lost(self, swap: Operation, why: str) -> None:
        self.lost += 1
        self.first_violation = self.first_violation or (swap.key, swap.value, why)


class SwapsCounted(Statement, frozen=True):
    kind = "counters"
    swapped: int
    conflicts: int
    indeterminate: int
    lost: int
    doubled: int
    is_complete: bool
    """Whether the final values were read."""

    @property
    def word(self) -> Reason:
        if self.lost or self.doubled:
            return Reason(f"{self.lost:,} lost and {self.doubled:,} doubled updates")
        return Reason.NONE


def check_counters(history: RunHistory) -> Finding | None:
    """Fail for a lost or doubled update. The check is inconclusive without final counts or a successful swap."""
    if (any_swap := next(history.log.of_kinds(Kind.CAS), None)) is None:
        return None
    reads = list(history.log.of_kinds(Kind.GET, Kind.LIST, namespace=any_swap.namespace))
    complete = any(read.kind is Kind.LIST for read in reads)
    finals = {read.key: read.value for read in reads if read.kind is Kind.GET} if complete else None
    tally = _UpdateCounts(history, finals)
    swapped, conflicts, unknown = (tally.outcomes[outcome] for outcome in _OUTCOME_TEXT)
    metrics: dict[str, int | float | str | None] = {
        "swapped": swapped,
        "conflicts": conflicts,
        "indeterminate": unknown,
    }
    metrics |= {"lost": tally.lost, "doubled": tally.doubled}
    statement = SwapsCounted(swapped, conflicts, unknown, tally.lost, tally.doubled, is_complete=complete)
    finding = Finding.of_check(CHECK, FindingStatus.PASSED, statement, metrics=metrics)
    if tally.first_violation is not None:
        return replace(finding, status=FindingStatus.FAILED, evidence=_evidence(history, *tally.first_violation))
    return finding if complete and swapped else replace(finding, status=FindingStatus.INCONCLUSIVE)


def _evidence(history: RunHistory, key: str, value: int, why: str) -> Evidence:
    """Return the swaps that wrote the count ``value`` or a neighbouring count, and the faults from then on."""
    near = (swap for swap in history.log.of_kinds(Kind.CAS) if swap.key == key and abs(swap.value - value) <= 1)
    swaps = nsmallest(
        _MAX_SWAPS_IN_EVIDENCE, near, key=lambda swap: (not (swap.ok and swap.value == value), swap.value != value)
    )
    notes = [f"{key}: the swap from {value - 1:,} to {value:,} {why}."]
    bars = []
    for swap in sorted(swaps, key=lambda swap: swap.start):
        label = f"cas {swap.value - 1}→{swap.value} {_OUTCOME_TEXT.get(swap.outcome, 'failed')}"
        bars.append(Bar(f"user {swap.client}", swap.start, swap.end, label, swap.ok and swap.value == value))
        if bars[-1].violation:
            when = f"{swap.end - history.started:.2f} s into the run{after_fault_text(history.faults, swap.end)}"
            notes.append(f"{full_name(swap.node)} acknowledged it to user {swap.client} {when}.")
    faults = fault_bars(history.faults, bars[0].start, history.ended) if bars else []
    return Evidence(tuple(notes), (*bars, *faults))
