"""What the evidence and the finding say of a read that is not linearizable."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from confman_tui.checks.reads.analysis import analyse_reads
from confman_tui.checks.reads.evidence import Anomaly, explain_violation, proving_operations, violation_evidence
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.core.text.numbers import format_age
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.wording.finding_text import finding_text
from tests.support.operations import register_read, register_write

A, B, C = (f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))


def write(value, start, end, outcome=WriteOutcome.ACKNOWLEDGED):
    return register_write("k", value, start, end, A, outcome)


def read(value, start, node=B):
    return register_read("k", node, node, start, start + 0.01, WriteOutcome.ACKNOWLEDGED, value)


def check(writes, reads):
    culprits = []
    verdict = analyse_reads(writes, reads, min_reads=1, on_not_linearizable=culprits.append)
    return verdict, next(iter(culprits), None)


FIRST = write(1, 1.0, 1.1)
SLOW = write(2, 2.0, 3.0)


@pytest.mark.parametrize(
    ("writes", "reads", "anomaly", "said"),
    [
        ([FIRST, SLOW], [read(1, 4)], Anomaly.OVERWRITTEN, "1 of 1 reads returned an overwritten value"),
        ([FIRST], [read(0, 4)], Anomaly.OVERWRITTEN, "returned an overwritten value"),
        (
            [FIRST, SLOW],
            [read(2, 2.2), read(1, 2.4)],
            Anomaly.OLDER_THAN_READ_BEFORE,
            "older value than the one before",
        ),
        ([FIRST, SLOW], [read(2, 2.2, C), read(1, 2.4)], Anomaly.OLDER_THAN_READ_BEFORE, "returned an older value"),
        (
            [write(1, 1.0, 1.1, WriteOutcome.UNKNOWN), SLOW],
            [read(1, 1.5), read(1, 4)],
            Anomaly.OVERWRITTEN,
            "returned an older value",
        ),
        ([FIRST], [read(7, 2)], Anomaly.NEVER_WRITTEN, "had not been written"),
        ([FIRST, SLOW], [read(2, 1.5)], Anomaly.NOT_YET_WRITTEN, "had not been written"),
        ([write(1, 1.0, 1.1, WriteOutcome.REFUSED)], [read(1, 2)], Anomaly.WRITE_FAILED, "had not been written"),
    ],
)
def test_each_kind_of_violation_is_named(writes, reads, anomaly, said):
    verdict, culprit = check(writes, reads)
    assert explain_violation(culprit, [*writes, *reads]).anomaly is anomaly
    text = finding_text(reads_finding(verdict))
    assert text.startswith("not linearizable: ")
    assert said in text
    assert "0 of" not in text


def test_the_evidence_has_the_read_that_saw_the_newer_value_however_many_follow():
    reads = [read(2, 2.2, C), *(read(1, 2.19 + step / 1000) for step in range(5)), read(1, 2.4)]
    _, culprit = check([FIRST, SLOW], reads)
    evidence = violation_evidence(culprit, [FIRST, SLOW, *reads])
    assert evidence.notes == (
        "A read returned an older value than a read before it: read 1 of key k came after read 2.",
    )
    assert {bar.label for bar in evidence.bars} == {"write 1", "write 2", "read 1", "read 2"}


@given(
    st.lists(
        st.sampled_from([WriteOutcome.ACKNOWLEDGED, WriteOutcome.UNKNOWN, WriteOutcome.REFUSED]), min_size=6, max_size=6
    ),
    st.lists(st.tuples(st.integers(1, 6), st.floats(0, 8)), min_size=1, max_size=6),
)
def test_every_value_in_the_evidence_has_its_write(outcomes, answers):
    writes = [write(value, value, value + 0.8, outcome) for value, outcome in enumerate(outcomes, 1)]
    reads = [read(value, at) for value, at in answers]
    _, culprit = check(writes, reads)
    if culprit is not None:
        labels = {tuple(bar.label.split()[:2]) for bar in violation_evidence(culprit, [*writes, *reads]).bars}
        assert {("write", value) for _, value in labels} <= labels


def test_an_age_is_not_shown_below_zero():
    assert format_age(0.003, 0.001) == "≤ 0.02 s"
    assert format_age(0.86, 0.001) == "0.86 ± 0.01 s"


REFUSED, UNKNOWN = WriteOutcome.REFUSED, WriteOutcome.UNKNOWN


def put(value, start, outcome=WriteOutcome.ACKNOWLEDGED):
    return write(value, start, start + 0.1, outcome)


def cas(expected, value, start, outcome=WriteOutcome.ACKNOWLEDGED):
    return replace(put(value, start, outcome), kind=Kind.CAS, revision=expected)


NO_ORDER = [put(1, 1), put(1, 1.5, UNKNOWN), put(2, 2), read(1, 3), put(3, 4), read(1, 5)]


@pytest.mark.parametrize(
    ("operations", "anomaly", "witness_start"),
    [
        pytest.param([FIRST, put(2, 2), put(3, 3, REFUSED), read(1, 4)], Anomaly.OVERWRITTEN, 2, id="a failed write"),
        pytest.param(
            [FIRST, put(2, 2), replace(put(3, 3), key="other"), read(1, 4)], Anomaly.OVERWRITTEN, 2, id="another key"
        ),
        pytest.param([FIRST, put(2, 2), read(2, 3), read(1, 4)], Anomaly.OVERWRITTEN, 2, id="a write before a read"),
        pytest.param(
            [FIRST, SLOW, read(2, 2.2), read(1, 2.3), read(1, 2.4)],
            Anomaly.OLDER_THAN_READ_BEFORE,
            2.2,
            id="a read of the same value",
        ),
        pytest.param(
            [put(9, 0), FIRST, SLOW, read(2, 2.2), read(1, 2.4)],
            Anomaly.OLDER_THAN_READ_BEFORE,
            2.2,
            id="a write before the source",
        ),
        pytest.param(
            [FIRST, SLOW, replace(read(2, 0.5), end=2.2), read(1, 2.4)],
            Anomaly.OLDER_THAN_READ_BEFORE,
            0.5,
            id="a slow read of a later write",
        ),
        pytest.param(
            [
                *(read(0, 0.5), put(1, 1, UNKNOWN), cas(1, 9, 1.2, REFUSED), put(2, 2), read(1, 3)),
                *(write(3, 4, 6), read(3, 4.5), read(1, 5)),
            ],
            Anomaly.OLDER_THAN_READ_BEFORE,
            4.5,
            id="an indeterminate source is dated by its first successful read",
        ),
        pytest.param(NO_ORDER, Anomaly.NO_ORDER, None, id="one of two sources may be late"),
        pytest.param(
            [read(0, 0.5), FIRST, put(0, 2, UNKNOWN), read(0, 3), put(2, 4), read(0, 5)],
            Anomaly.NO_ORDER,
            None,
            id="a read of the initial value dates no write",
        ),
        pytest.param([FIRST, cas(7, 7, 2)], Anomaly.NEVER_WRITTEN, None, id="a swap is not its own source"),
    ],
)
def test_the_witness_is_an_operation_that_contradicts_the_last_one(operations, anomaly, witness_start):
    cause = explain_violation(operations[-1], operations)
    assert (cause.anomaly, cause.witness and cause.witness.start) == (anomaly, witness_start)


def test_the_proof_is_the_witness_or_else_the_operations_around_the_culprit():
    stale = read(1, 4)
    assert proving_operations(stale, [FIRST, SLOW, stale]) == {SLOW}
    assert proving_operations(NO_ORDER[-1], NO_ORDER) >= set(NO_ORDER[1:])


@pytest.mark.parametrize(
    ("shown", "hidden"),
    [
        pytest.param(
            [FIRST, put(3, 3), put(4, 4), read(4, 7.5), read(4, 7.7), write(7, 8.5, 9.5), write(8, 8.6, 9.6, UNKNOWN)],
            [
                *(put(2, 2), put(5, 5, REFUSED), put(6, 6, UNKNOWN), read(4, 7), replace(read(0, 8), outcome=REFUSED)),
                *(write(9, 8.7, 9.7, REFUSED), read(4, 8.995), put(10, 10)),
            ],
            id="the last operations, the last writes and the overlapping writes",
        ),
        pytest.param(
            [put(1, 4), put(3, 5)], [FIRST, put(2, 2), put(1, 6, REFUSED)], id="the latest write that gave the value"
        ),
        pytest.param(
            [FIRST, put(2, 2), put(5, 3, REFUSED), cas(5, 6, 8.95, UNKNOWN)], [], id="a failed write of a seen value"
        ),
    ],
)
def test_the_timeline_has_only_the_operations_that_bear_on_the_culprit(shown, hidden):
    culprit = read(1, 9)
    bars = violation_evidence(culprit, [*shown, *hidden, culprit]).bars
    assert [bar.start for bar in bars] == sorted(operation.start for operation in (*shown, culprit))
    assert [bar.start for bar in bars if bar.violation] == [culprit.start]


def test_the_timeline_tells_outcomes_apart_and_shows_values_as_the_caller_names_them():
    operations = [put(1, 1, REFUSED), put(2, 2), put(3, 3.95, UNKNOWN), read(1, 4)]
    labels = [bar.label for bar in violation_evidence(operations[-1], operations, lambda value: f"v{value}").bars]
    assert labels == ["write v1 (failed)", "write v2", "write v3 (indeterminate)", "read v1"]


@pytest.mark.parametrize(
    ("operations", "notes"),
    [([FIRST, read(0, 4)], 2), ([FIRST, put(0, 2), read(1, 4)], 1)],
    ids=["it was read", "it was only written"],
)
def test_the_initial_value_gets_a_note_only_if_an_operation_saw_it(operations, notes):
    assert len(violation_evidence(operations[-1], operations).notes) == notes
