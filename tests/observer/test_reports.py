"""What the observer's process reports of the probe's writes, and which of them are a sign of trouble."""

import pytest

from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.observer.reports import LATENCY_SAMPLE_COUNT, Outbox, ProbeWriteReporter
from tests.support.operations import put


async def test_what_is_a_late_probe_write_depends_on_how_long_they_take():
    signs: list[str] = []
    writes = ProbeWriteReporter(Outbox(lambda *_: None), SharedWriteTimes(), lambda: 0.0, signs.append)

    def write(at, took_s, outcome=WriteOutcome.ACKNOWLEDGED):
        writes.started(at)
        writes.ended(put("n", "k", 1, at, at + took_s, "http://127.0.0.1:1", outcome))

    assert writes.stall_threshold_s == 1.0
    write(1.0, 0.3)
    assert writes.stall_threshold_s == pytest.approx(1.2), "a slow cluster's writes are not late"
    write(2.0, 2.0, WriteOutcome.UNKNOWN)
    assert writes.stall_threshold_s == pytest.approx(1.2)
    assert signs == ["a probe write failed"]
    for number in range(LATENCY_SAMPLE_COUNT):
        write(5.0 + number, 0.01)
    assert writes.stall_threshold_s == 0.2
