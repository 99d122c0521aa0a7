"""Checks the events that watchers got, and measures their latency and silences. etcd promises every change once and in
order. A blocking query of Consul promises only a value that was written, and in the end the newest one.

One writer stores rising numbers in a key, and several watchers follow that key. Each change has a *revision*, the
store's own number for it. Revisions rise, but need not be consecutive, since other keys are written too. So an event is
missing only if its change is *known*: the write was acknowledged, or some watcher got the event. An indeterminate write
must therefore reach all watchers or none. `confman_tui.history.stream_records` says how all this is logged.
"""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Sequence

import msgspec

from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars
from confman_tui.clients.node_names import full_name
from confman_tui.core.percentiles import histogram_percentiles
from confman_tui.core.periods import Period, covered_s
from confman_tui.features.streams.checks.statements import EventsDelivered
from confman_tui.findings.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import BUCKETS_PER_MS, FINAL, WATCH_KINDS, is_client_count_marker
from confman_tui.history.write_outcome import WriteOutcome

_MAX_EXAMPLES = 5
_VIOLATIONS = ("missing", "duplicated", "out_of_order", "wrong")


class WatchTimes:
    """Measures watch event latencies and the gaps between events, during a run or from its saved history."""

    def __init__(self, own_gaps: Sequence[Period] = ()) -> None:
        """``own_gaps`` are the periods in which the watchers' process was dead or stood still. A latency or silence
        that overlaps such a period is not the cluster's, and is left out."""
        self._own_gaps = own_gaps
        self.latencies: defaultdict[str, Counter[int]] = defaultdict(Counter)
        """Histograms in units of 10 µs: by member, and of all events under the empty name."""
        self.longest_silence = Bar("", 0.0, 0.0, "no events")
        """The longest time between two events of a watcher, with the member that fell silent."""
        self._opened_at_by_watcher: dict[int, float] = {}
        self._failed_values: set[int] = set()
        self._last_event_by_watcher: dict[int, Operation] = {}

    def add(self, operation: Operation) -> float | None:
        """Add an operation. For a watch event, return its latency in seconds, but None if the member did not cause the
        delay: the watcher was catching up, or the write had failed.

        An event's latency runs from the sending of its write to its arrival. Three kinds of events are told apart:

        - The usual event counts for the whole cluster, and for the member that delivered it.
        - A watcher leaves the silent member A at 4.5 s, and gets the write of 2.0 s from B at once. The client has
          waited 2.5 s, which counts for the cluster, but B was not slow. The same holds for the event of a write that
          timed out and was applied later.
        - The latency of an event during which this program stood still counts for nothing.
        """
        if operation.kind is Kind.WATCH_OPEN:
            self._opened_at_by_watcher[operation.client] = operation.start
        elif operation.kind is Kind.WATCH_PUT and not operation.ok:
            self._failed_values.add(operation.value)
        if operation.kind is not Kind.WATCH_EVENT or operation.start == operation.end:
            return None
        self._update_longest_silence(self._last_event_by_watcher.get(operation.client, operation), operation.end)
        self._last_event_by_watcher[operation.client] = operation
        if self._own_gaps and covered_s(self._own_gaps, operation.start, operation.end):
            return None
        latency = operation.end - operation.start
        bucket = round(latency * (1000 * BUCKETS_PER_MS))
        self.latencies[""][bucket] += 1
        opened_at = self._opened_at_by_watcher.get(operation.client, 0.0)
        if operation.start < opened_at or operation.value in self._failed_values:
            return None
        self.latencies[operation.node][bucket] += 1
        return latency

    def longest_silence_s(self, until: float) -> float:
        """Return the longest silence, including silences that still last at ``until``."""
        for last in self._last_event_by_watcher.values():
            self._update_longest_silence(last, until)
        return self.longest_silence.end - self.longest_silence.start

    def _update_longest_silence(self, last: Operation, until: float) -> None:
        is_longer = until - last.end > self.longest_silence.end - self.longest_silence.start
        if is_longer and not covered_s(self._own_gaps, last.end, until):
            self.longest_silence = Bar(last.node, last.end, until, "no events")


class _WatcherPosition(msgspec.Struct):
    """One watcher's position in the sequence of revisions."""

    revision: int
    gaps: list[tuple[int, Operation]] = msgspec.field(default_factory=list)
    """For each gap in the watcher's events: the revision before the gap, and the event after it."""
    late: set[int] = msgspec.field(default_factory=set)
    """Skipped revisions that arrived later."""


