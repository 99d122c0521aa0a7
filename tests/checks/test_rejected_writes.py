"""A request that is wrong in itself says nothing about the cluster's availability."""

import pytest
from msgspec.structs import replace

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.load.transport.failures import failure_from_response
from confman_tui.systems import SYSTEMS
from tests.support.operations import put


@pytest.mark.parametrize(("status", "body", "periods"), [(413, b"too large", 0), (500, b"No cluster leader", 1)])
def test_only_a_refusal_for_the_clusters_state_is_downtime(status, body, periods):
    failure, recorder = failure_from_response(status, SYSTEMS["consul"].outcome(status, body), "n"), HistoryRecorder()
    for tick in range(300):
        write = put("bench", "key", 0, tick / 100, tick / 100 + 0.005)
        if 100 <= tick < 200:
            write = replace(write, outcome=failure.write_outcome, rejected=failure.rejected)
        recorder.started(write.start)
        recorder.ended(write)
        recorder.drain(write.end)
    assert len(recorder.stream.windows) == periods
