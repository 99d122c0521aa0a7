"""What the reads of registers prove."""

from math import inf

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from confman_tui.checks.reads.analysis import ReadGuarantee, Register, analyse_reads
from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.linearizability import Interval, Search
from confman_tui.history.operation import Operation
from confman_tui.history.register import INVALID_VALUE, NOT_READY, apply_to_register, register_history
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.every_order import fits_in_some_order
from tests.support.operations import register_read, register_write

A, B, C = (f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
KEY = "register-0"
OK, REFUSED, UNKNOWN = WriteOutcome.ACKNOWLEDGED, WriteOutcome.REFUSED, WriteOutcome.UNKNOWN


def write(value, start, end, outcome=OK):
    return register_write(KEY, value, start, end, A, outcome)


def read(value, start, node=B, *, client="", outcome=WriteOutcome.ACKNOWLEDGED):
    return register_read(KEY, client or node, node, start, start + 0.01, outcome, value)


def judged(writes, reads):
    return analyse_reads(writes, reads, min_reads=1)


WRITES = [write(1, 1.0, 1.1), write(2, 2.0, 2.1), write(3, 3.0, 3.1)]


def test_reads_of_the_newest_value_are_explained():
    verdict = judged(WRITES, [read(0, 0.5), read(1, 1.5), read(2, 2.5), read(3, 3.5, C)])
    assert verdict.linearizable is True
    assert not verdict.unexplained
    assert (verdict.reads, verdict.writes, verdict.registers, verdict.stale, verdict.broken) == (4, 3, 1, 0, ())


@pytest.mark.parametrize("value", [1, 2])
def test_a_read_beside_a_write_may_give_either_value(value):
    assert judged(WRITES, [read(value, 2.05)]).linearizable is True


def test_a_stale_read_is_found_with_its_age_and_node():
    fault = Fault(FaultKind.PAUSE, A, 2.3)
    verdict = analyse_reads(WRITES, [read(2, 2.4, C), replace(read(1, 2.4), revision=NOT_READY)], [fault], min_reads=1)
    (stale,) = verdict.broken
    assert verdict.linearizable is False
    assert (stale.node, stale.value, stale.newest, stale.broke, stale.fault) == (B, 1, 2, (ReadGuarantee.FRESH,), fault)
    # The second write took its place between 2.0 and 2.1; the read was sent at 2.4.
    assert stale.age_s == pytest.approx(0.35)
    assert stale.uncertainty_s == pytest.approx(0.05)
    assert (verdict.stale, verdict.stale_by_node, verdict.stale_unready, verdict.oldest_s) == (
        1,
        {B: 1},
        1,
        stale.age_s,
    )


def test_a_value_older_by_two_writes_has_been_overwritten_by_the_first_of_them():
    (stale,) = judged(WRITES, [read(1, 4.0)]).broken
    assert stale.age_s == pytest.approx(1.95)
    assert stale.newest == 3


def test_a_writer_that_reads_an_older_value_than_its_own_is_counted_separately():
    verdict = judged(WRITES, [read(2, 2.2, client="writer"), read(1, 2.3, C, client="writer")])
    assert verdict.read_your_writes_broken == verdict.monotonic_broken == verdict.stale == 1
    assert verdict.broken[0].broke == (ReadGuarantee.FRESH, ReadGuarantee.READ_YOUR_WRITES, ReadGuarantee.MONOTONIC)


def test_reads_that_go_back_in_time_beside_a_write_break_no_promise_but_monotony():
    """While the second write has no answer yet, a client reads its value and then the one before."""
    verdict = judged([write(1, 1.0, 1.1), write(2, 2.0, 3.0)], [read(2, 2.2), read(1, 2.4)])
    assert verdict.linearizable is False
    assert (verdict.stale, verdict.monotonic_broken) == (0, 1)


@pytest.mark.parametrize("then", [[2], [1], [2, 2], [1, 1], [1, 2]])
def test_a_write_of_unknown_outcome_may_happen_late_or_never(then):
    reads = [read(value, 3.0 + number) for number, value in enumerate(then)]
    verdict = judged([write(1, 1.0, 1.1), write(2, 2.0, 2.1, UNKNOWN)], reads)
    assert verdict.linearizable is True
    assert verdict.broken == ()


def test_a_write_of_unknown_outcome_that_happens_after_a_later_one_makes_nothing_stale():
    verdict = judged([write(1, 1.0, 2.0, UNKNOWN), write(2, 2.5, 2.6)], [read(2, 2.7), read(1, 3.0), read(1, 3.5)])
    assert verdict.linearizable is True
    assert verdict.broken == ()


@pytest.mark.parametrize(
    "wrong",
    [
        read(7, 2.5),
        read(3, 2.5),
        read(INVALID_VALUE, 2.5),
    ],
    ids=["never written", "before it was written", "no value of a register"],
)
def test_a_value_that_was_never_written_is_wrong(wrong):
    verdict = judged(WRITES, [read(1, 1.5), wrong])
    assert verdict.unexplained
    assert verdict.wrong == 1
    assert verdict.broken[0].broke == (ReadGuarantee.WRITTEN,)


def test_a_refused_value_that_is_read_is_wrong():
    verdict = judged([write(1, 1.0, 1.1), write(2, 2.0, 2.1, REFUSED)], [read(2, 3.0)])
    assert verdict.wrong == 1
    assert verdict.linearizable is False


def test_refused_reads_prove_nothing():
    verdict = judged(WRITES, [read(3, 3.5), read(0, 3.6, outcome=WriteOutcome.REFUSED)])
    assert (verdict.reads, verdict.refused, verdict.linearizable) == (1, 1, True)


def test_too_few_reads_are_inconclusive():
    verdict = analyse_reads(WRITES, [read(3, 3.5)])
    assert verdict.linearizable is None
    assert not verdict.conclusive
    assert verdict.note == "1 of 1 registers had fewer than 20 reads: too few to check"


def test_no_reads_are_inconclusive():
    verdict = analyse_reads([], [])
    assert not verdict.conclusive
    assert verdict.note == "no register was read"


def reads_of(value, count):
    return [read(value, 4.0 + number) for number in range(count)]


OTHER_WRITE = register_write("register-1", 1, 1.0, 1.1, A, OK)


@pytest.mark.parametrize(
    ("writes", "reads", "linearizable", "enough"),
    [
        pytest.param(WRITES, reads_of(3, 20), True, True, id="20 reads"),
        pytest.param(WRITES, reads_of(3, 19), None, False, id="19 reads"),
        pytest.param(WRITES, [*reads_of(3, 19), read(0, 30, outcome=REFUSED)], None, False, id="the 20th failed"),
        pytest.param([*WRITES, OTHER_WRITE], reads_of(3, 40), None, False, id="one register was not read"),
        pytest.param([*WRITES, OTHER_WRITE], reads_of(2, 40), False, False, id="the other one was stale"),
        pytest.param([write(1, 1.0, 1.1, UNKNOWN)], reads_of(1, 20), None, False, id="no write was acknowledged"),
        pytest.param([], reads_of(0, 20), None, False, id="no write could be sent"),
        pytest.param([], [], None, False, id="nothing was sent"),
    ],
)
def test_a_pass_needs_an_acknowledged_write_and_enough_reads_of_each_register(writes, reads, linearizable, enough):
    verdict = analyse_reads(writes, reads)
    assert (verdict.linearizable, verdict.enough) == (linearizable, enough)


def test_a_value_that_nobody_wrote_is_a_violation_even_if_the_search_gives_up():
    verdict = analyse_reads(WRITES, [*reads_of(3, 20), read(7, 30.0)], max_steps=1)
    assert (verdict.linearizable, verdict.unexplained) == (None, True)


def test_the_oldest_of_the_stale_reads_is_reported():
    assert judged(WRITES, [read(2, 3.5), read(1, 4.0, C), read(2, 4.5)]).oldest_s == pytest.approx(1.95)


def test_a_writer_that_reads_its_own_write_violates_nothing():
    assert judged(WRITES, [read(2, 2.2, client="writer")]).broken == ()


@pytest.mark.parametrize(
    ("value", "is_wrong"),
    [(5, False), (3, True), (INVALID_VALUE, True)],
    ids=["of a write in flight", "of another register", "no value of a register"],
)
def test_during_the_run_only_a_value_above_all_finished_writes_may_be_in_flight(value, is_wrong):
    register = Register(live=True)
    register.add(write(4, 1.0, 1.1))
    found = register.check_read(read(value, 2.0), ())
    assert (found and found.broke) == ((ReadGuarantee.WRITTEN,) if is_wrong else None)


PAUSE_OF_A, RESUME_OF_A = Fault(FaultKind.PAUSE, A, 2.0), Fault(FaultKind.RESUME, A, 4.0)
PAUSE_OF_C = Fault(FaultKind.PAUSE, C, 5.0)


@pytest.mark.parametrize(
    ("faults", "node", "at", "blamed"),
    [
        pytest.param([PAUSE_OF_A, RESUME_OF_A], B, 8.5, PAUSE_OF_A, id="just undone"),
        pytest.param([PAUSE_OF_A, RESUME_OF_A], B, 9.5, None, id="undone long ago"),
        pytest.param([PAUSE_OF_A, RESUME_OF_A], A, 63.5, PAUSE_OF_A, id="the node may still catch up"),
        pytest.param([PAUSE_OF_A, RESUME_OF_A], A, 64.5, None, id="the node has had a minute"),
        pytest.param([PAUSE_OF_C], B, 4.5, None, id="injected later"),
        pytest.param([PAUSE_OF_A, PAUSE_OF_C], B, 6.0, PAUSE_OF_C, id="the latest of two"),
        pytest.param([PAUSE_OF_A, PAUSE_OF_C], A, 6.0, PAUSE_OF_A, id="the node's own of two"),
    ],
)
def test_a_stale_read_names_the_fault_that_is_closest_to_it(faults, node, at, blamed):
    (stale,) = analyse_reads(WRITES, [read(1, at, node)], faults).broken
    assert stale.fault == blamed


def test_a_stale_read_counts_even_where_reads_are_too_few_to_judge():
    verdict = analyse_reads(WRITES, [read(1, 4.0)])
    assert (verdict.unexplained, verdict.stale) == (True, 1)


def test_registers_are_checked_separately():
    other = [register_write("register-1", 1, 5.0, 5.1, A, OK)]
    reads = [read(3, 3.5), register_read("register-1", B, B, 6.0, 6.1, WriteOutcome.ACKNOWLEDGED, 0)]
    verdict = judged([*WRITES, *other], reads)
    assert (verdict.registers, verdict.linearizable, verdict.stale) == (2, False, 1)


@st.composite
def histories(draw):
    """One writer, one write after another; reads at any time, of any value."""
    writes, at = [], 0.0
    for value in range(1, draw(st.integers(1, 6)) + 1):
        start = at + draw(st.integers(1, 3))
        at = start + draw(st.integers(1, 4))
        writes.append(write(value, start, at, draw(st.sampled_from([OK, OK, UNKNOWN, REFUSED]))))
    reads = []
    for client in (A, B):
        at = 0.0
        for gap, length, value in draw(
            st.lists(st.tuples(st.integers(0, 9), st.integers(1, 3), st.integers(0, 6)), max_size=4)
        ):
            reads.append(
                register_read(KEY, client, client, at + gap, at + gap + length, WriteOutcome.ACKNOWLEDGED, value)
            )
            at = reads[-1].end + 0.5
    return writes, reads


@pytest.mark.heavy
@settings(max_examples=200, deadline=None)
@given(histories())
def test_reads_of_writes_with_unknown_outcome_change_no_verdict(
    history,
):
    """By the definition such a write may happen at any time or never."""
    writes, reads = history
    by_definition: list[Interval[Operation]] = [Interval(read, read.start, read.end) for read in reads]
    by_definition += [
        Interval(write, write.start, write.end if write.outcome is OK else inf)
        for write in writes
        if write.outcome is not REFUSED
    ]
    assert Search(register_history([*writes, *reads]), 0, apply_to_register).run() is fits_in_some_order(
        by_definition, 0, apply_to_register
    )


def test_many_writes_of_unknown_outcome_are_no_more_work():
    """In a run with many faults there are some beside each of hundreds of reads."""
    writes = [write(value, value, value + 0.1, UNKNOWN if value % 3 else OK) for value in range(1, 1000)]
    reads = [read(value - value % 3, value + 0.5) for value in range(3, 1000)]
    assert analyse_reads(writes, reads, max_steps=2000).linearizable is True
    stale = read(3, 900.7)
    assert analyse_reads(writes, [*reads, stale], max_steps=2000).linearizable is False


@pytest.mark.heavy
@settings(max_examples=500, deadline=None)
@given(histories())
def test_a_read_that_broke_a_promise_is_one_that_no_order_explains(
    history,
):
    """What is called stale, wrong or going back is so for certain: the search agrees, which knows none of the rules."""
    verdict = judged(*history)
    if verdict.broken:
        assert verdict.linearizable is False
