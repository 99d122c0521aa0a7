"""Checks that a register history from a Jepsen-style file is linearizable."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.reads.evidence import Anomaly, explain_violation, violation_evidence
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.jepsen import ParsedHistory
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import NO_VALUE, Kind
from confman_tui.history.register import apply_to_register, register_history
from confman_tui.history.statement import Statement

CHECK = "linearizability"
_STEPS_PER_OPERATION = 10
"""Search steps that a register gets per operation on top of the shared budget, which one hard register may use up."""


class HistorySearched(Statement, frozen=True):
    kind = "linearizability"
    word = Reason.NONE
    operations: int
    registers: int
    line: int | float | None = None
    """The line of the operation that no order explains, if there is one."""
    anomaly: Anomaly | None = None
    is_cas: bool | None = None
    undecided: int = 0
    """The registers on which the search gave up, after ``steps``."""
    steps: int = 0


def check_linearizable(parsed: ParsedHistory) -> Finding:
    total = sum(map(len, parsed.registers.values()))
    registers = len(parsed.registers)
    size = {"operations": total, "registers": registers}
    spare = MAX_STEPS
    undecided = 0
    values = list(parsed.values)
    for operations in parsed.registers.values():
        search = Search(register_history(operations), NO_VALUE, apply_to_register)
        own = _STEPS_PER_OPERATION * len(operations)
        verdict = search.run(spare + own)
        spare = max(0, spare - max(0, search.steps - own))
        undecided += verdict is None
        if verdict is False:
            culprit = search.culprit
            evidence = violation_evidence(culprit, operations, lambda value: values[value][:20], names_anomaly=False)
            anomaly = explain_violation(culprit, operations).anomaly
            return Finding.of_check(
                CHECK,
                FindingStatus.FAILED,
                HistorySearched(total, registers, line=culprit.end, anomaly=anomaly, is_cas=culprit.kind is Kind.CAS),
                exit_code=EXIT_NOT_LINEARIZABLE,
                metrics=size,
                evidence=replace(evidence, origin=0.0, unit="line"),
            )
    if undecided:
        statement = HistorySearched(total, registers, undecided=undecided, steps=MAX_STEPS)
        return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, statement, metrics=size)
    return Finding.of_check(CHECK, FindingStatus.PASSED, HistorySearched(total, registers), metrics=size)
