"""The recorder packs operations after the run, or sooner if too many wait."""

import pytest

from confman_tui.checks import recorder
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
