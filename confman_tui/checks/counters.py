"""Checks counters that were incremented by compare-and-swap.

A counter is a key whose value is a count. In the log, a swap's ``value`` is the count that it writes: the count that it
expects, plus one. So every count from 1 to a counter's final value was written by exactly one swap, which was
acknowledged or is indeterminate. An update is *lost* if two acknowledged swaps wrote the same count, or if the final
value is below an acknowledged one. It is *doubled* if a count has no swap that may have written it: a swap was applied
twice, or was applied although the client saw a conflict or a failure and retried.

The final value is wrong only if a majority of the nodes is. A counter has *diverged* if fewer nodes are wrong, although
they have caught up. `confman_tui.session.running.read_back.counter_reads` reads the nodes.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace
from heapq import nsmallest
from itertools import count

from confman_tui.checks.durability.rules import KeyExpectation
from confman_tui.checks.examples.clues import responded_at
from confman_tui.checks.examples.of_counters import WrongCount, counter_example
from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.clients.node_names import full_name
from confman_tui.findings.example import Example, ExampleKind
from confman_tui.findings.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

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


def expected_counts(log: OperationLog) -> dict[str, KeyExpectation]:
    """Return the counts that each counter may end with: its highest acknowledged one, or a higher indeterminate one.

    The digests of these `KeyExpectation` objects are plain counts, not hashes.
    """
    highest: dict[str, Operation] = {}
    indeterminate = defaultdict[str, set[int]](set)
    for swap in log.of_kinds(Kind.CAS):
        known = highest.setdefault(swap.key, swap)
        if swap.ok and (swap.value > known.value or not known.ok):
            highest[swap.key] = swap
        elif swap.outcome is WriteOutcome.UNKNOWN:
            indeterminate[swap.key].add(swap.value)
    expectations = {}
    for key, swap in highest.items():
        acknowledged = swap.value if swap.ok else 0
        higher = (value for value in indeterminate.get(key, ()) if value > acknowledged)
        expectations[key] = KeyExpectation(WriteOutcome.ACKNOWLEDGED, (acknowledged, *higher), (), swap)
    return expectations


def diverged_counters(log: OperationLog, namespace: str, finals: Mapping[str, int]) -> dict[str, dict[str, int]]:
    """Return the counts on the wrong nodes of each diverged counter, by key and node. ``finals`` has the count that the
    cluster as a whole ended with, by key.

    Example: swap 7 is the last acknowledged one, swap 8 is indeterminate, and n1 and n2 return 7. If n3 returns 5, the
    counter has diverged. It has not in these cases:

    - n3 had not caught up, or returned no count.
    - n3 returns 8, which the indeterminate swap may have written.
    - The final count is wrong too, because a majority is. That is reported as lost or doubled updates instead.
    """
    differing = [
        read
        for read in log.of_kinds(Kind.VERIFY, namespace=namespace)
        if read.ok and not read.revision & BEHIND and read.value != finals.get(read.key)
    ]
    expectations = expected_counts(log) if differing else {}
    diverged = defaultdict[str, dict[str, int]](dict)
    for read in differing:
        expected = expectations.get(read.key)
        if expected is None or not expected.violated_by(read.value):
            continue
        is_majority_wrong = read.key in finals and expected.violated_by(finals[read.key])
        if not is_majority_wrong:
            # Nodes that returned the same count share one logged read, whose ``node`` has all their URLs.
            diverged[read.key].update(dict.fromkeys(read.node.split(), read.value))
    return dict(diverged)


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
    """Counts lost and doubled updates in one pass over the swaps."""

    def __init__(self, history: RunHistory, final_counts: Mapping[str, int], *, is_complete: bool) -> None:
        """``is_complete`` says that all counters were read back, so that one without a final count is 0. Otherwise such
        a counter's end is unknown, and only a count that was acknowledged twice shows a violation.

        A final count of N needs a swap for each count from 1 to N. Each count with an acknowledged or indeterminate
        swap is ticked off once, and the remaining counts are the doubled updates. Example: swaps to 1, 1 and 3 are
        acknowledged, and the counter ends at 3. The second swap to 1 is a lost update, and count 2 a doubled one.
        """
        self.outcomes = Counter[WriteOutcome]()
        self.lost = 0
        self.first_violation: tuple[str, int, str] | None = None
        """The first violation's counter key, count and description."""
        self.lost_counts: dict[str, WrongCount] = {}
        """Each counter's last lost update, by key."""
        won = _CountSet()
        explained = _CountSet()
        unexplained = Counter(final_counts)
        for swap in history.log.of_kinds(Kind.CAS):
            self.outcomes[swap.outcome] += 1
            final = final_counts.get(swap.key, 0 if is_complete else swap.value)
            if swap.ok and not won.add(swap.key, swap.value):
                self._count_lost(swap, "was acknowledged twice")
            elif swap.ok and swap.value > final:
                self._count_lost(swap, f"was acknowledged, but the final value is {final:,}")
            if (swap.ok or swap.outcome is WriteOutcome.UNKNOWN) and swap.value <= final:
                unexplained[swap.key] -= explained.add(swap.key, swap.value)
        self.doubled = (+unexplained).total()
        self.doubled_counts = [
            WrongCount(key, next(value for value in count(1) if not explained.has(key, value)), is_unexplained=True)
            for key in +unexplained
        ]
        if self.doubled and self.first_violation is None:
            key, value, *_ = self.doubled_counts[0]
            self.first_violation = key, value, "was applied, but no such swap was acknowledged or is indeterminate"

    def _count_lost(self, swap: Operation, why: str) -> None:
        self.lost += 1
        self.lost_counts[swap.key] = WrongCount(swap.key, swap.value)
        self.first_violation = self.first_violation or (swap.key, swap.value, why)