class _DeliveryAudit:
    """Compares each watcher's events with all known changes: acknowledged writes, and events that any watcher got."""

    def __init__(self, history: RunHistory) -> None:
        self.watchers = self.final_revision = 0
        self.every_event = False
        """Whether the system promises to deliver every change."""
        self.violation_counts = Counter[str]()
        self.examples: list[tuple[Operation, str]] = []
        """The first few violations, as (event, description)."""
        self._value_by_revision: dict[int, int] = {}
        self._acked_revision_by_value: dict[int, int] = {}
        self._positions: dict[int, _WatcherPosition] = {}
        for operation in history.log.of_kinds(*WATCH_KINDS):
            self._record_known_change(operation)
        self._revisions = sorted(self._value_by_revision)
        for operation in history.log.of_kinds(Kind.WATCH_OPEN, Kind.WATCH_EVENT):
            if operation.kind is Kind.WATCH_EVENT:
                self._check_event(operation)
            elif not is_client_count_marker(operation):
                self._check_watch_open(operation)
        for position in self._positions.values():
            self._count_missing(position)
        done = sum(0 < self.final_revision <= position.revision for position in self._positions.values())
        self.violation_counts["unchecked"] = max(0, self.watchers - done)

    def _record_known_change(self, operation: Operation) -> None:
        if is_client_count_marker(operation):
            self.watchers = operation.value
            self.every_event = bool(operation.revision)
        elif operation.kind is Kind.WATCH_EVENT:
            self._value_by_revision.setdefault(operation.revision, operation.value)
        elif operation.kind is Kind.WATCH_PUT and operation.ok:
            self.violation_counts["writes"] += 1
            self._value_by_revision[operation.revision] = operation.value
            self._acked_revision_by_value[operation.value] = operation.revision
            self.final_revision = operation.revision if operation.client == FINAL else self.final_revision

    def _check_watch_open(self, operation: Operation) -> None:
        """Start a watcher's position, or count why it opened its watch again. After a compaction (``CONFLICT``), the
        store no longer has the skipped events, so they don't count as missing."""
        position = self._positions.get(operation.client)
        if position is None:
            self._positions[operation.client] = _WatcherPosition(operation.revision)
        elif operation.outcome is WriteOutcome.CONFLICT:
            self.violation_counts["compacted"] += len(self._indexes_between(position.revision, operation.revision + 1))
            position.revision = operation.revision
        else:
            self.violation_counts["resumed" if operation.ok else "moved_at_end"] += 1

    def _check_event(self, event: Operation) -> None:
        """Check an event's value and, if the system promises every event, its place in the watcher's sequence.

        With the known revisions 10, 20 and 30, a watcher that gets

        - 10 and 30 has a gap. Revision 20 is counted as missing only at the end, since it may still arrive;
        - 10, 30 and 20 has got 20 out of order, and misses nothing;
        - 10, 20 and 20 has got a duplicate. So has a watcher that gets a late revision for the second time.

        A value is wrong if its revision is known to have written another one. Where every event is promised, it is also
        wrong under a second revision, such as the value of revision 20 again as 21: each value is written only once.
        """
        revision = event.revision
        written = self._value_by_revision[event.revision]
        position = self._positions.setdefault(event.client, _WatcherPosition(0))
        self.violation_counts["events"] += 1
        if event.value != written:
            text = f"got value {event.value} for revision {revision}, which wrote {written}"
            self._add_violation("wrong", event, text)
        elif self.every_event and (acknowledged := self._acked_revision_by_value.get(written, revision)) != revision:
            self._add_violation("wrong", event, f"got the value of revision {acknowledged} for revision {revision}")
        if revision > position.revision:
            if self.every_event and self._indexes_between(position.revision, revision):
                position.gaps.append((position.revision, event))
            position.revision = revision
        elif self.every_event:
            gap = bisect_left(position.gaps, revision, key=lambda known_gap: known_gap[0]) - 1
            if gap >= 0 and revision < position.gaps[gap][1].revision and revision not in position.late:
                position.late.add(revision)
                self._add_violation("out_of_order", event, f"got revision {revision} after {position.revision}")
            else:
                self._add_violation("duplicated", event, f"got revision {revision} again")

    def _count_missing(self, position: _WatcherPosition) -> None:
        for before, event in position.gaps:
            skipped = (self._revisions[index] for index in self._indexes_between(before, event.revision))
            if missing := [revision for revision in skipped if revision not in position.late]:
                more = f" and {len(missing) - 1:,} more" if len(missing) > 1 else ""
                text = f"got revision {event.revision}, but never {missing[0]}{more}"
                self._add_violation("missing", event, text, len(missing))

    def _indexes_between(self, low: int, high: int) -> range:
        """Return the indexes of the known revisions strictly between ``low`` and ``high``."""
        return range(bisect_right(self._revisions, low), bisect_left(self._revisions, high))

    def _add_violation(self, kind: str, event: Operation, text: str, count: int = 1) -> None:
        self.violation_counts[kind] += count
        if len(self.examples) < _MAX_EXAMPLES:
            self.examples.append((event, text))


