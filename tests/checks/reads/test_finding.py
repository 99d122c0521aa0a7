"""What the reads of a run's registers mean for its verdict, and which read the finding shows."""

from dataclasses import replace

import pytest

from confman_tui.checks.reads import finding as finding_module
from confman_tui.checks.reads.analysis import ReadGuarantee, ReadsVerdict, StaleRead
from confman_tui.checks.reads.finding import check_reads, format_stale_read, read_promise, reads_finding
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.errors import Reason
from confman_tui.history.register import INVALID_VALUE
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems import SYSTEMS
from confman_tui.wording.finding_text import finding_text
from tests.support.operations import log_of, register_read, register_write

A, B = "http://a:1", "http://b:1"


@pytest.mark.parametrize(
    ("system", "consistency", "promised", "words"),
    [
        ("confman", "", False, "while it knows no leader; ReadBarrier:FailureMode=reject"),
        ("etcd", "", True, "etcd promises"),
        ("etcd", "serializable", False, "local data"),
        ("consul", "", True, "Consul promises"),
        ("consul", "default", False, "still leads"),
        ("consul", "stale", False, "local data"),
    ],
)
def test_stale_reads_fail_a_run_only_against_a_promise(system, consistency, promised, words):
    found, promise = read_promise(SYSTEMS[system].facts, consistency)
    finding = reads_finding(ReadsVerdict(99, linearizable=False, stale=1, promised=found, promise=promise))
    expected = (10, Reason.NOT_LINEARIZABLE) if promised else (0, Reason.STALE_READS)
    assert (found, finding.exit_code, finding.word) == (promised, *expected)
    assert words in finding_text(finding)


def test_on_the_demo_cluster_no_server_setting_is_advised():
    assert read_promise(SYSTEMS["confman"].facts, "", demo=True)[1].endswith("and the demo cluster imitates that")


def test_fresh_reads_are_a_plain_pass():
    finding = reads_finding(ReadsVerdict(99, linearizable=True, promised=False, promise="not promised"))
    assert (finding.affects_verdict, "promise" in finding_text(finding)) == (False, False)


def test_nothing_is_promised_for_an_unknown_consistency():
    assert read_promise(SYSTEMS["etcd"].facts, "other")[0] is None


FRESH = ReadsVerdict(99, linearizable=True, promise="promised")
UNDECIDED = replace(FRESH, linearizable=None)
UNOBSERVED = replace(UNDECIDED, unobserved_s=8.0)
NO_ORDER = replace(FRESH, linearizable=False)
STALE = replace(NO_ORDER, stale=1)


@pytest.mark.parametrize(
    ("verdict", "strict", "expected"),
    [
        pytest.param(FRESH, False, ("passed", 0, Reason.NONE), id="fresh"),
        pytest.param(FRESH, True, ("passed", 0, Reason.NONE), id="fresh, strict"),
        pytest.param(UNDECIDED, False, ("warning", 0, Reason.NONE), id="too few reads"),
        pytest.param(UNDECIDED, True, ("warning", 0, Reason.READS_UNDECIDED), id="too few reads, strict"),
        pytest.param(UNOBSERVED, False, ("warning", 0, Reason.NONE), id="partly observed"),
        pytest.param(UNOBSERVED, True, ("inconclusive", 11, Reason.READS_UNDECIDED), id="partly observed, strict"),
        pytest.param(STALE, False, ("warning", 0, Reason.STALE_READS), id="stale"),
        pytest.param(STALE, True, ("failed", 10, Reason.NOT_LINEARIZABLE), id="stale, strict"),
        pytest.param(replace(FRESH, promised=True), False, ("passed", 0, Reason.NONE), id="fresh, as promised"),
        pytest.param(replace(UNDECIDED, promised=True), False, ("warning", 0, Reason.NONE), id="promised, no proof"),
        pytest.param(
            replace(UNDECIDED, stale=1, promised=True),
            False,
            ("failed", 10, Reason.NOT_LINEARIZABLE),
            id="a stale read is a proof without the search",
        ),
        pytest.param(NO_ORDER, False, ("warning", 0, Reason.NOT_LINEARIZABLE), id="only not linearizable"),
        pytest.param(replace(UNDECIDED, stale=1), False, ("warning", 0, Reason.STALE_READS), id="the search gave up"),
        pytest.param(replace(STALE, promise=""), False, ("warning", 0, Reason.NONE), id="saved without a promise"),
    ],
)
def test_only_linearizable_reads_pass_and_only_a_strict_check_fails(verdict, strict, expected):
    finding = reads_finding(verdict, strict=strict)
    assert (finding.status, finding.exit_code, finding.brief) == expected


