"""Checks that a register history from a Jepsen-style file is linearizable."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.reads.evidence import violation_evidence
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE
from confman_tui.core.text.plural import plural_s
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.jepsen import ParsedHistory
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import NO_VALUE
from confman_tui.history.register import apply_to_register, register_history

CHECK = "linearizability"
_STEPS_PER_OPERATION = 10
"""Search steps that a register gets per operation on top of the shared budget, which one hard register may use up."""


def check_linearizable(parsed: ParsedHistory) -> Finding:
    registers, total = len(parsed.registers), sum(map(len, parsed.registers.values()))
    size = f"{total:,} operation{plural_s(total)} on {registers:,} register{plural_s(registers)}"
    passed = Finding(
        CHECK, FindingStatus.PASSED, f"linearizable ({size})", metrics={"operations": total, "registers": registers}
    )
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
            return replace(
                passed,
                status=FindingStatus.FAILED,
                summary=f"not linearizable at line {search.culprit.end} ({size})",
                exit_code=EXIT_NOT_LINEARIZABLE,
                evidence=replace(evidence, origin=0.0, unit="line"),
            )
    if undecided:
        summary = f"undecided: the search gave up on {undecided:,} after {MAX_STEPS:,} steps ({size})"
        return replace(passed, status=FindingStatus.INCONCLUSIVE, summary=summary)
    return passed
