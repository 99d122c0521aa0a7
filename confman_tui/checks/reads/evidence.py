"""Explains a linearizability violation, and selects the operations that show it.

The search for a valid order of a register's operations names the "culprit": the first read or compare-and-swap (CAS)
that no order explains. Here we find out what is wrong with the value that the culprit saw (an `Anomaly`), and look
for a "witness": one operation that contradicts the value. The "sources" of a value are the writes that may have
stored it. A CAS counts as a write of its new value, and it "sees" the value that it expects.

Example: write 1 ends, then write 2 begins and ends, then a read returns 1. The read is the culprit, write 1 is the
source, the anomaly is ``OVERWRITTEN``, and write 2 is the witness.
"""

from collections.abc import Callable, Sequence
from enum import StrEnum
from math import inf
from typing import NamedTuple

from confman_tui.findings.finding import Bar, Evidence
from confman_tui.history.jepsen import JEPSEN_FUNCTION_BY_KIND
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.register import INVALID_VALUE
from confman_tui.history.write_outcome import WriteOutcome

_MAX_CONCURRENT_OPERATIONS_SHOWN = 8


class Anomaly(StrEnum):
    """What is wrong with the value that an operation saw. Statements store the values."""

    NEVER_WRITTEN = "never_written"
    WRITE_FAILED = "write_failed"
    NOT_YET_WRITTEN = "not_yet_written"
    OVERWRITTEN = "overwritten"
    OLDER_THAN_READ_BEFORE = "older_than_read_before"
    NO_ORDER = "no_order"
    """No single operation contradicts the value, but several together do."""


_ANOMALY_TEXTS = {
    Anomaly.NEVER_WRITTEN: "a value that was never written",
    Anomaly.WRITE_FAILED: "the value of a write that had failed",
    Anomaly.NOT_YET_WRITTEN: "a value before it was written",
    Anomaly.OVERWRITTEN: "a value that had been overwritten",
    Anomaly.OLDER_THAN_READ_BEFORE: "an older value than a read before it",
    Anomaly.NO_ORDER: "a value that fits no order of the operations around it",
}


class ViolationCause(NamedTuple):
    anomaly: Anomaly
    witness: Operation | None = None
    """The operation that contradicts the value."""


def anomaly_text(anomaly: Anomaly, *, is_cas: bool) -> str:
    """Return a clause such as "a read returned a value that had been overwritten"."""
    action = "a compare-and-swap matched" if is_cas else "a read returned"
    return f"{action} {_ANOMALY_TEXTS[anomaly]}"


def explain_violation(culprit: Operation, operations: Sequence[Operation]) -> ViolationCause:
    """Find out what is wrong with the value seen by ``culprit``, the first operation that no order explains."""
    others = _others_on_same_key(culprit, operations)
    seen = _seen_value(culprit)
    writes = _writes_of(seen, others)
    begun_in_time = [write for write in writes if write.start <= culprit.end]
    sources = [write for write in begun_in_time if _may_have_applied(write)]
    if sources or seen == NO_VALUE:  # a register begins empty, so NO_VALUE needs no source
        return _explain_replaced_value(culprit, sources, others)
    if begun_in_time:
        return ViolationCause(Anomaly.WRITE_FAILED, begun_in_time[-1])
    if writes:
        return ViolationCause(Anomaly.NOT_YET_WRITTEN, writes[0])
    return ViolationCause(Anomaly.NEVER_WRITTEN)


def _explain_replaced_value(
    culprit: Operation, sources: Sequence[Operation], others: Sequence[Operation]
) -> ViolationCause:
    """Look for an operation that shows another value after the last of ``sources``, and before ``culprit``.

    The clearest witness is a write that has ended. Otherwise a read may show that a write still in flight has taken
    effect: write 2 takes from 2 to 3 s, a read returns 2 at 2.2 s, and the culprit returns 1 at 2.4 s.
    """
    seen = _seen_value(culprit)
    written_by = _applied_by(sources, others)
    earlier = [other for other in others if other.ok and other.end < culprit.start and other.value != seen]
    for write in reversed(earlier):
        if write.kind is not Kind.REGISTER_READ and write.start > written_by:
            return ViolationCause(Anomaly.OVERWRITTEN, write)

    first_sent = _first_sent_by_value(others)
    for read in reversed(earlier):
        if read.kind is not Kind.REGISTER_READ:
            continue
        # A read takes effect after it was sent, and after the value that it returns was sent.
        read_no_earlier_than = max(read.start, first_sent.get(read.value, -inf))
        if read_no_earlier_than > written_by:
            return ViolationCause(Anomaly.OLDER_THAN_READ_BEFORE, read)
    return ViolationCause(Anomaly.NO_ORDER)


def _first_sent_by_value(operations: Sequence[Operation]) -> dict[int, float]:
    """Return when the first write of each value was sent. ``operations`` are sorted by their start."""
    first_sent = {NO_VALUE: -inf}
    for operation in operations:
        if operation.kind is not Kind.REGISTER_READ:
            first_sent.setdefault(operation.value, operation.start)
    return first_sent


def _applied_by(sources: Sequence[Operation], others: Sequence[Operation]) -> float:
    """Return the time by which all these writes of one value had certainly taken effect."""
    applied_by = -inf
    for write in sources:
        # An indeterminate write may take effect at any later time.
        applied_by = max(applied_by, write.end if write.ok else inf)

    if len(sources) == 1 and sources[0].value != NO_VALUE:
        # The value has no other source, so whoever saw it saw this write.
        for other in others:
            if other.ok and _has_seen(other, sources[0].value):
                applied_by = min(applied_by, other.end)
    return applied_by


