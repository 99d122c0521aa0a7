"""Checks that reads returned only values that somebody wrote to their key.

The load logs each value that is not a key's seeded one as a `Kind.VALUE_READ`; registers log all their reads. An
acknowledged or indeterminate write to the same key explains a value, however old it is: staleness is another check's
matter, and so is a missing key. Nothing explains an entry that names another key (`Kind.OTHER_KEY_READ`).
"""

from collections.abc import Iterator, Sequence

from confman_tui.checks.examples.clues import responded_at
from confman_tui.checks.examples.of_reads import unwritten_value_example
from confman_tui.checks.run_history import RunHistory, after_fault_text, fault_bars
from confman_tui.clients.node_names import full_name
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, look_at
from confman_tui.findings.finding import Bar, Evidence, Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import NO_VALUE, READ_BACK, Kind, Operation
from confman_tui.history.register import writer_of

CHECK = "values"
_MAX_READS_IN_EVIDENCE = 5


class UnwrittenValues(Statement, frozen=True):
    kind = "unwritten_values"
    word = Reason.UNWRITTEN_VALUE
    usual_advice = Advice(
        Reason.UNWRITTEN_VALUE,
        look_at("whether a read can see a half-written value, a reused buffer or an uncommitted entry"),
    )

    unwritten: int

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} returned {counted(self.unwritten, 'value')} that nobody wrote to that key"


def check_values(history: RunHistory) -> Finding | None:
    """Fail if a read returned a value that nobody wrote to its key; None otherwise."""
    unexplained = list(history.log.of_kinds(Kind.OTHER_KEY_READ))
    if history.checks_values:
        unexplained += _unexplained_load_reads(history.log)
        unexplained += _unexplained_register_reads(history.log)
    if not (reads := sorted(unexplained, key=lambda read: read.start)):
        return None
    count = len({(read.namespace, read.key, read.value) for read in reads})
    statement = UnwrittenValues(nodes=tuple(sorted({read.node for read in reads})), unwritten=count)
    evidence = _evidence(history, reads[:_MAX_READS_IN_EVIDENCE])
    finding = Finding.of_check(CHECK, FindingStatus.FAILED, statement, metrics={"unwritten": count}, evidence=evidence)
    return finding.with_examples([unwritten_value_example(history, reads)])


def _unexplained_load_reads(log: OperationLog) -> Iterator[Operation]:
    # A namespace's reads are compared by hash, because there may be millions.
    for namespace in {read.namespace for read in log.of_kinds(Kind.VALUE_READ)}:
        unexplained = {hash((read.key, read.value)) for read in log.of_kinds(Kind.VALUE_READ, namespace=namespace)}
        for write in log.writes(namespace):
            if not write.never_applied:
                unexplained.discard(hash((write.key, write.value)))
        reads = log.of_kinds(Kind.VALUE_READ, namespace=namespace) if unexplained else ()
        yield from (read for read in reads if hash((read.key, read.value)) in unexplained)


def _unexplained_register_reads(log: OperationLog) -> Iterator[Operation]:
    writes = list(log.of_kinds(Kind.REGISTER_WRITE))
    written = {(write.key, write.value) for write in writes if not write.never_applied}
    # If a writer's process ended, its last write was never reported. Its successor counts anew, on other keys.
    last_values = {writer_of(write.key): write.value for write in writes}
    for read in log.of_kinds(Kind.REGISTER_READ):
        unreported = last_values.get(writer_of(read.key), 0) + 1
        if read.ok and read.value not in (NO_VALUE, unreported) and (read.key, read.value) not in written:
            yield read


def _evidence(history: RunHistory, reads: Sequence[Operation]) -> Evidence:
    digests = {read.value for read in reads if read.kind is not Kind.REGISTER_READ} - {NO_VALUE}
    sources = {write.value: write for write in history.log.of_kinds(Kind.SEED, *READ_BACK) if write.value in digests}
    notes = []
    for read in reads:
        at = responded_at(read, history.faults)
        when = f"{at - history.started:.2f} s into the run{after_fault_text(history.faults, at)}"
        what = _value_text(read, sources.get(read.value))
        notes.append(f"{read.namespace}/{read.key}: {full_name(read.node)} returned {what}, {when}.")
    bars = [Bar(read.node, read.start, read.end, "read of an unwritten value", violation=True) for read in reads]
    return Evidence(tuple(notes), (*bars, *fault_bars(history.faults, history.started, reads[0].end)))


def _value_text(read: Operation, source: Operation | None) -> str:
    """Describe the value that a read returned; ``source`` is a write of the same value, if there is one."""
    if source is not None and (source.namespace, source.key) != (read.namespace, read.key):
        return f"the value of {source.namespace}/{source.key}"
    if read.kind is Kind.OTHER_KEY_READ:
        return "the entry of another key"
    if source is not None:
        return "the value of a rejected write"
    return f"an unknown value of {read.revision:,} bytes" if read.kind is Kind.VALUE_READ else "an unknown value"
