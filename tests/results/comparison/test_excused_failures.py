"""A fault or an election excuses the failures in it, and a busy machine the stalls that its failures make."""

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.disruptions import NodeTime, Outage, RunFault
from confman_tui.results.formatting import iso
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.compared_runs import keep
from tests.support.result_samples import NODES, START, election
from tests.support.suite_runs import compare_results, failing, repeats, run

THROUGHOUT = range(15)
ELECTION = {"elections": (election(fault=None),)}
"""From 5 to 6.6 s."""


def fault(kind, offset_s, recovered_s=None):
    return {"faults": (RunFault(kind, NODES[0], offset_s, "schedule", step="a step", recovered_s=recovered_s),)}


@pytest.mark.parametrize(
    ("changes", "failing_seconds", "is_worse"),
    [
        (ELECTION, THROUGHOUT, True),
        pytest.param(ELECTION, range(5, 9), False, id="in the election, or sent in it"),
        pytest.param(ELECTION, (), False, id="no timeline"),
        pytest.param({**ELECTION, "node_times": (NodeTime(NODES[0], 3.5),)}, range(5, 11), False, id="leader away"),
        pytest.param({**ELECTION, "node_times": (NodeTime(NODES[2], 15.0),)}, THROUGHOUT, False, id="silent node"),
        ({**ELECTION, "outages": (Outage(START + 1, 14.0, 0.1, had_election=True),)}, range(1, 15), False),
        ({"elections": (election(fault=None, serving_s=None),)}, range(5, 15), False),
        (fault(FaultKind.PAUSE, 5.0, recovered_s=7.0), THROUGHOUT, True),
        (fault(FaultKind.PAUSE, 5.0, recovered_s=7.0), range(5, 10), False),
        (fault(FaultKind.KILL, 5.0), range(5, 15), False),
        (fault(FaultKind.RESTART, 5.0), range(5), False),
    ],
)
def test_only_failures_outside_a_fault_or_an_election_count(tmp_path, changes, failing_seconds, is_worse):
    old = keep(tmp_path, "old", run()[1], started=START - 100)
    new = keep(tmp_path, "new", run(**failing(900), **changes)[1])
    if failing_seconds:
        each = 900 // len(failing_seconds)
        rows = [f"{iso(START + at)},0,,{each if at in failing_seconds else 0}" for at in THROUGHOUT]
        (new.folder / "timeline.csv").write_text("\n".join([f"time,ok,p99_us,failed_{Cause.TIMEOUT}", *rows, ""]))
    assert compare_runs([old], [new]).is_worse == is_worse


@pytest.mark.parametrize(
    ("failures", "handicap", "has_verdict"),
    [(100, {"others": 1.0}, False), (100, {"is_cold": True}, False), (0, {"others": 1.0}, True), (5, {}, True)],
)
def test_excused_failures_give_no_verdict_on_the_client_stall(failures, handicap, has_verdict):
    calm = repeats(10, 10, 10, totals={"client_stall_s": 0.05})
    stalled = repeats(10, 10, 10, **failing(failures, client_stall_s=2.0), **handicap)
    assert compare_results(calm, stalled).is_worse == has_verdict
    assert (compare_results(stalled, calm).metric("client_stall_s").verdict == "better") == has_verdict
