"""Checks the register reads of a run for staleness and linearizability, and formats stale reads as text."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice
from math import inf

from confman_tui.checks.examples.of_reads import register_example
from confman_tui.checks.reads.analysis import ReadGuarantee, ReadsVerdict, StaleRead, analyse_reads
from confman_tui.checks.reads.evidence import proving_operations, violation_evidence
from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, Reason
from confman_tui.core.periods import covered_s
from confman_tui.core.text.numbers import counted, format_age, in_brackets
from confman_tui.findings.advice import Advice, AdviceContext, look_at
from confman_tui.findings.example import Example
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import SavedStatement, Statement, Value
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import INVALID_VALUE
from confman_tui.systems.interface import Facts

CHECK = "reads"
UNKNOWN_PROMISE = (None, "whether the system promises linearizable reads is not known")
MAX_CHECKED_READS = 250_000
"""Reads beyond this number are not checked. It is enough for a run of some hours."""
_CLEARLY_STALE_S = 0.05
"""From this age on, the times in an example show by themselves that the read came after the write."""
_HOW_READS_WAIT = "whether a read waits until its node has applied every acknowledged write, also on a new leader"
_STRICTER_READS = "if clients need current values, change how the nodes serve reads"


class RegisterReadsChecked(Statement, frozen=True):
    """The result of the read check. The statement's ``nodes`` are the nodes that returned stale reads."""

    kind = "reads"
    word = Reason.NONE  # it depends on ``--check-reads strict`` too, so `reads_finding` sets it
    model_field = "verdict"
    usual_advice = Advice("reads", "run for longer, so that there are enough reads to check")
    if_too_many = usual_advice.for_cause("run for less time, so that all reads can be checked")
    if_stale = Advice(Reason.STALE_READS, _STRICTER_READS)
    if_not_linearizable = Advice(Reason.NOT_LINEARIZABLE.label, _STRICTER_READS)
    if_by_choice = if_stale.for_cause("leave out --consistency, for linearizable reads")
    if_promised = replace(if_not_linearizable.for_cause(look_at(_HOW_READS_WAIT)), is_on_broken_promise=True)
    if_promise_unknown = if_not_linearizable.for_cause(
        f"if the store promises linearizable reads, check {_HOW_READS_WAIT}"
    )

    verdict: ReadsVerdict

    def saved_values(self) -> dict[str, Value]:
        return super().saved_values() | {f"stale@{node}": count for node, count in self.verdict.stale_by_node.items()}

    @classmethod
    def _loaded_values(cls, saved: SavedStatement) -> dict[str, object]:
        return {**saved.values, "stale_by_node": {node: saved.values.get(f"stale@{node}") for node in saved.nodes}}

    def short_sentence(self, names: NodeNames) -> str:
        verdict = self.verdict
        if verdict.wrong or verdict.promised or not (verdict.stale and verdict.unexplained):
            return ""
        return f"not linearizable: {verdict.stale:,} of {counted(verdict.reads, 'read')} returned an overwritten value"

    def sentence(self, names: NodeNames) -> str:
        verdict = self.verdict
        is_violated = verdict.unexplained
        parts = list(_read_violations(verdict, names))
        if is_violated and not parts:
            # A register has one writer. If each read by itself is possible, two of them contradict each other.
            reads = counted(verdict.reads, "read")
            parts = [f"a read returned an older value after a newer one had been seen ({reads})"]
        if not parts:
            parts = [f"0 of {verdict.reads:,} reads stale"]
        if verdict.refused:
            parts.append(f"{verdict.refused:,} of this check's own reads failed")
        order = "not linearizable:" if is_violated else "linearizable," if verdict.conclusive else "undecided,"
        promise = verdict.promise if is_violated or verdict.stale else ""
        return "; ".join(filter(None, (f"{order} {', '.join(parts)}", verdict.note, promise)))

    def advice_on(self, context: AdviceContext) -> Advice:
        verdict = self.verdict
        if not (verdict.stale or verdict.unexplained):
            has_too_many = verdict.enough or verdict.reads + verdict.refused >= MAX_CHECKED_READS
            return self.if_too_many if has_too_many else self.usual_advice
        advice = self.if_stale if verdict.stale else self.if_not_linearizable
        # No kind of read may return a value that nobody wrote.
        if verdict.promised or verdict.wrong:
            return replace(self.if_promised, label=advice.label)
        if verdict.promised is None:
            return replace(self.if_promise_unknown, label=advice.label)
        if "--consistency" in context.flags:
            return replace(self.if_by_choice, label=advice.label)
        return advice


