"""Checks that a register history from a Jepsen-style file is linearizable."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.reads.evidence import violation_evidence
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, EXIT_OK
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.jepsen import ParsedHistory
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import NO_VALUE
from confman_tui.history.register import apply_to_register, register_history
from confman_tui.history.statement import Statement, StatementKind, Value

CHECK = "linearizability"
_STEPS_PER_OPERATION = 10
"""Search steps that a register gets per operation on top of the shared budget, which one hard register may use up."""


def check_linearizable(parsed: ParsedHistory) -> Finding:
    registers, total = len(parsed.registers), sum(map(len, parsed.registers.values()))
    size: dict[str, Value] = {"operations": total, "registers": registers}

    def finding(status: FindingStatus, **values: Value) -> Finding:
        statement = Statement(StatementKind.LINEARIZABILITY, values={**size, **values})
        exit_code = EXIT_NOT_LINEARIZABLE if status is FindingStatus.FAILED else EXIT_OK
        return Finding(CHECK, status, exit_code=exit_code, metrics=size, statements=(statement,))

    spare, undecided, values = MAX_STEPS, 0, list(parsed.values)
    for operations in parsed.registers.values():
        search, own = (
            Search(register_history(operations), NO_VALUE, apply_to_register),
            _STEPS_PER_OPERATION * len(operations),
        )
        verdict = search.run(spare + own)
        spare = max(0, spare - max(0, search.steps - own))
        undecided += verdict is None
        if verdict is False:
            evidence = violation_evidence(search.culprit, operations, lambda value: values[value][:20])
            failed = finding(FindingStatus.FAILED, line=search.culprit.end)
            return replace(failed, evidence=replace(evidence, origin=0.0, unit="line"))
    if undecided:
        return finding(FindingStatus.INCONCLUSIVE, undecided=undecided, steps=MAX_STEPS)
    return finding(FindingStatus.PASSED)