def write(value, start, end, key="k"):
    return register_write(key, value, start, end, A)


def read(value, start, key="k", node=B):
    return register_read(key, "reader", node, start, start + 0.01, value=value)


WRITES = [write(1, 1.0, 1.01), write(2, 2.0, 2.01)]
FRESH_READS = [read(2, 3.0 + number) for number in range(20)]


def checked(*operations, **history):
    return check_reads(RunHistory(log_of(*operations), ended=60.0, **history))


@pytest.mark.parametrize(("reads", "status"), [(20, "passed"), (19, "warning")])
def test_a_run_with_too_few_reads_does_not_pass(reads, status):
    _, finding = checked(*WRITES, *FRESH_READS[:reads])
    assert finding.status == status


@pytest.mark.parametrize(("first_value", "linearizable"), [(2, None), (1, False)])
def test_a_run_with_too_many_reads_can_fail_but_not_pass(monkeypatch, first_value, linearizable):
    monkeypatch.setattr(finding_module, "MAX_CHECKED_READS", 20)
    verdict, _ = checked(*WRITES, read(first_value, 2.5), *FRESH_READS)
    assert (verdict.reads, verdict.linearizable, verdict.enough) == (20, linearizable, False)


@pytest.mark.parametrize(
    ("value", "linearizable"),
    [(3, None), (1, False), (INVALID_VALUE, False)],
    ids=["the unreported write", "a stale value", "no value of a register"],
)
def test_a_dead_observer_excuses_only_the_value_of_its_last_write(value, linearizable):
    verdict, _ = checked(*WRITES, *FRESH_READS, read(value, 30.0), observer_gaps=[(30.0, 40.0)])
    assert verdict.linearizable is linearizable


def test_the_evidence_has_the_earliest_wrong_read_of_all_registers_and_only_its_age():
    _, finding = checked(*WRITES, write(1, 1.0, 1.2, "other"), read(1, 5.0), read(0, 4.0, "other"))
    assert finding.evidence.first_violation.start == 4.0
    (age,) = (note for note in finding.evidence.notes if " old" in note)
    assert "2.90" in age


@pytest.mark.parametrize(
    ("reads", "sent_at"),
    [
        pytest.param([read(1, 2.02), read(1, 3.0), read(1, 4.0)], 3.0, id="the first that is clearly stale"),
        pytest.param([read(1, 2.02), read(1, 2.04)], 2.02, id="the first that is barely stale"),
        pytest.param([read(7, 2.5), read(1, 3.0)], 3.0, id="a stale read before any other"),
        pytest.param([read(7, 5.0), read(7, 4.0, "other")], 4.0, id="the first of all registers"),
    ],
)
def test_the_example_is_the_wrong_read_that_is_easiest_to_follow(reads, sent_at):
    _, finding = checked(*WRITES, *reads)
    (example,) = finding.examples
    assert example.decisive_step.sent_at == sent_at


def test_the_line_on_a_wrong_read_tells_its_kind_its_age_and_whose_fault_it_followed():
    backwards = StaleRead("k", "reader", A, 1.0, 1, 2, (ReadGuarantee.MONOTONIC,))
    stale = replace(backwards, broke=(ReadGuarantee.FRESH,), age_s=0.86)
    reads = [backwards, stale, replace(backwards, broke=(ReadGuarantee.WRITTEN,))]
    reads += [replace(stale, fault=Fault(FaultKind.PAUSE, node, 0.0)) for node in (A, B)]
    assert len({format_stale_read(wrong, "a") for wrong in reads}) == len(reads)
    assert "0.86" in format_stale_read(stale, "a")