def _read_violations(verdict: ReadsVerdict, names: NodeNames) -> Iterator[str]:
    """Yield what the reads that broke a guarantee have returned. The first clause has the number of all reads."""
    details = in_brackets(", ".join(_stale_read_details(verdict, names)))
    violations = (
        (verdict.wrong, "returned a value that had not been written"),
        (verdict.stale, f"returned an overwritten value{details}"),
        (verdict.read_your_writes_broken, "missed the client's own write (read-your-writes)"),
        (verdict.monotonic_broken, "returned an older value than the one before (monotonic reads)"),
    )
    of_all = f" of {verdict.reads:,} reads"
    for count, what in violations:
        if count:
            yield f"{count:,}{of_all} {what}"
            of_all = ""


def _stale_read_details(verdict: ReadsVerdict, names: NodeNames) -> Iterator[str]:
    if verdict.oldest_s:
        yield f"max age {format_age(verdict.oldest_s, verdict.oldest_uncertainty_s)}"
    for node, short_name in short_names(verdict.stale_by_node).items():
        yield f"{verdict.stale_by_node[node]:,} from {names.by_url.get(node, short_name)}"
    if verdict.stale_unready:
        yield f"{verdict.stale_unready:,} before the node was ready"


def read_promise(facts: Facts, consistency: str, *, demo: bool = False) -> tuple[bool | None, str]:
    """Return whether the system promises that reads of this consistency are linearizable, and a sentence on that."""
    consistency = consistency or next(iter(facts.consistencies), "")
    if consistency not in facts.stale_reads:
        return UNKNOWN_PROMISE
    if why := facts.stale_reads[consistency]:
        if advice := facts.stale_reads_advice:
            why += ", and the demo cluster imitates that" if demo else f"; {advice}"
        return False, f"{facts.title} does not promise linearizable reads here: {why}"
    return True, f"{facts.title} promises that these reads are linearizable"


def check_reads(
    history: RunHistory, *, strict: bool = False, promise: tuple[bool | None, str] = UNKNOWN_PROMISE
) -> tuple[ReadsVerdict, Finding]:
    """Check the reads of a run's registers. ``promise`` is the result of `read_promise`.

    A check of only a part of the run can find a violation, but can't pass. That happens in two cases:

    - There are more than `MAX_CHECKED_READS` reads. The later ones are dropped, with the writes that no checked read
      can have seen.
    - The process that writes and reads the registers was dead or stood still (``observer_gaps``). If it dies after
      sending write 31, the log ends with write 30, and a read of 31 is no violation.

    If a register is not linearizable, the finding's evidence shows the earliest read that no order explains (the
    *culprit*), with its age if it is stale.
    """
    every = history.log.of_kinds(Kind.REGISTER_READ)
    culprits: list[Operation] = []
    reads = list(islice(every, MAX_CHECKED_READS))
    dropped = sum(1 for _ in every)
    checked_until = reads[-1].end if dropped else inf
    writes = [write for write in history.log.of_kinds(Kind.REGISTER_WRITE) if write.start <= checked_until]
    if history.observer_gaps:
        reads = _without_reads_of_unreported_writes(reads, writes)
    verdict = analyse_reads(writes, reads, history.faults, on_not_linearizable=culprits.append)
    verdict = replace(verdict, promised=promise[0], promise=promise[1])
    if dropped:
        verdict = _as_incomplete(verdict, f"the last {dropped:,} reads were not checked")
    if unobserved_s := round(covered_s(history.observer_gaps, history.started, history.ended), 3):
        verdict = _as_incomplete(replace(verdict, unobserved_s=unobserved_s), f"{unobserved_s:.1f} s were not observed")
    finding = reads_finding(verdict, strict=strict)
    finding = finding.with_examples(_examples(history, verdict, culprits, [*writes, *reads]))
    if not culprits:
        return verdict, finding
    first = min(culprits, key=lambda read: read.start)
    evidence = violation_evidence(first, [*writes, *reads])
    node = short_names([first.node])[first.node]
    about = [
        f"Seen as: {format_stale_read(stale, node)}."
        for stale in verdict.broken
        if (stale.at, stale.node) == (first.start, first.node) and stale.age_s is not None
    ]
    notes = (evidence.notes[0], *about, *evidence.notes[1:])
    return verdict, replace(finding, evidence=replace(evidence, notes=notes, origin=history.started))


