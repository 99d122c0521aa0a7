"""The recorder takes operations in batches, and packs them after the run, or sooner if too many wait."""

import sys
from threading import Thread

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks import recorder
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome


@pytest.mark.parametrize("limit", [0, 7, 1000])
def test_the_log_has_every_operation_in_order_however_many_were_deferred(limit, monkeypatch):
    monkeypatch.setattr(recorder, "MAX_DEFERRED_OPERATIONS", limit)
    book = recorder.HistoryRecorder()
    writes = [
        Operation(Kind.PUT, "bench-a", f"key-{n:012x}", 2**64 - 1 - n, n, n + 0.5, "http://a", WriteOutcome(n % 3))
        for n in range(50)
    ]
    for number, write in enumerate(writes):
        book.ended(write)
        if number % 3 == 0:
            book.settle()
    assert list(book.take_log().writes("bench-a")) == writes
    assert len(book.log) == 0


operations = st.builds(
    lambda kind, outcome, rejected, took_s: (kind, outcome, rejected and outcome is WriteOutcome.REFUSED, took_s),
    st.sampled_from([Kind.PUT] * 6 + [Kind.OVERWRITE, Kind.CAS, Kind.PROBE, Kind.REGISTER_READ]),
    st.sampled_from([WriteOutcome.ACKNOWLEDGED] * 8 + list(WriteOutcome)),
    st.booleans(),
    st.sampled_from([0.004] * 8 + [STALL_THRESHOLD_S + 1]),
)


@given(st.lists(st.lists(operations, max_size=4), max_size=12))
def test_every_operation_reaches_the_log_the_stream_and_the_slow_writes_whatever_shares_its_batch(batches):
    book, reported, seen = recorder.HistoryRecorder(), [], []
    book.on_writes = seen.extend
    for batch in batches:
        book.settle()
        for kind, outcome, rejected, took_s in batch:
            end = 100.0 + len(reported)
            reported.append(Operation(kind, "a", f"{end}", 1, end - took_s, end, "n", outcome, rejected=rejected))
            book.ended(reported[-1])
    writes = [one for one in reported if one.kind is not Kind.REGISTER_READ]
    logged = sorted(one.end for one in book.log.of_kinds(*Kind))
    assert logged == [one.end for one in reported if one.kind is not Kind.PROBE]
    assert seen == writes
    served = [one.end for one in writes if one.outcome in (WriteOutcome.ACKNOWLEDGED, WriteOutcome.CONFLICT)]
    assert book.drain(1000.0).counts == tuple((end, 1) for end in served)
    assert [end for _, end, _ in book.slow_writes] == [one.end for one in writes if one.end - one.start > 1]


def test_no_write_is_lost_or_repeated_while_another_thread_drains():
    book, count = recorder.HistoryRecorder(), 20_000

    def report():
        for n in range(count):
            book.started(n / 1000)
            book.ended(Operation(Kind.PUT, "a", f"key-{n:012x}", n, n / 1000, n / 1000, "n", WriteOutcome.ACKNOWLEDGED))
            if n % 300 == 0:
                book.settle()

    load, slots, interval = Thread(target=report), [], sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    try:
        load.start()
        while load.is_alive():
            slots += book.drain(0.0).counts
    finally:
        sys.setswitchinterval(interval)
    slots += book.drain(100.0).counts
    assert sum(acknowledged for _, acknowledged in slots) == count
    assert [write.value for write in book.log.writes("a")] == list(range(count))


def test_the_probe_learns_of_writes_that_follow_each_other_closely():
    times = SharedWriteTimes()
    book = recorder.HistoryRecorder(times)
    for n in range(2000):
        book.started(100 + n / 1000)
    assert times.last_started_at == pytest.approx(102, abs=0.01)


@pytest.mark.parametrize("probe_kind", [Kind.PUT, Kind.PROBE])
def test_the_probes_writes_show_that_writing_works_but_are_not_the_loads(probe_kind):
    book = recorder.HistoryRecorder()
    for outcome in (WriteOutcome.ACKNOWLEDGED, WriteOutcome.REFUSED):
        book.ended(Operation(Kind.PUT, "bench-a", "key-1", 1, 1.0, 1.1, "http://a", outcome))
        book.ended(Operation(probe_kind, PROBE_NAMESPACE, "key-2", 2, 1.2, 1.3, "http://a", outcome))
        book.settle()
    book.drain(2.0)
    stream = book.stream
    assert (stream.history.count_between(0, 2), stream.failures_of_load_between(0, 2)) == (1, 1)
    assert (stream.history_with_probe.count_between(0, 2), stream.last_ack) == (2, 1.3)
