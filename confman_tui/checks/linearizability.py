"""Checks that a register history from a Jepsen-style file is linearizable."""

from dataclasses import replace

from confman_tui.checks.reads.evidence import Anomaly, anomaly_text, explain_violation, violation_evidence
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.jepsen import ParsedHistory
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import NO_VALUE, Kind
from confman_tui.history.register import apply_to_register, register_history

CHECK = "linearizability"
_STEPS_PER_OPERATION = 10
"""Search steps that a register gets per operation on top of the shared budget, which one hard register may use up."""


class HistorySearched(Statement, frozen=True):
    kind = "linearizability"
    word = Reason.NONE
    usual_advice = Advice("linearizability", "keep the history file, and report it with the evidence")
    if_undecided = usual_advice.for_cause("check a shorter history")

    operations: int
    registers: int
    line: int | float | None = None
    """The line of the operation that no order explains, if there is one."""
    anomaly: Anomaly | None = None
    is_cas: bool | None = None
    undecided: int = 0
    """The registers on which the search gave up, after ``steps``."""
    steps: int = 0

    def sentence(self, names: NodeNames) -> str:
        size = f"{counted(self.operations, 'operation')} on {counted(self.registers, 'register')}"
        if self.line is not None:
            what = f": {anomaly_text(self.anomaly, is_cas=bool(self.is_cas))}" if self.anomaly else ""
            return f"not linearizable at line {self.line}{what} ({size})"
        if self.undecided:
            return f"undecided: the search gave up on {self.undecided:,} after {self.steps:,} steps ({size})"
        return f"linearizable ({size})"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_undecided if self.undecided else self.usual_advice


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
