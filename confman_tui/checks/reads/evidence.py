"""Evidence for a linearizability violation: the operation that no valid order explains, and those around it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from confman_tui.history.finding import Bar, Evidence
from confman_tui.history.jepsen import JEPSEN_FUNCTION_BY_KIND
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.register import INVALID_VALUE
from confman_tui.history.write_outcome import WriteOutcome

_MAX_CONCURRENT_OPERATIONS_SHOWN = 8


def _value_text(value: int) -> str:
    return {NO_VALUE: "null", INVALID_VALUE: "garbage"}.get(value, str(value))


def _earlier_on_same_key(culprit: Operation, operations: Sequence[Operation]) -> list[Operation]:
    return [one for one in operations if one.key == culprit.key and one.start <= culprit.end and one != culprit]


def _related_operations(culprit: Operation, seen: int, operations: Sequence[Operation]) -> set[Operation]:
    """Return ``culprit``, the last write of the value that it has ``seen``, and a few of its neighbours in time."""
    others = sorted(_earlier_on_same_key(culprit, operations), key=lambda one: one.end)
    writes = [one for one in others if one.kind is not Kind.REGISTER_READ]
    effective = [one for one in writes if one.ok or one.outcome is WriteOutcome.UNKNOWN]
    source = [one for one in effective if one.value == seen] or [one for one in writes if one.value == seen]
    return {
        culprit,
        *source[-1:],
        *[one for one in writes if one.ok and one.end < culprit.start][-2:],
        *[one for one in others if one.ok and one.end < culprit.start][-2:],
        *[one for one in effective if one.end >= culprit.start][:_MAX_CONCURRENT_OPERATIONS_SHOWN],
    }


def violation_evidence(
    culprit: Operation, operations: Sequence[Operation], value_text: Callable[[int], str] = _value_text
) -> Evidence:
    """Return a timeline of ``culprit``, the last write of its value, and the preceding and concurrent operations."""

    def label(one: Operation) -> str:
        expected = f"{value_text(one.revision)}→" if one.kind is Kind.CAS else ""
        outcome = "" if one.ok else " (indeterminate)" if one.outcome is WriteOutcome.UNKNOWN else " (failed)"
        return f"{JEPSEN_FUNCTION_BY_KIND[one.kind]} {expected}{value_text(one.value)}{outcome}"

    seen = culprit.revision if culprit.kind is Kind.CAS else culprit.value
    shown = _related_operations(culprit, seen, operations)
    bars = (Bar(one.node, one.start, one.end, label(one), one == culprit) for one in shown)
    register = f"key {culprit.key}" if culprit.key else "the register"
    note = f"No order of the operations explains {label(culprit)}: {register} can't have held {value_text(seen)} then."
    return Evidence((note,), tuple(sorted(bars, key=lambda bar: (bar.start, bar.lane))))
