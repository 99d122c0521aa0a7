"""What the evidence and the finding say of a read that is not linearizable."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.reads.analysis import analyse_reads
from confman_tui.checks.reads.evidence import Anomaly, explain_violation, violation_evidence
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.core.text.numbers import format_age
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