def violation_evidence(
    culprit: Operation,
    operations: Sequence[Operation],
    value_text: Callable[[int], str] | None = None,
    *,
    names_anomaly: bool = True,
) -> Evidence:
    """Return a sentence on what ``culprit`` did wrong, and a timeline of the operations that show it. Without
    ``names_anomaly``, the sentence has only the operations, for a finding that says the rest itself."""
    value_text = value_text or _value_text
    anomaly, witness = explain_violation(culprit, operations)
    shown = _related_operations(culprit, witness, _others_on_same_key(culprit, operations))
    bars = [Bar(op.node, op.start, op.end, _label(op, value_text), op == culprit) for op in shown]
    bars.sort(key=lambda bar: (bar.start, bar.lane))

    if names_anomaly:
        heading = anomaly_text(anomaly, is_cas=culprit.kind is Kind.CAS).capitalize()
    else:
        heading = "The first violation"
    example = _label(culprit, value_text)
    if culprit.key:
        example += f" of key {culprit.key}"
    if witness is not None:
        order = "ended before" if anomaly is Anomaly.NOT_YET_WRITTEN else "came after"
        example += f" {order} {_label(witness, value_text)}"

    notes = [f"{heading}: {example}."]
    if any(_has_seen(operation, NO_VALUE) for operation in shown):
        notes.append(f"The register begins as {value_text(NO_VALUE)}.")
    return Evidence(tuple(notes), tuple(bars))


def proving_operations(culprit: Operation, operations: Sequence[Operation]) -> set[Operation]:
    """Return the operation that contradicts ``culprit`` or, if only several together do, its neighbours."""
    anomaly, witness = explain_violation(culprit, operations)
    if anomaly is Anomaly.NO_ORDER:
        return _related_operations(culprit, None, _others_on_same_key(culprit, operations))
    return set() if witness is None else {witness}


def _related_operations(culprit: Operation, witness: Operation | None, others: Sequence[Operation]) -> set[Operation]:
    """Return ``culprit``, its ``witness``, a few neighbours in time, and the write of each value that they saw."""
    shown = {culprit, *_neighbours(culprit, others)}
    if witness is not None:
        shown.add(witness)
    for operation in tuple(shown):
        if operation.kind is Kind.REGISTER_WRITE:
            continue
        source = _source_of(operation, others)
        if source is not None:
            shown.add(source)
    return shown


def _neighbours(culprit: Operation, others: Sequence[Operation]) -> list[Operation]:
    """Return the last two operations and the last two writes before ``culprit``, and the writes that overlap it.

    They show a person what the register held, and what could still change it. Writes are chosen separately, because the
    last two operations are often both reads. Only successful operations show what the register held, but an overlapping
    write also matters if it is indeterminate. If write 1 ends at 1.1 s, write 2 takes from 2 to 3 s, and the culprit
    reads at 2.4 s, both writes are shown, however many reads lie in between.
    """
    begun = sorted((other for other in others if other.start <= culprit.end), key=lambda other: other.end)
    before = [other for other in begun if other.ok and other.end < culprit.start]
    writes = [other for other in begun if other.kind is not Kind.REGISTER_READ and _may_have_applied(other)]
    writes_before = [write for write in writes if write.ok and write.end < culprit.start]
    concurrent = [write for write in writes if write.end >= culprit.start]
    return [*before[-2:], *writes_before[-2:], *concurrent[:_MAX_CONCURRENT_OPERATIONS_SHOWN]]


def _source_of(operation: Operation, others: Sequence[Operation]) -> Operation | None:
    """Return the latest write that may have given the operation the value that it saw, or else one that failed to."""
    writes = [write for write in _writes_of(_seen_value(operation), others) if write != operation]
    begun = [write for write in writes if write.start <= operation.end]
    candidates = [write for write in begun if _may_have_applied(write)] or begun
    return candidates[-1] if candidates else None


def _others_on_same_key(culprit: Operation, operations: Sequence[Operation]) -> list[Operation]:
    others = (other for other in operations if other.key == culprit.key and other != culprit)
    return sorted(others, key=lambda other: other.start)


def _writes_of(value: int, operations: Sequence[Operation]) -> list[Operation]:
    return [write for write in operations if write.kind is not Kind.REGISTER_READ and write.value == value]


def _may_have_applied(write: Operation) -> bool:
    return write.ok or write.outcome is WriteOutcome.UNKNOWN


def _seen_value(operation: Operation) -> int:
    """Return the value that a read returned, or that a compare-and-swap expected."""
    return operation.revision if operation.kind is Kind.CAS else operation.value


def _has_seen(operation: Operation, value: int) -> bool:
    return operation.kind is not Kind.REGISTER_WRITE and _seen_value(operation) == value


def _label(operation: Operation, value_text: Callable[[int], str]) -> str:
    """Return a text such as ``read 3`` or ``cas 3→4 (failed)``."""
    expected = f"{value_text(operation.revision)}→" if operation.kind is Kind.CAS else ""
    label = f"{JEPSEN_FUNCTION_BY_KIND[operation.kind]} {expected}{value_text(operation.value)}"
    if operation.ok:
        return label
    if operation.outcome is WriteOutcome.UNKNOWN:
        return f"{label} (indeterminate)"
    return f"{label} (failed)"


def _value_text(value: int) -> str:
    return {NO_VALUE: "null", INVALID_VALUE: "garbage"}.get(value, str(value))
