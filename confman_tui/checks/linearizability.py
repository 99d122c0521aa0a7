"""Checks that a register history from a Jepsen-style file is linearizable."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.reads.evidence import explain_violation, violation_evidence
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, EXIT_OK
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.jepsen import ParsedHistory
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import NO_VALUE, Kind
from confman_tui.history.register import apply_to_register, register_history
from confman_tui.history.statement import Statement, StatementKind, Value

CHECK = "linearizability"
_STEPS_PER_OPERATION = 10
"""Search steps that a register gets per operation on top of the shared budget, which one hard register may use up."""


def check_linearizable(parsed: ParsedHistory) -> Finding:
    total = sum(map(len, parsed.registers.values()))
    size: dict[str, Value] = {"operations": total, "registers": len(parsed.registers)}

    def finding(status: FindingStatus, **values: Value) -> Finding:
        statement = Statement(StatementKind.LINEARIZABILITY, values={**size, **values})
        exit_code = EXIT_NOT_LINEARIZABLE if status is FindingStatus.FAILED else EXIT_OK
        return Finding(CHECK, status, exit_code=exit_code, metrics=size, statements=(statement,))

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
            anomaly = explain_violation(culprit, operations).anomaly.value
            is_cas = int(culprit.kind is Kind.CAS)
            failed = finding(FindingStatus.FAILED, line=culprit.end, anomaly=anomaly, is_cas=is_cas)
            return replace(failed, evidence=replace(evidence, origin=0.0, unit="line"))
    if undecided:
        return finding(FindingStatus.INCONCLUSIVE, undecided=undecided, steps=MAX_STEPS)
    return finding(FindingStatus.PASSED)