def check_watches(history: RunHistory) -> Finding | None:
    delivery = _DeliveryAudit(history)
    times = WatchTimes(history.stream_gaps)
    if not delivery.watchers:
        return None
    for operation in history.log.of_kinds(*WATCH_KINDS):
        times.add(operation)
    silence_s = round(times.longest_silence_s(history.ended), 3)
    names = ("writes", "events", *_VIOLATIONS, "resumed", "compacted", "moved_at_end", "unchecked")
    metrics: dict[str, int | float | str | None] = {"watchers": delivery.watchers}
    metrics |= {name: delivery.violation_counts[name] for name in names}
    if not delivery.every_event:
        metrics |= dict.fromkeys(("missing", "duplicated", "out_of_order"))
    metrics |= dict.fromkeys(("p50_ms", "p99_ms", "max_ms"))
    metrics |= {"longest_silence_s": silence_s, "longest_silence_member": times.longest_silence.lane or None}
    overall_p99_ms = None
    notes = []
    for node, latencies in sorted(times.latencies.items()):
        p50, p99, worst = (rank / BUCKETS_PER_MS for rank in histogram_percentiles(latencies, (50, 99, 100)))
        suffix = f"@{full_name(node)}" if node else ""
        metrics |= {f"p50_ms{suffix}": p50, f"p99_ms{suffix}": p99, f"max_ms{suffix}": worst}
        if node:
            notes.append(
                f"{full_name(node)}: write-to-event p50 {p50:,.1f} ms, p99 {p99:,.1f} ms, max {worst:,.1f} ms."
            )
        else:
            overall_p99_ms = p99
    evidence = (
        _violation_evidence(delivery, history)
        if delivery.examples
        else _silence_evidence(times.longest_silence, notes, history)
    )
    statement = EventsDelivered(
        watchers=delivery.watchers,
        p99_ms=overall_p99_ms,
        longest_silence_s=silence_s,
        writes=delivery.violation_counts["writes"],
        events=delivery.violation_counts["events"],
        missing=delivery.violation_counts["missing"],
        duplicated=delivery.violation_counts["duplicated"],
        out_of_order=delivery.violation_counts["out_of_order"],
        wrong=delivery.violation_counts["wrong"],
        resumed=delivery.violation_counts["resumed"],
        compacted=delivery.violation_counts["compacted"],
        moved_at_end=delivery.violation_counts["moved_at_end"],
        unchecked=delivery.violation_counts["unchecked"],
        every_event=delivery.every_event,
    )
    return Finding.of_check("watches", _status_of(statement), statement, metrics=metrics, evidence=evidence)


def _status_of(delivered: EventsDelivered) -> FindingStatus:
    if delivered.is_violated:
        return FindingStatus.FAILED
    if delivered.unchecked:
        return FindingStatus.INCONCLUSIVE
    return FindingStatus.WARNING if delivered.compacted or delivered.moved_at_end else FindingStatus.PASSED


def _violation_evidence(delivery: _DeliveryAudit, history: RunHistory) -> Evidence:
    notes = [
        f"Watcher {event.client} on {full_name(event.node)} {text} "
        f"(at {event.end - history.started:.2f} s{after_fault_text(history.faults, event.end)})."
        for event, text in delivery.examples
    ]
    if (more := sum(delivery.violation_counts[name] for name in _VIOLATIONS) - len(notes)) > 0:
        notes.append(f"These are examples; {more:,} more are in the run's history.")
    bars = [Bar(f"watcher {event.client}", event.start, event.end, text, True) for event, text in delivery.examples]
    faults = fault_bars(history.faults, min(bar.start for bar in bars) - 10.0, max(bar.end for bar in bars))
    return Evidence(tuple(notes), (*faults, *bars))


def _silence_evidence(silence: Bar, notes: list[str], history: RunHistory) -> Evidence:
    """Return the notes, plus the longest silence if it began with a fault."""
    faults = fault_bars(history.faults, silence.start - 1.0, silence.end)
    if not faults:
        return Evidence(tuple(notes))
    note = (
        f"The longest silence, {silence.end - silence.start:.2f} s, was of a watcher on {full_name(silence.lane)} "
        f"around {faults[0].label} {full_name(faults[0].lane)}."
    )
    return Evidence((*notes, note), (*faults, silence))