def _as_incomplete(verdict: ReadsVerdict, why: str) -> ReadsVerdict:
    note = "; ".join(filter(None, (verdict.note, why)))
    return replace(verdict, linearizable=False if verdict.unexplained else None, enough=False, note=note)


def _without_reads_of_unreported_writes(reads: list[Operation], writes: list[Operation]) -> list[Operation]:
    """Drop the reads of values above their key's last logged write. A process that dies never reports its last write,
    whose value would seem to be one that nobody wrote. An invalid value stays, since no write explains it."""
    last_values = {write.key: write.value for write in writes}
    return [read for read in reads if read.value == INVALID_VALUE or read.value <= last_values.get(read.key, 0)]


def _examples(
    history: RunHistory, verdict: ReadsVerdict, culprits: Sequence[Operation], operations: Sequence[Operation]
) -> Iterator[Example]:
    """Yield one wrong read as the finding's example, if there is any. A stale read is preferred: it is the simplest to
    follow, and is known even if the search for an order has given up."""
    stale_reads = [stale for stale in verdict.broken if stale.age_s is not None]
    if stale_reads:
        first = min(stale_reads, key=lambda stale: ((stale.age_s or 0.0) < _CLEARLY_STALE_S, stale.at))
        wanted = (Kind.REGISTER_READ, first.at, first.node, first.key)
        culprits = [read for read in operations if (read.kind, read.start, read.node, read.key) == wanted]
    if culprits:
        shown = min(culprits, key=lambda read: read.start)
        nodes = {*verdict.stale_by_node, *(read.node for read in culprits)}
        yield register_example(history, shown, proving_operations(shown, operations), nodes)


def reads_finding(verdict: ReadsVerdict, *, strict: bool = False) -> Finding:
    """Return the finding. A violation is a failure if the system promises linearizable reads, or if ``strict``.

    ``strict`` is ``--check-reads strict``. An undecided check, such as one with too few reads, never passes: it is a
    warning, which the run's verdict names only if ``strict``. If a part of the run was not observed, a ``strict`` check
    is inconclusive.
    """
    statement = RegisterReadsChecked(verdict, nodes=tuple(verdict.stale_by_node))
    metrics: dict[str, Value] = {"reads": verdict.reads, "stale": verdict.stale}
    finding = Finding.of_check(CHECK, FindingStatus.WARNING, statement, metrics=metrics)
    violated = verdict.unexplained or verdict.stale > 0
    # A stale read is a proof by itself, even if the search for an order has given up.
    if violated and (strict or verdict.promised):
        return replace(
            finding, status=FindingStatus.FAILED, exit_code=EXIT_NOT_LINEARIZABLE, brief=Reason.NOT_LINEARIZABLE
        )
    if verdict.unobserved_s and strict:
        return replace(finding, status=FindingStatus.INCONCLUSIVE, brief=Reason.READS_UNDECIDED)
    if violated and verdict.promise:  # empty if not recorded
        return replace(finding, brief=Reason.STALE_READS if verdict.stale else Reason.NOT_LINEARIZABLE)
    if verdict.conclusive and not verdict.unexplained:
        return replace(finding, status=FindingStatus.PASSED)
    return replace(finding, brief=Reason.READS_UNDECIDED if strict else Reason.NONE)


def format_stale_read(stale: StaleRead, node: str) -> str:
    """Describe a read that violated a guarantee; ``node`` is the name of the node that responded."""
    if ReadGuarantee.WRITTEN in stale.broke:
        return f"{node} returned a value that was never written"
    whose = "this" if stale.fault is not None and stale.fault.node == stale.node else "another"
    during = f", {stale.fault.kind.noun} of {whose} node" if stale.fault is not None else ""
    during += "" if stale.ready else ", not ready"
    if stale.age_s is not None:
        return f"stale read from {node}: {format_age(stale.age_s, stale.uncertainty_s)} old{during}"
    return f"{node} returned an older value than before{during}"