def check_counters(history: RunHistory) -> Finding | None:
    """Check a run's counters; return None if it sent no swap.

    A lost or doubled update, or a diverged counter, fails the check even if the read-back is incomplete. A pass needs
    more: every counter's final count, and at least one acknowledged swap. Otherwise the check is inconclusive. For
    example, a run whose swaps all timed out or conflicted has no acknowledged update that the cluster could lose.

    The read-back is in the log too. A ``GET`` has a counter's final count, and a ``VERIFY`` the count on some nodes. A
    ``LIST`` marks that every counter has a final count; its ``revision`` counts the nodes that were not read in full.
    """
    if (any_swap := next(history.log.of_kinds(Kind.CAS), None)) is None:
        return None
    reads = list(history.log.of_kinds(Kind.GET, Kind.LIST, namespace=any_swap.namespace))
    complete = any(read.kind is Kind.LIST for read in reads)
    finals = {read.key: read.value for read in reads if read.kind is Kind.GET}
    tally = _UpdateCounts(history, finals, is_complete=complete)
    diverged = diverged_counters(history.log, any_swap.namespace, finals)
    swapped, conflicts, unknown = (tally.outcomes[outcome] for outcome in _OUTCOME_TEXT)
    metrics = {"swapped": swapped, "conflicts": conflicts, "indeterminate": unknown}
    metrics |= {"lost": tally.lost, "doubled": tally.doubled}
    has_copies = any(history.log.of_kinds(Kind.VERIFY, namespace=any_swap.namespace))
    if has_copies:
        metrics["diverged"] = len(diverged)
    statement = SwapsCounted(
        swapped,
        conflicts,
        unknown,
        tally.lost,
        tally.doubled,
        is_complete=complete,
        diverged=len(diverged),
        unread_nodes=sum(read.revision for read in reads if read.kind is Kind.LIST),
        was_partly_read=has_copies and not complete,
        nodes=tuple(sorted({node for counts in diverged.values() for node in counts})),
    )
    finding = Finding.of_check(CHECK, FindingStatus.PASSED, statement, metrics=metrics)
    finding = finding.with_examples(_examples(history, any_swap.namespace, tally, diverged))
    if tally.first_violation is not None:
        return replace(finding, status=FindingStatus.FAILED, evidence=_evidence(history, *tally.first_violation))
    if diverged:
        key, counts = next(iter(diverged.items()))
        return replace(finding, status=FindingStatus.FAILED, evidence=_divergence_evidence(history, key, counts))
    return finding if complete and swapped else replace(finding, status=FindingStatus.INCONCLUSIVE)


def _examples(
    history: RunHistory, namespace: str, tally: _UpdateCounts, diverged: Mapping[str, Mapping[str, int]]
) -> Iterator[Example]:
    if tally.lost_counts:
        yield counter_example(history, namespace, ExampleKind.LOST_UPDATE, list(tally.lost_counts.values()))
    if tally.doubled_counts:
        yield counter_example(history, namespace, ExampleKind.DOUBLED_UPDATE, tally.doubled_counts)
    if not diverged:
        return
    expectations = expected_counts(history.log)
    wrong = []
    for key, counts in diverged.items():
        acknowledged = min(expectations[key].allowed)
        found = min(counts.values())
        wrong.append(WrongCount(key, max(found, acknowledged), found > acknowledged, tuple(sorted(counts))))
    yield counter_example(history, namespace, ExampleKind.DIVERGED_COUNTER, wrong)


def _divergence_evidence(history: RunHistory, key: str, wrong_counts: Mapping[str, int]) -> Evidence:
    node, found = next(iter(wrong_counts.items()))
    acknowledged = min(expected_counts(history.log)[key].allowed)
    if found < acknowledged:
        return _evidence(history, key, acknowledged, f"was acknowledged, but {full_name(node)} has {found:,}")
    why = f"was applied on {full_name(node)}, but no such swap was acknowledged or is indeterminate"
    return _evidence(history, key, found, why)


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
            at = responded_at(swap, history.faults)
            when = f"{at - history.started:.2f} s into the run{after_fault_text(history.faults, at)}"
            notes.append(f"{full_name(swap.node)} acknowledged it to user {swap.client} {when}.")
    faults = fault_bars(history.faults, bars[0].start, history.ended) if bars else []
    return Evidence(tuple(notes), (*bars, *faults))
